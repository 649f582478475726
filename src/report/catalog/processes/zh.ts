// Chinese: findings about running processes and their health.
import type { StaleProcessReason } from "../../../core/model/cluster/live.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import { formatDateIso as date } from "../../time.ts";
import type { Translation } from "../topic.ts";
import type { processesWords as englishWords } from "./en.ts";

const staleReasons: Readonly<Record<StaleProcessReason, (what: string) => string>> = {
  "started-before": (what) => `${what} 在进程启动后发生了变更，而该进程只在启动时加载它`,
  "serves-other": (what) => `${what} 使用的证书与磁盘上的不同`,
  "loopback-certificate": () => "该进程启动时生成的回环证书已经或即将到期",
};

export const processesWords: Translation<typeof englishWords> = {
  findings: {
    "served-differs": {
      meaning: "端点实际使用的证书与已存储的不同。",
      message: ({ params: p }) =>
        `${p.endpoint} 使用的证书序列号为 ${p.serialHex}（${date(p.notAfter)} 到期），而 ${p.path} 中是 ${p.storedSerialHex}：磁盘上的证书并未在使用${(p.storedNotAfter ?? p.notAfter) < p.notAfter ? `，且更早到期（${date(p.storedNotAfter ?? 0)}），可能是回滚所致` : ""}`,
      actions: {
        "compare-served": "比较已存储的证书与进程实际提供的证书",
      },
    },
    "served-expired": {
      meaning: "端点实际使用的证书已过期。",
      message: ({ params: p, at }) =>
        `${p.endpoint} 使用的证书（序列号 ${p.serialHex}）已于 ${date(p.notAfter)} 过期${p.storedNotAfter !== null && !isExpired({ notAfter: p.storedNotAfter }, at) ? "；证书在磁盘上已续期，但尚未重新加载" : ""}`,
    },
    "endpoint-unreachable": {
      meaning: "无法连接组件的端点。",
      message: ({ params: p }) => `无法连接 ${p.consumer} 应监听的 ${p.endpoint}：${p.reason}`,
    },
    "process-down": {
      meaning: "组件未运行或不健康。",
      message: ({ params: p }) =>
        p.state === "unwell"
          ? `${p.consumer} 正在运行但不健康：${p.detail}`
          : `${p.consumer} ${p.state === "exited" ? "已退出，尚未重新启动" : "未在运行"}`,
    },
    "health-unknown": {
      meaning: "对组件的探测被拒绝、超时或中断。该组件可能是健康的。",
      message: ({ params: p }) => `探测没有结果（${p.reason}），健康状态未知`,
      actions: {
        "resolve-rejected-probe":
          "根据服务器的响应排除原因（例如凭据被拒绝、缺少权限、准入策略或限流），然后重新执行命令",
        "resolve-probe": "检查到该节点的连接及其负载，然后再次执行该命令；如果只有该组件无响应，请查看其日志",
      },
    },
    "process-unseen": {
      meaning: "无法确定组件是否在运行。",
      message: ({ params: p }) =>
        `无法获取 ${p.consumer} 的状态和启动时间${p.through === "" ? "" : `（${p.reason ?? p.through}）`}`,
      many: ([{ params: p }]) => `无法确定状态和启动时间（${p.reason ?? p.through}）`,
      actions: {
        "name-runtime": (p) => `请用 ${p.option} 指定容器运行时，并以 root 身份执行`,
      },
    },
    "process-holds-old": {
      meaning: "进程仍在使用磁盘上已被替换的证书，或其启动时生成的证书已需要续期。",
      message: ({ params: p }) =>
        `${p.isNewer === true ? "已加载的证书比磁盘上的新" : "磁盘上已续期，但尚未重新加载"}：${p.consumer}${p.startedAt === null ? "" : ` 自 ${date(p.startedAt)} 起运行`}；${staleReasons[p.because](p.what)}`,
      actions: {
        "newer-in-memory":
          "该进程内存中的证书较新，下次重启时会加载磁盘上较旧的证书；如果旧文件是误恢复的，请先恢复较新的文件",
        "restart-unit": "在可以接受中断的时间重启该 systemd 单元",
        "stop-unmanaged-container":
          "重启该 Pod；如果其 restartPolicy 为 Always，也可以只停止容器，由 kubelet 重启",
        "stop-container": "或手动停止其容器；kubelet 会重新启动它",
      },
    },
    "etcd-unwell": {
      meaning: "etcd 成员没有 leader、触发了告警、报告了错误或无法处理请求。",
      message: ({ params: p }) =>
        ({
          "no-read": `etcd 有响应，但线性一致读（quorum read）失败：${p.detail}`,
          alarm: `etcd 已告警（类型与成员：${p.detail}）：解除之前不接受写入`,
          "no-leader": "该 etcd 成员没有 leader：没有法定人数",
          errors: `该 etcd 成员报告：${p.detail}`,
          "no-status": `无法获取该 etcd 成员的状态：${p.detail}`,
        })[p.problem],
    },
    "api-not-writable": {
      meaning: "无法通过 API 创建并删除测试对象。",
      message: ({ params }) => `未能通过 API 创建并删除测试对象：${params.reason}`,
      actions: {
        "query-readiness": "用同一身份查询 API 服务器的就绪状态",
      },
    },
    "node-not-ready": {
      meaning: "节点未就绪。",
      message: ({ params: p }) =>
        `节点未就绪${p.reason === "" ? "" : `（${p.reason}）`}${p.since === null ? "" : `，自 ${date(p.since)} 起`}`,
      actions: {
        "describe-node": "查看该节点的状况",
        "explain-kubelet-log":
          "从 kubelet 的日志中分析原因（如果该节点未安装 Perennial，请直接阅读日志，或把日志复制到已安装 Perennial 的节点）",
      },
    },
    "pod-crashing": {
      meaning: "容器处于 `CrashLoopBackOff` 状态。",
      message: ({ params: p }) =>
        `Pod ${p.pod} 的容器 ${p.container} 处于 CrashLoopBackOff，已重启 ${p.restarts} 次`,
    },
    "api-backend-old": {
      meaning:
        "提供 APIService 的 Pod 已运行一年或更久，它在启动时生成的证书可能已过期。请使用 `renew --restart`。",
      message: ({ params: p }) =>
        `Pod ${p.pod} 提供 ${p.apiServices.join("、")}，自 ${date(p.runsSince)} 起一直运行：如果其证书是启动时生成的，则会在启动一年后过期；该 Pod 也只信任启动时加载的 front-proxy CA 证书`,
      actions: {
        "check-api-services": "查看该 APIService 是否可用",
        "replace-pod": "删除该 Pod，其控制器会新建一个",
      },
    },
    "log-unauthorized": {
      meaning: "容器的最新日志显示其请求被拒绝。",
      message: ({ params: p }) =>
        `Pod ${p.pod} 的容器 ${p.container} 的最新日志中有 ${p.count} 行认证错误：${p.line}`,
      actions: {
        "await-token-refresh":
          "控制平面刚刚启动，Pod 更换故障期间过期的令牌最多需要两分钟；请在此之后再次验证",
        "errors-stopped": "错误已不再出现，无需操作",
        "static-pod": "该 Pod 是静态 Pod：通过 API 删除它不会触发重启",
        "stop-rejected-container":
          "该进程可能仍在使用已被替换的 kubeconfig；请停止其容器，kubelet 会重新启动它",
        "restart-rejected-pod":
          "如果两分钟后 Pod 日志中仍有认证错误，说明该 Pod 持有旧的 CA 或令牌；请重启它",
      },
    },
    "sweep-incomplete": {
      meaning:
        "某项集群范围的检查（节点、Pod、日志、APIService 或证书副本）未能完成。参见 `params.pod` 或 `params.resource`。",
      message: ({ params: p }) =>
        `无法检查${{ nodes: "集群的节点", pods: "集群的 Pod", logs: "最新的 Pod 日志", apiservices: "APIService 背后的 Pod", "ca-copies": "API 中的证书副本" }[p.what]}${p.resource === undefined ? "" : `（${p.resource}）`}：${p.reason}`,
      actions: {
        "check-global-cluster": "检查集群文件中 globalCluster 指定的 kubeconfig",
        "repeat-query": "重新发送失败的请求，查看 API 服务器返回的错误",
      },
    },
  },
  actions: {
    "if-several-members": "如果 etcd 有多个成员，请勿单独重启其中一个",
    "await-reload": (p) => `${p.consumer} 会在一分钟内自动重新加载文件；之后请再次验证`,
    "explain-pod-log": "从该 Pod 的日志中分析原因",
  },
};
