// Chinese: the daemon's messages, such as the status of a cluster.
import { localTime } from "../local-time.ts";
import type { serveEn } from "./serve-en.ts";

export const serveZh: typeof serveEn = {
  listening: (url) => `网页地址：${url}。按 Ctrl-C 结束守护进程，正在执行的运行不受影响。`,
  reasons: (now) => {
    const { day, moment } = localTime(now, "zh");
    return {
      ended: ({ count, at }) => `${count} 张证书已于 ${moment(at)} 到期。`,
      "authority-ended": ({ name, at }) => `CA ${name} 已于 ${moment(at)} 到期。`,
      "served-ended": ({ subject, node, at }) =>
        `${node === "" ? "" : `${node} 的 `}${subject} 正在使用已于 ${moment(at)} 到期的证书。`,
      "process-down": ({ names }) => `${names.join("、")} 工作不正常。`,
      "etcd-unwell": () => "etcd 工作不正常。",
      "api-unwell": () => "apiserver 无法写入。",
      "run-open": () => "一次运行中途中断，尚未结束。",
      "not-restarted": ({ names }) => `${names.join("、")} 仍在使用旧证书。`,
      "copies-differ": ({ count }) => `${count} 份证书副本不是最新的。`,
      "api-outdated": () => "API 中的对象或运行中的 Pod 持有过时的证书。",
      broken: ({ count, name }) =>
        count === 1 ? `证书 ${name} 有问题。` : `${count} 张证书有问题，首先是 ${name}。`,
      ends: ({ count, at }) => `${count} 张证书将于 ${day(at)}到期。`,
      "authority-ends": ({ name, at }) => `CA ${name} 将于 ${day(at)}到期。`,
      held: ({ by, since }) => `${by} 自 ${moment(since)} 起正在操作该集群。`,
      renewing: ({ done, nodes }) =>
        nodes < 2 ? "正在续期。" : `正在续期：${nodes} 个节点中 ${done} 个已完成。`,
      undoing: () => "正在回滚一次续期。",
      "no-answer": ({ since }) => `自 ${moment(since)} 起无应答。`,
      "node-silent": ({ nodes }) => `${nodes.join("、")} 无应答。`,
      "file-broken": () => "集群文件有错误。",
      "not-read-yet": () => "尚未检查。",
      "renews-itself": ({ at }) => `${day(at)}自动续期。`,
      "asks-later": ({ at, endsAt }) => `${day(at)}请你批准续期，${day(endsAt)}到期。`,
      "no-certificates": () => "没有找到证书。",
    };
  },
  details: (now) => ({
    "pods-go-on": () => "运行中的 Pod 不受影响；kubectl 和新建 Pod 会失败。",
    "not-in-use": () => "控制平面不受影响；使用过期证书的客户端会失败。",
    "restart-only": () => "只需重启一次。",
    "not-selected": () => "守护进程不会更新它们。处理方法见检查结果。",
    rolling: () => "apiserver 不中断。",
    outage: () => "续期期间 apiserver 会中断。",
    said: ({ text }) => `原因：${text.zh}`,
    "no-plan": ({ text }) => `无法生成计划：${text.zh}`,
    "once-more": () => "上次运行失败。无需批准的部分会再试一次，最早在一小时后。",
    paused: ({ failures }) => `最近 ${failures} 次运行失败：在你批准计划之前不会自动执行。`,
    starts: ({ at }) => `已批准：${localTime(now, "zh").moment(at)} 开始续期。`,
    warnings: ({ count }) => `${count} 条警告。`,
    "run-first": ({ run }) => `运行 ${run} 中途中断：请先继续或回滚它。`,
    "resume-or-undo": () => "请先继续或回滚该运行。",
  }),
  plan: {
    renew: (count, authorities) => `续期 ${renewed(count, authorities)}`,
    restart: (names) => `重启 ${names.join("、")}`,
    update: (objects, workloads) =>
      [
        ...(objects === 0 ? [] : [`更新 API 中的 ${objects} 个对象`]),
        ...(workloads === 0 ? [] : [`重启 ${workloads} 个工作负载`]),
      ].join("并"),
    nodesUnchanged: "不修改节点上的任何文件。",
    podsWithStages: "继续运行，API 阶段重启的工作负载除外",
    failureInApi: "其余对象和工作负载照常处理，运行结束时列出未完成的部分。",
    undoInApi: "可以回滚：对象会恢复为原来的值。",
    apiStays: "不中断",
    apiStops: "etcd 重启期间中断",
    apiRestarts: "重启期间中断",
    apiReturns: "本次运行后恢复",
    lead: (nodes, order) => {
      if (order === "rolling") return `依次处理 ${nodes.join("、")}，etcd leader 最后。`;
      return order === "outage"
        ? `${nodes.join("、")} 同时处理：etcd 已无法定人数可保。`
        : `${nodes.join("、")}。`;
    },
    labels: { start: "开始时间", api: "API", pods: "运行中的 Pod", failure: "某步失败时", undo: "完成以后" },
    pods: "不受影响",
    failure: "该节点恢复旧文件并重启；已完成的节点保持续期后的状态。",
    failureAtOnce: "停下并说明原因；之后可以继续，也可以回滚。",
    undo: "可以回滚：每个文件都恢复为原来的内容。",
    now: "立即开始",
    mayStop: "允许本次运行期间 etcd 和 apiserver 中断",
  },
  run: {
    renew: (count, authorities) => `续期 ${renewed(count, authorities)}`,
    update: "更新 API 中的副本",
    resume: "继续中断的运行",
    undo: "回滚一次运行",
    columns: {
      save: "备份",
      issue: "签发",
      stage: "暂存",
      gate: "检查",
      swap: "换上",
      restart: "重启",
      prove: "验证",
    },
    failed: "失败",
    notBegun: "运行没有开始，未做任何改动。排除原因后，请从集群页面继续。",
    elsewhere: "运行在此中断，后来在终端中结束。查看终端中完成的部分",
    cutOff: "进程已结束，但没有给出结果",
  },
  notKept: (why) => `计划与批准暂时无法写入，守护进程退出后会丢失：${why}`,
  noHistory: (why) => `历史记录暂时无法写入，正在排队：${why}`,
  silence: {
    late: (minutes) => `${minutes} 分钟内无应答`,
    flood: "应答没有尽头",
  },
  reason: (by) => `perennial serve，${by === "perennial" ? "按集群的 upkeep 设置" : `由 ${by} 批准`}`,
  history: {
    standings: { down: "中断", due: "等待批准", running: "执行中", unreachable: "无应答", well: "正常" },
    outcomes: {
      running: "执行中",
      succeeded: "已续期并通过验证",
      "rolled-back": "已恢复原状",
      stopped: "中途中断",
      ended: "已在命令行结束",
      failed: "失败",
    },
    incomplete: "API 中有未完成的工作",
    changed: (names, nodes) =>
      `${nodes.join("、")} 上的 ${names.slice(0, 4).join("、")}${names.length > 4 ? ` 等 ${names.length} 项` : ""}被改动，并非由本守护进程执行。`,
    appeared: (told) => `新问题：${told}。`,
    ended: (told) => `已解决：${told}。`,
    alike: (sentence, more) => `${sentence}（另有 ${more} 个同类问题）`,
    approved: (title, by, note) => `${by} 批准：${title}${note === "" ? "" : `（${note}）`}。`,
    rejected: (title, by, note) => `${by} 拒绝：${title}${note === "" ? "" : `（${note}）`}。`,
    lapsed: (title, by, note) =>
      `${by} 的批准已失效（批准的时间已过，或维护窗口已更改）：${title}${note === "" ? "" : `（${note}）`}。`,
    run: (title, by) => `${title}，${by === "perennial" ? "无需批准" : `由 ${by} 批准`}。`,
    asked: {
      look: (by) => `${by} 要求重新检查。`,
      plan: (by) => `${by} 要求制定计划。`,
      stop: (by) => `${by} 停止了一次运行。`,
      undo: (by) => `${by} 回滚了一次运行。`,
      resume: (by) => `${by} 让中断的运行继续执行。`,
    },
  },
  simulated: {
    "back-up": "保留原有文件",
    issue: "在内存中签发证书",
    stage: "在旧文件旁写好新文件，整体校验",
    roll: "逐个节点：检查、换上、重启、验证",
    "prove-live": "将实际使用的证书与计划对比，读取 etcd，写入 API",
    printed: "虚构集群的计划",
  },
  policy: {
    days: (ms) => `${Math.round(ms / 86_400_000)} 天`,
    share: (share) => `有效期的 ${Math.round(share * 100)}%`,
    ask: (span) => `证书到期前 ${span}请你批准续期`,
    alone: (span) => `证书到期前 ${span}自动续期`,
  },
  stored: {
    states: { missing: "缺失", unreadable: "无法读取", broken: "已损坏" },
    ends: (at, now) => `${localTime(now, "zh").day(at)}到期`,
    oldInMemory: "内存中仍是旧证书",
    old: (at, now) => `仍是旧证书，${localTime(now, "zh").day(at)}到期`,
  },
  overview: {
    none: "还没有集群",
    well: (count) => (count === 1 ? "集群一切正常" : `${count} 个集群全部正常`),
    down: (names, more) => `${names.join("、")}${more > 0 ? ` 等 ${names.length + more} 个集群` : ""} 已中断`,
    due: (count, hasDown) => (hasDown ? `另有 ${count} 个等你批准` : `${count} 个集群等你批准`),
    unreachable: (count) => `${count} 个集群无法读取`,
    running: (count) => `${count} 个集群正在续期`,
    join: (parts) => parts.join("，"),
    next: (name, at, now) => `接下来到期：${name}，${localTime(now, "zh").day(at)}。`,
    empty: (folder) => `集群是 ${folder} 中的文件。用下面的命令创建第一个。`,
  },
};

function renewed(count: number, authorities: readonly string[]): string {
  const cas = authorities.length === 0 ? [] : [`CA ${authorities.join("、")}`];
  return [...cas, ...(count === 0 ? [] : [`${count} 张证书`])].join(" 和 ");
}
