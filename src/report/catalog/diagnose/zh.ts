// Chinese: the output of `diagnose`.
import { isOtherFault } from "../../../core/checks/diagnose/unrelated-failures.ts";
import type { RejectionReason, Service } from "../../../core/model/checks/diagnosis.ts";
import type { FindingCode } from "../../../core/model/checks/finding.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import { formatDateIso, spanZh } from "../../time.ts";
import { otherFaultsZh, stepNotesZh } from "../diagnose-steps/zh.ts";
import { explanationsZh } from "../explanations/zh.ts";
import { clockAheadZh, outageZh } from "../phrases/zh.ts";
import type { diagnoseEn, OwnerTitles } from "./en.ts";

const ownerTitlesZh: OwnerTitles = (attribution, { title, reason }) => {
  if (attribution.owner === "node" || attribution.owner === "service") return title;
  if (attribution.owner === "unknown") return `${title}；从这行日志无法判断证书属于哪台主机或哪个程序`;
  const because = reason === null ? "" : `（${reason}）`;
  const client =
    attribution.owner === "host"
      ? `客户端 ${attribution.host}（不是本节点）`
      : `${attribution.program ?? "某个程序"}（不属于控制平面）`;
  switch (attribution.role) {
    case "client":
      return `${client}的凭据被拒绝${because}；它可能在使用旧的副本`;
    case "verifier":
      return `${client}拒绝了本节点的证书${because}；磁盘上的证书有效，该客户端信任的可能是另一个 CA`;
    case "writer":
    case "server":
      return `发生在 ${attribution.host} 上，不是本节点：${title}`;
    case "holder":
      return `发生在${attribution.program === null ? "其他程序" : ` ${attribution.program} `}中，与控制平面无关：${title}`;
  }
};

const findingWords: Partial<Readonly<Record<FindingCode, string>>> = {
  "certificate-missing": "证书文件不存在",
  "key-missing": "私钥不存在",
  "kubeconfig-missing": "kubeconfig 不存在",
  "authority-missing": "CA 证书不存在",
  "link-dangling": "链接指向不存在的文件",
  "object-unreadable": "无法读取",
  "certificate-broken": "其中没有可读的证书",
  "file-truncated": "内容被截断",
  "key-broken": "其中没有可读的私钥",
  "key-encrypted": "私钥已加密",
  "kubeconfig-broken": "无法解析",
  "key-does-not-match": "私钥与证书不匹配",
  "authority-key-does-not-match": "CA 的私钥与证书不匹配",
  "authority-renamed": "CA 的私钥未变，但主体名称已变",
  "authority-differs-between-nodes": "与其他节点使用的 CA 不同",
  "wrong-issuer": "不是由本节点的 CA 签发",
  "kubeconfig-authority-differs": "没有本节点 CA 的有效证书",
  "kubeconfig-of-older-cluster": "地址属于本集群，但 CA 不同",
  "kubeconfig-of-component": "当前上下文使用了组件的客户端证书",
  "kubeconfig-wrong-server-name": "服务器名称不在 API 服务器的证书中",
  "kubeconfig-without-client-auth": "客户端证书缺少 clientAuth",
  "kubeconfig-wrong-signer": "客户端证书不是由集群 CA 签发的",
  "kubeconfig-rejects-server": "没有本集群 CA 的有效证书",
  "san-missing": "缺少主体备用名称（SAN）",
  "subject-equals-issuer": "主题与 CA 的主题相同",
  "key-identifier-missing": "缺少密钥标识符",
  "usage-missing": "缺少扩展密钥用途",
  "service-account-pair-differs": "公钥与私钥不是一对",
  "kubelet-embedded": "证书内嵌在 kubeconfig 中，kubelet 的证书轮换不会更新它",
};

const refusals: Readonly<Record<RejectionReason, string>> = {
  expired: "已过期",
  "not-yet-valid": "尚未生效",
  "unknown-authority": "访问方不信任签发它的 CA",
  "wrong-name": "不包含所访问的名称",
  "wrong-usage": "不允许用于此用途（扩展密钥用途）",
  refused: "日志没有说明原因",
};

