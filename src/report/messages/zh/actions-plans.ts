// Chinese: the actions for refusals and notices of a plan.
import type { planActions as english } from "../en/actions-plans.ts";

export const planActions: typeof english = {
  "split-signing-bundle": "请在该组件重启之前，为它提供只含签名证书的文件",
  "keep-lifetime": (p) => `若要保持当前有效期，请加上 ${p.option}`,
  "longest-lifetime": (p) => `若要使用 CA 允许的最长有效期，请加上 ${p.option}`,
  "keep-setting": (p) => `如需保持该设置不变，请加上 ${p.option}`,
  "shorten-ca-validity": (p) => `如需十年有效期，请加上 ${p.option}`,
  "override-start-command": (p) => `如需改用其他命令启动，请加上 ${p.option}`,
  "check-nodes-soon": "请在五分钟内用有效的 kubeconfig 检查各节点",
  "copy-key-pair": (p) => `请从其他控制平面节点或备份复制密钥对 ${p.name}`,
  "use-old-key": "本节点上有旧副本",
  "bind-kubelet-client": "如果之后读取 Pod 日志时返回 Forbidden，请为它创建绑定",
  "install-again": "用新证书替换这一份，然后安装",
  "sign-unchanged":
    "请按 CSR 原样签发，保留其主体和扩展（openssl x509 -req -copy_extensions copyall）；见 docs/zh/guides/external-ca.md",
  "sign-again": "请重新签发该 CSR，除非是本节点的时钟不准",
  "read-clock": "请把本节点的时间与准确的时钟及其他节点核对",
  "set-clock": "如果时间不对，请先校准再续期",
  "synchronize-clock": "或者，在能连接时间服务器时执行",
  "step-clock": "或者，在本机运行 chrony 时执行",
  "accept-clock": (p) =>
    `仅当时钟本来就正确时（文件从其他主机复制而来，或时钟曾经偏快），才加上 ${p.option} 重新执行`,
  "name-ca-key": "请指定含有该私钥的文件（只会读取）；其他控制平面节点、备份或安装目录中可能有",
  "use-old-ca": "本节点上有旧副本",
  "copy-ca-with-key": "请从备份恢复它及其私钥，或从其他控制平面节点复制",
  "recreate-with-kubeadm": "或移走它及其私钥的残留文件，再根据 kubeadm 的配置重新生成",
  "resume-rollout": "请恢复滚动更新，然后重新执行",
  "allow-workload-patch":
    "请使用有权重启它的上下文（--context），或申请 patch 那里的 deployments、statefulsets 和 daemonsets 的权限",
  "allow-pod-restart":
    "请使用有权 patch 和删除该命名空间中 Pod 的上下文（--context）；使用 Job 时，请重新生成并应用其清单",
  "move-etcd-data": "请为 etcd 做快照并恢复到持久卷上，然后重新执行本命令",
  "name-start-command": (p) =>
    `请加上 ${p.option}（以及 .stop=、.status=）指定启动方式后重新执行；见 docs/zh/guides/recover-single-node.md`,
  "unmask-unit": "或取消屏蔽其 unit，然后重新执行",
  "start-yourself": "或以 root 身份自行启动它，然后重新执行",
  "stop-etcd": "或在其节点上停止 etcd，改为复制其文件，然后重新执行本命令，它会再次启动 etcd",
  "sign-snapshot-client":
    "请把该客户端证书与其他证书一起送签，快照也会用到它；之后再执行本命令，处理其他 CA 签发的证书",
  "renew-files-only": "或只为文件续期，由你自行重启进程",
  "shorten-validity": (p) => `最长可用 ${p.option}；不加 --validity 时为 365 天，CA 更早到期时则更短`,
  "compare-ca-pair": "请与其他控制平面节点比较证书和私钥（sha256sum），并复制正确的一对",
  "omit-keep-key": "如果加了 --keep-key，请去掉：单独存放的损坏私钥会被替换",
  "list-names": "请指定证书名称，不指定则为所有已过期或即将过期的证书续期；列出名称",
  "add-manager-with-key":
    "manager 节点上有该私钥，它也需要新证书：请把它加入集群文件（roles: [worker]）后重新执行；仅当没有 manager 节点时才使用下一条命令",
  "resign-intermediate": "请由其上级 CA 用相同的密钥和主体重新签发，并把新证书安装到每个节点",
  "issuer-signs-again":
    "只有由集群 CA 签发、且其专用私钥在同一目录的文件才能续期；否则请由其签发方重新签发，然后重启使用它的进程",
  "issuer-procedure": (p) => `请使用其签发方的方法：${p.procedure}`,
  "check-ca": "检查该 CA 的问题",
  "accept-outage": (p) => `如果现在可以接受，请加上 ${p.option} 重新执行`,
  "skip-unreachable": (p) =>
    `请恢复连接；或加上 ${p.option}，跳过该节点，之后再为它续期；使用该选项时不会停止任何 etcd 成员`,
  "reach-node-first": "请先恢复与它的连接",
  "reach-enough-members": (p) => `请让 ${p.nodes} 中足够多的节点恢复连接以达到法定人数，然后重新执行同一命令`,
  "accept-outage-if-valid": (p) => `仅当那里的 etcd 正以有效证书运行时，才加上 ${p.option}`,
  "accept-missing-members": (p) => `仅当这些成员正在同时修复或已离开集群时，才加上 ${p.option} 重新执行`,
  "add-nodes": (p) => `请把这些节点加入集群文件，然后重新执行同一命令：${p.nodes}`,
  "install-manifest": (p) => `把清单复制到 ${p.path}，然后重新执行同一命令`,
  "restore-worker-pair":
    "如果该节点需要此身份，请恢复由 CA 签发的证书及其私钥（已过期的也可以），然后再次续期",
  "investigate-worker": "否则请查明该文件的来源并将其删除",
  "run-on-its-node": "请在那个节点上执行；切勿在节点之间复制这类证书",
  "expired-copy-will-do": "已过期的副本也可以",
  "sign-with-node-ca": "请由本节点上的 CA 签发该 CSR；如有中间证书，请放入同一目录",
  "await-validity": "请等它生效，或更换它",
  "install-for-current-key": "如果确实要保留当前私钥，请用它安装该证书",
  "list-current-requests": "该证书属于其他节点，或对应的 CSR 已被取代；生成当前有效的 CSR",
  "install-the-others": "若要安装其余证书，请先把它移出该目录",
  "install-one": "请从目录中删除不需要的那一份，然后安装",
  "stop-pod-container": "续期后停止该容器，kubelet 会按 Pod 的 restartPolicy 重启它",
  "find-hard-links": "列出这些硬链接（若文件位于其他文件系统，请从其挂载点开始查找）",
};
