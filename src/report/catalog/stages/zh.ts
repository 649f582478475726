// Chinese: the stages that update the Kubernetes API.
import { formatDateIso } from "../../time.ts";
import { restartRisks } from "../phrases/zh.ts";
import type { Translation } from "../topic.ts";
import type { stages as english, stagesWords as englishWords } from "./en.ts";

const tools = { helm: "Helm release", "argo-cd": "Argo CD 应用", flux: "Flux 资源", operator: "控制器" };

export const stages: typeof english = {
  heading: {
    copies: "下一阶段，在 Kubernetes API 中：",
    "platform-copies": "最后阶段，在 TKEStack 的 API 中：",
  },
  short: {
    api: { copies: "集群 API", "platform-copies": "TKEStack API" },
    nothing: (api) => `${api}：目前没有过时的证书副本。`,
    unreached: (api, objects, { updatesOthers, restarts }) =>
      `${api} 恢复响应后：更新 ${objects} 中的过时副本${updatesOthers ? "，确认后更新其他对象中的副本" : ""}${restarts ? "；重启受影响的工作负载" : ""}。`,
  },
  rule: {
    unreached: (reason) => `目前无法搜索该 API：${reason}。API 恢复后，本阶段只执行以下操作：`,
    named: (objects) => `更新 ${objects} 中本集群证书的过时副本`,
    credential: (cluster) => (cluster === null ? "ClusterCredential" : `${cluster} 的 ClusterCredential`),
    list: "列出其他 Secret、ConfigMap、CA bundle 和自定义资源中的过时证书副本，但不修改",
    ask: "列出其他 Secret、ConfigMap、CA bundle 和自定义资源中的过时证书副本，确认后更新（--yes 可跳过确认）",
    keys: "仅当对象已持有本集群 CA 为同一身份签发的证书及其私钥时，才写入新私钥",
    loaders: "重启加载了已更新对象的工作负载",
    oldCa: {
      "kube-system": "重启 kube-system 中持有旧 CA 证书的 DaemonSet 和 Deployment",
      all: "重启持有旧 CA 证书的 Deployment、DaemonSet、StatefulSet 和 Operator 的 Pod",
    },
    loopback: (namespace) => `重启命名空间 ${namespace} 中内存证书即将或已经过期的 API 服务器`,
    namedWorkloads: (workloads) => `重启 ${workloads}`,
    exceptions:
      "不重启裸 Pod、Job、存储插件、OnDelete 工作负载和数据可能因滚动更新而受损的 Pod，除非用 --restart 指定",
    nothing: "目前没有过时的证书副本。",
    again: "更新任何对象之前，会重新搜索 Kubernetes API。",
  },
  copies: {
    update: "将更新的对象：",
    "not-named": "未用 --copy 或 --copies all 选中、因而不会更新的过时证书副本：",
    published: "Kubernetes 尚未更新的对象，请检查 kube-controller-manager：",
    "no-key": "对象中没有对应私钥、因而不会替换的过时证书：",
    immutable: "不可变对象中的过时副本，需要手动重建：",
  },
  publishedLater: "Kubernetes 会自动更新 kube-root-ca.crt 等自己维护的 CA 副本，之后才重启 Pod。",
  copy: (sources, hasKey) => `${sources}${hasKey ? "，含私钥" : ""}`,
  reissued: ({ subject, names, authority, until }, hasNewKey) =>
    `由 ${authority} 用${hasNewKey ? "新" : "原"}密钥重新签发 ${subject}${names.length === 0 ? "" : `（${names.join("、")}）`}，有效期至 ${formatDateIso(until)}`,
  expiry: (notAfter, at) => `${notAfter < at ? "已" : "将"}于 ${formatDateIso(notAfter)} 过期`,
  owner: ({ tool, name }) => `${tools[tool]} ${name} 管理该对象，可能还原此更改：请同时更新其源配置中的证书`,
  dueLeaves: "即将或已经过期、但不是节点证书的副本、因而不会续期的证书：",
  dueLeaf: (commonName, authority) => `CN=${commonName}，由 ${authority} 签发`,
  managedBy: ({ tool, name }) => `由${tools[tool]} ${name} 管理`,
  workloads: {
    restart: "将在干扰预算范围内重启的工作负载：",
    "not-selected": "重启前一直持有旧 CA 证书的工作负载：",
    "needs-naming": "只有用 --restart 指定后才会重启的 Pod：",
    "not-published": "所在命名空间还没有新 CA 证书、因而不会重启的工作负载：",
  },
  loads: (objects) => `加载 ${objects}`,
  hasDowntime: "在新 Pod 就绪之前可能不可用",
  risks: restartRisks,
  replacedBy: (owner) => `驱逐后由 ${owner} 重建`,
  holdsOldCa: "持有旧 CA 证书",
  hasOldLoopback: "内存中的证书即将或已经过期",
  named: "由 --restart 指定",
  failsAt: (time, at) => `该证书${time < at ? "已于" : "将于"} ${formatDateIso(time)} 过期`,
  restartCanWait: (time) => `无需立即重启，在 ${formatDateIso(time)} 之前的维护窗口执行即可。`,
  more: (number) => `另有 ${number} 个（见 -o json）`,
  omitted: (number) => `另有 ${number} 个对象和工作负载未列出，本次运行不会更改它们。`,
  unchecked: "未检查：",
  failedObjects: "无法更新的对象：",
  failedWorkloads: "尚未使用新证书就绪的工作负载：",
  events: {
    entered: {
      copies: "正在集群 API 中搜索证书副本",
      "platform-copies": "正在 TKEStack 的 API 中搜索证书副本",
      "key-objects": "正在更新集群 API 中的 CA、证书和令牌",
      "key-workloads": "正在查找持有过时的 CA、证书或令牌的 Pod",
      "key-listeners": "正在用新旧密钥测试运行中的进程",
    },
    updated: (object) => `${object}：已更新并验证`,
    notUpdated: (object, reason) => `${object}：未更新：${reason}`,
    restored: (object) => `${object}：已恢复`,
    restarting: (workload) => `${workload}：正在重启`,
    ready: (workload) => `${workload}：已就绪`,
    notReady: (workload, reason) => `${workload}：未就绪：${reason}`,
  },
  done: (objects, workloads) => `API 中：已更新 ${objects} 个对象，重启 ${workloads} 个工作负载。`,
  doneAlone: (run) => `完成：运行 ${run} 无需更改节点上的文件。`,
  summary: (objects, workloads) => `API 中：将更新 ${objects} 个对象，重启 ${workloads} 个工作负载。`,
  found: "--copies all 找到以下对象：",
  keyWarning:
    "能读取这些对象的人都能用写入其中的新私钥通过认证。对象中的旧私钥可能是窃取来的，请确认你了解每个对象的用途。",
  question: "是否更新这些对象？请输入 yes：",
};

export const stagesWords: Translation<typeof englishWords> = {
  actions: {
    "describe-workload": "查看工作负载未就绪的原因",
    "restart-after-relaxing": "放宽 Pod 干扰预算后重启这些工作负载",
    "restart-workloads-again": "排除原因后再次重启这些工作负载",
  },
};
