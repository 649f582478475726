// Chinese: errors of locks, plans and runs.
import type { PlanDifference } from "../../../core/model/faults.ts";
import { formatDateIso } from "../../time.ts";
import type { ErrorMessages, StateFaultWords } from "../types.ts";
import { staleFiles } from "../stale-files.ts";
import { runs } from "./runs.ts";
import { kib } from "../en/errors-runs.ts";
import { lifetimes } from "./lifetimes.ts";
import { reissueRefusedZh } from "../reissue.ts";

const whats = {
  bytes: "内容",
  mode: "权限",
  owner: "属主",
  link: "链接",
  presence: "存在与否",
} as const;

const archiveProblems = {
  missing: "目录不存在",
  "not-a-directory": "不是目录",
  exists: "已有同名文件",
  "not-writable": "无法写入",
} as const;

const recipientProblems = {
  identity: "是私钥，不是接收者",
  ssh: "是 SSH 密钥；只能为 age 接收者加密",
  plugin: "是 age 插件的接收者，不支持",
  damaged: "是损坏的 age 接收者：有字符错误、缺失或多余",
  "not-a-recipient": "既不是 age 接收者，也不是接收者文件",
  "file-unreadable": "无法作为接收者文件读取",
  "file-empty": "中没有接收者",
} as const;

const kept = { run: "备份、操作日志与暂存文件", lock: "锁" } as const;

const stale = {
  change: ({ what, planned, found }: PlanDifference) =>
    what === "bytes" ? "内容不同" : `${whats[what]}原为 ${planned || "无"}，现为 ${found || "无"}`,
  separator: "，",
  colon: "：",
  lead: "",
  more: (count: number) => `另有 ${count} 个`,
};

/** `not-opened` does not imply that the directory itself is at fault. */
const stateFaults = {
  "not-opened": (path, reason) => `状态目录 ${path} 无法打开：${reason}`,
  "of-root": (path) => `状态目录 ${path} 属于 root，而当前用户不是 root`,
  "in-use": unsafeState,
  unsafe: unsafeState,
} satisfies StateFaultWords;

function unsafeState(path: string, reason: string): string {
  return `状态目录 ${path} 不适合存放私钥：${reason}`;
}

