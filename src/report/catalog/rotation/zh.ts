// Chinese: key rotations.
import { formatDateIso } from "../../time.ts";
import { describeDependence, restartEffects } from "../phrases/zh.ts";
import type { Translation } from "../topic.ts";
import type { rotationEn, rotationNoticesEn, rotationWords as englishWords } from "./en.ts";

export const rotationNoticesZh: typeof rotationNoticesEn = {
  noChain: (key) => `本次轮换没有 ${key} 的交叉签名证书。`,
  breaks: {
    ca: "从 servers 阶段起，只信任旧 CA 的 kubeconfig 和 Pod 会拒绝 API 服务器的证书。",
    "etcd-ca": "从 servers 阶段起，只信任旧 CA 的 etcd 客户端会拒绝 etcd 的证书。",
    "front-proxy-ca": "从 clients 阶段起，只信任旧 CA 的聚合 API 服务器在重启之前会拒绝请求。",
  },
  kubeadm:
    "在 rotate finish 之前，请避免执行 kubeadm upgrade、kubeadm certs renew 或加入控制平面节点。如确有需要，请把新节点加入集群文件，并在每处理完一个节点后执行 perennial resume。此后轮换可以完成，但无法回滚。",
  dropsChain:
    "上述 kubeadm 命令会丢弃交叉签名证书，因此在执行 resume 之前，只信任旧 CA 的客户端会拒绝该节点的证书。",
  stopsControllerManager:
    "升级或加入之后、执行 resume 之前，该节点的 kube-controller-manager 会在成为领导者时退出。",
  verifier: (url) =>
    `集群外的系统可能使用为 ${url} 发布的公钥验证服务账号令牌。该 JWKS 包含新密钥之前，它们会拒绝新令牌。`,
  stops: (name) => `除非指定 --ignore ${name}，否则轮换会在 trust 阶段之后停止，以便发布新密钥。`,
  signsAtOnce: "旧密钥已丢失，因此从 trust 阶段起就使用新密钥签名。",
  jwks: "请在 trust 阶段之后发布 JWKS，并在 rotate finish 之后再次发布以撤下旧密钥。获取方法：kubectl get --raw /openid/v1/jwks",
};

