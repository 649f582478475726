// Chinese: the actions for the next step.
import type { nextActions as english } from "../en/actions-next.ts";

export const nextActions: typeof english = {
  next: "",
  "restart-named-pods":
    "如需重启这些 Pod（被替换的 Pod 会丢失 emptyDir 中的数据；重启存储插件可能使已挂载的卷失效）",
  "describe-workload": "查看工作负载未就绪的原因",
  "relax-budget": "请允许一个 Pod 不可用，然后重新执行，完成后恢复该预算",
  "relax-budget-first": "请先放宽 Pod 干扰预算，然后重试",
  "restart-after-relaxing": "放宽 Pod 干扰预算后重启这些工作负载",
  "restart-protected-pod": "请自行对受干扰预算保护的 Pod 执行主备切换或重启，然后重启该工作负载其余的旧 Pod",
  "restart-workloads-again": "排除原因后再次重启这些工作负载",
  "close-without-api": "如果 API 服务器无法恢复，可不更新 Kubernetes API 对象，直接把该运行标记为已关闭",
  "resume-with-api": "API 服务器恢复响应后，继续该运行",
  "request-signing": (p) =>
    `已读取的节点上都没有 CA ${p.authorities.join("、")} 的私钥，请为外部 CA 生成 CSR`,
  "restore-lost-files": (p) =>
    `已读取的节点上都没有可用的 ${p.files.join("、")}，且无法重新生成：请从其他控制平面节点或备份恢复`,
  "search-copies": "在本节点上查找缺失文件的副本",
  "restore-replaced-files": (p) =>
    `当前安装的 CA 没有签发过任何现有证书；如果是误替换，请从其他控制平面节点或备份恢复 ${p.files.join("、")}`,
  "adopt-new-ca": "其他节点和 Pod 尚不信任新 CA。仅当整个集群都要改用新 CA 时，才用它续期",
  "repair-and-check": (p) => `修复 ${p.files.join("、")}（被替换的文件保留为 FILE.damaged），然后重新检查`,
  "repair-and-renew": (p) => `移开 ${p.files.join("、")}，然后续期（先显示计划，确认后才执行）`,
  "renewal-refused": (p) => `解决所报告的问题之前，${p.renewal} 会被拒绝`,
};
