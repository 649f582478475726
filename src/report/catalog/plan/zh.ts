// Chinese: plans.
import { localPart } from "../../../core/model/address.ts";
import { distinct } from "../../../core/model/distinct.ts";
import type { IdentityGap } from "../../../core/model/plan/decision.ts";
import { flags } from "../../flags.ts";
import { formatDateIso as date, formatDayIso, spanZh } from "../../time.ts";
import { endpointNotices, endpointWords } from "../endpoints/zh.ts";
import { manual } from "../manual-steps/zh.ts";
import { wordRefusal } from "../message-parts.ts";
import { correctionNotices, leftBehind, platformNotices } from "../notices/zh.ts";
import { clockAheadZh, kubeletServing, lifetimes } from "../phrases/zh.ts";
import { refusals } from "../refusals/zh.ts";
import type { plan as english } from "./en.ts";

function caMissing({ authority, isThere }: { readonly authority: string; readonly isThere?: true }): string {
  return isThere === true ? `其 CA ${authority} 缺失` : `缺失，其 CA ${authority} 也缺失`;
}

/** Translates the sources of names that drivers/discovery reports. */
const nameSources: Readonly<Record<string, string>> = {
  "every kubeadm API server": "kubeadm 的默认值",
  "every kubeadm etcd": "kubeadm 的默认值",
  "the node's name": "节点名",
};

const identityGaps: Readonly<Record<IdentityGap, string>> = {
  "not-used-here": "缺失，但本节点的静态 Pod 清单都未使用它",
  names: "缺失，且无法确定其 SAN：既没有旧证书，也没有静态 Pod 清单",
  server: "缺失，且无法确定 API 服务器的地址：既没有 kubeconfig，也没有静态 Pod 清单",
  authority: "缺失，且不知道由哪个 CA 签发",
};

const unmatched = {
  "no-request": "与任何待签发 CSR 的私钥都不匹配",
  "present-key": `它对应现有私钥；加上 ${flags.keepKey} 即可安装`,
  "in-place": "已安装",
};

