// Chinese: findings about running processes and the live cluster.
import type { StaleProcessReason } from "../../../core/model/live.ts";
import { formatDateIso as date } from "../../time.ts";
import type { findingsLive as english } from "../en/findings-live.ts";
import { isExpired } from "../../../core/model/validity.ts";

const held: Readonly<Record<StaleProcessReason, (what: string) => string>> = {
  "started-before": (what) => `磁盘上的 ${what} 比该进程新，而它只在启动时读取`,
  "serves-other": (what) => `${what} 使用的证书与磁盘上的不同`,
  "loopback-certificate": () => "它启动时为自己生成的证书已经或即将到期",
};

export const findingsLive: typeof english = {
  "served-differs": ({ params: p }) =>
    `${p.endpoint} 使用的证书序列号为 ${p.serialHex}（${date(p.notAfter)} 到期），而 ${p.path} 中是 ${p.storedSerialHex}：磁盘上的证书并未在使用${(p.storedNotAfter ?? p.notAfter) < p.notAfter ? `，且更早到期（${date(p.storedNotAfter ?? 0)}），如同回滚之后` : ""}`,
  "served-expired": ({ params: p, at }) =>
    `${p.endpoint} 使用的证书（序列号 ${p.serialHex}）已于 ${date(p.notAfter)} 过期${p.storedNotAfter !== null && !isExpired({ notAfter: p.storedNotAfter }, at) ? "；磁盘上的证书有效：磁盘上已续期，内存中仍是旧证书" : ""}`,
  "endpoint-unreachable": ({ params: p }) => `无法连接 ${p.consumer} 应监听的 ${p.endpoint}：${p.reason}`,
  "process-down": ({ params: p }) =>
    p.state === "unwell"
      ? `${p.consumer} 在运行但状态异常：${p.detail}`
      : `${p.consumer} ${p.state === "exited" ? "已退出，尚未重新启动" : "未在运行"}`,
  "process-unseen": ({ params: p }) =>
    `无法得知 ${p.consumer} 是否在运行、何时启动${p.through === "" ? "" : `（${p.through}）`}`,
  "process-holds-old": ({ params: p }) =>
    `${p.isNewer === true ? "内存中较新，磁盘上较旧" : "磁盘上已续期，内存中仍是旧证书"}：${p.consumer}${p.startedAt === null ? "" : ` 自 ${date(p.startedAt)} 起运行`}；${held[p.because](p.what)}`,
  "etcd-unwell": ({ params: p }) =>
    ({
      "no-read": `etcd 有响应，但需要法定人数的读取失败：${p.detail}`,
      alarm: `etcd 已告警（类型与成员：${p.detail}）：解除之前不接受写入`,
      "no-leader": "该 etcd 成员不知道 leader：没有法定人数",
      errors: `该 etcd 成员报告：${p.detail}`,
      "no-status": `无法询问该 etcd 成员：${p.detail}`,
    })[p.problem],
  "api-not-writable": ({ params }) => `未能通过 API 创建并删除一个对象：${params.reason}`,
  "node-not-ready": ({ params: p }) =>
    `节点未就绪${p.reason === "" ? "" : `（${p.reason}）`}${p.since === null ? "" : `，自 ${date(p.since)} 起`}`,
  "pod-crashing": ({ params: p }) =>
    `pod ${p.pod} 的容器 ${p.container} 处于 CrashLoopBackOff，已重启 ${p.restarts} 次`,
  "api-backend-old": ({ params: p }) =>
    `pod ${p.pod} 承担 ${p.apiServices.join("、")}，自 ${date(p.runsSince)} 起一直运行：它为自己生成的证书只有一年，且只知道当时的 front-proxy CA`,
  "log-unauthorized": ({ params: p }) =>
    `pod ${p.pod} 的容器 ${p.container} 被拒绝，最新日志中有 ${p.count} 行：${p.line}`,
  "sweep-incomplete": ({ params: p }) =>
    `无法查看${{ nodes: "集群的节点", pods: "集群的 pod", logs: "pod 的最新日志", apiservices: "APIService 背后的 pod", "ca-copies": "API 中的证书副本" }[p.what]}${p.resource === undefined ? "" : `（${p.resource}）`}：${p.reason}`,
};
