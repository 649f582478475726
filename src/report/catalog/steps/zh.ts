// Chinese: the phases and steps of a plan.
import type { MinReady } from "../../../core/model/cluster/readiness.ts";
import { flags } from "../../flags.ts";
import type { phases as englishPhases, steps as englishSteps } from "./en.ts";

/** Formats the required number of Ready nodes as `5 个` or `75%`. */
function needed(need: MinReady): string {
  return need.form === "nodes" ? `${need.count} 个` : `${need.percent}% `;
}

export const phases: typeof englishPhases = {
  snapshot: {
    name: "快照",
    title: "在首次写入之前保存 etcd 数据",
    line: () => "把 etcd 数据保存到本次运行的目录并回读校验",
  },
  "back-up": {
    name: "备份",
    title: "保存原文件",
    line: ({ count, folder }) => `把以上 ${count} 个文件保存到 ${folder}`,
  },
  archive: {
    name: "归档",
    title: "把备份写入加密归档",
    line: ({ archives }) => archives,
  },
  issue: {
    name: "签发",
    title: "在内存中生成私钥与证书",
    line: ({ count }) => `在内存中生成 ${count} 个证书`,
  },
  stage: {
    name: "暂存",
    title: "在原文件旁写好新文件，并整体校验",
    line: ({ count }) => `在原文件旁写好 ${count} 个新文件，并整体校验`,
  },
  swap: {
    name: "替换",
    title: "用新文件重命名覆盖原文件",
    line: ({ writesObjects }): string =>
      writesObjects
        ? "每个 Secret、ConfigMap 只写一次，写完其中全部变更"
        : "按所示顺序重命名替换，先私钥后证书",
  },
  remove: {
    name: "删除",
    title: "删除不再需要的文件",
    line: ({ count }) => `其余步骤全部成功后，删除 ${count} 个文件`,
  },
  prove: {
    name: "验证",
    title: "重新读取并与计划比对",
    line: ({ count, verifiesFiles }) =>
      `重新读取 ${count} 个${verifiesFiles === true ? "文件，与计划比对" : "证书，与签发的比对"}`,
  },
  roll: {
    name: "滚动",
    title: "逐个节点进行，etcd leader 所在节点最后：检查 etcd、替换、验证、重启、再次检查 etcd",
    line: () =>
      "逐个节点进行，etcd leader 所在节点最后；每个节点在两次 etcd 健康检查之间替换、验证、重启，失败则只回滚该节点",
  },
  gate: {
    name: "检查",
    title: "等待 etcd 恢复健康",
    line: () => "etcd 达到法定人数后才继续",
  },
  restart: {
    name: "重启",
    title: "逐个重启需要重启的进程",
    line: ({ processes }) => `${processes}；全部恢复健康并使用新证书后才进入下一步`,
  },
  workers: {
    name: "工作节点",
    title: "一批工作节点同时进行：替换、验证、重启 kubelet、等待节点就绪",
    line: () => "同时进行；各自替换文件并执行下列重启，失败则只回滚该节点",
  },
  ready: {
    name: "就绪",
    title: "等待节点就绪并计数",
    line: ({ needed: need }) =>
      need === undefined ? "统计就绪的节点" : `${needed(need)}的节点就绪后才启动 controller-manager`,
  },
  "prove-live": {
    name: "验证",
    title: "比对实际使用的证书，读 etcd，写 API",
    line: ({ readsEtcd, writesApi }) =>
      `检查各监听端口使用的证书${readsEtcd ? "、一次 etcd 读" : ""}${writesApi ? "、一次 API 写" : ""}`,
  },
  configure: {
    name: "配置",
    title: "更新 etcd 和 API 中的配置",
    line: ({ count }) => `在运行中的集群上执行 ${count} 个步骤`,
  },
  repair: {
    name: "修复",
    title: "修复集群内的证书",
    line: ({ count }) => `通过 Kubernetes API 执行 ${count} 个步骤`,
  },
};

