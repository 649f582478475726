// Chinese: errors for kubeconfigs that cannot be used to connect to a cluster.
import type { KubeconfigFault } from "../../../core/model/faults.ts";
import { shellQuote } from "../../shell.ts";
import type { ErrorMessages } from "../types.ts";
import { namedClusterZh } from "../named-cluster.ts";

/** The meaning of `detail` depends on the fault. */
const faults: Readonly<Record<KubeconfigFault, (detail: string) => string>> = {
  malformed: (detail) => `不是有效的 kubeconfig：${detail}`,
  "no-context": () => "未设置当前上下文",
  "context-unknown": () => "该上下文不存在",
  "cluster-unknown": (detail) => `其中指定的集群 ${shellQuote(detail)} 不存在`,
  "user-unknown": (detail) => `其中指定的用户 ${shellQuote(detail)} 不存在`,
  "server-not-https": (detail) => (detail === "" ? "没有 server" : `server ${detail} 不是 https 地址`),
  "file-unreadable": (detail) => `无法读取其中指定的文件：${detail}`,
  "proxy-unsupported": (detail) => `无法使用其代理 ${detail}`,
  "auth-provider": (detail) => `登录方式是 auth-provider ${detail}，Perennial 不支持该方式`,
  "plugin-version": (detail) => `凭据插件的版本不受支持：${detail === "" ? "未写明" : detail}`,
  "plugin-interactive": (detail) => `凭据插件 ${detail} 需要人工交互`,
  "plugin-failed": (detail) => `凭据插件执行失败：${detail}`,
  "plugin-answer": (detail) => `凭据插件 ${detail} 未返回可用的凭据`,
};

export const errorsKubeconfigs = {
  "kubeconfig-unusable": (p) =>
    `${p.path}${p.entry === "" ? "" : `，${p.entry}`}：${faults[p.fault](p.detail)}`,
  "cluster-mismatch": (p) => `${namedClusterZh.sentence(p)}；未做任何改动`,
  "needs-nodes": (p) =>
    `该命令需要访问集群节点上的文件，但${p.isUnreadable ? "当前用户无权读取本节点的文件" : "本机不是节点"}；未做任何改动`,
  "no-admin-kubeconfig": (p) =>
    `无法连接 Kubernetes API：${p.nodes.join("、")} 上没有 API 服务器，或没有有效的管理员 kubeconfig`,
  "kubeconfig-missing": (p) => `未找到 kubeconfig（已尝试 ${p.tried.join("、")}）`,
} satisfies Partial<ErrorMessages>;
