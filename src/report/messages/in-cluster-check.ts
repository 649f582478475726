// English and Chinese: the tables and summary lines of a check inside the cluster. Callers escape the values.
import type { InClusterScope } from "../../core/model/in-cluster.ts";
import type { SkippedNodes } from "../../core/model/named-cluster.ts";
import type { Language } from "../language.ts";
import { counted } from "./en/runs.ts";

interface Counts {
  readonly callers: number;
  readonly certificates: number;
  readonly pendingCsrs: number;
}

const en = {
  headings: {
    caller: "WEBHOOK OR API",
    status: "STATUS",
    owner: "OWNER",
    backend: "BACKEND",
    secret: "SECRET",
    pods: "PODS CHECKED",
    stored: "CERTIFICATE IN CLUSTER",
    subject: "SUBJECT",
    users: "USED BY",
  },
  statuses: { healthy: "healthy", failing: "failing", unknown: "unknown" },
  locations: {
    client: "kubeconfig (client)",
    authority: "kubeconfig (CA)",
    "api-server": "API server",
    "cluster-ca": "cluster CA",
  },
  unused: "(unused)",
  moreCallers: (count: number) => `... and ${count} more; -o wide lists all`,
  cluster: (context: string | null, server: string) =>
    `Cluster: ${context === null ? server : `context ${context} (${server})`}`,
  checked: ({ callers, certificates, pendingCsrs }: Counts, { namespaces, selector }: InClusterScope) =>
    [
      `Checked ${counted(callers, "webhook or aggregated API", "webhooks and aggregated APIs")}, `,
      `${counted(certificates, "certificate")} and ${counted(pendingCsrs, "pending kubelet CSR")} in `,
      namespaces.length === 0 ? "all namespaces" : namespaces.join(", "),
      selector === null ? "." : `, with the labels ${selector}.`,
    ].join(""),
  skippedNodes: (skipped: SkippedNodes): string => {
    const start = "Only the cluster's API was checked, and not the certificate files on its nodes.";
    if (skipped.because !== "other-cluster")
      return skipped.because === "unreadable"
        ? `${start} This user cannot read the files of this node: run as root to include them.`
        : start;
    return skipped.named.match === "different"
      ? `${start} This machine is a node of another cluster (different CA key), and was not checked.`
      : `${start} This machine was not checked: no CA certificate confirms that it is a node of this cluster.`;
  },
  healthy: "No problems found",
  noProblems: (cluster: string, date: string) => `no problems found in ${cluster} as of ${date}`,
  problems: (critical: number, warnings: number) =>
    [
      ...(critical > 0 ? [counted(critical, "critical problem")] : []),
      ...(warnings > 0 ? [counted(warnings, "warning")] : []),
    ].join(", "),
  listAll: (command: string) => `To list all certificates: ${command}`,
  processesNotChecked: (command: string) => `Running processes were not checked. To check them: ${command}`,
  invalidNamespace: (name: string) => `"${name}" is not a valid namespace name: repeat -n for each namespace`,
  unusedFlag: (flag: string) =>
    `${flag} applies only to the webhooks, Secrets and other objects inside a cluster, which this command does not check: omit it, or select the cluster with only --kubeconfig or --context`,
};

const zh: typeof en = {
  headings: {
    caller: "WEBHOOK 或 API",
    status: "状态",
    owner: "管理方",
    backend: "后端",
    secret: "SECRET",
    pods: "已检查的 POD",
    stored: "集群内的证书",
    subject: "主题",
    users: "使用方",
  },
  statuses: { healthy: "正常", failing: "故障", unknown: "未知" },
  locations: {
    client: "kubeconfig（客户端）",
    authority: "kubeconfig（CA）",
    "api-server": "API 服务器",
    "cluster-ca": "集群 CA",
  },
  unused: "（未使用）",
  moreCallers: (count) => `……另有 ${count} 个，用 -o wide 查看全部`,
  cluster: (context, server) => `集群：${context === null ? server : `上下文 ${context}（${server}）`}`,
  checked: ({ callers, certificates, pendingCsrs }, { namespaces, selector }) =>
    [
      `已检查${namespaces.length === 0 ? "所有命名空间" : `命名空间 ${namespaces.join("、")} `}中`,
      selector === null ? "" : `匹配标签 ${selector} `,
      `的 ${callers} 个 Webhook 和聚合 API、${certificates} 个证书，以及 ${pendingCsrs} 个待审批的 kubelet CSR。`,
    ].join(""),
  skippedNodes: (skipped) => {
    const start = "仅检查了集群的 API，未检查节点上的证书文件。";
    if (skipped.because !== "other-cluster")
      return skipped.because === "unreadable"
        ? `${start}当前用户无权读取本节点的文件，如需一并检查，请以 root 身份执行。`
        : start;
    return skipped.named.match === "different"
      ? `${start}本机是另一个集群的节点（CA 密钥不同），未作检查。`
      : `${start}没有 CA 证书能确认本机属于该集群，因此未检查本机。`;
  },
  healthy: "未发现问题",
  noProblems: (cluster, date) => `截至 ${date}，${cluster} 中未发现问题`,
  problems: (critical, warnings) =>
    [
      ...(critical > 0 ? [`${critical} 个严重问题`] : []),
      ...(warnings > 0 ? [`${warnings} 个警告`] : []),
    ].join("，"),
  listAll: (command) => `列出所有证书：${command}`,
  processesNotChecked: (command) => `未检查运行中的进程。如需检查：${command}`,
  invalidNamespace: (name) => `“${name}”不是有效的命名空间名称：请为每个命名空间各指定一次 -n`,
  unusedFlag: (flag) =>
    `${flag} 只作用于集群内的 Webhook、Secret 等对象，而本命令不检查这些对象：请去掉该选项，或只用 --kubeconfig 或 --context 指定集群`,
};

export const inClusterCheckMessages: Readonly<Record<Language, typeof en>> = { en, zh };
