// Chinese: the messages for all errors. Each states what failed, where and why.
import { hostErrors } from "./hosts.ts";
import type { FactsDamage } from "../../../core/model/faults.ts";
import { flags } from "../../flags.ts";
import type { ErrorMessages } from "../types.ts";
import { errorsClusters } from "./errors-clusters.ts";
import { errorsDaemon } from "./errors-daemon.ts";
import { errorsContent } from "./errors-content.ts";
import { errorsKubeconfigs } from "./errors-kubeconfigs.ts";
import { repairErrors } from "./repair-errors.ts";
import { rotationErrors } from "./rotation-errors.ts";
import { errorsStore } from "./errors-store.ts";
import { errorsMany } from "./errors-many.ts";
import { errorsProfiles } from "./errors-profiles.ts";
import { errorsRuns } from "./errors-runs.ts";
import { errorsServers } from "./errors-servers.ts";
import { renewsZh } from "./owners.ts";

const factsFaults = {
  "no-beginning": "缺少第一行（=== perennial facts 1 ===），或者不是 perennial collect 的输出",
  "other-version": "由不受支持的 perennial collect 版本生成",
  "no-end": "缺少最后一行（=== perennial facts end N ===），文本被截断",
  missing: "缺失",
  unfinished: "被截断",
  "sum-differs": "在传递中被改动，校验和不符",
  "two-contents": "出现两次且内容不同：混有两次采集的文本，请每次采集各存一个文件",
  "not-understood": "的类型不受本版本支持",
} as const;

const outputWork = {
  looked: "该命令只读取，未做任何改动",
  done: "除输出失败外，命令已成功完成",
  failed: "命令本身没有成功，原因见上",
  "not-begun": "计划无法显示，因此没有开始，未做任何改动",
} as const;

function factsDamage({ section, title, fault }: FactsDamage): string {
  if (section === null) return factsFaults[fault];
  if (fault === "missing")
    return `第 ${section} 段${title === "" ? "" : `（在 ${title} 之后）`}${factsFaults[fault]}`;
  return `第 ${section} 段（${title}）${factsFaults[fault]}`;
}

export const errors: ErrorMessages = {
  ...errorsContent,
  ...errorsProfiles,
  ...errorsKubeconfigs,
  ...errorsClusters,
  ...errorsDaemon,
  ...errorsStore,
  ...repairErrors,
  ...rotationErrors,
  ...errorsMany,
  ...errorsRuns,
  ...errorsServers,
  ...hostErrors,
  usage: (p) => `用法有误：${p.reason}`,
  "needs-probe": ({ nodes }) =>
    `verify 检查正在运行的进程，但只指定了文件${nodes.length === 0 ? "" : `（${nodes.join("、")}）`}（--root 或 root:）；加上 ${flags.probe} 才会连接这些进程`,
  "lab-keys-missing": ({ authorities }) =>
    `实验环境中没有以下 CA 的私钥，无法更改由其签发的证书的日期：${authorities.join("、")}；未做任何改动`,
  "name-unknown": (p) =>
    p.option !== undefined
      ? `${p.option} 不接受名称 ${p.name}`
      : p.node === undefined
        ? `没有名为 ${p.name} 的证书`
        : `${p.name} 中的节点 ${p.node.name} 未知`,
  "not-a-node": (p) =>
    p.cause === undefined
      ? `${p.root} 不像控制平面节点：其下没有 kubeadm 证书或静态 Pod 清单`
      : `无法把 ${p.root} 作为节点的文件系统读取：${p.cause}`,
  "not-kubeadm": (p) =>
    `${p.root} 是 ${p.owner.title} 的节点（${p.path}）：Perennial 只列出其证书，不会修改；这些证书由 ${renewsZh(p.owner)}`,
  "place-unknown": (p) => {
    const where = `${p.context ?? "本集群"}（${p.server}）的命名空间 ${p.namespace}`;
    if (p.known.length === 0) return `${where} 中没有 ${p.title}：集群选对了吗？`;
    return p.name === null
      ? `${where} 中有多个 ${p.title}：${p.known.join("、")}`
      : `${where} 中没有名为 ${p.name} 的 ${p.title}；现有：${p.known.join("、")}`;
  },
  "input-unreadable": (p) =>
    `无法读取 ${p.path}${p.contains === undefined ? "" : " 指定的文件"}：${p.reason}`,
  "secret-open": (p) => `${p.path} 存有密码，而本机其他用户也能读取它（权限 ${p.mode}）：未使用`,
  "not-collected": (p) => `采集数据中没有 ${p.path}`,
  "no-password": () => "标准输入已结束，没有读到密码",
  "input-packed": (p) => `${p.path} 是压缩文件（${p.form}），Perennial 只能直接读取 gzip`,
  "facts-damaged": (p) => `${p.path} 中的采集数据不完整或已损坏：${p.damages.map(factsDamage).join("；")}`,
  refused: (p) =>
    `计划被拒绝${p.refusals.length === 1 ? "" : `（${p.refusals.length} 个原因）`}，未做任何改动`,
  "out-failed": (p) => `无法写入 ${p.path}：${p.cause}`,
  "output-lost": (p) => `无法将完整结果写入标准输出：${p.cause}；${outputWork[p.work]}`,
  "confirmation-needed": (p) => `${p.command} 在改动前需要确认，但没有可用的终端`,
  declined: (p) => `${p.isPassword === true ? "未输入密码" : `${p.command} 未获确认`}，未做任何改动`,
  internal: (p) => `内部错误：${p.reason}`,
};
