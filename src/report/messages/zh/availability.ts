// Chinese: the effects of kubelet restarts on Services and disruption budgets.
import type { availability as english } from "../en/availability.ts";

export const availability: typeof english = {
  awaited: (nodes, pods) => `kubelet 已重启，正在等待 ${nodes} 上的 ${pods} 个 Pod 就绪`,
  "only-endpoints": (node, names) =>
    `警告：以下 Service 的就绪端点全部位于 ${node}，其 kubelet 重启时可能短暂不可用：${names}。在多个节点上运行副本可避免此问题`,
  "budget-exceeded": (node, names) =>
    `警告：${node} 的 kubelet 重启时，被短暂标记为未就绪的 Pod 数可能超出以下干扰预算：${names}。这些 Pod 会继续运行`,
  "pods-not-ready": (node, names) =>
    `警告：kubelet 重启后，${node} 上的以下 Pod 仍未成为就绪端点，任务将继续：${names}。请用 kubectl describe pod 检查`,
  notRead: (reason) =>
    `警告：无法读取 Pod、端点或干扰预算（${reason}）；任务将继续，kubelet 重启可能短暂中断 Service`,
};