export const steps: typeof englishSteps = {
  issue: {
    line: (name, authority) => `${name}，由 ${authority} 签发`,
    why: "该 CA 缺失，且已指定 --recreate-ca；随后用新 CA 签发证书",
    expected: "两次 `pair ok`，主体与原来相同，扩展与旧证书相同，verify 输出 `OK`，以及 `extensions ok`",
    stop: "CA 证书文件中的第一个证书不是注释中的序列号、密钥对不匹配，或 verify 的输出不是 OK",
  },
  install: {
    line: (name, authority) => `${name}，由外部 CA ${authority} 签发`,
    why: "外部 CA 已签发该 CSR",
    expected: "`pair ok`，序列号与注释一致，两次主体相同，verify 输出 `OK`",
    stop: "序列号不同、密钥对不匹配，或 verify 的输出不是 OK",
  },
  forget: {
    line: (name) => `${name}：删除随 CSR 保存的私钥副本`,
    why: "私钥已安装，不再需要随 CSR 保存的副本",
    expected: "没有输出",
    stop: "本计划中有任何一项未通过验证：该私钥还会用到",
  },
  take: {
    line: (name, serial) => `${name}：取用现有证书（序列号 ${serial}）供其副本使用`,
    why: "该证书仍然有效，不重新签发，只更新其过时的副本",
    expected: "`pair ok`，且序列号与计划一致",
    stop: "序列号不同，或密钥对不匹配",
  },
  "back-up": {
    why: "回滚时需要此备份",
    expected: "文件名后跟 `OK`",
    stop: "sha256sum 报告 FAILED：文件与生成计划时不同，请重新生成计划",
  },
  archive: {
    line: ({ place, recipients, keysOf }) =>
      keysOf === null
        ? `${place}，为 ${recipients} 加密`
        : `本机的 ${place}，为 ${recipients} 加密；${keysOf.nodes} 的私钥会从节点复制到本机`,
    why: "节点损坏后归档仍然可用，且只有接收者能读取",
    expected: "归档文件存在，权限为 0600，且大于 `before` 目录中备份文件的总大小",
    stop: "归档文件不存在或为空：此时尚未改动任何在用文件",
  },
  stage: {
    line: (object, mode) => `${object}（权限 ${mode}）`,
    why: "在替换任何在用文件之前，全部新文件已完整落盘",
    expected: "新文件的权限与属主符合计划；原文件未动",
    stop: "新文件为空，或权限、属主不符",
  },
  swap: {
    why: "重命名是原子操作：读取者看到的要么是旧文件，要么是新文件",
    expected: "哈希校验输出 `OK`，之后没有输出",
    stop: "sha256sum 报告 FAILED：文件已被他人改动；回滚已完成的替换",
  },
  remove: {
    why: "该文件已不再需要，回滚时可从备份恢复",
    expected: "没有输出",
    stop: "文件与其备份不一致",
  },
  prove: {
    why: "确认新证书已写入",
    expected: "新的序列号、未来的到期时间，以及以 `ok` 结尾的一行",
    stop: "输出以 STOP 开头：从最后一个开始回滚全部替换",
  },
  snapshot: {
    line: (endpoints) => `etcd，地址 ${endpoints}`,
    why: "续期失败时，快照可保护集群数据",
    expected: "`snapshot ok`，且 `etcdctl snapshot status` 能识别该文件",
    stop: "没有保存 etcd 快照，也没有复制已停止的 etcd 的数据文件",
  },
  bounce: {
    line: (consumer, seconds) => `重启 ${consumer}（超时 ${seconds} 秒）`,
    ifNeeded: (consumer, seconds) => `${consumer} 若未在 ${seconds} 秒内自动加载新证书，则将其重启`,
    why: "进程内存中仍是旧证书",
    expected: "新容器的 ID（kubelet 则为 `active`），然后是 `healthy`",
    stop: "一分钟后仍没有新容器，或三分钟后仍不健康：先查看它的日志再继续",
  },
  gate: {
    line: (demand) =>
      demand === "stable"
        ? "etcd：所有成员健康，同一 leader、同一 term，无告警"
        : "etcd：达到法定人数，并能完成一次读",
    why: "已有 etcd 成员离线时再停止一个成员，可能失去法定人数",
    expected: "每个成员均为 `healthy`，各行的 leader 与 term 相同，没有告警",
    stop: "缺少 etcd 成员、有成员不健康或有告警：此时不能停止任何成员",
  },
  ready: {
    line: (step) =>
      step.of === "node"
        ? `其 kubelet 向 API 服务器上报（超时 ${step.timeoutSeconds} 秒）`
        : step.need === null
          ? "统计向 API 服务器上报的节点"
          : `${needed(step.need)}的节点向 API 服务器上报（超时 ${step.timeoutSeconds} 秒；${flags.minReady}）`,
    why: "controller-manager 会驱逐未就绪节点上的 Pod",
    expected: "达到该步骤要求数量的节点为 `Ready`，且其 lease 在数秒之内更新过",
    stop: "就绪的节点不足：先修复其 kubelet，再启动 controller-manager",
  },
  "prove-live": {
    line: (count, writes) =>
      `${count} 个监听端口使用正确的证书，各进程健康${writes ? "，并能创建和删除一个对象" : ""}`,
    why: "文件替换后，运行中的进程仍可能使用旧证书",
    expected: "每个监听端口一行、以 `ok` 结尾，/readyz 返回 `ok`",
    stop: "某一行以 STOP 开头：该进程内存中仍是旧证书",
  },
};
