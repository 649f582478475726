// Chinese: the restarts of a run.
import type { NodeFailureOutcome } from "../../../core/model/faults.ts";
import { formatDateIso as date } from "../../time.ts";
import { silentZh } from "../phrases/zh.ts";
import type { availability as english, live as englishLive } from "./en.ts";

const availability: typeof english = {
  awaited: (nodes, pods) => `kubelet 已重启，正在等待 ${nodes} 上的 ${pods} 个 Pod 就绪`,
  "only-endpoints": (node, names) =>
    `警告：以下 Service 的就绪端点全部位于 ${node}，其 kubelet 重启时可能短暂不可用：${names}。在多个节点上运行副本可避免此问题`,
  "budget-exceeded": (node, names) =>
    `警告：${node} 的 kubelet 重启时，被短暂标记为未就绪的 Pod 数可能超出以下干扰预算：${names}。这些 Pod 会继续运行`,
  "pods-not-ready": (node, names) =>
    `警告：kubelet 重启后，${node} 上的以下 Pod 仍未成为就绪端点，任务将继续：${names}。请用 kubectl describe pod 检查`,
  budgetsUnknown: (reason) => `警告：无法读取干扰预算（${reason}）；任务将继续，此次重启可能违反预算`,
  notRead: (reason) =>
    `警告：无法读取 Pod、端点或干扰预算（${reason}）；任务将继续，kubelet 重启可能短暂中断 Service`,
};

const taken: Readonly<Record<NodeFailureOutcome, string>> = {
  untouched: "该节点尚未改动",
  "rolled-back": "仅恢复了该节点的文件",
  left: "旧证书已过期，故保持现状",
  kept: "旧密钥已丢失，节点需要新密钥，故未回滚",
  stuck: "也未能回滚",
};

