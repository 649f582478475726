// Chinese: notices about places that still have an old certificate after a run.
import type { leftBehind as english } from "../en/left-behind.ts";

export const leftBehind: typeof english = {
  "hard-links-left": (n) =>
    `${n.node} 上的 ${n.path} 另有 ${n.others} 个硬链接，它们会保留旧内容。续期后请用新文件覆盖其中仍在使用的文件`,
  "hard-links-split": (n) =>
    `续期会使 ${n.node} 上的硬链接 ${n.paths.join("、")} 成为独立的文件。每个文件都会续期，此后修改其中一个不再影响其他文件`,
  "pod-restart-needed": (n) =>
    `${n.node} 上 Pod ${n.namespace}/${n.pod} 的容器 ${n.container} 在手动重启之前会继续使用旧证书`,
  "unit-failed": (n) => `${n.node} 上的 ${n.unit} 处于失败状态，本次运行不会启动它`,
  "readers-unknown": (n) => `未找到读取 ${n.slots.join("、")} 的进程。续期后请重启使用这些证书的 Pod 或服务`,
};
