// Chinese: errors about steps and nodes that fail during a run.
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { NodeFailureOutcome } from "../../../core/model/faults.ts";
import { messageForCode } from "../../message-for-code.ts";
import { endpointWords } from "../endpoints/zh.ts";
import { objectionsZh, silentZh } from "../phrases/zh.ts";
import type { Translation } from "../topic.ts";
import type { Worded } from "../types.ts";
import type { runFailuresWords as englishWords } from "./en.ts";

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

function processName({ consumer, node }: { readonly consumer: string; readonly node?: string }): string {
  return node === undefined ? consumer : `${node} 上的 ${consumer}`;
}

export const runFailuresWords: Translation<typeof englishWords> = {
  errors: {
    "stage-api-lost": {
      meaning: "节点上的操作已完成，但 API 无响应，无法更新或恢复其中的对象。",
      message: (p) =>
        p.isRollback
          ? `运行 ${p.run} 已在节点上回滚，但无法恢复 API 中的对象：${p.reason}`
          : `节点已处理完毕，但 API 服务器无响应，运行 ${p.run} 无法完成 Kubernetes API 对象的更新（${p.stage} 阶段）：${p.reason}`,
      actions: {
        "close-without-api":
          "如果 API 服务器无法恢复，可不更新 Kubernetes API 对象，直接把该运行标记为已关闭",
        "resume-with-api": "API 服务器恢复响应后，继续该运行",
      },
    },
    "proof-failed": {
      meaning: "新证书与计划不符。",
      message: (p) => `${p.slot} 验证失败：${p.reason}`,
    },
    "probe-needed": {
      meaning: "运行的剩余步骤需要访问运行中的节点，但本次命令只操作文件。",
      message: (p) =>
        `运行 ${p.run} 要重启进程并验证其提供的证书，但本命令只能访问文件（指定了 --no-probe，或指定了 --root 而没有 --probe）；未做任何改动`,
      actions: {
        "resume-with-probe": "如果本节点上的 Kubernetes 正在运行，请继续该运行并允许它重启进程",
        "roll-back-if-down": "如果本节点上的 Kubernetes 已停止，请从该运行的备份恢复文件",
        "then-renew-files": "然后只续期证书文件，不重启任何进程",
      },
    },
    "step-failed": {
      meaning: "计划中的某个步骤失败。",
      message: (p) => `步骤 ${p.step} 失败：${p.reason}`,
    },
    "bounce-failed": {
      meaning: "重启的进程未启动、不健康或未使用预期的证书。",
      message: (p) =>
        p.stage === "return"
          ? `${processName(p)} 重启失败：${p.reason}`
          : p.stage === "health"
            ? `${processName(p)} 已重新启动，但不健康：${p.reason}`
            : `${processName(p)} 已重新启动，但 ${p.where} 验证失败：${p.reason}`,
      actions: {
        "restart-kubelet-for-manifest": "更改或移动清单后，请重启 kubelet，否则它可能不会启动新的 Pod",
        "duplicate-manifest-may-run": "kubelet 可能用清单的旧副本启动了该 Pod",
      },
    },
    "rebounce-failed": {
      meaning: "回滚已恢复文件，但部分进程未恢复。",
      message: (p) =>
        `所有文件都已恢复原样，但部分进程重启失败：${p.failures.map((one) => `${processName(one)}（${one.reason}）`).join("；")}`,
      actions: {
        "retry-restarts": "只重试失败的重启",
      },
    },
    "snapshot-failed": {
      meaning: "etcd 快照失败，未做任何更改。",
      message: (p) => `备份 etcd 失败，未做任何改动：${p.reason}`,
      actions: {
        "if-all-members-expired": "如果集群有多个控制平面节点且证书都已过期，请用下面两条命令一起续期",
      },
    },
    "live-proof-failed": {
      meaning: "对运行中节点的验证失败。",
      message: (p) =>
        `${p.node === undefined ? "运行中的节点" : `节点 ${p.node} `}未能全部通过验证：${p.where}：${p.reason}`,
    },
    "gate-refused": {
      meaning: "etcd 的健康状况不允许继续运行。",
      message: (p) =>
        `etcd 状态不满足继续处理 ${p.node} 的要求：${p.objections.map((o) => messageForCode(o, objectionsZh)).join("；")}`,
      actions: {
        "resume-when-healthy": "未停止任何进程；请先让 etcd 各成员恢复健康，然后继续该运行",
        "close-if-member-expired":
          "如果某个 etcd 成员因自身证书过期而停止，请把本次运行标记为已关闭，以便开始新的续期",
        "resume-without-member": "仅当该成员已离开集群时，将其从 etcd 的成员列表中移除，然后继续该运行",
        "add-member-node": "否则需要重新生成计划：请确认该成员的节点已写入集群文件，且其 etcd 正在运行",
        "roll-back-for-member": "请回滚本次运行，然后重新执行发起它的命令",
        "plan-with-outage": (p) => `如果允许 etcd 暂时不可用，请加上 ${p.option} 重新生成计划`,
      },
    },
    "node-failed": {
      meaning: "多节点运行中有一个节点失败。",
      message: (p) =>
        `运行在 ${p.node} 上失败${p.step === "" ? "" : `（步骤 ${p.step}）`}，${outcomes[p.outcome]}${p.done.length === 0 ? "" : `；已更新并通过验证：${p.done.join("、")}`}`,
    },
    "run-lacks-quorum": {
      meaning: "etcd 达到法定人数所需的成员不在计划中，运行无法完成。",
      message: (p) =>
        `运行 ${p.run} 无法完成：其计划不包含部分 etcd 成员（${p.members}），缺少它们 etcd 没有法定人数`,
      actions: {
        "close-and-keep": "请跳过剩余步骤，把该运行标记为已结束；已续期的证书会保留",
        "renew-with-all-nodes": "然后把所有节点写入集群文件，重新生成计划",
      },
    },
    "nodes-not-ready": {
      meaning: "就绪节点太少或无法查询节点状态，运行无法继续。",
      message: (p) =>
        p.problem === ""
          ? `${p.of} 个节点中有 ${p.ready} 个已就绪，至少需要 ${p.needed} 个才能继续${p.silent.length === 0 ? "" : `；仍在等待：${silentZh(p.silent)}`}`
          : `无法从任何 API 服务器获取节点状态：${p.problem}`,
      actions: {
        "controller-manager-held":
          "未在任何节点上启动 kube-controller-manager，否则它会驱逐 kubelet 未上报状态的节点上的 Pod",
        "read-silent-kubelets":
          "请在每个未就绪的节点上查看 kubelet 日志。如果某个工作节点的证书已过期且不在集群文件中，请把它加入集群文件，并在本次运行结束后再次续期",
        "resume-with-fewer": "降低对 Ready 节点数的要求并继续运行",
        "resume-without-waiting": "不等待节点就绪，直接继续运行",
      },
    },
    "endpoint-not-ready": {
      meaning: "继续执行可能导致客户端无法访问 API，任务已停止。",
      message: endpointWords.problem,
      actions: {
        "check-vip-standbys": "检查其他控制平面节点上的 kube-vip 或 keepalived 以及 API 服务器是否正常",
        "check-api-endpoint": "检查负载均衡器的后端，或确认虚拟 IP 位于哪个节点",
        "correct-backend-command":
          "修正该命令（它在本机的 / 目录下执行），或同时删除两条命令；继续运行时会重新读取集群文件",
        "resume-accepts-interruption": "即使会中断 API 也继续执行",
      },
    },
    "workers-failed": {
      meaning: "运行在一个或多个工作节点上失败。",
      message: (p) =>
        `${p.of} 个工作节点中有 ${p.failures.length} 个更新失败：${p.failures.map(failure).join("；")}${p.left.length === 0 ? "；其余均已完成" : `；尚未开始：${p.left.join("、")}`}`,
      actions: {
        "eviction-follows": "默认情况下，节点 5 分钟未上报状态，其上的 Pod 就会被驱逐",
      },
    },
  },
  actions: {
    "renew-after-close": "然后重新生成计划",
  },
};
