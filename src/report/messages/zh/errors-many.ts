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
  "rolled-back": "已单独回滚",
  left: "旧证书已过期，故保持现状",
  stuck: "也未能回滚",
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
  const of = cluster === "" ? `节点自身的运行${on}` : `集群 ${cluster} 的运行${on}`;
  return `${of}，由 ${user}@${host} 于 ${formatDateIso(startedAt)} 开始`;
}

export const errorsMany = {
  "gate-refused": (p) =>
    `etcd 状态不满足继续处理 ${p.node} 的要求：${p.objections.map((o) => messageForCode(o, objectionsZh)).join("；")}`,
  "node-failed": (p) =>
    `${p.node} 未能通过${p.step === "" ? "" : `（步骤 ${p.step}）`}，${outcomes[p.outcome]}${p.done.length === 0 ? "" : `；已完成并通过验证：${p.done.join("、")}`}`,
  "run-lacks-quorum": (p) =>
    `运行 ${p.run} 无法完成：其计划不包含部分成员（${p.members}），缺少它们 etcd 没有法定人数`,
  "nodes-not-ready": (p) =>
    p.problem === ""
      ? `${p.of} 个节点中有 ${p.ready} 个向 apiserver 上报，至少需要 ${p.needed} 个才能继续${p.silent.length === 0 ? "" : `；尚未上报：${silentZh(p.silent)}`}`
      : `没有 apiserver 能回答哪些节点在上报：${p.problem}`,
  "workers-failed": (p) =>
    `${p.of} 个工作节点中有 ${p.failures.length} 个未能通过：${p.failures.map(failure).join("；")}${p.left.length === 0 ? "；其余均已完成" : `；尚未开始：${p.left.join("、")}`}`,
  "run-unfinished-elsewhere": (p) =>
    `运行 ${p.run} 尚未结束（${whose(p)}）：它的文件就在在用文件旁，不能被扰动`,
} satisfies Partial<ErrorMessages>;
