// Chinese: the plans, the progress and the results of `change-address` and `csr migrate-kubelets`.
import type { reconfiguration as english } from "./en.ts";

export const reconfiguration: typeof english = {
  title: {
    address: (cluster) => `集群 ${cluster} 的地址变更计划`,
    "kubelet-serving": (cluster) => `为集群 ${cluster} 的 kubelet 换用集群 CA 签发的服务端证书的计划`,
  },
  endpoint: "控制平面端点",
  hasLeft: "（旧地址已不存在）",
  labels: {
    certificates: "证书",
    files: "修改",
    restarts: "重启",
    names: "批准 CSR 的名称",
    objects: "ConfigMap",
  },
  members: "etcd：更新 peer URL",
  redirects:
    "etcd 没有法定人数。将先复制每个成员的数据；更新完成之前，节点上的 iptables 规则会重定向旧的 peer 地址。",
  proxy: "kube-proxy 的服务器地址或所在节点的地址变化时，将重启它。",
  oneByOne: "逐个节点进行。在节点的 CSR 签发之前，该节点上的 kubectl logs 和 exec 不可用。",
  pause: "唯一的 API 服务器在重启期间不可用。",
  notChanged: "以下内容需要你自行更新：",
  outside: {
    nodes: "负载均衡器的后端、DNS、防火墙、NO_PROXY、etcd 的客户端和集群文件",
    plugin: "网络插件：重启它在已迁移节点上的 Pod",
    pluginLater: "网络插件：移除旧地址之后，再重启它在已迁移节点上的 Pod，否则它可能再次选中旧地址",
    clients: "节点之外的 kubeconfig，以及不经 kube-proxy 连接的网络插件中的服务器地址",
  },
  progress: {
    member: (name) => `已设置 etcd peer URL ${name}`,
    object: (name) => `已更新 ${name}`,
    proxy: (name) => `已重启 ${name}`,
    "stale-proxy": (node) =>
      `警告：${node} 上的 kubelet 尚未加载恢复后的配置，因此未重启 kube-proxy；请先重启该 kubelet，再重启 kube-system/kube-proxy`,
    "skipped-proxy": (nodes, reason) =>
      `警告：回滚未完成 ${nodes} 上 kube-proxy 的重启${reason ? `（${reason}）` : ""}；请在旧地址恢复可用后重启 kube-system/kube-proxy`,
    learner: (url) =>
      `警告：etcd 成员 ${url} 是 learner；3.5.31 和 3.6.12 之前的 etcd 会在此次更新后把它列为投票成员，但它无法投票，请移除它并重新加入该节点`,
    csr: (name) => `已批准 ${name}`,
    "stale-csr": (name) => `已拒绝申请旧地址的 ${name}`,
    kubelet: (name) => `已验证 ${name} 上的 kubelet`,
  },
  done: {
    address: (run) => `地址已变更（运行 ${run}）。`,
    "kubelet-serving": (run) => `kubelet 已使用集群 CA 签发的证书（运行 ${run}）。`,
  },
  keptNames: (names, command) => `证书中仍包含 ${names}。待其不再指向集群后，用此命令移除：${command}`,
  approveWaiting: (nodes, command) =>
    `${nodes} 上的 kubelet 需要新的服务端证书。下一步，审核它们的 CSR：${command}`,
  approveRenewals: (command) =>
    `Kubernetes 不会批准它们的续期。请交给守护进程（renewalPolicy.kubeletCsrs: auto），或执行：${command}`,
  undo: (command) => `如需回滚：${command}`,
  verify: (command) => `下一步，验证集群：${command}`,
  apply: (command) => `执行此计划：${command}`,
  restores: (run) => `回滚将恢复运行 ${run} 之前的配置和证书。`,
  needsOld: (names) => `回滚之后，只有 ${names} 可达，集群才能正常工作。`,
  restoresExpired: (names) => `以下证书将恢复为已过期的状态：${names}`,
  rolledBack: (run) => `运行 ${run} 已回滚。`,
  closed: (run, command) => `运行 ${run} 已关闭。如需完成变更：${command}`,
  skipped: (nodes, command) => `以下节点被跳过：${nodes}。待其可访问后，执行：${command}`,
};
