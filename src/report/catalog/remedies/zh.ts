// Chinese: remedies that several findings and refusals share.
import type { Translation } from "../topic.ts";
import type { remediesWords as englishWords } from "./en.ts";

export const remediesWords: Translation<typeof englishWords> = {
  actions: {
    "work-on-nodes":
      "若要操作本节点或集群文件中的节点，请去掉 --kubeconfig 和 --context，且不要以插件方式调用 Perennial",
    "await-holder": (p) => `请等待持有锁的运行结束，或联系 ${p.holder}；查看该运行的进程`,
    "follow-holder": "该运行仍在本机进行；持续查看其输出，直到结束",
    "keep-staged-files": "运行结束之前请勿改动其临时文件（.perennial-...）",
    "use-cluster-file": (p) => `下面的 FILE 是集群 ${p.cluster} 的集群文件`,
    "search-manifest": (p) => `常见目录中没有找到该静态 Pod 清单：请从备份恢复 ${p.path}，或搜索整个节点`,
    "move-manifest-copy": "把重复的清单移出 kubelet 的清单目录（Pod 可能因此重启，请逐个节点操作）",
    "use-kubeadm-profile": "如果该节点由 kubeadm 创建，请使用 kubeadm profile",
    "set-platform-version": "如果 TKEStack 已升级到 1.2.5 或更高版本，请指定当前版本",
    "renew-kubeadm-files": "若只续期由 kubeadm 管理的证书文件",
    "renew-with-new-key": "或用新私钥续期",
    "move-damaged-aside": "把损坏的文件移开",
    "do-not-create-ca": "不要新建 CA：集群的所有证书都由原来的 CA 签发",
    "correct-manifest": "请修正该清单；kubelet 会忽略无效的清单，并在日志中记录原因",
    "compare-ca-with-peers": (p) =>
      `请与其他控制平面节点比较 CA ${p.authority}（sha256sum）：本节点上的 CA 可能不对`,
    "renew-if-ca-right": "如果本节点的 CA 是正确的，请续期该证书",
    "copy-ca-pair":
      "请从控制平面节点或备份复制 CA 的证书；仅当本节点也是控制平面节点时才复制其私钥。然后重启读取它们的进程",
    "restart-by-renewal": (p) => `按安全顺序重启 ${p.consumer} 并验证（先显示计划，确认后才执行）`,
    "explain-logs-there": "把 Perennial 复制到该节点，并在那里执行 diagnose",
    "list-listeners": "查看监听端口",
    "restart-workload": "重启该工作负载（遵守其 PodDisruptionBudget）",
    "recreate-damaged": "或移走该文件并重新生成（如有旧副本，沿用其主体和 SAN）",
    "install-again": "用重新签发的证书替换被拒绝的证书，然后安装",
    "sign-unchanged":
      "请按 CSR 原样签发，保留其主体和扩展（openssl x509 -req -copy_extensions copyall）；见 docs/zh/guides/external-ca.md",
  },
};
