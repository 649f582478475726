// Chinese: the command line.
import { formatDateIso } from "../../time.ts";
import { accessZh } from "../access/zh.ts";
import { cliHelpZh } from "../help/zh.ts";
import { cliLabZh } from "../lab/zh.ts";
import type { cliEn } from "./en.ts";

export const cliZh: typeof cliEn = {
  ...cliHelpZh,
  usage: {
    unknownOption: (name) => `未知选项 ${name}`,
    unknownCommand: (name) => `未知命令 ${name}`,
    missingArgument: (name) => `缺少参数 ${name.toUpperCase()}`,
    optionMissingArgument: (name) => `选项 ${name} 需要一个值`,
    optionMissing: (name) => `缺少选项 ${name}`,
    commandMissing: (command, known) => `${command} 需要子命令：${known.join("、")}`,
    excessArguments: () => "参数过多",
    notAllowed: (value, option, allowed) =>
      `${option} 的值 ${value} 无效，可用值：${allowed.replaceAll(", ", "、")}`,
    invalidArgument: (name) => `${name} 不是允许的值`,
    notOfCluster: (command) => `${command} 只处理一个节点，不接受集群文件`,
    rootOfCluster:
      "--root 不能与 -f 同时使用：请去掉 --root，并在集群文件中为各节点设置 root: DIR（或 local: true、ssh: HOST）",
    passwordsNeedFile: "--ask-pass 与 --ask-become-pass 需要配合 -f 使用：本节点不需要密码",
    serverNameWithoutListener: "--server-name 需要 HOST:PORT 参数",
    needsFile: (option) =>
      `${option} 需要集群文件：请添加 -f FILE（可用 perennial init 生成），只处理本节点则去掉 ${option}`,
    scriptOfCluster:
      "--script 不能与 -f 同时使用，因为脚本无法在停止 etcd 成员前检查法定人数：请按 plan -f --runbook 给出的顺序，在各节点上执行 perennial plan --script",
    needsApiProfile: (ids) =>
      `job 仅适用于证书存放在 Secret 中的控制平面：请用 --profile ${ids.join(" 或 ")} 指定`,
    jobNeedsBuiltinProfile: (ids) =>
      `job 不能使用 profile 文件，因为 Pod 中没有该文件：请使用 --profile ${ids.join(" 或 ")} 并配合 --set，或在本机运行 renew`,
    needsRun: "--wait 需要配合 --run 使用",
    excludes: (a, b) => `${a} 与 ${b} 不能同时使用`,
    other: (text) => text,
    didYouMean: (name) => `；是否想输入 ${name}？`,
  },
  ask: {
    passwords: {
      ssh: "SSH 密码：",
      sudo: (hasLogin) => (hasLogin ? "sudo 密码（留空则与 SSH 密码相同）：" : "sudo 密码："),
      sudoOnNodes: "远程节点的 sudo 密码：",
    },
    hostKeys: {
      heading: "以下 SSH 主机密钥未知：",
      compare: "请与各主机上 ssh-keygen -lf /etc/ssh/ssh_host_TYPE_key.pub 的输出核对。",
      question: "是否信任这些密钥并写入 known_hosts？只有输入 yes 才会继续：",
    },
    clock: (at) => `本机时钟是 ${formatDateIso(at)}，是否准确？只有输入 yes 才会继续：`,
    derivedSans: "没有找到旧证书。请把以下内容与其他节点和负载均衡地址核对：",
    derivedSubject: "没有找到旧证书。以下内容根据集群的文件推断得出：",
    isSubjectRight: "以上内容是否正确？只有输入 yes 才会继续：",
    areNamesRight: "主体和 SAN 是否正确、完整？只有输入 yes 才会继续：",
    apply: "执行此计划？只有输入 yes 才会继续：",
    close: (run) => `关闭运行 ${run}？文件和进程保持现状，此后不能再继续或回滚。只有输入 yes 才会继续：`,
    prune: (count) => `这 ${count} 次运行的记录及其备份将被删除，之后不能再回滚。只有输入 yes 才会继续：`,
    rollback: (run) => `回滚运行 ${run} 所做的全部更改？只有输入 yes 才会继续：`,
  },
  nothingButApi: "本次运行不做任何更改，但上面列出的存放在 Kubernetes API 对象中的证书需要处理。",
  nothingToDo: "没有证书需要续期：未改动任何文件。",
  nothingChanged: "未改动任何文件。",
  nothingPossible: (count) => `未改动任何文件，但有 ${count} 个证书被跳过，仍需处理。`,
  nothingUnderAuthority: "未做任何改动：证书无需续期，但其 CA 已过期。",
  authorityDue: (names, hasEnded) =>
    hasEnded
      ? `CA 已过期：${names.join("、")}；它签发的所有证书都会被拒绝`
      : `CA 即将过期：${names.join("、")}；届时它签发的所有证书都会被拒绝`,
  leftOut: (slot, reason) => `已跳过，未续期：${slot}：${reason}`,
  leftOutUnread: (count) => `已跳过，未续期：${count} 个证书的文件无法读取：请用 root（sudo）执行`,
  askOutside: (command, then) =>
    `请交由外部 CA 签发这些证书：${command}，然后 ${then}（docs/zh/guides/external-ca.md）`,
  askedAlready: (command) => `这些证书的 CSR 已生成；签发之后执行：${command}`,
  requests: {
    heading: (count, folder) => `${folder} 中有 ${count} 个 CSR；没有改动任何在用文件。`,
    columns: ["CSR", "CA", "私钥", ""],
    key: {
      new: "新私钥",
      reused: "与之前相同",
      replaced: "取代之前的 CSR，据其签发的证书不能再安装",
      kept: "现有私钥",
    },
    none: (renew) => `未生成 CSR：需要续期的证书均无需外部 CA 签发。使用本地 CA 续期：${renew}`,
    next: (command) => `请 CA 按原样（名称与用途不变）签发每个 CSR，然后执行：${command}`,
    keys: (folder) => `私钥保存在 ${folder}，不会离开本节点。`,
    keysOnNodes: "每个私钥都保存在将要使用它的节点上：/var/lib/perennial/pending。",
  },
  answersLeft: "部分已签发的证书未安装，或仍有 CSR 待签发，见上面的提示",
  signedMissing: "目录中没有与待签发 CSR 匹配的证书：未改动任何文件。",
  signedNothing: "目录中的证书均已安装：未改动任何文件。",
  leftOutHint: (command, next) => `${command} 会说明每个被跳过的证书如何处理；处理后请${next}`,
  leftOutAgain: "重复本命令",
  leftOutRenew: (command) => `续期其余证书：${command}`,
  leftOutPlan: (command) => `重新生成计划：${command}`,
  scriptEmpty: (command) => `该脚本不会续期任何证书。查看原因：${command}`,
  scriptSaved: (path, { check, apply }) => `脚本已保存到 ${path}；请在节点上执行 ${check}，然后 ${apply}`,
  bundled: (path, nodes, extract) =>
    `${path} 含 ${nodes} 个节点的采集数据，以及 check、verify、plan、runs 的输出：有名称、地址和证书，没有私钥和密码。发送前可先查看：${extract}\n`,
  planSaved: (path, digest) => `计划已保存到 ${path}，计划校验值 ${digest}`,
  reportSaved: (path) => `报告已保存到 ${path}`,
  applySaved: (command) => `执行：${command}`,
  done: ({ issued, files }, run, { isLive }) => {
    const where = isLive ? "已在运行中的节点上验证" : "已在磁盘上验证";
    if (issued > 0) return `完成：运行 ${run} 续期了 ${issued} 个证书，并${where}。`;
    if (files > 0 || !isLive) return `完成：运行 ${run} 更新了 ${files} 个文件，并${where}。`;
    return `完成：运行 ${run} 无需改动文件，${where}。`;
  },
  unverifiedProcesses: (names) => `以下进程没有适用的健康检查，未经验证：${names}。`,
  unverifiedWrite: "未验证 API 写入，因为没有节点同时具备正常的 API 服务器和可用的管理员 kubeconfig。",
  stopping: (signal) =>
    `收到 ${signal}：将在下一个安全点停止。再次收到信号则立即退出，之后请执行 resume 或 rollback`,
  planRoot: (root) => `该计划是为根目录 ${root} 生成的，将在该目录下执行`,
  access: accessZh,
  suggestTimer: "如需在下次过期前自动续期，请安装定时器：参见 docs/zh/guides/renew.md",
  awaitingRun: (host, pid) => `正在等待 ${host} 上的运行（PID ${pid}）结束`,
  undoWith: (command, wasExpired) => `回滚${wasExpired ? "（将恢复已过期的证书）" : ""}：${command}`,
  restart: (names) => `以下进程需要重启，在此之前内存中仍是旧证书：${names}`,
  skipped: (nodes, renew) => `无法连接，未续期：${nodes}。可以连接后执行：${renew}`,
  rolledBack: (run, restarted, verify) =>
    restarted === null
      ? `运行 ${run} 已回滚：所有文件恢复到运行之前。其间重启过的组件仍在使用内存中的新证书，需再次重启。`
      : [
          `运行 ${run} 已回滚：所有文件恢复到运行之前。`,
          ...(restarted.length === 0 ? [] : [`已用旧证书再次重启：${restarted.join("、")}。`]),
          ...(verify === null ? [] : [`检查其健康状态：${verify}`]),
        ].join(""),
  failedRolledBack: "所有文件都已恢复原样。",
  failedAbandoned: "没有改动任何在用文件。",
  failedInterrupted: (run) => `运行 ${run} 已中断。`,
  notTakenBack: (why) => `回滚失败：${why}`,
  resumeWith: (command) => `继续：${command}`,
  leftAlone: (path) => `运行后已被修改，未恢复：${path}`,
  noRuns: "本节点没有运行记录。",
  noRunsOfCluster: "本机没有针对该集群的运行记录。",
  nothingToResume: "没有需要继续的运行。",
  closeWith: (command) => `保留在 Perennial 之外所做的更改并关闭这次运行：${command}`,
  closed: (run, renew) => `运行 ${run} 已关闭，备份仍保留。剩余的工作请重新生成计划：${renew}`,
  closedWithout: (nodes, resume) =>
    `${nodes.join("、")} 上可能还留有暂存文件（含私钥）。节点恢复连接后，用以下命令清除：${resume}`,
  keptRuns: (keep, age) =>
    `未结束的运行、最近 ${keep} 次运行以及 ${age} 以内的运行会被保留；如需删除更多，请调低 --keep 和 --older-than`,
  pruned: (count) => (count === 0 ? "没有可以删除的运行记录。" : `已删除 ${count} 次运行的记录。`),
  warning: (text) => `警告：${text}\n`,
  kubeconfigWarnings: {
    "repeated-key": (path, line) =>
      `${path} 第 ${line} 行：键重复，与 kubectl 一样只使用最后一个值；请删除多余的键`,
    "extra-document": (path, line) =>
      `${path} 第 ${line} 行：与 kubectl 一样只使用第一个 YAML 文档；请把其他文档移到单独的文件，并在 KUBECONFIG 中列出`,
  },
  minutesNotMonths: (flag, value, months) =>
    `${flag} ${value} 的单位是分钟，不是月。如果指月，请写 ${months}；如果指分钟，请写 0h${value}`,
  profiles: {
    kubeadm: "由 kubeadm 创建的控制平面",
    tkestack: "TKEStack 1.2.5 及以上的 global 集群与独立集群",
  },
  profileOwned: "：仅检查；请使用其自带的工具续期",
  profileOk: (id) => `profile ${id}：没有发现问题`,
  lab: cliLabZh,
  job: {
    head: ({ job, image, again }) => [
      `应用后（kubectl apply -f FILE），Job ${job} 立即续期到期的证书。节点上需要有镜像 ${image}。`,
      `重复应用不会有任何改动。再次续期：${again}`,
    ],
    written: (folder, apply) => `已写入 ${folder}。开始续期：${apply}`,
    begun: (job, follow) => `已创建 Job ${job}。查看日志：${follow}`,
    complete: (job) => `Job ${job} 已完成。`,
    failed: (job, reason) => `Job ${job} 失败（${reason}）`,
    failedHint: (look) => `原因见上面的日志；查看其 Pod：${look}`,
    goesOn: (job, follow) => `Job ${job} 仍在集群中继续运行。查看日志：${follow}`,
  },
  clusters: { heading: (file) => `集群文件 ${file}` },
  init: {
    head: [
      "从本机发现的集群节点及其连接方式（docs/zh/reference/cluster-file.md）。",
      "请核对并补全：perennial -f FILE 会处理此处列出的每个节点。",
    ],
    ssh: [
      "没有 local: 或 root: 的节点，通过系统的 ssh 连接其地址。为所有节点配置 SSH：",
      "ssh: {user: root, port: 22, identityFile: ~/.ssh/id_ed25519, jump: bastion, sudo: false}",
    ],
    server: (url, source) => `API 服务器地址 ${url}（来自 ${source}）：负载均衡器或下列节点之一`,
    own: "执行 perennial init 的节点",
    ownRoles: "根据其静态 Pod 清单识别",
    otherRoles: "推定",
    local: "本机",
    sshByName: "SSH 在各节点的地址上均无响应",
    sources: {
      file: (field, path) => `${path} 中的 ${field}`,
      memberList: "etcd 的成员列表",
      etcdData: (path) => `etcd 的数据库 ${path}`,
      api: "API 服务器的节点列表",
      default: "默认值",
    },
    noMemberList: (why) =>
      why === "no-etcd"
        ? "本节点没有 etcd 成员，无法通过 etcd 查询其他节点。"
        : `未取得 etcd 的成员列表（${why === "files-only" ? "仅读取文件" : why.reason}）：本文件可能缺少晚于本节点加入的成员。`,
    noNodeList: "未能从 API 服务器读取节点列表：如有工作节点，请以 roles: [worker] 添加到集群文件。",
    written: (path, nodes) => `已生成：${path}（节点：${nodes}）。`,
    asInvokingUser: "通过 sudo 执行时，以 sudo 调用者的身份运行 ssh",
    loggedIn: (count, total) => `${total} 个远程节点中，${count} 个可以通过 SSH 登录并获得 root 权限。`,
    noLogin: (command) =>
      `所有远程节点均登录失败。如需其他登录方式，请在以下命令后加上 --ssh-user、--ssh-key、--ssh-port 或 --ssh-jump：${command}`,
    otherNetwork: (path, command) =>
      `如果 SSH 监听在其他地址上，请在 ${path} 中为每个远程节点添加 ssh: {host: ADDRESS}，然后跳过下一步，改为运行：${command}`,
    retry: (command) => `下一步，填写节点的 SSH 登录信息：${command}`,
    unnamedMembers: (command) =>
      `etcd 还有其他成员，但未能读取其节点名称。请指定这些节点，如有工作节点请用 --worker 指定：${command}`,
    alone: (command) => `本节点的文件中未发现其他节点。如有，请逐个指定：${command}`,
    next: (command, isComplete) => `${isComplete ? "" : "若以上就是全部控制平面节点，"}下一步：${command}`,
  },
  bare: {
    head: (states, nodes) => `${states.join("；")}（${nodes.join("、")}）`,
    dead: (count) => `${count} 个证书已过期或不可用`,
    dying: (count) => `另有 ${count} 个需要注意`,
    warned: (count) => `${count} 个证书需要注意`,
    unread: (count) => `${count} 个文件无法读取，请用 root（sudo）执行`,
    others: (count) => `另有 ${count} 个问题需要注意`,
    matters: (count) => `${count} 个问题需要注意`,
    well: "已检查的证书均正常",
    otherNodes: (commands) => `仅检查了本节点。如需涵盖所有节点：${commands}`,
    notVerified: (command) => `未检查运行中的进程和 Kubernetes 对象。如需检查：${command}`,
    notVerifiedCopy: (command) =>
      `未检查运行中的进程和 Kubernetes 对象。如需检查，请在节点本机执行：${command}`,
    worker: "本节点是工作节点：未检查控制平面的证书，CA 私钥也不在本节点。",
    look: (command) => `详情：${command}`,
  },
};
