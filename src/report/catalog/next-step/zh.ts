// Chinese: the next step.
import { formatDateIso } from "../../time.ts";
import type { Translation } from "../topic.ts";
import type { nextStepWords as englishWords } from "./en.ts";

function restartClause({ restarts }: { readonly restarts?: readonly string[] }): string {
  return restarts === undefined ? "" : `；所有文件都正确后，请逐个重启 ${restarts.join("、")}`;
}

export const nextStepWords: Translation<typeof englishWords> = {
  actions: {
    "request-signing": (p) =>
      `已读取的节点上都没有 CA ${p.authorities.join("、")} 的私钥，请为外部 CA 生成 CSR`,
    "restore-lost-files": (p) =>
      p.isDisputed
        ? `各节点的密钥不一致，且无法按多数判断哪一份属于本集群：请先备份 ${p.files.join("、")}，再用未重建过的节点或备份中的文件替换它们${restartClause(p)}`
        : `已读取的节点上都没有可用的 ${p.files.join("、")}，且无法重新生成：请从其他控制平面节点或备份恢复${restartClause(p)}`,
    "restore-certificates": (p) =>
      `缺少证书的主体或其 CA 的私钥，无法重新生成 ${p.files.join("、")}：请从备份恢复，或按原来的方式签发新证书`,
    "copy-from-etcd-host":
      "Kubespray 和 KubeKey 在第一台 etcd 主机的相同路径下保存该证书及其私钥。请从那里复制这两个文件，或使用列出该主机的集群文件进行检查",
    "confirm-clock": "请将节点时钟与可靠的时间源核对；如果偏慢，请先校准",
    "await-start-date": (p) =>
      `如果时钟准确，说明签发证书时时钟偏快；这些证书将于 ${formatDateIso(p.notBefore)} 生效`,
    "renew-before-start-date": "如果时钟准确且无法等待，请立即续期",
    "renew-worker-before-start-date":
      "如果时钟正确且无法等待，请在控制平面节点上依次执行 perennial init 和 perennial check -f FILE",
    "synchronize-if-behind": "如果时钟落后，请同步时钟（需要能访问 NTP 服务器）",
    "restore-from-copy": "用已找到的完好副本恢复该文件",
    "search-copies": "在本节点上查找缺失文件的副本",
    "restore-replaced-files": (p) =>
      `当前安装的 CA 没有签发过任何现有证书；如果是误替换，请从其他控制平面节点或备份恢复 ${p.files.join("、")}${restartClause(p)}`,
    "adopt-new-ca": "其他节点和 Pod 尚不信任新 CA。仅当整个集群都要改用新 CA 时，才用它续期",
    "repair-and-check": (p) =>
      `修复 ${p.files.join("、")}（被替换的文件保留为 FILE.damaged${restartClause(p)}），然后重新检查`,
    "repair-and-renew": (p) => `移开 ${p.files.join("、")}，然后续期（先显示计划，确认后才执行）`,
    "renew-with-options": "如需使用上述选项，请将其加到以下命令之后",
    "renewal-refused": (p) => `解决所报告的问题之前，${p.renewal} 会被拒绝`,
  },
};
