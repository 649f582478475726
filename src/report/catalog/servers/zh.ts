// Chinese: errors about processes, etcd and API servers that cannot be reached or controlled.
import { faultReasons } from "../../../core/model/fault-reasons.ts";
import { reasons } from "../reasons/zh.ts";
import type { Translation } from "../topic.ts";
import type { serversWords as englishWords } from "./en.ts";

export const serversWords: Translation<typeof englishWords> = {
  errors: {
    "process-unknowable": {
      meaning: "无法查询进程的状态。",
      message: (p) => `无法查询 ${p.consumer} 的状态：${p.tried.join("；")}`,
      actions: {
        "check-runtime": "请在节点上以 root 身份执行；查看容器运行时是否在运行",
        "list-sockets": "列出节点上的容器运行时套接字",
      },
    },
    "process-not-found": {
      meaning: "未找到要重启的进程。",
      message: (p) => `没有找到 ${p.consumer} 的进程（查询方式：${p.through}）；未停止任何进程`,
      actions: {
        "check-manifest-and-kubelet":
          "确认该组件的静态 Pod 清单位于 kubelet 的清单目录中，且 kubelet 正在运行",
      },
    },
    "process-ambiguous": {
      meaning: "组件运行在多个 Pod 中，因此未停止任何一个。",
      message: (p) =>
        `${p.consumer} 出现在多个 Pod 中（${p.pods.join("、")}；查询方式：${p.through}）；未停止任何进程`,
      actions: {
        "find-other-pods":
          "有多个 Pod 运行同一组件，其中只有一个可能是本节点的静态 Pod：请查明其余 Pod 的来源",
      },
    },
    "process-not-stopped": {
      meaning: "无法停止进程。",
      message: (p) => `${p.consumer} 未能停止（${p.through}：${p.ids.join("、")}）：${p.reason}`,
    },
    "process-not-revived": {
      meaning: "无法启动进程。",
      message: (p) => `无法启动 ${p.consumer}（${p.through}）：${p.reason}`,
      actions: {
        "find-manifest": "查找该组件的静态 Pod 清单；resume 和 rollback 会恢复本次运行移走的清单",
      },
    },
    "preflight-failed": {
      meaning: "无法重启或验证某个组件，操作被拒绝。",
      message: ({ nodes, means, subject, reason }) => {
        const action = {
          supervisor: `查询进程 ${subject}`,
          listener: `探测监听地址 ${subject}`,
          etcd: `通过 ${subject} 查询 etcd`,
          api: `使用 ${subject} 访问 Kubernetes API`,
        }[means];
        return `${nodes.join("、")} 未通过前置检查：无法${action}：${reason}`;
      },
      actions: {
        "restore-supervisor-access":
          "确认 root 在该节点上可以使用上述容器运行时、systemd 或状态命令，然后重新执行同一命令",
        "restore-listener-access":
          "确认该节点可以连接并查询此地址（防火墙、路由、身份认证），然后重新执行同一命令",
        "restore-etcd-access":
          "确认该节点可以连接 etcd，且 etcd 的 CA 或客户端证书及其私钥可读，然后重新执行同一命令",
        "restore-api-access":
          "为该 kubeconfig 的用户授予上述权限（kubeadm 使用 ClusterRoleBinding kubeadm:cluster-admins），然后重新执行同一命令",
      },
    },
    "command-failed": {
      meaning: "外部命令执行失败。",
      message: (p) => `${p.command} 执行失败：${p.reason}`,
      actions: {
        "run-by-hand": "请手动执行失败的命令并查看输出",
      },
    },
    "tunnel-refused": {
      meaning: "节点的 SSH 服务不转发健康检查的连接，操作被拒绝。",
      message: ({ nodes }) => `无法检查 ${nodes.join("、")} 上组件的健康状态：SSH 服务拒绝 TCP 转发`,
    },
    "endpoint-unreachable": {
      meaning: "对端点的请求失败，未得到有效响应。",
      message: (p) => `无法查询 ${p.endpoint}：${reasons[faultReasons[p.reason]]}（${p.detail}）`,
      actions: {
        "inspect-listener": "查看服务器提供的证书",
        "inspect-client": "查看客户端证书、其有效期以及私钥是否匹配",
      },
    },
    "rpc-failed": {
      meaning: "gRPC 调用返回了错误状态。",
      message: (p) => `${p.endpoint} 对 ${p.method} 的响应是 gRPC 状态 ${p.status}：${p.message}`,
      actions: {
        "read-etcd-unit-log": "如果 etcd 由 systemd 运行，请查看其单元的日志",
      },
    },
    "api-refused": {
      meaning: "API 服务器返回了错误状态。",
      message: (p) => {
        const status = p.reason === "" ? String(p.status) : `${p.status} ${p.reason}`;
        return `${p.server} 对 ${p.verb} ${p.path} 的响应是 ${status}${p.message === "" ? "" : `：${p.message}`}`;
      },
      actions: {
        "replace-token-pod": "API 服务器拒绝了该 Pod 的服务账号令牌；重建 Pod 即可获得新令牌",
        "inspect-credentials": "凭据已过期或属于其他集群；查看其有效期",
        "request-permission": "kubeconfig 中的用户缺少所需的 RBAC 权限；请申请权限，然后确认已获授权",
        "list-kinds": "API 中没有这种资源；列出现有的资源类型",
        "parent-missing": "请求所依赖的对象（如命名空间）不存在",
        "repeat-after-conflict": "其他客户端已修改或创建了该对象：请重新执行",
        "request-rejected": "API 服务器拒绝了该请求；原因见上面的错误消息",
        "query-health": "API 服务器过载或不健康；查看哪项健康检查失败",
      },
    },
    "job-not-started": {
      meaning: "续期 Job 的 Pod 无法启动，或该 Job 已不存在。",
      message: (p) => {
        const why = p.detail === "" ? p.reason : `${p.reason}：${p.detail}`;
        if (p.reason === "NotFound") return `命名空间 ${p.namespace} 中已没有 Job ${p.job}`;
        if (p.reason === "NoPod") return `命名空间 ${p.namespace} 中的 Job ${p.job} 一分钟后仍没有 Pod`;
        if (p.image === "") return `Job ${p.job} 的 Pod 无法调度到任何节点（${why}）`;
        return `Job ${p.job} 无法在节点 ${p.node} 上启动：镜像 ${p.image}（${why}）`;
      },
      actions: {
        "describe-job": "查看 Job 的 Pod 未运行的原因",
        "import-image": (p) =>
          `请把 npm run image 生成的镜像归档复制到 ${p.node} 并在那里导入；Job 随后会自动继续`,
        "import-image-docker": "如果节点使用 Docker，请用 Docker 导入镜像",
        "name-image": (p) => `或指定集群能拉取的镜像：${p.option}`,
      },
    },
    "api-answer-too-large": {
      meaning: "API 服务器的响应超过大小上限。",
      message: (p) => `${p.server} 对 ${p.path} 的响应超过 ${p.limitBytes} 字节`,
      actions: {
        "measure-response": "查看 API 服务器响应的大小",
      },
    },
    "protobuf-malformed": {
      meaning: "数据不符合代码所指的格式。",
      message: (p) => `第 ${p.offset} 字节处不是有效的 protobuf：${p.reason}`,
      actions: {
        "other-server": "响应的格式不符合预期，监听该地址的可能是其他程序",
      },
    },
    "etcd-not-supported": {
      meaning: "etcd 版本过旧，不支持该操作。",
      message: (p) => `${p.endpoint} 的版本过旧，不支持 ${p.what}（etcd ${p.since} 起支持）`,
      actions: {
        "leader-is-reelected": "未做任何更改；etcd leader 停止后，其余成员会重新选举",
      },
    },
    "snapshot-damaged": {
      meaning: "etcd 快照不完整或已损坏。",
      message: (p) => `快照 ${p.source} 不可用：${reasons[faultReasons[p.reason]]}（${p.detail}）`,
      actions: {
        "check-snapshot-disk": "请检查磁盘空间和错误，然后重新创建 etcd 快照，最好换一个成员",
      },
    },
  },
  actions: {
    "read-journal": "在系统日志中查看原因",
  },
};
