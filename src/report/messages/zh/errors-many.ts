// Chinese: errors of runs over several nodes.
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { NodeFailureOutcome } from "../../../core/model/faults.ts";
import type { Worded } from "../../display-data.ts";
import { messageForCode } from "../../message-for-code.ts";
import { formatDateIso } from "../../time.ts";
import { objectionsZh } from "../quorum.ts";
import { silentZh } from "../readiness.ts";
import type { ErrorMessages } from "../types.ts";

const outcomes: Readonly<Record<NodeFailureOutcome, string>> = {
  untouched: "该节点尚未改动",
  "rolled-back": "仅恢复了该节点的文件",
  left: "旧证书已过期，因此未回滚",
  kept: "旧密钥已丢失，节点需要新密钥，故未回滚",
  stuck: "回滚也失败了",
};

function failure({
  node,
  reason,
  outcome,
}: Worded<ErrorParams["workers-failed"]>["failures"][number]): string {
  return `${node}：${outcomes[outcome]}（${reason}）`;
}

function whose({ cluster, node, user, host, startedAt }: ErrorParams["run-unfinished-elsewhere"]): string {
  const on = node === "" ? "" : `（${node} 上）`;
  const of = cluster === "" ? `单节点运行${on}` : `集群 ${cluster} 的运行${on}`;
  return `${of}，由 ${user}@${host} 于 ${formatDateIso(startedAt)} 开始`;
}

export const errorsMany = {
  "gate-refused": (p) =>
    `etcd 状态不满足继续处理 ${p.node} 的要求：${p.objections.map((o) => messageForCode(o, objectionsZh)).join("；")}`,
  "node-failed": (p) =>
    `运行在 ${p.node} 上失败${p.step === "" ? "" : `（步骤 ${p.step}）`}，${outcomes[p.outcome]}${p.done.length === 0 ? "" : `；已更新并通过验证：${p.done.join("、")}`}`,
  "run-lacks-quorum": (p) =>
    `运行 ${p.run} 无法完成：其计划不包含部分 etcd 成员（${p.members}），缺少它们 etcd 没有法定人数`,
  "nodes-not-ready": (p) =>
    p.problem === ""
      ? `${p.of} 个节点中有 ${p.ready} 个已就绪，至少需要 ${p.needed} 个才能继续${p.silent.length === 0 ? "" : `；仍在等待：${silentZh(p.silent)}`}`
      : `无法从任何 API 服务器获取节点状态：${p.problem}`,
  "workers-failed": (p) =>
    `${p.of} 个工作节点中有 ${p.failures.length} 个更新失败：${p.failures.map(failure).join("；")}${p.left.length === 0 ? "；其余均已完成" : `；尚未开始：${p.left.join("、")}`}`,
  "run-unfinished-elsewhere": (p) => `运行 ${p.run} 尚未结束（${whose(p)}）：其暂存文件仍在节点上，不得改动`,
} satisfies Partial<ErrorMessages>;