const services: Readonly<Record<Service["kind"], string>> = {
  registry: "镜像仓库",
  webhook: "webhook",
  "aggregated-api": "聚合 API",
  oidc: "身份提供方",
  datastore: "外部数据库",
  download: "清单 URL 所在服务器",
  page: "网页",
  proxy: "代理",
  service: "服务",
  "api-server": "API 服务器",
  "etcd-member": "etcd 成员",
  kubelet: "kubelet",
};

const tokens: Readonly<Record<string, string>> = {
  token: "ServiceAccount 令牌被拒绝：由其他 ServiceAccount 私钥签发",
  "token-expired": "ServiceAccount 令牌已过期：持有它的程序没有换用新令牌",
  "token-audience": "ServiceAccount 令牌被拒绝：受众（audience）不匹配",
  "token-gone": "ServiceAccount 令牌被拒绝：对应的账号、Secret 或 Pod 已不存在",
  "token-unknown": "令牌被拒绝；日志没有说明原因",
  "token-login": "用户登录已过期，或凭据插件执行失败",
  oidc: "身份提供方签发的令牌被拒绝",
};

const unreadForms: Readonly<Record<string, string>> = {
  image: "是一张图片",
  binary: "不是文本",
  journal: "是 systemd 的日志文件",
  pdf: "是 PDF",
  tar: "是 tar 归档",
  zip: "是 zip 压缩包",
  "7z": "是 7z 压缩包",
  xz: "用 xz 压缩",
  bzip2: "用 bzip2 压缩",
  zstd: "用 zstd 压缩",
  lz4: "用 lz4 压缩",
  "utf-32": "是 UTF-32 文本",
};

function shortList(names: readonly string[]): string {
  const shown = names.slice(0, 4).join("、");
  return names.length > 4 ? `${shown} 等 ${names.length} 个` : shown;
}

