// English: the plans, the progress and the results of `change-address` and `csr migrate-kubelets`.

export const reconfiguration = {
  title: {
    address: (cluster: string) => `Plan to change addresses in cluster ${cluster}`,
    "kubelet-serving": (cluster: string) =>
      `Plan to give the kubelets of cluster ${cluster} serving certificates from its CA`,
  },
  endpoint: "control-plane endpoint",
  hasLeft: " (the old address is gone)",
  labels: {
    certificates: "certificates",
    files: "edit",
    restarts: "restart",
    names: "approve a CSR for",
    objects: "ConfigMaps",
  },
  members: "etcd: update the peer URLs",
  redirects:
    "etcd has no quorum. Every member's data is copied first. Until the update, iptables rules on the nodes redirect the old peer addresses.",
  proxy: "kube-proxy is restarted where its server or its node's address changes.",
  oneByOne: "The nodes take turns. On each, kubectl logs and exec fail until its CSR is signed.",
  pause: "The only API server is unavailable while it restarts.",
  notChanged: "Update these yourself:",
  outside: {
    nodes: "load balancer backends, DNS, firewalls, NO_PROXY, clients of etcd, and the cluster file",
    plugin: "the network plugin: restart its pods on the moved nodes",
    pluginLater:
      "the network plugin: restart its pods on the moved nodes after you remove the old addresses, or it may select them again",
    clients:
      "the server in kubeconfigs outside the nodes, and in a network plugin that connects without kube-proxy",
  },
  progress: {
    member: (name: string) => `set etcd peer URL ${name}`,
    object: (name: string) => `updated ${name}`,
    proxy: (name: string) => `restarted ${name}`,
    "stale-proxy": (node: string) =>
      `warning: kube-proxy was not restarted, because the kubelet on ${node} has not loaded the restored ConfigMap; restart that kubelet, and then the DaemonSet kube-system/kube-proxy`,
    "skipped-proxy": (nodes: string, reason?: string) =>
      `warning: the rollback has not completed the restart of kube-proxy on ${nodes}${reason ? ` (${reason})` : ""}; restart the DaemonSet kube-system/kube-proxy once the old addresses work`,
    learner: (url: string) =>
      `warning: the etcd member ${url} is a learner; etcd before 3.5.31 and 3.6.12 lists it as a voter after this update although it cannot vote, so remove it and join its node again`,
    csr: (name: string) => `approved ${name}`,
    "stale-csr": (name: string) => `denied ${name}, which requests the old address`,
    kubelet: (name: string) => `verified the kubelet on ${name}`,
  },
  done: {
    address: (run: string) => `The addresses are changed (run ${run}).`,
    "kubelet-serving": (run: string) => `The kubelets serve certificates from the cluster CA (run ${run}).`,
  },
  keptNames: (names: string, command: string) =>
    `Certificates still include ${names}. Once that no longer leads to the cluster, remove it with: ${command}`,
  approveWaiting: (nodes: string, command: string) =>
    `The kubelets on ${nodes} need new serving certificates. Next, review their CSRs: ${command}`,
  approveRenewals: (command: string) =>
    `Kubernetes does not approve their renewals. Let the daemon do that (renewalPolicy.kubeletCsrs: auto), or run: ${command}`,
  undo: (command: string) => `To roll back: ${command}`,
  verify: (command: string) => `Next, verify the cluster: ${command}`,
  apply: (command: string) => `To apply this plan: ${command}`,
  restores: (run: string) => `The rollback restores the settings and certificates from before run ${run}.`,
  needsOld: (names: string) => `The cluster then works only if ${names} can be reached.`,
  restoresExpired: (names: string) => `These certificates will be expired again: ${names}`,
  rolledBack: (run: string) => `Run ${run} was rolled back.`,
  closed: (run: string, command: string) => `Run ${run} is closed. To complete the change: ${command}`,
  skipped: (nodes: string, command: string) =>
    `These nodes are left out: ${nodes}. When they can be reached, run: ${command}`,
};
