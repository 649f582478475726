// English: the effects of kubelet restarts on Services and disruption budgets.

export const availability = {
  awaited: (nodes: string, pods: number) =>
    `waiting for ${pods === 1 ? "1 pod" : `${pods} pods`} on ${nodes} to be ready after the kubelet restart`,
  "only-endpoints": (node: string, names: string) =>
    `warning: these Services have ready endpoints only on ${node}, and may be briefly unavailable when its kubelet restarts: ${names}. To avoid this, run replicas on several nodes`,
  "budget-exceeded": (node: string, names: string) =>
    `warning: the kubelet restart on ${node} may briefly mark more pods unready than these disruption budgets allow: ${names}. The pods keep running`,
  "pods-not-ready": (node: string, names: string) =>
    `warning: continuing although these pods on ${node} are not ready endpoints after the kubelet restart: ${names}. Check them with kubectl describe pod`,
  notRead: (reason: string) =>
    `warning: failed to read pods, endpoints or disruption budgets (${reason}); continuing, so kubelet restarts may briefly interrupt Services`,
};
