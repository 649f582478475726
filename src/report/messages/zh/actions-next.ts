// Chinese: the actions for the next step.
import type { nextActions as english } from "../en/actions-next.ts";

export const nextActions: typeof english = {
  next: "",
  "restart-named-pods": "如需重启（被替换的 Pod 会丢失 emptyDir 中的数据）",
  "describe-workload": "查看原因",
  "restart-workloads-again": "排除原因后再次重启",
  "close-without-api": "如果 API 无法恢复，结束该运行并保持对象现状",
  "resume-with-api": "API 恢复后",
  "request-signing": (p) => `已读取的节点上都没有 CA ${p.authorities.join("、")} 的私钥，请生成证书签名请求`,
  "restore-lost-files": (p) =>
    `已读取的节点上都没有可用的 ${p.files.join("、")}，且无法重新生成：请从其他控制平面节点或备份恢复`,
  "search-copies": "在本节点上查找其他副本",
  "restore-replaced-files": (p) =>
    `当前安装的 CA 没有签发过任何现有证书；如果是误替换，请从其他控制平面节点或备份恢复 ${p.files.join("、")}`,
  "adopt-new-ca": "仅当整个集群都要改用新 CA 时才执行（其他节点和 Pod 尚不信任它）",
  "repair-and-check": (p) =>
    `修复 ${p.files.join("、")}（被替换的文件保留为 FILE.damaged），然后查看还需要做什么`,
  "repair-and-renew": (p) => `移开 ${p.files.join("、")}，然后续期（先显示计划，确认后才执行）`,
  "renewal-refused": (p) => `目前 ${p.renewal} 会被拒绝`,
};
