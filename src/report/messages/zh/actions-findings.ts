// Chinese: the actions for findings.
import { formatDateIso } from "../../time.ts";
import type { findingActions as english } from "../en/actions-findings.ts";

export const findingActions: typeof english = {
  "log-in": (p) => `以 root 身份登录 ${p.node}`,
  "use-cluster-file": (p) =>
    `下面的 FILE 是集群 ${p.cluster} 的集群文件；运行结束之前请勿改动其临时文件（.perennial-...）`,
  "keep-staged-files": "运行结束之前请勿改动其临时文件（.perennial-...）",
  "list-node-root": "查看集群文件中该节点的 root 字段所指的目录",
  "compare-ca-fingerprints": "比较各节点的 CA 指纹",
  "copy-ca-from-others": (p) =>
    `如果 ${p.others.join("、")} 上的 CA 是正确的，请从那里复制其证书和私钥，然后为本节点上由它签发的证书续期`,
  "copy-current-ca": (p) => `将 ${p.node} 上的 ${p.from} 复制到该工作节点的 ${p.path}。不要复制 CA 私钥`,
  "embed-current-ca": "然后替换 kubeconfig 中的 CA",
  "reload-current-ca": "然后重启 kubelet，并重建该工作节点上的 Pod",
  "show-members": "查看 etcd 各成员的状态",
  "recreate-cluster-file": (p) =>
    `仅当发起该运行的 ${p.host} 或其集群文件已丢失时，才需要在任一控制平面节点上重新生成集群文件（name: ${p.name}），再用新文件执行下面的命令：节点上有操作日志的副本，可据此继续该运行或将其标记为已结束`,
  "finish-abandoned-run": "仅当持有锁的进程已不存在时，完成该运行",
  "set-journal-aside":
    "此前运行的操作日志无法读取时，不能开始新的运行。请检查并修复该运行改动过的文件，然后移走该运行的目录",
  "update-copy": "更新过时的证书副本",
  "restrict-mode": "收紧文件权限",
  "find-run-of-leftovers": "查看是否有未结束的运行；resume 或 rollback 会删除该运行的临时文件",
  "remove-leftovers": "如果没有未结束的运行，删除临时文件",
  "protect-admin-credentials": "请保持仅 root 可读，并为使用者单独签发 kubeconfig，不要分发副本",
  "shorten-lifetime": "并不紧急；下次续期时请把有效期缩短到几年，并保持私钥仅 root 可读",
  "search-manifest": (p) => `常见目录中没有找到该静态 Pod 清单：请从备份恢复 ${p.path}，或搜索整个节点`,
  "move-manifest-copy": "把重复的清单移出 kubelet 的清单目录（Pod 可能因此重启，请逐个节点操作）",
  "use-kubeadm-profile": "如果该节点由 kubeadm 创建，请使用 kubeadm profile",
  "set-platform-version": "如果 TKEStack 已升级到 1.2.5 或更高版本，请指定当前版本",
  "renew-kubeadm-files": "若只续期由 kubeadm 管理的证书文件",
  "show-unit": "查看该 systemd 单元的配置",
  "inspect-each": "查看该 systemd 单元所用各证书的过期时间",
  "reissue-or-remove-user": (p) =>
    `如果还需要该证书，请由其签发方续期；否则从 ${p.path} 中删除对应的用户条目`,
  "compare-service-account-keys":
    "请从所签令牌能通过认证的节点复制 sa.key 和 sa.pub；如需比较密钥，请在每个控制平面节点上执行",
  "keep-service-account-keys":
    "切勿手动生成新的服务账号密钥对：所有服务账号令牌都会失效。rotate 命令可以安全地更换它",
  "set-trusted-ca": (p) =>
    `如果 API 服务器的证书由本节点的 CA 签发，请把 ${p.path} 中的 certificate-authority 设为 ${p.wanted}，并重启读取它的进程`,
  "renew-once-expired": "如果 kubelet 的 kubeconfig 中内嵌的证书过期，请续期",
  "use-rotated-client": (p) =>
    `若要使用轮换后的证书，请把 kubeconfig 中的 client-certificate 和 client-key 设为 ${p.path}，然后重启 kubelet`,
  "renew-through-link": "如果该符号链接是有意设置的，请允许 Perennial 修改其目标",
  "rename-file": "请把文件名改为 ASCII 字符（可用 mv -i 加 *.crt 之类的通配符选中它）；查看文件名的字节",
  "restrict-config-maps":
    "如果应用支持，请把私钥移到 Secret 中；在此之前请限制该命名空间中 ConfigMap 的读取权限",
  "restrict-table": "请限制存放私钥的数据库表及数据库备份的读取权限",
  "restore-rotation-changes": "在该节点上重新应用轮换所需的更改",
  "show-open-rotation": "查看轮换所处的阶段，以及仍依赖旧密钥的对象",
  "rotate-lost-key": "仅当其他控制平面节点和备份中都没有该私钥，且它不由外部 CA 保管时，才更换为新的 CA",
  "rotate-service-account-key": "若要更换该密钥对，请执行轮换",
  "separate-cas": "请为每个集群使用独立的 CA；运行中的集群可以用 rotate 命令更换 CA",
  "nothing-until-due": "在该 CA 签发的证书临近到期之前无需操作",
  "set-etcd-ca-key":
    "如果 etcd 的 CA 私钥以其他文件名存放在本节点，请加上 --set etcdCaKey=FILE（集群文件中为 set）",
  "no-tls-to-renew": "未使用 TLS 的连接没有需要续期的证书",
  "check-etcd-hosts": "如需检查 etcd 的证书，请在每台 etcd 主机上执行",
  "show-etcd-arguments":
    "只有 systemd 单元通过命令行参数、EnvironmentFile 或 --config-file 指定证书时，Perennial 才能找到 etcd 的证书；否则请手动续期。查看运行中的 etcd 使用的文件",
  "restore-if-needed": "如果还需要该文件，请从备份恢复或重新生成",
  "watch-credential": (p) => `如果 ${p.kind} 有有效期，请在其签发处监控`,
  "check-stale-copies": (p) => `发行版自带的续期流程不会更新以下位置，请随后检查：${p.places.join("、")}`,
  "path-only-in-process":
    "该证书的路径只有使用它的进程才能访问。如需让 Perennial 检查其有效期，请把证书存放到节点上的普通路径",
  "restore-or-unname": (p) =>
    `如果 ${p.consumer} 需要该文件，请在下次重启之前从备份或其他节点恢复；否则把其路径从 ${p.source} 中删除`,
  "list-file": "查看该路径",
  "move-manifest-back": "请先把静态 Pod 清单移回 kubelet 的清单目录",
  "restart-pod": "若续期时未重启该 Pod，请重启其容器，以加载续期后的证书",
  "enable-rotation": "若要让 kubelet 今后自动续期，请在其配置中设置 rotateCertificates: true 并重启 kubelet",
  "list-csrs": "以集群管理员身份查看是否有待批准的 CSR",
  "read-rotation-log": "查看 kubelet 证书轮换失败的原因",
  "platform-keys-in-config-map":
    "TKEStack 把私钥存放在 global 集群的 ConfigMap tke/certs 中：能读取该 ConfigMap 的用户都能用这些私钥读取 etcd 的数据",
  "read-platform-page": "docs/zh/distributions/tkestack.md 说明了哪些会续期、哪些保持不变、哪些需要手动处理",
  "add-manager": "如果集群文件中没有运行发行版管理服务的节点（Manager），请添加（roles: [worker]）",
  "keep-token-kubeconfig": (p) =>
    `不要用 admin.conf 覆盖 ${p.path}；它的令牌来自 /etc/kubernetes/known_tokens.csv，不会过期`,
  renew: "续期（先显示计划，确认后才执行）",
  recreate: "重新生成该文件（如有旧副本，沿用其主体和 SAN）",
  "renew-with-new-key": "或用新私钥续期",
  "check-clock": "请先核对时钟",
  "renew-if-clock-right": "如果节点时钟准确，请续期证书",
  "move-damaged-aside": "把损坏的文件移开",
  "decrypt-key": "用密码解密私钥",
  "do-not-create-ca": "不要新建 CA：集群的所有证书都由原来的 CA 签发",
  "copy-service-account-keys":
    "或从其他控制平面节点复制 sa.key 和 sa.pub；切勿手动生成新的服务账号密钥对：所有服务账号令牌都会失效",
  "add-ca-key": (p) => `未找到 CA 的私钥：请用 ${p.option} 指定私钥文件`,
  "compare-clock": "请将系统时钟与可靠的时间源核对；如有偏差，先校准再续期",
  "plan-maintenance": "请在过期之前安排维护窗口",
  "compare-installed-ca": "如果时钟正确，则是装错了 CA；请在所有节点上比较 CA 证书",
  "renew-ca-before": (p) =>
    `请以 ${formatDateIso(p.notAfter)} 为实际到期时间，并在此之前为 CA ${p.authority} 续期`,
  "copy-ca": "从备份恢复，或从其他控制平面节点复制",
  "copy-from-control-plane":
    "从控制平面节点复制该文件（把 OTHER 换成该节点的地址），然后重启读取该文件的程序",
  "regenerate-kubelet-serving": "移走损坏的文件并重启 kubelet，它会生成或申请新的服务端证书",
  "reissue-truncated":
    "如果没有备份，就无法得知已损坏证书的主体和 CA：请按该程序的安装指南签发新证书，然后重启该程序",
  "replace-directory": "把空目录换成空文件",
  "list-link": "查看链接及其目录",
  "repoint-link": "从备份恢复符号链接缺失的目标文件，或把链接指向最新的证书文件",
  "check-space": "检查剩余空间",
  "correct-kubelet-config": (p) =>
    `请修正 ${p.path}，或从备份、同类节点恢复；配置无效时 kubelet 无法启动，并会在日志中记录原因`,
  "correct-manifest": "请修正该清单；kubelet 会忽略无效的清单，并在日志中记录原因",
  "kubelet-renews": "kubelet 会在这些证书过期之前自动续期",
  "renew-cas-before": "请以 CA 的到期时间为准，并在此之前为 CA 续期",
  "list-node-reasons": "查看每个节点的错误",
  "restore-object": (p) => `从备份恢复 ${p.object}`,
  "inspect-object": "查看该对象的内容",
  "remove-value": "从 Secret 或 ConfigMap 中删除损坏的键",
  "read-workload-log": "查看工作负载的日志",
  "renew-if-named-ca-right": (p) => `如果 CA ${p.authority} 是正确的，请续期该证书`,
  "restore-replaced-ca": (p) => `如果 CA 被误替换，请从备份恢复 ${p.object}`,
  "remove-value-with-copy": (p) =>
    `或从 Secret 或 ConfigMap 中删除损坏的 kubeconfig，由续期重新生成；前提是 ${p.namespace} 中另有 ConfigMap 或 Secret 存有该 kubeconfig 的副本`,
  "restrict-namespace": (p) =>
    `能读取命名空间 ${p.namespace} 中 Secret 和 ConfigMap 的人就拥有这些权限：请限制读取权限，并为使用者单独签发 kubeconfig，不要分发副本`,
  "scale-up": "如果该工作负载应当运行，请将其扩容（Pod 启动时会加载证书）",
  "find-other-half": "如果备份中有相互匹配的证书和私钥，请将其恢复",
  "create-pair": "如果备份中没有匹配的一对，请生成新的证书和私钥",
  "compare-ca-with-peers": (p) =>
    `请与其他控制平面节点比较 CA ${p.authority}（sha256sum）：本节点上的 CA 可能不对`,
  "renew-if-ca-right": "如果本节点的 CA 是正确的，请续期该证书",
  "renew-anomaly": "较新版本的 Kubernetes 或 etcd 可能拒绝这个不合规范的证书；续期后的证书符合规范",
  "copy-signing-key": ({ node }) => `请从 ${node} 复制该私钥，权限设为 0600`,
  "restore-signing-key": "请从其他控制平面节点或备份复制该私钥",
  "stop-signing": ({ source }) =>
    `如果私钥由外部 CA 保管，请像 kubeadm 那样，将 ${source} 中的 cluster-signing 参数设为空值`,
  "copy-ca-pair": "请从其他控制平面节点或备份复制 CA 的证书和私钥",
  "find-right-ca": "签发了集群现有证书的 CA 才是正确的。如需比较 CA 证书，请在每个控制平面节点上执行",
  "correct-name": "续期会更正通用名称（CN），并在确认前显示该变更",
  "keep-name": (p) =>
    `本节点没有组件依赖这个非预期的通用名称（CN），因此续期会保留它。如果名称有误，请从备份恢复本节点的 ${p.name}`,
  "correct-organization": "续期会更正证书的组织（O），并在确认前显示该变更",
  "list-bindings": "以集群管理员身份查看证书组织（O）字段所对应用户组的 RBAC 绑定",
  "keep-organization": (p) =>
    `续期会保留证书的组织（O）；仅当 ${p.name} 的请求返回 Forbidden 时才需要从备份恢复`,
  "add-names": "续期并加入缺少的 SAN",
  "add-usage": "续期会补上缺少的密钥用途",
  "narrow-usage": "多余的密钥用途不会引发故障；请查明签发方，并在下次签发时去掉该用途",
  "replace-with-leaf": "该证书被错误地标记为 CA，续期会把它换成叶子证书",
  "restore-old-ca": (p) => `请从其他节点或备份恢复原来的 ${p.path}，即使它已过期`,
  "extract-old-ca": "恢复原来的 CA 证书，即使它已过期",
  "replace-leaf-with-ca": (p) =>
    `请从其他控制平面节点或备份复制 ${p.path}；查看该文件的主体、签发者和 CA 标志`,
  "chain-is-kept":
    "续期会替换叶子证书并保留证书链的其余部分；使用 1.24 之前的 kubeadm 时，请先从文件中删除证书链的其余部分",
  "reorder-chain": "先备份，再编辑该文件，把叶子证书放在中间证书之前",
  "single-signing-certificate":
    "--cluster-signing-cert-file 含有多个证书时 kube-controller-manager 无法启动：请在它下次重启之前，让该参数指向只含签名证书的文件",
  "anomaly-in-ca":
    "问题出在 CA 自身的证书中，续期不会改变它：升级 Kubernetes 或 etcd 之前，请先测试新版本是否接受该 CA 证书",
  "anomaly-in-name": "续期不会修正证书中格式错误的名称：请查明签发方，并从备份恢复正确的证书",
  "list-contexts": "列出 kubeconfig 中的上下文",
  "use-context": "把 current-context 设为已有的上下文",
  "overwrite-kubeconfig": "用当前集群的 kubeconfig 覆盖过时的 kubeconfig",
  "export-kubeconfig": "过时的 kubeconfig 中还有其他集群的条目，请勿覆盖；如需改用当前集群的 kubeconfig",
  "link-kubelet-client": "按 kubelet 的做法，把其客户端证书文件改为符号链接，指向文件名带时间戳的文件",
  "replace-server": (p) =>
    `除非 ${p.former} 现在是负载均衡器的地址，否则请更新 kubeconfig 中的 server 地址，然后重启读取它的进程`,
  "intermediate-alone":
    "只有当 --cluster-signing-cert-file 中仅含这个中间证书时，kube-controller-manager 才能签发 kubelet 证书",
  "restart-by-renewal": (p) => `按安全顺序重启 ${p.consumer} 并验证（先显示计划，确认后才执行）`,
  "restart-by-hand": "或手动重启该进程",
  "if-several-members": "如果 etcd 有多个成员，请勿单独重启其中一个",
  "await-reload": (p) => `${p.consumer} 会在一分钟内自动重新加载文件；之后请再次验证`,
  "explain-logs": "从日志中分析原因",
  "explain-logs-there": "把 Perennial 复制到该节点，并在那里执行 diagnose",
  "list-listeners": "查看监听端口",
  "explain-pod-log": "从该 Pod 的日志中分析原因",
  "restart-workloads": "重启这些工作负载",
  "restart-workload": "重启该工作负载（遵守其 PodDisruptionBudget）",
  "update-api-copies": "更新 Kubernetes 对象中的证书副本，并重启加载它的工作负载",
  "update-known-copy": "如果你了解该 Kubernetes 对象的用途，且信任所有能读取它的用户，请更新其中的证书副本",
  "review-api-copies": "核对含有过时证书的 Kubernetes 对象并更新",
  "name-api-copies": "如需让每次运行（包括守护进程的运行）都更新某个对象，请把它加入集群文件的 copies 字段",
  "list-api-copies": "列出所有过时的对象（见输出中的 preview 字段）",
  "await-published-copies":
    "一分钟后再次验证；如果 Kubernetes 仍未更新该对象，请检查 kube-controller-manager",
  "copy-without-key":
    "Perennial 不会向原本没有私钥的对象写入私钥；如果有客户端使用该证书，请自行替换证书及其私钥",
  "renew-with-cert-manager": "让 cert-manager 重新签发该证书，然后重启不会自动重新加载证书的 Pod",
  "reissue-secret": "用集群的 CA 重新签发该证书，并重启加载它的 Pod",
  "list-due-secrets": "检查 API，并列出需要续期的证书及各自的命令",
  "update-at-source": "通过创建该对象的工具替换其中的证书",
  "reissue-api-leaf": "该证书需要由创建它的工具或人员重新签发，然后重启加载它的 Pod",
  "recreate-immutable":
    "先把不可变对象保存到私有文件，再重建为可变对象（只要节点上还有 Pod 挂载它，该节点就会沿用旧数据）",
  "check-global-cluster": "检查集群文件中 globalCluster 指定的 kubeconfig",
  "update-without-stage": "请用 kubectl 连接托管控制平面自己的 API 服务器，更新对象或重启 Pod",
  "compare-served": "比较已存储的证书与进程实际提供的证书",
  "if-stored-is-right": "仅当已存储的证书正是该进程应当使用的证书时，才执行下一条命令",
  "name-runtime": (p) => `请用 ${p.option} 指定容器运行时，并以 root 身份执行`,
  "newer-in-memory":
    "该进程内存中的证书较新，下次重启时会加载磁盘上较旧的证书；如果旧文件是误恢复的，请先恢复较新的文件",
  "restart-unit": "在可以接受中断的时间重启该 systemd 单元",
  "stop-unmanaged-container": "重启该 Pod；如果其 restartPolicy 为 Always，也可以只停止容器，由 kubelet 重启",
  "stop-container": "或手动停止其容器；kubelet 会重新启动它",
  "query-readiness": "用同一身份查询 API 服务器的就绪状态",
  "describe-node": "查看该节点的状况",
  "explain-kubelet-log": "从 kubelet 的日志中分析原因",
  "check-api-services": "查看该 APIService 是否可用",
  "replace-pod": "删除该 Pod，其控制器会新建一个",
  "static-pod": "该 Pod 是静态 Pod：通过 API 删除它不会触发重启",
  "restart-rejected-pod": "如果两分钟后 Pod 日志中仍有认证错误，说明该 Pod 持有旧的 CA 或令牌；请重启它",
  "repeat-query": "重新发送失败的请求，查看 API 服务器返回的错误",
  "update-cluster-info": "更新 ConfigMap cluster-info 中的 CA 证书",
  "await-published-ca":
    "暂时不要重启 Pod：kube-controller-manager 重启约一分钟后才会把新的 CA 证书发布到 kube-root-ca.crt；之后请再次验证",
  "renew-untraced":
    "未找到使用该证书的进程。若文件已不再使用，请移到名为 old 的目录（Perennial 会忽略该目录）；否则请明确指定该证书进行续期",
  "observed-unused": "Perennial 只检查该证书：需由其签发方续期；如果没有程序读取它，可把它移到其他目录",
  "observed-in-use": (p) => `Perennial 只检查该证书：需由其签发方续期；${p.source} 中的 ${p.field} 引用了它`,
  "signer-not-on-worker":
    "本工作节点上找不到该证书的 CA。如果它由集群的 CA 签发，请使用同时包含控制平面节点的集群文件续期",
  "issue-elsewhere":
    "本节点上找不到该证书的 CA，因此无法在此续期：请由其 CA 重新签发，安装后重启读取它的进程",
  "reissue-or-remove": "该证书不是本节点上任何证书的副本：请由其签发方续期，或从 kubeconfig 中删除对应的用户",
  "restore-original": (p) =>
    `该文件似乎是 ${p.original} 的副本。请先恢复该证书（见本次输出中针对它的提示），续期时才能更新此副本`,
  "create-kubelet-kubeconfig": (p) =>
    `CA ${p.authority} 的私钥不在 kubelet 所在节点上，请在有该私钥的节点上生成 kubelet 的 kubeconfig（1.22 之前的命令是 kubeadm alpha kubeconfig，1.20 之前没有 --config）`,
  "install-kubelet-kubeconfig":
    "用新的 kubeconfig 替换 /etc/kubernetes/kubelet.conf（权限 0600），然后重启 kubelet，它会自行申请证书",
  "repair-ca-first": (p) => `CA ${p.authority} 目前无法签发；请先修复该 CA（见本次输出中针对它的提示）`,
  "key-not-read": "无法读取该证书的私钥或其 CA 的私钥",
  "decrypt-first": "请先解密私钥（见本次输出中针对它的提示），然后续期证书",
  "borrow-ca-key": "或把 CA 私钥复制到本节点，续期后再删除",
  "recreate-ca": (p) =>
    `如果其他控制平面节点上都没有 CA ${p.authority}，则从旧副本恢复或新建一个（先显示计划，确认后才执行）`,
  "find-serving-request": "查找该节点待批准的 CSR（签名者为 kubernetes.io/kubelet-serving）",
  "approve-request": "批准该 CSR",
  "then-recreate": "然后重新生成该文件（如有旧副本，沿用其主体和 SAN）",
  "find-owner": "查明该文件的属主是哪个用户",
  "change-owner": "如果没有进程需要以该用户身份访问此文件，请把属主改为 root",
  "recreate-damaged": "或移走该文件并重新生成（如有旧副本，沿用其主体和 SAN）",
  "recreate-directory": "删除该空目录并重新生成该文件",
  "roll-back-abandoned-run": "或者，仅当持有锁的进程已不存在时，回滚该运行",
  "restore-from-backup": "请从备份恢复该文件",
  "convert-public-key": "该文件必须包含 PEM 格式的公钥；如果现在是 OpenSSH 公钥，可用此命令打印为该格式",
};
