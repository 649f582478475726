// Chinese: errors from querying processes and servers.
import { faultReasons } from "../../../core/model/reasons.ts";
import type { ErrorMessages } from "../types.ts";
import { reasons as said } from "./reasons.ts";

export const errorsServers = {
  "process-unknowable": (p) => `无法查询 ${p.consumer} 的状态：${p.tried.join("；")}`,
  "process-not-found": (p) => `没有找到 ${p.consumer} 的进程（查询方式：${p.through}）；未停止任何进程`,
  "process-ambiguous": (p) =>
    `${p.consumer} 出现在多个 Pod 中（${p.pods.join("、")}；查询方式：${p.through}）；未停止任何进程`,
  "process-not-stopped": (p) => `${p.consumer} 未能停止（${p.through}：${p.ids.join("、")}）：${p.reason}`,
  "process-not-revived": (p) => `无法启动 ${p.consumer}（${p.through}）：${p.reason}`,
  "command-failed": (p) => `${p.command} 执行失败：${p.reason}`,
  "endpoint-unreachable": (p) => `无法查询 ${p.endpoint}：${said[faultReasons[p.reason]]}（${p.detail}）`,
  "rpc-failed": (p) => `${p.endpoint} 对 ${p.method} 的响应是 gRPC 状态 ${p.status}：${p.message}`,
  "api-refused": (p) => {
    const status = p.reason === "" ? String(p.status) : `${p.status} ${p.reason}`;
    return `${p.server} 对 ${p.verb} ${p.path} 的响应是 ${status}${p.message === "" ? "" : `：${p.message}`}`;
  },
  "job-not-started": (p) => {
    const why = p.detail === "" ? p.reason : `${p.reason}：${p.detail}`;
    if (p.reason === "NotFound") return `命名空间 ${p.namespace} 中已没有 Job ${p.job}`;
    if (p.reason === "NoPod") return `命名空间 ${p.namespace} 中的 Job ${p.job} 一分钟后仍没有 Pod`;
    if (p.image === "") return `Job ${p.job} 的 Pod 无法调度到任何节点（${why}）`;
    return `Job ${p.job} 无法在节点 ${p.node} 上启动：镜像 ${p.image}（${why}）`;
  },
  "api-answer-too-large": (p) => `${p.server} 对 ${p.path} 的响应超过 ${p.limitBytes} 字节`,
  "protobuf-malformed": (p) => `第 ${p.offset} 字节处不是有效的 protobuf：${p.reason}`,
  "etcd-not-supported": (p) => `${p.endpoint} 的版本过旧，不支持 ${p.what}（etcd ${p.since} 起支持）`,
  "snapshot-damaged": (p) => `快照 ${p.source} 不可用：${said[faultReasons[p.reason]]}（${p.detail}）`,
} satisfies Partial<ErrorMessages>;
