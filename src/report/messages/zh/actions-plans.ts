// Chinese: the actions for refusals and notices of a plan.
import type { planActions as english } from "../en/actions-plans.ts";

export const planActions: typeof english = {
  "split-signing-bundle": "请在 kube-controller-manager 重启之前，让其签名参数指向只含签名 CA 证书的文件",
  "keep-lifetime": (p) => `若要保持当前有效期，请加上 ${p.option}`,
  "use-one-year": (p) => `如需一年的有效期，请使用 ${p.setting}`,
  "override-lifetime": (p) => `如需在单次续期中覆盖 kubeadm 的设置，请加上 ${p.option}`,
  "shorten-threshold": (p) =>
    `如果确实需要这么短的有效期，请缩短续期阈值：续期时加上 ${p.option}，或在集群文件的 renewalPolicy 中设置 ${p.setting}`,
  "longest-lifetime": (p) => `若要使用 CA 允许的最长有效期，请加上 ${p.option}`,
  "keep-setting": (p) => `如需保持发行版的有效期设置不变，请加上 ${p.option}`,
  "shorten-ca-validity": (p) => `如需把 CA 有效期设为十年，请加上 ${p.option}`,
  "override-start-command": (p) => `如需改用其他命令启动该进程，请加上 ${p.option}`,
  "check-nodes-soon":
    "请在 kube-controller-manager 启动后五分钟内（即它开始驱逐 Pod 之前），用有效的 kubeconfig 确认各节点已就绪",
  "copy-key-pair": (p) => `请从其他控制平面节点或备份复制密钥对 ${p.name}`,
  "use-old-key": "从本节点上的旧副本恢复该密钥",
  "bind-kubelet-client":
    "如果续期后读取 Pod 日志返回 Forbidden，请为 API 服务器的 kubelet 客户端创建 ClusterRoleBinding",
  "install-again": "用重新签发的证书替换被拒绝的证书，然后安装",
  "sign-unchanged":
    "请按 CSR 原样签发，保留其主体和扩展（openssl x509 -req -copy_extensions copyall）；见 docs/zh/guides/external-ca.md",
  "sign-again": "如果本节点的时钟准确，请让 CA 重新签发该 CSR",
  "read-clock": "请把本节点的时间与准确的时钟及其他节点核对",
  "set-clock": "如果时间不对，请先校准再续期",
  "synchronize-clock": "或者，如果能连接时间服务器，请同步时钟",
  "step-clock": "或者，如果本节点运行 chrony，请用 chrony 校准时钟",
  "accept-clock": (p) =>
    `仅当时钟确实准确时，才加上 ${p.option} 重新执行。文件从其他主机复制而来，或时钟曾经偏快时，文件的时间可能晚于当前时间`,
  "name-ca-key":
    "请指定含有 CA 私钥的文件（Perennial 不会修改它）；其他控制平面节点、备份或安装工具的目录中可能有该私钥",
  "use-old-ca": "从本节点上的旧副本恢复该 CA",
  "copy-ca-with-key": "请从备份恢复 CA 证书及其私钥，或从其他控制平面节点复制",
  "recreate-with-kubeadm": "或移走残留的证书或私钥文件，由 kubeadm 重新生成两者",
  "resume-rollout": "请恢复该工作负载已暂停的滚动更新，然后重新执行",
  "allow-workload-patch":
    "请使用有权重启该工作负载的上下文（--context），或申请对其命名空间中 Deployment、StatefulSet 和 DaemonSet 的 patch 权限",
  "allow-pod-restart":
    "请使用有权 patch 和删除控制平面所在命名空间中 Pod 的上下文（--context）；如果 Perennial 以 Job 方式运行，请重新生成并应用其清单",
  "move-etcd-data": "请为 etcd 做快照并恢复到持久卷上，然后重新执行本命令",
  "name-start-command": (p) =>
    `请加上 ${p.option}（以及 .stop=、.status=）指定进程的启动方式后重新执行；见 docs/zh/guides/recover.md`,
  "unmask-unit": "或取消屏蔽该 systemd 单元，然后重新执行",
  "start-yourself": "或以 root 身份自行启动该进程，然后重新执行",
  "stop-etcd":
    "或在 etcd 所在节点上停止 etcd，然后重新执行本命令；Perennial 会复制 etcd 的数据文件作为备份，并再次启动 etcd",
  "sign-snapshot-client":
    "请让外部 CA 一并签发 etcd 客户端证书（创建快照时需要）；之后再执行本命令，处理其他 CA 签发的证书",
  "renew-files-only": "或只为文件续期，由你自行重启进程",
  "shorten-validity": (p) =>
    `CA 允许的最长有效期为 ${p.option}；不加 --validity 时为 365 天，CA 更早到期时则更短`,
  "compare-ca-pair": "请与其他控制平面节点比较 CA 证书和私钥（sha256sum），并复制正确的一对",
  "omit-keep-key": "如果指定了 --keep-key，请去掉该选项，以便 Perennial 用新私钥替换损坏的私钥文件",
  "list-names": "请指定证书名称，不指定则为所有已过期或即将过期的证书续期；列出名称",
  "add-manager-with-key":
    "运行发行版管理服务的节点（Manager）上有 CA 私钥，它也需要新证书：请把它加入集群文件（roles: [worker]）后重新执行；仅当没有这样的节点时才使用下一条命令",
  "resign-intermediate": "请由其上级 CA 用相同的密钥和主体重新签发该 CA 的证书，并把新证书安装到每个节点",
  "issuer-signs-again":
    "只有由集群 CA 签发、且其专用私钥在同一目录的文件才能续期；否则请由其签发方重新签发，然后重启使用它的进程",
  "issuer-procedure": (p) => `请使用证书签发方的续期流程：${p.procedure}`,
  "check-ca": "检查该 CA 的问题",
  "accept-outage": (p) => `如果现在可以接受 API 暂时不可用，请加上 ${p.option} 重新执行`,
  "skip-unreachable": (p) =>
    `请恢复与该节点的连接；或加上 ${p.option}，跳过该节点，之后再为它续期；使用该选项时不会停止任何 etcd 成员`,
  "reach-node-first": "请先恢复与不可达节点的连接",
  "reach-enough-members": (p) =>
    `请让 ${p.nodes} 中足够多的节点恢复连接以达到 etcd 的法定人数，然后重新执行同一命令`,
  "accept-outage-if-valid": (p) => `仅当不可达节点上的 etcd 正以有效证书运行时，才加上 ${p.option}`,
  "accept-missing-members": (p) =>
    `仅当计划之外的 etcd 成员正在同时修复或已离开集群时，才加上 ${p.option} 重新执行`,
  "add-nodes": (p) => `请把这些节点加入集群文件，然后重新执行同一命令：${p.nodes}`,
  "install-manifest": (p) => `把清单复制到 ${p.path}，然后重新执行同一命令`,
  "restore-worker-pair":
    "如果该节点需要此客户端证书，请恢复此前由集群 CA 签发的证书及其私钥（已过期的也可以），然后再次续期",
  "investigate-worker": "如果该节点不需要此客户端证书，请查明该文件的来源并将其删除",
  "run-on-its-node": "请在证书所属的节点上执行；切勿在节点之间复制节点专用的证书",
  "expired-copy-will-do": "请先从备份恢复缺失的证书文件，即使该证书已过期",
  "sign-with-node-ca":
    "请使用与本节点 CA 证书对应的 CA 签发该 CSR；如有中间 CA 证书，请与已签发的证书放在同一目录",
  "await-validity": "请等待该证书生效，或更换证书",
  "install-for-current-key": "如需保留正在使用的私钥，请只安装已签发的证书",
  "list-current-requests": "该证书属于其他节点，或对应的 CSR 已被取代；生成当前有效的 CSR",
  "install-the-others": "若要安装其余证书，请先把被拒绝的证书移出已签发证书的目录",
  "install-one": "请在目录中只保留该 CSR 对应的两个证书之一，然后安装",
  "stop-pod-container": "续期后停止该容器，kubelet 会按 Pod 的 restartPolicy 重启它",
  "find-hard-links": "列出该文件的其他硬链接（若文件位于其他文件系统，请把搜索路径改为其挂载点）",
};