export const live: typeof englishLive = {
  restartReasons: {
    dead: (r) => (r.state === "exited" ? "已退出" : "未在运行"),
    unwell: (r) => `不健康：${r.ailment}`,
    "reads-once": () => "仅在启动时读取证书",
    "holds-authority": (r) =>
      `它仍用启动时读取的旧 CA 证书（${r.authorities.join("、")}）校验对端，从 ${date(r.notAfter)} 起会全部拒绝`,
    "mounts-secret": () => "其 Pod 加载的 Secret 或 ConfigMap 将被更改，而 Pod 只在启动时读取",
    "in-place": () => "原地重启其容器，因为删除 Pod 可能丢失或损坏其数据",
    "stops-first": () => "它会短暂中断，因为旧进程必须先停止使用数据卷，新进程才能启动",
    "holds-expired": (r) => `${r.slot} 证书已过期，进程已经或即将不可用`,
    "started-before": (r) => `于 ${date(r.startedAt)} 启动，早于 ${r.slot} 的续期时间，内存中仍是旧证书`,
    "serves-other": (r) => `${r.endpoint} 使用的序列号是 ${r.serialHex}，与磁盘上的不同`,
    "settings-change": () => "其配置将变更",
    "key-rotation": () => "密钥轮换会更改它信任的密钥或用于签名的密钥",
    "stale-tokens": () => "它的 Pod 可能持有旧服务账号密钥签发的令牌，重启后会换发新令牌",
    "etcd-restarts": () => "它只连接本节点的 etcd，因此在 etcd 重启期间先将其停止",
    "loopback-certificate": (r) =>
      `其内存中的回环证书${r.notAfter === undefined ? "即将" : `将于 ${date(r.notAfter)} `}过期，只有重启才能更换`,
  },
  keepRunning: {
    "nothing-changes": () => "它使用的证书均无变化",
    reloads: (r) => `版本 ${r.version} 会自动读取变化的文件（自 ${r.since} 版起支持），未生效才重启`,
    "reloads-likely": (r) => `版本未知，但 ${r.since} 及更高版本会自动重新加载变化的文件；未生效才重启`,
    "reloads-declared": (r) => `profile 声明它会在 ${r.seconds} 秒内重新加载变化的文件；未生效才重启`,
    "several-members": (r) =>
      `etcd 有 ${r.members} 个成员，单节点运行不会停止其中任何一个：etcd 3.2 及更高版本会在下次握手时重新加载文件。若其他成员的证书也已过期，须在一次运行中续期所有控制平面节点，本节点才能恢复`,
    "may-lose-lease": () => "仅当它在本节点的 API 服务器重启期间退出时才重启",
    "shares-pod": (r) => `它与 ${r.with} 位于同一 Pod，会随之重启；仍不健康时才再次重启`,
    "data-in-container": () =>
      "未找到其数据所在的存储卷，重启会导致数据丢失；它会在下次握手时读取续期后的证书",
    "cannot-load": (r) => `修复 ${r.slot} 之前它无法启动`,
    "manual-restart": () => "无法安全地自动重启，需要手动重启",
    "not-running": () => "它未在运行，启动时会读取其文件",
    "scaled-to-zero": () => "其工作负载的副本数为 0，启动时会读取新证书",
    "not-here": (r) => `无法检查其状态${r.through === "" ? "" : `（${r.through}）`}`,
  },
  heading: "进程：",
  bounce: (consumer, why) => `${consumer}：重启，${why}`,
  await: (consumer, why) => `${consumer}：保持运行，${why}`,
  keep: (consumer, why) => `${consumer}：不重启，${why}`,
  commands: {
    stop: (line) => `停止命令：${line}`,
    start: (line) => `启动命令：${line}`,
    status: (line) => `状态命令：${line}`,
  },
  events: {
    snapshot: (file, bytes, form) =>
      form === "snapshot"
        ? `已保存 etcd 快照并回读校验：${file}，${bytes} 字节`
        : `etcd 没有响应，数据文件已复制到 ${file}，${bytes} 字节`,
    node: {
      "node-started": (node) => `${node} 开始`,
      "node-updated": (node) => `${node} 已更新并通过验证`,
      "node-done": (node) => `${node} 已完成并通过验证`,
    },
    gate: (demand, members) =>
      demand === "stable"
        ? `etcd：${members} 个成员均健康且 leader 一致`
        : `etcd：已达到法定人数（已检查 ${members} 个成员）`,
    ready: ({ ready, of, needed: least, silent }) =>
      `节点 Ready：${ready}/${of}${least === null ? "" : `（至少需要 ${least} 个）`}${silent.length === 0 ? "" : `；未就绪：${silentZh(silent)}`}`,
    stillSilent: (nodes) =>
      `${nodes.join("、")} 未上报 Ready 状态：若其 kubelet 证书也已过期，把该节点加入集群文件（roles: [worker]），再用该文件续期一次`,
    availability,
    workerFailed: (node, reason, outcome) => `${node} 失败（${reason}）；${taken[outcome]}`,
    leaderMoved: (from, to) => `etcd leader 已从 ${from} 移交给 ${to}`,
    adopted: (run, from, host) =>
      `正在根据 ${from} 上的操作日志副本继续运行 ${run}（由 ${host} 发起）；副本中未记录的步骤将在各节点上核实`,
    snapshotElsewhere: (host) => `本次运行的 etcd 快照仍在 ${host} 上该运行的目录中`,
    copiesMissed: (nodes) => `无法将操作日志复制到 ${nodes}；本机上的操作日志是完整的`,
    v2Saved: (file) => `etcd v2 API 的数据（快照不包含）已保存到 ${file}`,
    v2Data: "发现 etcd v2 API 的数据：v3 快照不包含它，请另行保存数据目录",
    process: {
      reloading: (consumer) => `${consumer}：等待其重新加载文件`,
      reloaded: (consumer) => `${consumer} 已使用新证书，无需重启`,
      stopping: (consumer) => `${consumer}：正在停止`,
      down: (consumer) => `${consumer} 未在运行：正在启动`,
      lost: (consumer) => `${consumer} 在旧文件恢复后未能重新启动`,
      unblocked: (consumer) =>
        `${consumer} 崩溃后处于 kubelet 的重启退避中：已清除退出的容器，将立即重新启动`,
      returned: (consumer) => `${consumer}：新进程已启动`,
      unverified: (consumer) => `${consumer} 已启动；未检查其健康状态`,
      well: (consumer) => `${consumer} 已恢复正常并使用正确的证书`,
    },
    proved: (served, wrote, node) =>
      `${node === null ? "" : `${node}：`}${served} 个监听端口使用正确的证书${wrote ? "，API 可以写入" : ""}`,
    leading: (consumers) => `${consumers.join("、")} 已重新选出 leader`,
  },
};
