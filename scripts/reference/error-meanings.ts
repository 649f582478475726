// The meaning of every error code, for docs/reference/codes.md. A new code does not compile until it is listed here.
import type { ErrorCode } from "../../src/core/model/errors.ts";
import type { Descriptions } from "./markdown.ts";

const malformed = {
  en: "The data is not valid in the format that the code names.",
  zh: "数据不符合代码所指的格式。",
};

export const errorMeanings: Descriptions<ErrorCode> = {
  "der-malformed": malformed,
  "pem-malformed": malformed,
  "certificate-malformed": malformed,
  "key-malformed": malformed,
  "key-encrypted": { en: "The private key is encrypted and cannot be used.", zh: "私钥已加密，无法使用。" },
  "key-unsupported": { en: "The key's algorithm is not supported.", zh: "不支持该密钥算法。" },
  "issue-refused": {
    en: "A certificate was not issued, because a precondition for signing it is not met.",
    zh: "不满足签发条件，未签发证书。",
  },
  "value-invalid": {
    en: "A value, such as that of a flag, does not have the expected format.",
    zh: "某个值（例如参数值）的格式不正确。",
  },
  "yaml-malformed": malformed,
  "kubeconfig-malformed": malformed,
  "kubeconfig-unusable": {
    en: "The kubeconfig's context, server or credentials cannot be used to connect to a cluster.",
    zh: "无法使用 kubeconfig 的上下文、服务器或凭据连接集群。",
  },
  "kubeconfig-missing": {
    en: "Neither a kubeconfig nor a pod's service account was found.",
    zh: "未找到 kubeconfig，也未找到 Pod 的服务账号。",
  },
  "cluster-mismatch": {
    en: "The nodes could not be confirmed to belong to the cluster that `--kubeconfig` or `--context` selects.",
    zh: "无法确认节点属于 `--kubeconfig` 或 `--context` 指定的集群。",
  },
  "needs-nodes": {
    en: "The command needs the files on nodes, but only a kubeconfig is available.",
    zh: "该命令需要访问节点上的文件，但当前只有 kubeconfig。",
  },
  "no-admin-kubeconfig": {
    en: "No node has both an API server and a valid admin kubeconfig.",
    zh: "没有任何节点同时具备 API 服务器和有效的管理员 kubeconfig。",
  },
  "splice-unsafe": {
    en: "The file cannot be edited without changing unrelated parts of it.",
    zh: "无法在不改动其他内容的情况下编辑该文件。",
  },
  "manifest-malformed": malformed,
  "profile-invalid": {
    en: "A profile parameter cannot be resolved, usually because of a `--set` value.",
    zh: "无法解析 profile 参数，通常是 `--set` 的值有误。",
  },
  "profile-file-invalid": { en: "The profile file failed validation.", zh: "profile 文件未通过校验。" },
  "profile-file-unreadable": {
    en: "The profile file, or a file that it extends, could not be read.",
    zh: "无法读取 profile 文件或其继承的文件。",
  },
  "profile-unknown": { en: "No built-in profile has this ID.", zh: "没有使用该 ID 的内置 profile。" },
  "cluster-invalid": { en: "The cluster file failed validation.", zh: "集群文件未通过校验。" },
  "reach-unsupported": {
    en: "The command does not support the way the node is accessed (local, `root` or SSH).",
    zh: "该命令不支持此节点的连接方式。",
  },
  "node-is-another": {
    en: "The files on a node contain a different node name than the cluster file specifies.",
    zh: "为某个节点读取到的文件属于另一个节点。",
  },
  "profiles-differ": {
    en: "The nodes of one cluster were detected as different distributions.",
    zh: "同一集群的节点被识别为不同的发行版。",
  },
  "file-exists": {
    en: "The output file already exists and is not overwritten.",
    zh: "输出文件已存在，不会被覆盖。",
  },
  "job-not-started": {
    en: "The pod of the renewal Job could not start, or the Job no longer exists.",
    zh: "续期 Job 的 Pod 无法启动，或该 Job 已不存在。",
  },
  "store-unreadable": {
    en: "A file or another stored object could not be read.",
    zh: "无法读取文件或其他存储对象。",
  },
  "store-not-regular": { en: "The path is not a regular file.", zh: "该路径不是普通文件。" },
  "store-too-large": {
    en: "The file exceeds the size limit for certificate files.",
    zh: "文件超过证书文件的大小上限。",
  },
  "store-link-refused": {
    en: "A symbolic link points outside the directories that Perennial may write to and was not followed.",
    zh: "符号链接指向受管目录之外，未访问其目标。",
  },
  "store-conflict": {
    en: "An object was not written, because it changed after it was read.",
    zh: "对象在读取后发生了变化，因此未写入。",
  },
  "store-write-failed": {
    en: "A file or another stored object could not be written.",
    zh: "无法写入文件或其他存储对象。",
  },
  "store-mismatch": {
    en: "An object does not contain the data that was just written to it.",
    zh: "对象的内容与刚写入的数据不一致。",
  },
  locked: { en: "Another run holds the lock.", zh: "锁被另一次运行持有。" },
  "lock-lost": {
    en: "The run stopped, because another run took over its lock.",
    zh: "锁被另一次运行接管，本次运行已停止。",
  },
  "plan-stale": {
    en: "Objects that the plan depends on have changed since it was created.",
    zh: "计划所依赖的对象在计划生成后发生了变化。",
  },
  "plan-done": { en: "An earlier run has already applied the plan.", zh: "该计划已由先前的运行执行。" },
  "plan-invalid": { en: "The file is not a plan that can be applied.", zh: "该文件不是可执行的计划。" },
  "reissue-refused": {
    en: "The certificate in a named Secret cannot be reissued.",
    zh: "无法重新签发指定 Secret 中的证书。",
  },
  "lifetime-too-short": {
    en: "New certificates would be due for renewal as soon as they are issued.",
    zh: "新证书一经签发就需要续期。",
  },
  "outside-window": {
    en: "The current time is outside the maintenance window.",
    zh: "当前时间不在维护窗口内。",
  },
  "clock-stepped": {
    en: "The clock jumped between the start of the run and its first change to a file in use.",
    zh: "从运行开始到首次修改正在使用的文件之间，时钟发生了跳变。",
  },
  "digest-differs": {
    en: "The plan's digest (its SHA-256 hash) differs from the approved digest.",
    zh: "计划校验值与已审批的不一致。",
  },
  "run-unfinished": {
    en: "An interrupted run must be resumed, rolled back or closed before another run can start.",
    zh: "必须先继续、回滚或关闭中断的运行，才能开始新的运行。",
  },
  "run-lacks-quorum": {
    en: "The run cannot finish, because etcd's quorum needs members that the plan does not include.",
    zh: "etcd 达到法定人数所需的成员不在计划中，运行无法完成。",
  },
  "run-unknown": { en: "The run does not exist.", zh: "该运行不存在。" },
  "run-not-open": {
    en: "The run's state does not allow the requested operation.",
    zh: "运行的当前状态不允许此操作。",
  },
  "journal-damaged": { en: "The run's journal is damaged.", zh: "运行的操作日志已损坏。" },
  "rollback-refused": {
    en: "The run was not rolled back, because files or other objects have changed since the run wrote them.",
    zh: "该运行写入的对象此后已被修改，因此未回滚。",
  },
  "rotation-refused": {
    en: "A key rotation cannot start, continue or be rolled back. The message names the cause, such as the nodes and workloads that still depend on an old key.",
    zh: "密钥轮换无法开始、继续或回滚。消息中说明了原因，例如仍依赖旧密钥的节点和工作负载。",
  },
  "repair-refused": {
    en: "A webhook or an aggregated API cannot be repaired, or a CSR must not be approved. The message lists the reason for each target.",
    zh: "无法修复某个 Webhook 或聚合 API，或者某个 CSR 不应批准。消息中列出了每个目标的原因。",
  },
  "repair-needs-api": {
    en: "A repair needs a kubeconfig, or a running control-plane node with `admin.conf`.",
    zh: "修复需要 kubeconfig，或带有 `admin.conf` 且正在运行的控制平面节点。",
  },
  "repair-other-cluster": {
    en: "The cluster has none of the objects of the repair. It is another cluster, or they were deleted or recreated.",
    zh: "集群中没有该修复涉及的任何对象：这是另一个集群，或者这些对象已被删除或重建。",
  },
  "approval-needed": {
    en: "Kubelet CSRs are approved only at the prompt or with `apply --approved DIGEST`, never with `--yes`.",
    zh: "kubelet CSR 只能在确认提示中或通过 `apply --approved DIGEST` 批准，不能用 `--yes` 批准。",
  },
  "stage-api-lost": {
    en: "The work on the nodes is complete, but the run cannot update or restore objects because the API server is not responding.",
    zh: "节点上的操作已完成，但 API 无响应，无法更新或恢复其中的对象。",
  },
  "rollback-expired": {
    en: "The rollback would restore expired certificates.",
    zh: "回滚会恢复已过期的证书。",
  },
  "proof-failed": { en: "A new certificate does not match the plan.", zh: "新证书与计划不符。" },
  "probe-needed": {
    en: "The remaining steps of the run restart and verify processes, but `--no-probe` or `--root` limits the command to files.",
    zh: "运行的剩余步骤需要访问运行中的节点，但本次命令只操作文件。",
  },
  "step-failed": { en: "A step of the plan failed.", zh: "计划中的某个步骤失败。" },
  "bounce-failed": {
    en: "A restarted process did not start, is unhealthy, or does not present the expected certificate.",
    zh: "重启的进程未启动、不健康或未使用预期的证书。",
  },
  "gate-refused": {
    en: "etcd is not healthy enough for the run to continue.",
    zh: "etcd 的健康状况不允许继续运行。",
  },
  "node-failed": { en: "One node of a multi-node run failed.", zh: "多节点运行中有一个节点失败。" },
  "nodes-not-ready": {
    en: "Too few nodes are Ready for the run to continue, or their status could not be queried.",
    zh: "就绪节点太少或无法查询节点状态，运行无法继续。",
  },
  "workers-failed": { en: "The run failed on one or more workers.", zh: "运行在一个或多个工作节点上失败。" },
  "run-unfinished-elsewhere": {
    en: "A node has an unfinished run that was started from another state directory.",
    zh: "节点上有一次从其他状态目录发起的运行尚未结束。",
  },
  "rebounce-failed": {
    en: "The rollback restored the files, but some processes did not recover.",
    zh: "回滚已恢复文件，但部分进程未恢复。",
  },
  "snapshot-failed": {
    en: "The etcd snapshot failed, so nothing was changed.",
    zh: "etcd 快照失败，未做任何更改。",
  },
  "live-proof-failed": { en: "The verification of the running node failed.", zh: "对运行中节点的验证失败。" },
  "state-unsafe": {
    en: "The state directory cannot be opened, or is not safe for storing private keys.",
    zh: "状态目录无法打开，或不能安全地存放私钥。",
  },
  "state-full": {
    en: "There is not enough disk space, or there are too few inodes, to start a run.",
    zh: "磁盘空间或 inode 不足，无法开始运行。",
  },
  "archive-target": {
    en: "The encrypted backup cannot be written to the given path.",
    zh: "无法将加密备份写入指定路径。",
  },
  "archive-full": {
    en: "There is not enough disk space for the encrypted backup.",
    zh: "磁盘空间不足，无法保存加密备份。",
  },
  "archive-damaged": {
    en: "The encrypted backup failed verification after it was written.",
    zh: "加密备份写入后未通过校验。",
  },
  "recipient-invalid": {
    en: "A backup recipient is neither a supported age recipient nor a readable file of recipients.",
    zh: "备份接收者既不是受支持的 age 接收者，也不是可读的接收者文件。",
  },
  interrupted: { en: "The command was interrupted by a signal.", zh: "命令被信号中断。" },
  "process-unknowable": { en: "The state of a process could not be queried.", zh: "无法查询进程的状态。" },
  "process-not-found": { en: "The process to restart was not found.", zh: "未找到要重启的进程。" },
  "process-ambiguous": {
    en: "The component runs in several pods, so Perennial did not stop any of them.",
    zh: "组件运行在多个 Pod 中，因此未停止任何一个。",
  },
  "process-not-stopped": { en: "A process could not be stopped.", zh: "无法停止进程。" },
  "process-not-revived": { en: "A process could not be started.", zh: "无法启动进程。" },
  "command-failed": { en: "An external command failed.", zh: "外部命令执行失败。" },
  "endpoint-unreachable": {
    en: "A request to an endpoint failed before it returned a valid response.",
    zh: "对端点的请求失败，未得到有效响应。",
  },
  "rpc-failed": { en: "A gRPC call returned an error status.", zh: "gRPC 调用返回了错误状态。" },
  "protobuf-malformed": malformed,
  "etcd-not-supported": {
    en: "The etcd version is too old for the operation.",
    zh: "etcd 版本过旧，不支持该操作。",
  },
  "snapshot-damaged": { en: "The etcd snapshot is incomplete or damaged.", zh: "etcd 快照不完整或已损坏。" },
  "api-refused": { en: "The API server responded with an error status.", zh: "API 服务器返回了错误状态。" },
  "api-answer-too-large": {
    en: "The API server's response exceeds the size limit.",
    zh: "API 服务器的响应超过大小上限。",
  },
  "ssh-missing": {
    en: "A program that is needed to connect to the host, such as `ssh`, is not installed on this machine.",
    zh: "本机未安装连接主机所需的程序（例如 `ssh`）。",
  },
  "host-key-unknown": { en: "The host's SSH key is not known.", zh: "主机的 SSH 密钥未知。" },
  "host-key-changed": {
    en: "The host's SSH key differs from the known key.",
    zh: "主机的 SSH 密钥与已知的不同。",
  },
  "login-refused": { en: "SSH authentication failed.", zh: "SSH 认证失败。" },
  "host-unreachable": { en: "The SSH connection to the host failed.", zh: "无法通过 SSH 连接主机。" },
  "host-unfit": {
    en: "The host lacks a required program, such as `sh`.",
    zh: "主机缺少必需的程序（例如 `sh`）。",
  },
  "sudo-refused": { en: "`sudo` failed on the host.", zh: "主机上的 `sudo` 执行失败。" },
  "host-lost": {
    en: "The connection to the host was lost, and the result of the current operation is unknown.",
    zh: "与主机的连接中断，当前操作的结果未知。",
  },
  "request-refused": {
    en: "The daemon rejected an HTTP request, for example because it is unauthenticated, forbidden or malformed.",
    zh: "守护进程拒绝了 HTTP 请求，原因可能是未认证、无权限或格式错误。",
  },
  "settings-invalid": {
    en: "The daemon's web or notification configuration is invalid.",
    zh: "守护进程的 Web 配置或通知配置无效。",
  },
  "web-pair-unusable": {
    en: "The daemon cannot use its TLS certificate and key.",
    zh: "守护进程无法使用其 TLS 证书和私钥。",
  },
  "listen-refused": {
    en: "The daemon does not listen on an address that other machines can reach unless TLS and users are configured.",
    zh: "未配置 TLS 和用户时，守护进程不会监听其他机器可访问的地址。",
  },
  "web-restart-needed": {
    en: "The daemon must be restarted to enable or disable TLS or client certificates.",
    zh: "启用或停用 TLS 或客户端证书需要重启守护进程。",
  },
  "not-now": {
    en: "The current state of the cluster, plan or run does not allow the request.",
    zh: "集群、计划或运行的当前状态不允许该请求。",
  },
  "tool-failed": {
    en: "A `perennial` command that the daemon started has failed.",
    zh: "守护进程启动的 `perennial` 命令失败。",
  },
  "name-shared": {
    en: "Two cluster files in the daemon's directory use the same cluster name.",
    zh: "守护进程目录中的两个集群文件使用了相同的集群名称。",
  },
  "state-not-written": {
    en: "A file in the daemon's state directory could not be written.",
    zh: "无法写入守护进程状态目录中的文件。",
  },
  "database-unavailable": {
    en: "The daemon cannot reach or write its database.",
    zh: "守护进程无法访问或写入其数据库。",
  },
  "database-too-new": {
    en: "A later release has migrated the daemon's database.",
    zh: "守护进程的数据库已被更新的版本迁移。",
  },
  "daemon-runs": {
    en: "Another daemon is using the same state directory.",
    zh: "另一个守护进程正在使用同一状态目录。",
  },
  "listen-failed": { en: "The daemon failed to listen on its address.", zh: "守护进程无法监听指定地址。" },
  "script-unsupported": {
    en: "The plan has steps that `plan --script` cannot express in a shell script.",
    zh: "计划中有 `plan --script` 无法用 shell 脚本表达的步骤。",
  },
  usage: { en: "The command line is invalid.", zh: "命令行用法错误。" },
  "needs-probe": {
    en: "`verify` checks running processes, but the command was given only a directory of node files and `--probe` is not set.",
    zh: "`verify` 需要访问运行中的节点，但只指定了节点的文件且未加 `--probe`。",
  },
  "name-unknown": {
    en: "A certificate name, or a name in the value of a flag, is not known.",
    zh: "证书名称或参数值中的名称未知。",
  },
  "not-a-node": {
    en: "The root directory cannot be opened, or contains no Kubernetes certificates or manifests.",
    zh: "根目录无法打开，或其中没有 Kubernetes 证书或清单。",
  },
  "not-kubeadm": {
    en: "The node's distribution manages its own certificates, so Perennial does not change them.",
    zh: "节点的发行版自行管理证书，Perennial 不会修改。",
  },
  "place-unknown": {
    en: "The hosted control plane was not found, or there are several and none was selected.",
    zh: "未找到托管控制平面，或存在多个但未指定。",
  },
  "input-unreadable": { en: "An input file could not be read.", zh: "无法读取输入文件。" },
  "secret-open": {
    en: "A file that contains a password is readable by other users, so it is not used.",
    zh: "含有密码的文件可被其他用户读取，因此不予使用。",
  },
  "lab-keys-missing": {
    en: "`perennial lab` cannot change the dates of certificates, because it does not have the private keys of their CAs.",
    zh: "实验环境缺少 CA 私钥，无法修改其签发的证书的日期。",
  },
  "not-collected": {
    en: "The file or endpoint is not in the output of `collect`.",
    zh: "采集数据中没有该文件或端点。",
  },
  "no-password": {
    en: "Standard input was closed before a password was read.",
    zh: "读取到密码之前，标准输入已关闭。",
  },
  "input-packed": {
    en: "The input is in a format that must be unpacked or converted to text first.",
    zh: "输入的格式需要先解压或转换为文本。",
  },
  "facts-damaged": {
    en: "The output of `collect` is incomplete, was modified, or has an unsupported version.",
    zh: "采集数据不完整、已被修改或版本不受支持。",
  },
  refused: {
    en: "The command was refused and changed nothing. The [refusal codes](#refusal-codes) give the reasons.",
    zh: "未做任何更改，原因见[拒绝代码](#拒绝代码)。",
  },
  "out-failed": { en: "The output file could not be written.", zh: "无法写入输出文件。" },
  "output-lost": { en: "Writing to standard output failed.", zh: "写入标准输出失败。" },
  "confirmation-needed": {
    en: "The command needs confirmation, but there is no terminal to prompt on.",
    zh: "命令需要确认，但没有可交互的终端。",
  },
  declined: {
    en: "The operator did not confirm, so nothing was changed.",
    zh: "操作者未确认，未做任何更改。",
  },
  internal: { en: "An unexpected internal error occurred.", zh: "发生了意外的内部错误。" },
};