export const plan: typeof english = {
  head: {
    dead: ({ count, nodes, names }, comma) =>
      count === 0
        ? "已过期：  无"
        : `已过期：  ${nodes > 1 ? `${nodes} 个节点上的 ` : ""}${count} 个证书：${names.join(comma)}`,
    restarts: (consumers, byHand, comma) =>
      consumers.length > 0
        ? `将重启：  ${consumers.join(comma)}`
        : `将重启：  无${byHand.length === 0 ? "" : `；只更换文件，之后需重启：${[...new Set(byHand)].join(comma)}`}`,
    takes: (minutes, isOutage) =>
      minutes === 0
        ? "耗时：    数秒"
        : `耗时：    预留 ${minutes} 分钟${isOutage ? "，期间 etcd 与 API 不可用" : ""}`,
    together: (together) => {
      if (typeof together === "object" && "away" in together)
        return `范围：    所有可连接的节点；之后还要续期：${together.away.join("、")}`;
      if (typeof together === "object")
        return `范围：    仅本节点；etcd 有 ${together.members} 个成员，若其他成员也已过期，所有控制平面节点必须一起续期`;
      const how = {
        all: "所有控制平面节点，一起处理",
        "one-by-one": "所有控制平面节点，逐个处理",
        "one-by-one-with-quorum": "所有控制平面节点，逐个处理，etcd 始终保持法定人数",
        "same-authority": "仅本节点；如有其他节点，也需要这张新的 CA 证书：同一命令加上 -f FILE",
        own: "仅此托管控制平面；宿主集群中的其他控制平面各有自己的证书",
        alone: "仅本节点；如有其他控制平面节点，各自的证书也要在其节点上续期",
      };
      return `范围：    ${how[together]}`;
    },
    lifetime: lifetimes.summary,
    first: (action) => `先做：    ${action}`,
    clock: (notice) => `时钟：    ${clockAheadZh(notice)}`,
    undo: (command, wasExpired) => `回滚：    ${wasExpired ? "会恢复已过期的证书：" : ""}${command}`,
    next: (command) => `下一步：  ${command}`,
  },
  manual,
  renewReasons: {
    expired: (r) => `已于 ${date(r.notAfter)} 过期`,
    expiring: (r) => `将于 ${date(r.notAfter)} 过期`,
    "key-does-not-match": () => "证书与私钥不匹配",
    "key-not-usable": (r) => `其私钥 ${r.path} ${r.state === "missing" ? "缺失" : "已损坏"}`,
    "wrong-issuer": (r) => `不是由本节点的 CA ${r.authority} 签发`,
    "not-yet-valid": (r) => `从 ${date(r.notBefore)} 才生效`,
    "trusts-another": (r) =>
      r.notAfter !== undefined
        ? `其中 CA ${r.authority} 的副本将于 ${date(r.notAfter)} 到期`
        : `其 kubeconfig 不信任本节点的 CA ${r.authority}`,
    "issued-for-other-node": (r) => `是为节点 ${r.node} 签发的`,
    "subject-equals-issuer": () => "主题与其 CA 相同",
    "usage-missing": (r) => `缺少 ${r.usages.join("、")}，对端会拒绝它`,
    missing: (r) =>
      r.from === null ? "缺失；根据节点的配置重新生成" : `缺失；按旧证书 ${localPart(r.from)} 重新生成`,
    truncated: (r) =>
      r.from === null
        ? "文件不完整；根据节点的配置重新生成"
        : `文件不完整；按旧证书 ${localPart(r.from)} 重新生成`,
    requested: () => "已指定",
    "san-added": (r) => `增加 SAN：${r.sans.join("、")}`,
    signed: (r) => `已签发：${r.answer}，有效期至 ${date(r.notAfter)}`,
    follows: (r) =>
      r.because === "same-key" ? `${r.original} 的副本（私钥相同）` : `${r.original} 的过时副本（身份相同）`,
  },
  keepReasons: {
    "not-due": (r) => `有效期至 ${date(r.notAfter)}`,
    "not-selected": () => "未选择",
    missing: () => "文件存在，但不含证书，可能是有意为之",
    "authority-missing": (r) =>
      r.found === null
        ? `${caMissing(r)}：请先在其他控制平面节点与备份中查找；确已丢失时用 ${flags.recreateCa} 重新生成该 CA`
        : `${caMissing(r)}：旧文件在 ${r.found}，用 ${flags.recreateCa} 指定该 CA 即可恢复`,
    "identity-unknown": (r) => identityGaps[r.lacking],
    unreadable: (r) => `无法读取：${r.reason}`,
    "not-usable": (r) => `当前状态下无法续期：${r.reason}`,
    refused: ({ refusal }) => wordRefusal(refusals, refusal),
    "externally-managed": (r) => `CA ${r.authority} 的私钥不在本节点上`,
    "kubelet-rotates": (r) => `由 kubelet 自动轮换，有效期至 ${date(r.notAfter)}`,
    "kubelet-request-overdue": kubeletServing.overdue,
    untraced: ({ user }) =>
      user !== undefined
        ? `用户 ${user} 的证书需要续期，但只有指定其路径时才会续期`
        : "需要续期，但未找到使用它的程序，因此只有指定其路径时才会续期",
    "other-identity": () => "其主体与 Perennial 续期的证书都不同，因此不视为副本",
    "original-unreadable": (r) => `似乎是 ${r.original} 的副本，但该证书无法读取，因此无法确认`,
    "original-kept": (r) => `需要续期，而其源证书 ${r.original} 保持不变`,
    "no-certificate": () => "不含证书",
    "observed-only": () => "只检查，不续期",
    "renewed-elsewhere": ({ way }) =>
      `需要续期，但 Perennial 不支持续期该证书；${way === "" ? "请使用签发它的工具续期" : `请按签发方的步骤操作：${way}`}`,
  },
  notices: {
    ...platformNotices,
    ...correctionNotices,
    ...endpointNotices,
    "validity-capped": (n) =>
      `以下证书将随 CA ${n.authority} 于 ${date(n.notAfter)} 到期，早于要求的有效期：${n.slot}`,
    "outage-order": (n) =>
      n.hasQuorum
        ? `多数 etcd 成员的证书已过期：计划先续期所有节点，再重启至多 ${n.restarts} 个进程；期间 API 可能不可用`
        : `etcd 没有法定人数：计划先续期所有节点，再启动所有节点的 etcd，然后是 API 服务器，最后是其余组件（至多重启 ${n.restarts} 个）`,
    "lifetime-changes": lifetimes.notice,
    "loopback-expires-first": (n) =>
      `kube-apiserver 启动时会在内存中生成回环证书，其中最早的将于 ${date(n.notAfter)} 过期，早于新证书：请在此之前再次重启 API 服务器`,
    "nodes-unknown": (n) =>
      `无法从 etcd 数据库列出集群的节点（${n.reason}）；不在此计划中的节点将继续使用旧端点`,
    "secondary-address": (n) =>
      `从 ${n.node} 移除 ${n.from} ${n.reason ? `可能同时删除 ${n.to}（检查失败：${n.reason}）` : `会同时删除 ${n.to}`}；请先在该节点上设置内核参数 net.ipv4.conf.all.promote_secondaries=1`,
    "plugin-pods": (n) => `移除旧地址之后，请重启网络插件的以下 Pod：${n.pods.join("、")}`,
    "plugin-annotations": (n) =>
      `以下注解包含旧地址；网络插件重启后仍未改变的，请手动更新：${n.references.join("、")}`,
    "plugin-settings": (n) =>
      `网络插件的以下配置包含旧地址；移除该地址之前，请更新配置并重启它的所有 Pod：${n.references.join("、")}`,
    "plugin-unknown": (n) =>
      `无法在网络插件的配置中查找旧地址（${n.reason ?? "API 不可用"}）；变更完成后，请加上 --dry-run 重新执行命令`,
    "members-omitted": (n) =>
      `以下 etcd 成员被跳过：${n.names.join("、")}；变更完成后，请移除 etcd 成员列表中已损毁的成员`,
    "peer-urls-kept": (n) =>
      `etcd ${n.version} 会在数据库文件中保留旧的成员地址，etcd 3.6 将使用这些地址，并可能失去法定人数：升级到 3.6 之前，请先把每个成员升级到最新的 3.5（至少 3.5.20）`,
    "budgets-unknown": (n) =>
      `无法读取 Pod 干扰预算（${n.reason}），重启可能违反预算；遵守预算需要 pods/eviction 的 create 权限`,
    "nodes-skipped": (n) => `无法连接、暂不处理：${n.nodes.join("、")}；之后用同一命令在这些节点上续期`,
    "manager-not-in-plan": () =>
      "本计划不包含运行发行版管理服务的节点（Manager）：它仍保存着旧证书，并会把旧证书复制到角色发生变更的节点；请把它写入集群文件（roles: [worker]）",
    "members-not-in-plan": (n) =>
      `etcd 共有 ${n.members} 个成员，这些节点上只有 ${n.found} 个：其余成员仍使用旧证书；若它们还在集群中，请把其节点写入集群文件`,
    "etcd-not-in-plan": (n) =>
      n.servers.every((url) => url.startsWith("http://"))
        ? `连接 etcd（${n.servers.join("、")}）未使用 TLS：不为它做快照，也不检查其法定人数`
        : `etcd（${n.servers.join("、")}）不在这些节点上：不为它做快照，不检查其法定人数和证书；只验证 API 服务器重新就绪；把其主机写入集群文件（roles: [etcd]）即可纳入计划`,
    "nodes-not-awaited": (n) =>
      n.because === "not-wanted"
        ? `${flags.minReady} 0：不等待节点就绪即启动 controller-manager；五分钟后它会驱逐未就绪节点上的 Pod`
        : `不等待节点就绪即启动 controller-manager：没有节点同时具备可用的 API 服务器和 admin.conf，无法查询节点状态`,
    "swap-window": (n) =>
      `${distinct(n.consumers).join("、")} 每次握手都会读取文件，恰在替换私钥与替换证书之间（微秒级）的握手可能失败；使用 ${flags.keepKey} 或先停止它可避免`,
    "restart-needed": (n) =>
      n.isRecovery
        ? `已续期的 etcd 成员会拒绝过期的成员，因此续期后每种进程都须在所有节点上同时重启，顺序为：${distinct(n.consumers).join("、")}`
        : `续期后请重启以下进程以加载新证书（${n.isTogether === true ? "若所有节点的 etcd 证书都已过期，须同时重启所有 etcd 成员" : "逐个节点进行"}）：${distinct(n.consumers).join("、")}`,
    "members-together": (n) =>
      `etcd 有 ${n.members} 个成员，本节点成员的证书已过期：若其他成员也已过期，只有一起恢复才有法定人数，此时不要单独续期本节点`,
    "authority-bundle": (n) => `CA ${n.authority} 的文件含多个证书，由与私钥匹配的那个签发`,
    "answer-unmatched": (n) =>
      `未安装：${n.address} 中的 ${n.subject}（序列号 ${n.serialHex}）：${unmatched[n.because]}`,
    "answer-unreadable": (n) => `未读取：${n.address}：${n.reason}`,
    "answer-none": () => "目录中没有找到已签发的证书（CA 证书不计在内）",
    "answer-awaited": (n) => `仍在等待已签发的证书：${n.names.join("、")}`,
    "mode-kept-open": (n) => `以下文件保持权限 ${n.mode}，其他用户可以读取其中的私钥：${n.address}`,
    "group-loses-key": (n) =>
      `以下私钥文件的权限将由 ${n.mode} 改为 ${n.newMode}，属主不变：仅凭组（gid ${n.gid}）读取它的进程（既非属主也非 root）将读不到；请事先 chown 给该进程的用户，或在续期后立即 chmod g+r：${n.address}`,
    reconstructed: (n) =>
      `没有找到 ${n.slots.join("、")} 的旧证书，将根据节点的配置重新生成；如有 SAN，请与负载均衡地址和其他控制平面节点核对`,
    "authority-restored": (n) => `CA ${n.authority} 从 ${n.from} 恢复；各控制平面节点上必须相同，请核对指纹`,
    "authority-made-anew": (n) =>
      `将新建 CA ${n.authority}。请先检查不在本计划中的控制平面节点：若有节点仍存有原来的 CA，请停止操作，把其证书和私钥复制到本节点。新建后，在所有 API 服务器换用之前，聚合 API（如 metrics-server）不可用：请把它复制到每个缺少它的控制平面节点，在那里续期 front-proxy-client 并重启 API 服务器`,
    "authority-renewed": (n) =>
      `CA ${n.authority} 私钥不变，换新证书：有效期由 ${date(n.notAfter)} 延至 ${date(n.newNotAfter)}；它签发的 ${n.below} 个证书继续有效，写入任何文件之前会逐个校验`,
    "authority-elsewhere": (n) =>
      `只更新本节点：其他节点仍是 ${n.authorities.join("、")} 的旧证书，从 ${date(n.notAfter)} 起失效；用 -f FILE 可在一次运行中更新所有节点`,
    "authority-due": (n) =>
      n.hasEnded
        ? `CA 已过期：${n.authorities.join("、")}（${date(n.notAfter)}）；无论证书本身是否到期，它签发的所有证书都会被拒绝`
        : `CA 即将过期：${n.authorities.join("、")}（${date(n.notAfter)}）；届时它签发的所有证书都会被拒绝`,
    "setting-changed": (n) =>
      `${n.node} 上的 ${n.path}：${n.name} 由 ${n.from} 改为 ${n.to}，此后其他工具在该节点上签发的证书将使用此有效期`,
    "manifest-returned": (n) =>
      `${n.node} 上的清单 ${n.path} 目前位于 ${n.from}：Perennial 会将其恢复到原位置，其 Pod 将随其他组件一起启动`,
    "authority-for-decades": (n) =>
      `CA ${n.authority} 的有效期将到 ${date(n.newNotAfter)}：私钥一旦泄露，在此之前一直可用；2038 年起 32 位程序也会出错`,
    "authority-in-api": (n) =>
      `本计划不写入 API：kube-public 中的 ConfigMap cluster-info 与正在运行的 Pod 仍持有 CA ${n.authority} 的旧证书；从 ${date(n.notAfter)} 起新节点无法加入，这些 Pod 也连不上 API；处理命令见 docs/zh/guides/renew-ca.md`,
    "key-pair-missing": (n) => `${n.path} 缺失，且绝不会重新生成：所有服务账号令牌都依赖它`,
    "process-from-record": (n) =>
      `${n.consumer} 未在运行；将按 ${date(n.recordedAt)} 记录的命令行启动：${n.command}`,
    "api-pauses": () =>
      "托管控制平面的 Pod 重启期间，其 API 服务器不接受变更：无法下发策略，也无法新建对象；运行中的业务及其流量不受影响",
    "stays-expired": (n) =>
      [
        `仍然过期：${n.slots.join("、")}`,
        ...(n.unproven.length === 0
          ? []
          : [`因此无法验证 ${n.unproven.join("、")} 状态正常并使用应有的证书`]),
        ...(n.isWriteProved ? [] : ["不验证对 API 的写入"]),
        "不指定名称的计划会续期所有需要续期的证书",
      ].join("；"),
    "clock-ahead": (n) => `${clockAheadZh(n)}；如果时钟偏快，请先校准，不要续期`,
    "clock-accepted": (n) =>
      `${flags.acceptClock}：按时钟正确处理，尽管${n.doubts.map((doubt) => wordRefusal(refusals, doubt)).join("；")}`,
    "volatile-directory": (n) =>
      `${n.node}：${n.directory} 会在开机时被清空，${n.path} 将在下次重启节点时丢失；请把它和私钥移到持久目录，并更新引用它们的配置（kubelet 为 --cert-dir 及其 kubeconfig）`,
    "client-is-no-link": (n) =>
      `${n.path} 本应是 ${n.node} 的 kubelet 自己的链接，却是普通文件，kubelet 不会为它轮换证书；本次会把它改为指向带日期文件的链接，与 kubelet 的做法一致`,
    "kubelet-client-needs-binding": () =>
      "与该版本的 kubeadm 一致，重建的 apiserver-kubelet-client 不含组织（O）",
    "bootstrap-not-needed": (n) =>
      `${n.path} 缺失，但无需创建：kubelet 只在没有有效证书时才读取它，而本计划会在 ${n.file} 中写入有效证书`,
    ...leftBehind,
    "kubelet-serving-untrusted": kubeletServing.untrusted,
    "kubelet-serving-left": (n) =>
      n.isRotated
        ? `${n.path} 已过期，本次不续期：新证书需要 CSR 获得批准；API 恢复后重启 kubelet 并批准其 CSR`
        : `${n.path} 已过期，本次不续期：它是自签名的，把它和私钥移走并重启 kubelet，kubelet 会重新生成`,
  },
  comma: "、",
  colon: "：",
  beforeList: (heading) => `${heading}：`,
  columns: { name: "名称", expires: "原过期日期", key: "新私钥", reason: "原因", files: "文件" },
  shortPlan: {
    columns: { nodes: "节点", expires: "过期日期" },
    moreNodes: (names, count) => `${names} 及另外 ${count} 个`,
    order: (steps) => `顺序：    ${steps}`,
    rolling: (nodes, hasLeader) => `${nodes}${hasLeader ? "（但 etcd leader 排在最后）" : ""}`,
    workers: "工作节点",
    details: `加上 ${flags.verbose} 可查看每个文件、步骤和重启原因。`,
  },
  day: (at) => formatDayIso(at),
  filesBelow: (files, folder) => `${files}（${folder} 之下）`,
  short: {
    expired: "已过期",
    expiring: "即将过期",
    follows: "副本",
    missing: "缺失",
    truncated: "文件不完整",
    signed: "外部签发",
  },
  restored: "恢复",
  madeAnew: "重新生成",
  sameKey: "私钥不变，换新证书",
  trustCorrected: "更新所信任的 CA",
  madeWith: (names) => `重新生成，包含 ${names}`,
  reconstructedSubject: (names) => `没有找到 ${names} 的旧证书，其主体根据节点的配置推断得出`,
  nameSource: (source) => nameSources[source] ?? source.replace(/^(--\S+) of (\/.*)$/, "$2 的 $1"),
  nameFrom: (name, sources) => `${name}（来源：${sources}）`,
  keptKey: "保留",
  newOnes: (span, authorities, isCorrected) =>
    `新证书：主体、SAN 与用途不变${isCorrected ? "（下列变化除外）" : ""}，有效期 ${span}（不晚于 CA），由 ${authorities} 签发。`,
  selfSigned: kubeletServing.selfSigned,
  selfSignedStep: kubeletServing.selfSignedStep,
  onEach: (nodes) => `未注明节点的行适用于 ${nodes}。`,
  installed: (authorities) => `由外部签发的证书，已与各自的 CSR 及已存储的 ${authorities} 核对。`,
  others: (count) => `其余 ${count} 个`,
  kept: (names, reason) => `不变：${names}（${reason}）`,
  phaseLabel: (name, id) => `${name}（${id}）：`,
  forget: "清理",
  rotationSummary: (stage, written, removed) =>
    `密钥轮换的 ${stage} 阶段：写入 ${written} 个文件，删除 ${removed} 个。`,
  forgetLine: (count) => `私钥已安装，删除随 CSR 保存的 ${count} 个私钥副本`,
  takeAnswers: (count) => `加载 ${count} 个已签发的证书及对应的 CSR 私钥`,
  archiveLine: ({ place, recipients, keysOf }) =>
    keysOf === null
      ? `把备份为 ${recipients} 加密，写到 ${place} 并回读校验`
      : `${keysOf.nodes} 的私钥为 ${recipients} 加密后离开所在节点：备份写到本机的 ${place} 并回读校验`,
  notRenewed: (names, reason) => `已跳过、不续期：${names}（${reason}）`,
  joiner: "；",
  title: (cluster, nodes, profile) => `集群 ${cluster}（${nodes}）的计划，profile ${profile}`,
  span: (ms) => spanZh(ms),
  sansAdded: (sans) => `增加 ${sans}`,
  endpoints: endpointWords,
  noticesHeading: "注意：",
  refusalsHeading: "已拒绝：",
  wayOn: "->",
  stepsHeading: "步骤（按此顺序）：",
  onNode: (node) => `在 ${node} 上`,
  ifNeeded: (process) => `${process}（必要时）`,
  onNodes: (names) => `（${names}）`,
  guards: (written, read) =>
    `前提：将替换的 ${written} 个文件与只读取的 ${read} 个文件须与生成计划时一致，否则不做任何改动。`,
  undo: (command) => `回滚：${command} 恢复内容、权限、属主与链接；中途失败时，会报告哪些更改已自动回滚。`,
  digest: (digest) => `计划校验值：${digest}`,
  nothing: "无需操作：没有需要续期的证书。",
  nothingOnNodes: "节点上没有需要续期的证书。",
  nothingSigned: "没有可安装的内容：没有与待签 CSR 匹配的已签发证书。",
  leftOut: (count) => `已跳过：本计划不续期 ${count} 个证书，见上文。`,
  refused: (count) => `已拒绝：计划因 ${count} 个原因无法执行。`,
  summary: (renew, follow, keep, leftOut) =>
    `计划：续期 ${renew} 个证书，更新 ${follow} 个副本，保持不变 ${keep} 个${leftOut === 0 ? "" : `，跳过 ${leftOut} 个`}。`,
};