export const errorsRuns = {
  locked: (p) =>
    p.pid === 0
      ? `${p.holder} 自 ${formatDateIso(p.sinceAt)} 起正在${p.node === undefined ? "本节点" : ` ${p.node} `}上手动续期证书（${p.what}），并持有锁 ${p.path}`
      : `${p.node === undefined ? "" : `${p.node} 上的`}锁 ${p.path} 被另一次运行占用：${p.holder} 自 ${formatDateIso(p.sinceAt)} 起在 ${p.host} 上执行 ${p.what}（pid ${p.pid}），${p.alive ? "仍在进行" : "无法从本机确认该进程的状态"}`,
  "lock-lost": (p) => `锁 ${p.path} 已被另一次运行接管（令牌 ${p.token}，现为 ${p.found}），本次已停止`,
  "plan-stale": (p) => `计划已过时：${staleFiles(p.differences, stale)}`,
  "plan-done": (p) => `运行 ${p.run} 已执行过这份计划；本次未做任何改动`,
  "plan-invalid": (p) => `${p.path} 不是可执行的计划：${p.reason}`,
  "reissue-refused": reissueRefusedZh,
  "lifetime-too-short": lifetimes.tooShort,
  "outside-window": (p) =>
    `现在是 ${formatDateIso(p.at)}，${p.at < p.fromAt ? "早于" : "晚于"}允许的维护窗口（${formatDateIso(p.fromAt)} 至 ${formatDateIso(p.toAt)}）`,
  "clock-stepped": (p) =>
    `生成证书期间，时钟被${p.byMs < 0 ? "调慢" : "调快"}了 ${Math.round(Math.abs(p.byMs) / 60_000)} 分钟`,
  "digest-differs": (p) => `计划校验值为 ${p.found}，与已审批的 ${p.approved} 不一致`,
  "run-unfinished": (p) => `运行 ${p.run} 已中断，须先继续或回滚，才能开始新的运行`,
  "run-unknown": (p) => (p.run === "last" ? "还没有任何运行记录" : `没有运行记录 ${p.run}`),
  "run-not-open": (p) => `运行 ${p.run} 不能继续或回滚：状态为“${runs.states[p.state]}”`,
  "journal-damaged": (p) => `操作日志 ${p.path} 在第 ${p.line} 行损坏：${p.reason}`,
  "rollback-refused": (p) =>
    `运行 ${p.run} 未回滚：以下内容之后被${p.later ? "后来的运行" : "其他写入方"}改动：${p.changed.join("、")}`,
  "stage-api-lost": (p) =>
    p.isRollback
      ? `运行 ${p.run} 已在节点上回滚，但无法恢复 API 中的对象：${p.reason}`
      : `节点已处理完毕，但 API 服务器无响应，运行 ${p.run} 无法完成 Kubernetes API 对象的更新（${p.stage} 阶段）：${p.reason}`,
  "rollback-expired": (p) => `回滚运行 ${p.run} 会恢复已过期的旧证书：${p.names.join("、")}`,
  "proof-failed": (p) => `${p.slot} 验证失败：${p.reason}`,
  "probe-needed": (p) =>
    `运行 ${p.run} 要重启进程并验证其提供的证书，但本命令只能访问文件（指定了 --no-probe，或指定了 --root 而没有 --probe）；未做任何改动`,
  "step-failed": (p) => `步骤 ${p.step} 失败：${p.reason}`,
  "bounce-failed": (p) =>
    p.stage === "return"
      ? `${processName(p)} 重启失败：${p.reason}`
      : p.stage === "health"
        ? `${processName(p)} 已重新启动，但不健康：${p.reason}`
        : `${processName(p)} 已重新启动，但 ${p.where} 验证失败：${p.reason}`,
  "rebounce-failed": (p) =>
    `所有文件都已恢复原样，但部分进程重启失败：${p.failures.map((one) => `${processName(one)}（${one.reason}）`).join("；")}`,
  "snapshot-failed": (p) => `备份 etcd 失败，未做任何改动：${p.reason}`,
  "script-unsupported": (p) => `plan --script 不支持计划中的以下步骤：${p.steps.join("、")}`,
  "live-proof-failed": (p) =>
    `${p.node === undefined ? "运行中的节点" : `节点 ${p.node} `}未能全部通过验证：${p.where}：${p.reason}`,
  "state-unsafe": ({ path, fault, reason }) => stateFaults[fault](path, reason),
  "state-full": (p) =>
    p.lacks === "bytes"
      ? `${p.path} 所在磁盘空间不足，未开始：${kept[p.keeps]}最多需要 ${kib(p.needed)}，可用 ${kib(p.free, Math.floor)}；未做任何改动`
      : `${p.path} 所在文件系统 inode 不足，未开始：${kept[p.keeps]}最多需要 ${p.needed} 个，可用 ${p.free} 个；未做任何改动`,
  "archive-target": (p) =>
    `加密备份无法写到 ${p.path}：${archiveProblems[p.problem]}${p.cause === "" ? "" : `（${p.cause}）`}；未做任何改动`,
  "archive-full": (p) =>
    `${p.path} 所在磁盘空间不足以写入加密备份：最多需要 ${kib(p.needed)}，可用 ${kib(p.free, Math.floor)}；未做任何改动`,
  "archive-damaged": (p) => `加密备份 ${p.path} 回读后与写入的不一致；未做任何改动`,
  "recipient-invalid": (p) =>
    `${p.from === "" ? "" : `${p.from}：`}${p.given === "" ? "该值" : `${p.given} `}${recipientProblems[p.problem]}`,
  interrupted: (p) => `被 ${p.signal} 中断`,
} satisfies Partial<ErrorMessages>;

function processName({ consumer, node }: { readonly consumer: string; readonly node?: string }): string {
  return node === undefined ? consumer : `${node} 上的 ${consumer}`;
}
