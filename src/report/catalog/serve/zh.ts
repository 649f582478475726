// Chinese: `perennial serve` and its notifications.
import { dayMs } from "../../../core/model/duration.ts";
import type { OperationRequest } from "../../../core/model/plan/operation-request.ts";
import { localTime } from "../../local-time.ts";
import { effectsZh } from "./effects-zh.ts";
import type { serveEn } from "./en.ts";

const verdict = (isPartial = false): string => (isPartial ? "仅完成部分检查。" : "集群健康。");

const withCopies = (count: number, copies = 0): string =>
  `${count} 张证书${copies === 0 ? "" : `和 ${copies} 份副本`}`;

export const serveZh: typeof serveEn = {
  listening: (url) => `仪表板地址：${url}。按 Ctrl-C 停止守护进程，进行中的运行不受影响。`,
  reasons: (now) => {
    const { day, moment } = localTime(now, "zh");
    return {
      ended: ({ count, copies, at, hasLater }) =>
        hasLater
          ? `${withCopies(count, copies)}已过期，最早的一张于 ${moment(at)} 过期。`
          : `${withCopies(count, copies)}已于 ${moment(at)} 过期。`,
      "authority-ended": ({ name, at }) => `CA ${name} 已于 ${moment(at)} 过期。`,
      "served-ended": ({ subject, node, at }) =>
        `${node === "" ? "" : `${node} 的 `}${subject} 正在使用已于 ${moment(at)} 过期的证书。`,
      "process-down": ({ names }) => `${names.join("、")} 不健康。`,
      "etcd-unwell": () => "etcd 不健康。",
      "api-unwell": () => "API 服务器不接受写入。",
      "run-open": () => "有一次运行被中断，尚未结束。",
      "not-restarted": ({ names }) => `${names.join("、")} 仍在使用旧证书。`,
      "copies-differ": ({ count }) => `${count} 份证书副本不是最新的。`,
      "api-outdated": () => "API 中的对象或运行中的 Pod 持有过时的证书。",
      "in-cluster": ({ count, effect }) =>
        effect ? effectsZh.requests(effect) : `集群内的证书有 ${count} 个问题。`,
      broken: ({ count, name }) =>
        count === 1 ? `证书 ${name} 有问题。` : `${count} 张证书有问题，包括 ${name}。`,
      ends: ({ count, copies, at, hasLater }) =>
        hasLater
          ? `${withCopies(count, copies)}即将到期，最早的一张于 ${day(at)}到期。`
          : `${withCopies(count, copies)}将于 ${day(at)}到期。`,
      "authority-ends": ({ name, at }) => `CA ${name} 将于 ${day(at)}到期。`,
      held: ({ by, since }) => `${by} 自 ${moment(since)} 起持有该集群的锁。`,
      renewing: ({ done, nodes }) =>
        nodes < 2 ? "正在续期。" : `正在续期：${nodes} 个节点中 ${done} 个已完成。`,
      verifying: () => "运行已结束，正在扫描集群。",
      "scan-outdated": ({ at }) => `上次扫描（${moment(at)}）的结果已过时。`,
      "valid-until": ({ at, isPartial }) => `${verdict(isPartial)}最早的证书将于 ${day(at)}到期。`,
      operating: ({ request }) => `正在执行：${operationTitle(request)}。`,
      "partly-checked": () => verdict(true),
      undoing: () => "正在回滚。",
      "no-answer": ({ since }) => `自 ${moment(since)} 起无响应。`,
      "node-silent": ({ nodes }) => `无法检查 ${nodes.join("、")}。`,
      "file-broken": () => "集群文件有错误。",
      "not-read-yet": () => "尚未扫描。",
      "renews-itself": ({ at, isPartial }) => `${verdict(isPartial)}${day(at)}自动续期。`,
      "asks-later": ({ at, endsAt, isPartial }) =>
        `${verdict(isPartial)}证书将于 ${day(endsAt)}到期，${day(at)}${isPartial ? "起需要续期" : "之前无需操作"}。`,
      "no-certificates": () => "没有找到证书。",
    };
  },
  details: (now) => ({
    "pods-go-on": () => "运行中的 Pod 不受影响；kubectl 和新建 Pod 可能失败。",
    "not-in-use": () => "控制平面不受影响；使用过期证书的客户端会失败。",
    "restart-only": () => "证书有效，只需重启进程。",
    "not-selected": () => "守护进程不会更新这些证书副本。处理方法见检查结果。",
    rolling: () => "API 保持可用。",
    outage: () => "续期期间 API 不可用。",
    said: ({ text }) => `原因：${text.zh}`,
    "no-plan": ({ text }) => `无法生成计划：${text.zh}`,
    held: ({ hold }) => {
      if (hold.kind === "limit") return "正在等待其他集群的自动续期结束。";
      return hold.kind === "wave"
        ? `正在等待批次更早的集群 ${hold.cluster}。`
        : `${hold.cluster} 的运行失败，自动续期已暂停。`;
    },
    rejected: ({ by, until }) =>
      `${by} 拒绝了该计划。该拒绝将于 ${localTime(now, "zh").moment(until)} 失效。`,
    "window-too-late": ({ at }) =>
      `下一个维护窗口（${localTime(now, "zh").moment(at)}）晚于证书到期时间。请批准计划以提前续期。`,
    "last-known": ({ node, at }) => `${node} 无法连接，上次读取于 ${localTime(now, "zh").moment(at)}。`,
    "after-rollback": ({ by, until }) =>
      `${by} 回滚了一次运行，自动续期暂停至 ${localTime(now, "zh").moment(until)}。如需继续推迟，请拒绝该计划。`,
    cancelled: ({ by, retryAt }) =>
      `${by} 取消了上次运行，未做任何更改。${retryAt === null ? "" : `自动续期暂停至 ${localTime(now, "zh").moment(retryAt)}。`}`,
    "once-more": () => "上次运行失败。自动续期将在至少一小时后重试一次。",
    "run-failed": ({ failures }) => `最近 ${failures} 次运行失败。请排除原因后再批准计划。`,
    paused: ({ failures }) => `最近 ${failures} 次运行失败。自动续期已暂停，批准计划后恢复。`,
    starts: ({ at }) => `已批准：${localTime(now, "zh").moment(at)} 开始续期。`,
    warnings: ({ count }) => `${count} 条警告。`,
    "rotation-open": () => "密钥轮换尚未结束。",
    "run-first": ({ run }) => `运行 ${run} 已中断。请先继续或回滚该运行。`,
    "resume-or-undo": () => "请先继续或回滚中断的运行。",
  }),
  asSentence: (text) => (text.endsWith("。") ? text : `${text}。`),
  alsoInCluster: (sentence) => `集群内另有问题：${sentence}`,
  runCommand: (place) => `请${place}执行该命令。`,
  joinSentences: (sentences) => sentences.join(""),
  renewalScheduled: "无需操作：已安排在过期之前续期",
  effects: effectsZh,
  plan: {
    renew: (count, authorities) => `续期 ${renewed(count, authorities)}`,
    renewEarly: (count, authorities) => `提前续期 ${renewed(count, authorities)}`,
    restart: (names) => `重启 ${names.join("、")}`,
    update: (objects, workloads) =>
      [
        ...(objects === 0 ? [] : [`更新 API 中的 ${objects} 个对象`]),
        ...(workloads === 0 ? [] : [`重启 ${workloads} 个工作负载`]),
      ].join("并"),
    nodesUnchanged: "不修改节点上的任何文件。",
    podsWithStages: "Pod 继续运行，本计划重启的工作负载除外",
    failureInApi: "某项更新失败时，其余对象和工作负载照常处理，运行结束时列出未完成的部分。",
    undoInApi: "回滚会将对象恢复为原来的值。",
    apiStays: "保持可用",
    apiStops: "etcd 重启期间不可用",
    apiRestarts: "重启期间不可用",
    apiReturns: "本次运行后恢复",
    apiStaysDown: "本次运行后仍无法恢复",
    staysExpired: (names) => `本次运行后，${names.join("、")} 仍处于过期状态。`,
    seeFindings: "查看这些证书的续期方法",
    lead: (nodes, order) => {
      if (nodes.length < 2) return `${nodes.join("")}。`;
      if (order === "rolling") return `依次处理 ${nodes.join("、")}，最后处理 etcd leader。`;
      return order === "outage"
        ? `${nodes.join("、")} 同时处理：etcd 已失去法定人数。`
        : `${nodes.join("、")}。`;
    },
    labels: { start: "开始时间", api: "API", pods: "运行中的 Pod", failure: "步骤失败时", undo: "回滚" },
    pods: "不受影响",
    failure: "恢复失败节点的旧文件并重启其组件。已完成的节点保持续期后的状态。",
    failureAtOnce: "运行停止并报告原因。之后可以继续，也可以回滚。",
    undo: "回滚会从备份恢复所有文件。",
    now: "立即开始",
    mayStop: "允许本次运行期间 etcd 和 API 不可用",
  },
  operation: {
    title: operationTitle,
    requestedBy: (by) => `由 ${by} 申请。`,
    risks: { outage: "允许本次运行期间 API 不可用", suspension: "允许本次运行期间绕过所列的 Webhook" },
    api: "见计划",
    rollback: {
      possible: "管理员可以在运行页面回滚该操作。",
      impossible: "该操作无法回滚。",
      "trusts-old-keys": "回滚会重新信任旧密钥及其签发的所有凭据。",
    },
    outcomes: { completed: "已完成并通过验证", paused: "已暂停" },
  },
  run: {
    renew: (count, authorities) => `续期 ${renewed(count, authorities)}`,
    restart: (names) => (names.length === 0 ? "重启组件" : `重启 ${names.join("、")}`),
    update: "更新 Kubernetes API 中的证书副本",
    resume: "继续中断的运行",
    undo: (run) => `回滚运行 ${run}`,
    followUps: { resume: "继续中断的运行", rollback: "回滚一次运行" },
    restoresExpired: (names, isOutage) =>
      `回滚会导致${isOutage ? "控制平面中断" : "部分连接失败"}，因为它会恢复已过期的证书：${names.slice(0, 4).join("、")}${names.length > 4 ? ` 等 ${names.length} 项` : ""}。`,
    revertsRepair: "回滚会恢复修复之前的状态。当时被拒绝的请求将再次被拒绝。",
    columns: {
      save: "备份",
      issue: "签发",
      stage: "暂存",
      gate: "检查",
      swap: "替换",
      restart: "重启",
      prove: "验证",
    },
    failed: "失败",
    notBegun: "运行没有开始，未做任何改动。排除原因后，请在集群页面重试。",
    elsewhere: "该运行已在守护进程之外结束。查看结果",
    lost: (host) => `${host === "" ? "" : `${host} 上的`}守护进程不再报告此运行的状态`,
    cutOff: "进程已退出，但没有返回结果",
  },
  problems: {
    database: (error) => `${error}。当前显示的是最后已知的状态，不会开始新的扫描或运行。`,
    conflicts: (names) =>
      `${names.length} 个集群（包括 ${names.slice(0, 4).join("、")}）的文件在各副本上不一致。只有持有已存储版本的副本会扫描和续期该集群。请让同一站点的副本使用相同的文件。`,
  },
  scanFailures: {
    timeout: (minutes) => `等待 ${minutes} 分钟后超时`,
    outputLimit: "输出超过大小上限",
  },
  reason: (approvers) =>
    `perennial serve，${approvers.join() === "perennial" ? "自动续期" : `由 ${approvers.join("、")} 批准`}`,
  history: {
    statuses: {
      down: "不可用",
      due: "需要处理",
      running: "执行中",
      unreachable: "无法连接",
      invalid: "文件无效",
      unknown: "未知",
      stale: "已过时",
      healthy: "健康",
      critical: "严重",
      partial: "部分检查",
    },
    outcomes: {
      running: "执行中",
      succeeded: "已完成并通过验证",
      "rolled-back": "已回滚",
      stopped: "已中断",
      ended: "已在守护进程之外结束",
      failed: "失败",
      cancelled: "已取消",
    },
    refusedOutcome: "请求被拒",
    incomplete: "API 更新未完成",
    changed: (names, nodes) =>
      `${nodes.join("、")} 上的 ${names.slice(0, 4).join("、")}${names.length > 4 ? ` 等 ${names.length} 项` : ""}在本守护进程之外被更改。`,
    appeared: (finding) => `新问题：${finding}。`,
    ended: (finding) => `已解决：${finding}。`,
    alike: (sentence, more) => `${sentence}（另有 ${more} 个同类问题）`,
    approved: (title, by, note) => `${by} 批准：${title}${note === "" ? "" : `（${note}）`}。`,
    rejected: (title, by, note) => `${by} 拒绝：${title}${note === "" ? "" : `（${note}）`}。`,
    lapsed: (title, by, note) =>
      `${by} 的批准已失效（批准的时间已过，或维护窗口、所需审批人数已更改）：${title}${note === "" ? "" : `（${note}）`}。`,
    run: (title, approvers, stoppedBy) =>
      `${title}，${approvers.join() === "perennial" ? "自动执行" : `由 ${approvers.join("、")} 批准`}${stoppedBy === undefined ? "" : `，由 ${stoppedBy} 停止`}。`,
    revoked: (by) => `${by} 的批准不再有效：该用户已被删除，或已失去所需的角色。`,
    refused: (by, request, reason) => `${by} 尝试${request}：${reason}。`,
    requests: {
      look: "扫描",
      plan: "生成计划",
      approve: "批准计划",
      reject: "拒绝计划",
      reopen: "撤回拒绝",
      stop: "停止运行",
      undo: "回滚运行",
      resume: "继续运行",
      continue: "确认失败的运行",
      "reject-follow-up": "拒绝继续或回滚的请求",
    },
    removed: "集群文件已删除。",
    "token-created": (by, name, scope) => `${by} 创建了 API 令牌 ${name}（${scope}）。`,
    "token-revoked": (by, name, scope) => `${by} 吊销了 API 令牌 ${name}（${scope}）。`,
    asked: {
      reopen: (by) => `${by} 撤回了对计划的拒绝。`,
      continue: (by) => `${by} 确认了失败的运行，其他集群的自动续期将继续。`,
      look: (by) => `${by} 请求了扫描。`,
      plan: (by, title) => `${by} 请求生成计划${title === undefined ? "" : `：${title}`}。`,
      stop: (by) => `${by} 停止了一次运行。`,
      undo: (by) => `${by} 请求了回滚。`,
      resume: (by) => `${by} 请求继续中断的运行。`,
      "reject-follow-up": (by) => `${by} 拒绝了继续或回滚的请求。`,
    },
  },
  simulated: {
    "back-up": "备份当前文件",
    issue: "在内存中签发证书",
    stage: "在旧文件所在目录暂存新文件，并整体验证",
    swap: "替换文件",
    restart: "重启组件",
    roll: "逐个节点：检查、替换、重启、验证",
    "prove-live": "将实际使用的证书与计划对比，读取 etcd，写入 API",
    printed: "模拟集群的计划",
  },
  policy: {
    days: (ms) => `${Math.round(ms / dayMs)} 天`,
    share: (share) => `有效期的 ${Math.round(share * 100)}%`,
    scanOnly: "守护进程不会为该控制平面续期",
    paused: "自动续期已暂停",
    ask: (span) => `证书到期前 ${span}请求审批`,
    alone: (span) => `证书到期前 ${span}自动续期`,
  },
  stored: {
    states: { missing: "缺失", unreadable: "无法读取", broken: "已损坏" },
    ends: (at, now) => `${localTime(now, "zh").day(at)}到期`,
    lastKnown: (at, now) => `无法连接；上次读取于 ${localTime(now, "zh").moment(at)}`,
    oldInMemory: "内存中仍是旧证书",
    old: (at, now) => `仍是旧证书，${localTime(now, "zh").day(at)}到期`,
  },
  overview: {
    none: "还没有集群",
    healthy: (count) => (count === 1 ? "集群健康" : `${count} 个集群全部健康`),
    down: (names, more) => `${names.join("、")}${more > 0 ? ` 等 ${names.length + more} 个集群` : ""} 不可用`,
    critical: (count) => `${count} 个集群有严重问题`,
    due: (count, hasDown) => (hasDown ? `另有 ${count} 个需要处理` : `${count} 个集群需要处理`),
    unreachable: (count) => `${count} 个集群无法连接`,
    running: (count) => `${count} 个集群正在更新`,
    unknown: (count) => `${count} 个集群状态未知`,
    partlyChecked: (count) => `${count} 个集群仅完成部分检查`,
    notLoaded: "无法加载集群",
    join: (parts) => parts.join("，"),
    next: (name, at, now) => `最早到期：${name}，${localTime(now, "zh").day(at)}。`,
    empty: (folder) => `请在 ${folder} 中添加集群文件。以下命令可生成集群文件。`,
  },
};

function operationTitle({ operation, names }: OperationRequest): string {
  return {
    repair: `修复 ${names.join("、")}`,
    "approve-csrs": `批准 ${names.join("、") || "kubelet 的 CSR"}`,
    rotate: `轮换 ${names.join("、")}`,
    "finish-rotation": "完成密钥轮换",
  }[operation];
}

function renewed(count: number, authorities: readonly string[]): string {
  const cas = authorities.length === 0 ? [] : [`CA ${authorities.join("、")}`];
  return [...cas, ...(count === 0 ? [] : [`${count} 张证书`])].join(" 和 ");
}