export const diagnoseZh: typeof diagnoseEn = {
  certainties: { confirmed: "确认", likely: "很可能", possible: "可能", rejected: "排除" },
  causes: {
    "authority-expired": () => "CA 已过期：它签发的所有证书都会被拒绝，包括新证书",
    "certificate-expired": (subject) =>
      subject === "kubeconfig-ca" ? "kubeconfig 中的 CA 证书已过期" : "证书已过期",
    "certificate-not-yet-valid": () => "证书尚未生效",
    "clock-wrong": (subject) => (subject === "ahead" ? "时钟可能偏快很多" : "时钟不准确，或曾被回拨"),
    "unknown-authority": () => "签发证书的 CA 不是对方信任的 CA",
    "wrong-name": (subject) =>
      subject === null ? "证书缺少所访问的名称" : `证书缺少所访问的名称：${subject}`,
    "wrong-usage": () => "证书不允许用于此用途（扩展密钥用途）",
    "key-mismatch": () => "私钥与证书不匹配",
    "file-missing": () => "证书、私钥或 kubeconfig 不存在",
    "file-unusable": () => "证书、私钥或 kubeconfig 无法读取",
    "etcd-unreachable": () => "因证书问题，API 服务器无法连接 etcd（context deadline exceeded）",
    "bootstrap-kubeconfig-missing": () => "kubelet 的客户端证书不可用，因此需要 bootstrap kubeconfig",
    "wrong-kubelet-client": (subject) =>
      subject === "embedded"
        ? "kubelet.conf 内嵌了旧证书，没有使用轮换后的新证书"
        : subject === "other-node"
          ? "kubelet 认证所用的节点名与它注册的节点名不同：用了其他节点的证书，或主机已改名"
          : "kubelet 使用了错误的客户端证书",
    "loopback-certificate-expired": () => "API 服务器的回环证书（启动时在内存中生成）已满一年",
    "renewed-not-loaded": () => "证书文件有效，但某个进程的内存中可能仍是旧证书或旧 CA",
    "credentials-refused": (subject) => tokens[subject ?? ""] ?? "对方拒绝了所使用的凭据",
    "platform-web-certificate": (subject) =>
      `${subject ?? "平台组件"} 的网页仍在使用其 API Pod 启动时加载的旧证书`,
    "hosted-mesh-certificate": (subject) => `托管服务网格 ${subject ?? "MESH_ID"} 的证书已过期或即将过期`,
    "process-not-running": (subject) => `${subject ?? "某个进程"} 没有运行`,
    "api-server-down": (subject) =>
      subject === null || subject === "kube-apiserver"
        ? "API 服务器不可用"
        : `API 服务器不可用，原因是 ${subject} 不可用`,
    "mesh-not-configured": () => "Istio 边车没有收到配置；网格根证书过期是可能的原因之一",
    "certificate-expiring": () => "证书即将过期",
    "service-certificate": (subject, { refusal = "refused", service } = {}) => {
      const kind = services[service?.kind ?? "service"];
      const name = subject === null || subject === service?.kind ? "" : ` ${subject} `;
      return `${kind}${name}的证书被拒绝：${refusals[refusal]}；与本节点的证书无关`;
    },
    "certificate-refused": (subject, { refusal = "refused" } = {}) =>
      subject === null
        ? `证书被拒绝：${refusals[refusal]}`
        : `${subject === "client" ? "某个客户端" : `客户端 ${subject} `}使用的证书被拒绝：${refusals[refusal]}`,
    "copied-certificate": (subject) =>
      `${subject ?? "另一节点"} 使用的是本节点证书的副本；每个节点都需要单独的证书`,
    "kubeconfig-of-other-cluster": () =>
      "这个 kubeconfig 属于另一个集群（或重装之前的集群）：其中的 CA 和客户端证书都不是本集群的",
    "kubeconfig-of-component": (subject) => `kubeconfig 以组件 ${subject ?? ""} 的身份认证，只有该组件的权限`,
    "certificate-request-pending": () => "kubelet 的证书签名请求（CSR）仍在等待批准",
    "node-moved": (subject) => `节点已不再拥有其地址 ${subject ?? ""}`,
    "server-moved": (subject) => `kubeconfig 连接的是 API 服务器以前的地址 ${subject ?? ""}`,
    "nonstandard-certificate": (subject) =>
      subject === "subject-equals-issuer"
        ? "证书的主题与其 CA 相同，使用 OpenSSL 或 NSS 的客户端会把它当作自签名证书而拒绝"
        : "缺少密钥标识符，Python 3.13 等严格校验的客户端会拒绝 API 服务器的证书",
    "kubelet-self-signed": () => "kubelet 使用自签名的服务端证书（默认如此），访问方无法验证",
    "network-plugin-credentials": (subject) =>
      `网络插件${subject === null ? "" : ` ${subject} `}在 /etc/cni/net.d 中保存的令牌或 CA 是旧的；与本节点的证书无关`,
    misconfigured: () => "某项 TLS 或身份认证设置有误",
    "join-refused": (subject) =>
      subject === "bootstrap"
        ? "kubelet 的 TLS 引导失败，因此没有凭据：其引导令牌未被接受"
        : subject === "anonymous"
          ? "API 服务器拒绝匿名请求，kubeadm join 无法读取 ConfigMap cluster-info"
          : subject === "certs"
            ? "kubeadm 为新控制平面节点上传的 CA 已被清除：只保留两小时"
            : "节点无法加入集群：令牌已过期，或者 CA 哈希与本集群不符",
    "log-unreadable": (subject, { unread } = {}) =>
      unread?.form === "damaged"
        ? `${subject ?? "日志"} 不完整：只读取了开头部分`
        : `${subject ?? "日志"} 未能读取：${unreadForms[unread?.form ?? "binary"] ?? ""}`,
    "other-fault": (subject) =>
      isOtherFault(subject) ? `${otherFaultsZh[subject]}，与证书无关` : "与证书无关的故障",
    "log-shortened": () => "日志行被截短，报错的内容没有显示出来",
  },
  refusals,
  explanations: explanationsZh,
  owned: ownerTitlesZh,
  unrelated: (title) => `与日志中的错误无关的问题：${title}`,
  past: (title) => `此前的故障，现已恢复：${title}`,
  ruledOut: {
    "wrong-usage": "缺少扩展密钥用途：磁盘上的证书具备其角色所需的用途",
    "file-unusable": "文件损坏：日志中的文件现在有效",
    "kubelet-self-signed": "kubelet 使用自签名证书：磁盘上的证书由集群 CA 签发",
    "certificate-request-pending": "CSR 待批准：该 kubelet 未配置为申请服务端证书",
    "certificate-expired": "证书文件过期：与此有关的证书在磁盘上都有效",
    "certificate-not-yet-valid": "证书尚未生效：磁盘上的证书都已生效",
    "key-mismatch": "私钥不匹配：本节点的私钥与证书都匹配",
    "wrong-name": "缺少主体备用名称：磁盘上的证书已包含所访问的名称",
    "file-missing": "文件缺失：文件现在存在，或不需要该文件",
    "etcd-unreachable": "API 服务器与 etcd 之间的证书问题：证书均有效，无法连接 etcd 另有原因",
    "bootstrap-kubeconfig-missing":
      "kubelet 客户端证书问题：磁盘上的证书有效，不是 bootstrap kubeconfig 错误的原因",
    "wrong-kubelet-client": "kubelet 客户端证书文件有误：文件有效",
    "loopback-certificate-expired": "API 服务器的回环证书过期：API 服务器启动还不到一年",
  },
  evidence: {
    log: ({ source, line, count, at, component, text }) =>
      `日志 ${count} 行${at === null ? "" : `，最后一行在 ${formatDateIso(at)}`}（${component === null ? "" : `${component}，`}${source}:${line}）：${text}`,
    "later-success": ({ source, line, text }) => `之后的日志显示已成功（${source}:${line}）：${text}`,
    "last-error": ({ component, source, line, at, text }) =>
      `${component ?? "该进程"} 的最后一条错误${at === null ? "" : `（${formatDateIso(at)}）`}：${text}（${source}:${line}）`,
    "not-repeated": ({ at }) => `${formatDateIso(at)} 之后没有再出现该错误`,
    "verified-since": ({ at }) => `之后的一次续期已于 ${formatDateIso(at)} 验证了运行中的进程`,
    "api-outage": outageZh,
    finding: ({ finding, name, path }) => `${name}：${findingWords[finding] ?? finding}（${path}）`,
    ended: ({ name, notAfter }, at) =>
      isExpired({ notAfter }, at)
        ? `${name} 已于 ${formatDateIso(notAfter)} 过期，距今 ${spanZh(at - notAfter)}`
        : `${name} 将于 ${formatDateIso(notAfter)} 过期，还剩 ${spanZh(notAfter - at)}`,
    begins: ({ name, notBefore }) => `${name} 从 ${formatDateIso(notBefore)} 起才有效`,
    "same-serial": ({ name, serialHex }) => `日志写明序列号 ${serialHex}，即 ${name}`,
    "same-date": ({ name, notAfter }) => `日志写明到期时间 ${formatDateIso(notAfter)}，即 ${name}`,
    "same-names": ({ name, wanted }) => `日志列出的是 ${name} 的主体备用名称，其中没有 ${wanted}`,
    "name-missing": ({ name, wanted }) => `磁盘上的 ${name} 不包含 ${wanted}`,
    "name-is-there": ({ name, wanted }) => `磁盘上的 ${name} 已包含 ${wanted}`,
    "all-well": ({ names, firstEnd }) =>
      `在有效期内，私钥和 CA 均匹配：${shortList(names)}${firstEnd === null ? "" : `（最早 ${formatDateIso(firstEnd)} 到期）`}`,
    "renewed-since": ({ name, changedAt }) => `${name} 的文件最后写入于 ${formatDateIso(changedAt)}`,
    listening: ({ port, isThere }) =>
      isThere ? `端口 ${port} 现在有进程监听` : `端口 ${port} 现在没有进程监听`,
    "bound-address": ({ component, address }) =>
      `${component} 配置的地址是 ${address}，但没有网络接口拥有该地址`,
    "former-address": ({ path, former, now }) => `${path} 指向 ${former}；API 服务器现在的地址是 ${now}`,
    "anonymous-denied": ({ field, source }) => `${source} 中的 ${field} 禁止匿名访问 cluster-info`,
    "anonymous-allowed": () => "本节点的 API 服务器允许匿名请求，因此响应来自其他 API 服务器或代理",
    "no-serving-requests": ({ source }) => `${source} 未启用 serverTLSBootstrap，因此 kubelet 不会创建 CSR`,
    "file-unused": ({ path }) => `本节点上没有进程被配置为读取 ${path}`,
    "file-is-there": ({ path }) => `${path} 存在`,
    "clock-behind-log": ({ source, newestAt }) =>
      `${source} 中有 ${formatDateIso(newestAt)} 的日志，晚于本机时钟`,
    "clock-behind-file": ({ path, newestAt }) =>
      `${path} 的修改时间是 ${formatDateIso(newestAt)}，晚于本机时钟`,
    "clock-of-peer": ({ endpoint, theirs, ours }) =>
      `${endpoint} 的时间是 ${formatDateIso(theirs)}，而当时本机时钟是 ${formatDateIso(ours)}`,
    "clock-ahead": clockAheadZh,
    "clock-of-writer": ({ currentAt }) => `报错主机当时的时钟是 ${formatDateIso(currentAt)}`,
    "running-since": ({ consumer, startedAt }) => `${consumer} 自 ${formatDateIso(startedAt)} 起一直在运行`,
    "no-facts": () => "只读取了日志：如需确认诊断结果，请在节点上执行本命令，或用 --root 指定其文件的副本",
  },
  harms: {
    "api-refused": "kubectl、kubelet 和各控制器拒绝 API 服务器的证书",
    "api-down": "API 服务器因无法连接 etcd 而退出",
    "etcd-clients": "etcd 的客户端拒绝其证书",
    "worker-clients": "工作节点上使用这些客户端证书的程序（如网络插件）会被拒绝",
    quorum: "etcd 成员无法重新连接，最终失去法定人数",
    "exec-logs": "kubectl logs、exec 失败",
    "exec-logs-if-verified":
      "仅当 API 服务器设置了 --kubelet-certificate-authority 时，kubectl logs、exec 才会失败",
    "kubelet-clients": "只有校验 kubelet 证书的客户端会拒绝它，API 服务器不做此校验",
    "aggregated-apis": "聚合 API（metrics-server）失败",
    controllers: "控制器停止工作：不再创建、扩缩或替换工作负载",
    scheduling: "新 Pod 无法调度",
    "node-not-ready": "节点变为 NotReady",
    "kubelet-start": "kubelet 无法再次启动",
    "admin-access": "管理员无法登录",
    "user-access": "使用相关 kubeconfig 的用户无法执行命令",
    "emergency-access": "不受 RBAC 限制的应急登录（super-admin.conf）失效",
    "api-address": "API 服务器的虚拟 IP 地址（VIP）不可用",
    "etcd-probe": "使用该证书的 etcdctl 以及旧版本 etcd 的存活探针失败",
    "everything-signed": "该 CA 签发的所有证书都被拒绝",
    "old-in-memory": "该进程的入站或出站连接在重启之前都会失败",
    tokens: "Pod 的服务账号令牌被拒绝",
    "handed-out": "节点角色变更时，发行版的管理服务会把这些证书复制到该节点",
    "web-page": "浏览器拒绝打开该网页",
    "mesh-control": "网格策略下发以及网格资源的创建不可用",
    metrics: "metrics-server 以及其他会验证 kubelet 证书的客户端无法访问 kubelet",
    "strict-clients": "curl、Python 等客户端可能失败；Kubernetes 组件和 kubectl 不受影响",
    "new-pods": "该节点上的新 Pod 无法启动",
    join: "新节点无法加入",
    soon: "暂无；证书过期后，使用它的进程会出错",
    unknown: "日志中提到的连接失败了，其他影响未知",
  },
  spares: {
    containers: "正在运行的容器及其流量",
    data: "etcd 中的数据",
    tokens: "ServiceAccount 密钥对",
    files: "磁盘上的文件（均有效）",
    "mesh-traffic": "网格中业务的流量",
    cluster: "集群及其 API",
    now: "目前所有功能",
  },
  steps: stepNotesZh,
  shortList,
  labels: { certificate: "文件", why: "依据", fix: "处理", harms: "影响", spares: "不影响", next: "下一步" },
  ended: (notAfter, at) =>
    notAfter < at ? `已于 ${formatDateIso(notAfter)} 过期` : `${formatDateIso(notAfter)} 到期`,
  heading: (node, sources, lines) =>
    `${node === null ? "仅日志" : `节点 ${node}`}：${sources === 0 ? "仅检查文件，没有日志" : `${sources} 份日志，共 ${lines} 行`}`,
  logsThere: (command) => `连同该节点的日志（通过 SSH 读取）：${command}`,
  unread: (list) => `未能读取：${list}`,
  onlyFindings: "未发现故障原因，但文件检查报告了问题。",
  nothing: "未发现证书问题。",
  more: (count) => `另有 ${count} 项，见 -o json`,
  also: "另外：",
  next: (note) => `下一步：${note}`,
  nextOn: (note, node) => `下一步，在 ${node} 上：${note}`,
  mostUrgent: (node) => `最需要处理的节点：${node}`,
  harmed: (list) => `已经或即将造成的影响：${list}`,
  unharmed: (list) => `不受影响：${list}`,
  recovery: {
    renew: (count, isCluster) =>
      `恢复办法：用${isCluster ? "集群" : "节点上"}现有的 CA 续期 ${count} 个证书，不依赖 API 服务器`,
    leftOut: (names, count) =>
      `此次续期不包括：${names.join("、")}${count > names.length ? ` 等 ${count} 个证书` : ""}`,
    together: (members) =>
      `续期范围：在一次运行中为所有控制平面节点续期；etcd 有 ${members} 个成员，多数恢复后才有法定人数`,
    withWorkers: (nodes) => `续期范围：工作节点很可能也受到影响，须在一次运行中为全部 ${nodes} 个节点续期`,
    perhapsTogether: (api) => `续期范围：若还有其他控制平面节点提供 ${api}，须在一次运行中全部续期`,
    elsewhere: (count) => `恢复办法：${count} 个证书由外部 CA 签发：请生成 CSR 并交给该 CA 签发`,
    compareClock: "先确认时钟准确：如果偏快，校准后证书就仍然有效",
    clock: "恢复办法：先校准时钟，在此之前各项日期都不可信",
    authority: "恢复办法：先续期 CA；由过期 CA 签发的证书会被拒绝",
    files:
      "恢复办法：先从副本或备份恢复续期无法重新生成的文件，再重新检查。只有 CA 和服务账号密钥可以从其他控制平面节点复制",
    copyAuthority:
      "请先检查其他控制平面节点：若有节点存有 front-proxy-ca，把其证书和私钥复制到本节点，不要再建一个 CA",
    kubelet: "恢复办法：先修复 kubelet 的文件；重启其他组件需要 kubelet",
  },
  orderInPods: "顺序：先重启 etcd 和 API 服务器，再重启它们的客户端",
  order:
    "顺序：依次重启 kubelet（若已停止）、etcd、kube-apiserver、kube-scheduler，最后 kube-controller-manager",
  unknownFileImpact: "使用相关文件的程序都可能出错",
  otherHarms: (count) => `另有 ${count} 项影响`,
  others: (count) => `另有 ${count} 项`,
  colon: "：",
  separator: "；",
  comma: "、",
  bracket: (text) => `（${text}）`,
};