export const rotationZh: typeof rotationEn = {
  usage: {
    unknownKey: (name, known) => `未知的密钥 ${name}；可选值：${known}`,
    revokeNeedsCa: "--revoke-now 仅适用于包含 ca 的轮换",
    suppliedNeedsBoth: "--new-ca-cert 和 --new-ca-key 必须同时指定",
    suppliedNeedsOneCa: "使用 --new-ca-cert 和 --new-ca-key 时，必须恰好轮换一个 CA",
    kubeconfigExists: (path) => `${path} 已存在；--kubeconfig-out 不会覆盖文件`,
  },
  title: (keys) => `密钥轮换：${keys}`,
  stagesHeading: "阶段（每个阶段是一次运行，各有备份）：",
  stages: {
    trust: "同时信任新旧密钥",
    signer: "改用新密钥签名",
    clients: "替换客户端证书",
    servers: "替换旧 CA 签发的服务端证书",
    distrust: "不再信任旧密钥",
    close: "删除旧私钥和轮换所用的文件",
  },
  pausesAfter: "之后轮换将暂停，其余阶段由 rotate finish 执行。",
  componentRestarts:
    "加载这些密钥的组件会重启，每次一个控制平面节点。重启 kubelet 不会停止节点上的 Pod，但可能使其短暂显示为未就绪。",
  withDowntime:
    "以下工作负载在新 Pod 就绪之前可能不可用。对于没有数据卷的工作负载，如需避免，请先增加副本、恢复已暂停的滚动更新或修改更新策略：",
  restarted: "将重启的工作负载：",
  notSelected: "需要重启但未被选中的工作负载（请使用 --restart-workloads 或 --restart NAME）：",
  notNamed: "需要重启但 --restart-workloads 会跳过的工作负载（请添加以下选项）：",
  restartEffects,
  restartedTwice: "加载 CA 的 Pod 会重启两次：一次用于信任新 CA，一次用于不再信任旧 CA。",
  restartedLater: "继续正常运行，但在完成轮换之前需要重启的工作负载：",
  loads: {
    ca: (key) => `CA 证书（${key}）`,
    certificate: (key) => `由 ${key} 签发的证书`,
    token: "令牌",
    list: (items) => (items.length === 0 ? "除新 CA 外仍信任旧 CA" : `已加载：${items.join("、")}`),
  },
  reissued: "将使用新私钥重新签发证书的 Secret（可用 --ignore NAME 排除）：",
  manualCopies: "依赖旧 CA、需要在完成轮换之前手动更新的对象：",
  replacedTokens: "将获得新令牌的 Secret，旧令牌的副本将失效：",
  outsideTokens: {
    later: "可能在集群之外使用的令牌，在 rotate finish 之前仍然有效：",
    now: "可能在集群之外使用的令牌。除非添加 --ignore NAME，否则轮换将在 distrust 之前停止：",
  },
  givenUp: "以下对象已由 --ignore 指定，将停止工作：",
  warnings: "警告：",
  outage: "有证书已过期。在替换完成之前，控制平面不可用。",
  outagePods:
    "运行中的 Pod 只信任旧 CA，重启之前无法访问 API。重启 kube-system 之外的 Pod 需要 --restart-workloads。",
  lostKey: (key) => `所有节点上都没有 ${key} 的旧私钥，按已丢失处理。`,
  skippedKey: (file) =>
    `${file} 缺失或已损坏，因此该节点不会获得新私钥。如果需要在该节点上用 kubeadm 签发证书，请先从其他节点复制该文件。`,
  distrustWarning: "distrust 阶段之后，旧密钥签发的凭据都会被拒绝，包括集群之外的凭据。",
  revocation: {
    notYet: "在 distrust 阶段完成之前，泄露的 kubeconfig 仍然有效，每个控制平面节点需要几分钟。",
    done: "旧 CA 签发的客户端证书现已被拒绝，包括泄露的 kubeconfig 中的证书。",
    tokens:
      "得到泄露的 kubeconfig 的人可能已创建 ServiceAccount 令牌。如需吊销，请在本次轮换之后执行 rotate sa。",
    leakedKey: "如果泄露的是 CA 私钥，--revoke-now 并不足够：在重启旧 Pod 并完成轮换之前，它们仍信任该密钥。",
  },
  ask: {
    rotate: "执行这些阶段？只有输入 yes 才会继续：",
    rollBack: (id, keys) => `回滚轮换 ${id}（${keys}）的所有阶段？只有输入 yes 才会继续：`,
  },
  rollbackRestarts: {
    all: "回滚会重启所有命名空间中依赖新密钥的工作负载。",
    named: (names) => `如果以下工作负载依赖新密钥，回滚会重启它们：${names}`,
  },
  dryRun: (command) => `未做任何更改。开始轮换：${command}`,
  events: {
    started: (position, stage, text) => `阶段 ${position}，${stage}：${text}`,
    rolledBack: (stage, run) => `已回滚 ${stage} 阶段（运行 ${run}）`,
    updated: (name) => `已更新 ${name}`,
    restarted: (name) => `已重启 ${name}`,
    gate: (accepted, refused, untested, reasons) =>
      `对运行中进程的凭据测试符合预期：${accepted} 项被接受，${refused} 项被拒绝${untested === 0 ? "" : `；${untested} 项未测试`}${reasons.length === 0 ? "" : `（${reasons.join("；")}）`}`,
  },
  noneOpen: "没有进行中的密钥轮换。",
  open: (id, keys, startedAt, isPaused) =>
    `${keys} 的轮换 ${id} 开始于 ${formatDateIso(startedAt)}，${isPaused ? "现已暂停" : "尚未完成"}。`,
  nextStage: (stage, text) => `下一阶段：${stage}（${text}）`,
  rollingBack: "该轮换的回滚已开始，但尚未完成。",
  dependants: "以下对象仍依赖旧密钥：",
  noDependants: "未发现依赖旧密钥的对象。",
  describeDependence,
  blindSpotsHeading: "Perennial 无法检查：",
  blindSpots: {
    "outside-kubeconfigs": "节点之外的 kubeconfig 和客户端证书，例如工作站和 CI 系统中的",
    "outside-tokens": "已复制到集群之外的 ServiceAccount 令牌",
    "outside-etcd-clients": "其他 etcd 客户端，例如备份任务和监控",
    "other-copies": "自定义资源中的 CA 副本，以及 ServiceAccount 公钥的副本",
    "process-memory": "进程仅保存在内存中的 CA 和令牌",
  },
  notRead: (what, reason) => `${what}（读取失败：${reason}）`,
  joinHash: "kubeadm join 所需的新 CA 哈希：",
  kubeconfigSaved: (path) => `已将当前的管理员 kubeconfig 保存到 ${path}。`,
  next: {
    distribute:
      "请用 kubeconfig refresh 更新节点之外的 kubeconfig。rotate status --kubeconfig-out FILE 可保存新的管理员 kubeconfig。",
    outage: "etcd 成员少于三个，因此 rotate finish 重启 etcd 期间 API 不可用。",
    copyTokens: "请替换在集群之外使用的服务账号令牌。",
    finish: (command) => `所有客户端都换用新凭据后，完成轮换：${command}`,
    restartNow: (command) => `部分工作负载无法访问 API，请立即重启：${command}`,
    resume: (command) => `继续轮换：${command}`,
    forward: (command) => `放弃回滚并继续轮换：${command}`,
    rollBack: (command) => `继续回滚：${command}`,
  },
  finished: (keys) => `已轮换 ${keys}。旧密钥不再受信任。`,
  backups: "在用 runs prune 删除之前，本次轮换各次运行的备份中仍含有旧私钥。",
  rolledBack: (id) => `已回滚轮换 ${id}，恢复使用旧密钥。`,
  verify: (command) => `验证集群：${command}`,
  interrupted: "轮换在两次运行之间被中断",
  stillOpen: (command) => `轮换尚未完成，已完成的阶段仍然有效。继续：${command}`,
  notStarted: (command) => `轮换在做出任何更改之前被中断。请带上原来的选项重新开始：${command}`,
  runRolledBack: (run) => `已回滚运行 ${run}，它是密钥轮换的一个阶段。`,
  continuingRollback: (id) => `继续回滚轮换 ${id}。`,
  stageOfOpen: (run) => `运行 ${run} 是密钥轮换的一个阶段，该轮换尚未完成。`,
};

export const rotationWords: Translation<typeof englishWords> = {
  actions: {
    "rotate-lost-key": "仅当其他控制平面节点和备份中都没有该私钥，且它不由外部 CA 保管时，才更换为新的 CA",
  },
};
