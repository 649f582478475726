// Chinese: certificates that `renew` would not change.
import type { Translation } from "../topic.ts";
import type { obstaclesWords as englishWords } from "./en.ts";

export const obstaclesWords: Translation<typeof englishWords> = {
  actions: {
    "nothing-until-due": "在该 CA 签发的证书临近到期之前无需操作",
    "set-etcd-ca-key":
      "如果 etcd 的 CA 私钥以其他文件名存放在本节点，请加上 --set etcdCaKey=FILE（集群文件中为 set）",
    "renew-untraced":
      "未找到使用该证书的进程。若文件已不再使用，请移到名为 old 的目录（Perennial 会忽略该目录）；否则请明确指定该证书进行续期",
    "renew-user": (p) =>
      `如果用户或程序 ${p.user} 不再需要访问集群，请删除它的 kubeconfig 条目，或把文件移到名为 old 的目录；否则请明确指定该证书进行续期`,
    "reissue-without-key": (p) =>
      `未找到 ${p.path} 专用的私钥，因此 Perennial 无法为其续期。私钥的持有人需向集群 CA 的管理员申请新证书，然后重启使用它的程序。若文件已不再使用，请移到名为 old 的目录，Perennial 会忽略该目录`,
    "observed-unused": "Perennial 只检查该证书：需由其签发方续期；如果没有程序读取它，可把它移到其他目录",
    "observed-in-use": (p) =>
      `Perennial 只检查该证书：需由其签发方续期；${p.source} 中的 ${p.field} 引用了它`,
    "signer-not-on-worker":
      "本工作节点上找不到该证书的 CA。如果它由集群的 CA 签发，请使用同时包含控制平面节点的集群文件续期",
    "issue-elsewhere":
      "本节点上找不到该证书的 CA，因此无法在此续期：请由其 CA 重新签发，安装后重启读取它的进程",
    "reissue-or-remove":
      "该证书不是本节点上任何证书的副本：请由其签发方续期，或从 kubeconfig 中删除对应的用户",
    "restore-original": (p) =>
      `该文件似乎是 ${p.original} 的副本。请先恢复该证书（见本次输出中针对它的提示），续期时才能更新此副本`,
    "create-kubelet-kubeconfig": (p) =>
      `CA ${p.authority} 的私钥不在 kubelet 所在节点上，请在有该私钥的节点上生成 kubelet 的 kubeconfig（1.22 之前的命令是 kubeadm alpha kubeconfig，1.20 之前没有 --config）`,
    "sign-kubelet-kubeconfig": (p) =>
      `CA ${p.authority} 的私钥不在 kubelet 所在节点，请在持有私钥的节点上生成 kubelet 的 kubeconfig，并填入 CA 的文件和 API 服务器的 URL`,
    "install-signed-kubeconfig": (p) => `把新的 kubeconfig 安装为 ${p.path}（权限 0600），然后重启 kubelet`,
    "join-with-installer": (p) =>
      `${p.node} 尚未加入集群，或已被重置：其 kubelet 既没有 kubeconfig，也没有集群的 CA。如果集群由 Kubespray 等安装工具管理，请重新运行该工具以加入节点`,
    "join-with-kubeadm": (p) =>
      `如果没有安装工具，请输出加入命令并在 ${p.node} 上执行。对于控制平面节点，请先从正常的控制平面节点复制各 CA 及其私钥和服务账号密钥，并加上 --control-plane`,
    "create-bootstrap-token":
      "该文件由 kubelet 通过 TLS 引导生成，而引导尚未成功。常见原因是令牌已过期；请创建新令牌",
    "replace-bootstrap-token":
      "用新令牌替换命令中的 TOKEN，写入 --bootstrap-kubeconfig 指定的文件，然后重启 kubelet",
    "install-kubelet-kubeconfig":
      "用新的 kubeconfig 替换 /etc/kubernetes/kubelet.conf（权限 0600），然后重启 kubelet，它会自行申请证书",
    "repair-ca-first": (p) => `CA ${p.authority} 目前无法签发；请先修复该 CA（见本次输出中针对它的提示）`,
    "key-not-read": "无法读取该证书的私钥或其 CA 的私钥",
    "decrypt-first": "请先解密私钥（见本次输出中针对它的提示），然后续期证书",
    "borrow-ca-key": "或把 CA 私钥复制到本节点，续期后再删除",
    "recreate-ca": (p) =>
      `如果其他控制平面节点上都没有 CA ${p.authority}，则从旧副本恢复或新建一个（先显示计划，确认后才执行）`,
    "approve-request": "审核并批准 kubelet 的 CSR",
  },
};
