// Chinese: the next steps of `diagnose`.
import type { OtherFault } from "../../../core/model/checks/diagnosis.ts";
import type { StepNotes } from "./en.ts";

/** Chinese: what the command shows, and how to fix the problem. */
const faultNotesZh: Readonly<Record<OtherFault, string>> = {
  "etcd-full":
    "在控制平面节点上执行：压缩 etcd 并整理碎片，恢复写入；若数据库很快再次写满，请查找写入来源，或调大 --quota-backend-bytes",
  "disk-full": "查看哪块磁盘已满；腾出空间后各进程会自行恢复",
  evicted: "查看磁盘用量；腾出空间后 kubelet 会重新启动该 Pod",
  swap: "查看 swap；用 swapoff -a 关闭并从 /etc/fstab 中去掉，再启动 kubelet",
  "cgroup-driver":
    "查看 kubelet 的 cgroup 驱动；把 kubelet 和容器运行时的驱动都设为 systemd，再重启运行时和 kubelet",
  "too-many-files": "查看上限；调大 fs.inotify.max_user_instances 后重启 kubelet",
  "runtime-down": "查看所用运行时及其状态；先重启它，再重启 kubelet",
  "etcd-damaged": "查看剩余的数据；若其他成员正常，先把本成员移出集群，再以空目录重新加入；否则恢复最新快照",
  "member-removed":
    "在健康的控制平面节点上列出当前的 etcd 成员；然后移走被移除成员的旧数据目录，并重新添加该成员",
  "webhook-silent": "列出 Webhook 及其 Service；Webhook 的 Pod 运行之后才能创建其他对象",
  "admin-unbound":
    "在第一个控制平面节点上执行：恢复 kubernetes-admin 所属用户组的权限，与 kubeadm 的做法相同",
  "out-of-memory": "查看剩余内存；停止耗尽内存的进程后，控制平面会自行恢复",
  "handshake-timeout":
    "在客户端所在的机器上执行：查看各网卡的 MTU，Pod 网络的 MTU 须为封装留出余量；若无问题，请检查代理和服务器负载",
};

const scopeNotes = {
  shared: "。每个控制平面节点都需要该名称：如果不使用集群文件，请在每个节点上重复执行",
  "control-plane": "。每个控制平面节点都需要该名称，因此本命令会处理所有控制平面节点",
  worker: "。工作节点没有 CA 私钥，请使用包含该节点的集群文件执行，例如在控制平面节点上执行",
};

export const stepNotesZh: StepNotes = {
  none: () => "从已读取的内容看，无需处理。",
  renew: ({ slots, sans, scope, renewal }) =>
    sans.length > 0
      ? `重新签发证书并加入 ${sans.join("、")}；确认计划后才执行${scope === undefined ? "" : scopeNotes[scope]}`
      : (renewal?.slots ?? slots).length > 0
        ? "重新签发证书；确认计划后才执行"
        : "续期所有已过期或即将过期的证书；确认计划后才执行",
  recreate: ({ authority }) =>
    `确认计划后，本命令用备份恢复 CA ${authority}（没有备份则新建），并续期到期的证书。若其他控制平面节点存有该 CA，请改为从该节点复制`,
  replace: ({ repair }) =>
    `修复 ${repair.repairs.map(({ file }) => file.path).join("、")}，被替换的文件保留为 FILE.damaged；${repair.renewal === undefined ? "然后显示还需要做什么" : "然后显示续期计划，确认后才执行"}`,
  request: () => "CA 私钥不在本节点：把 CSR 写入 requests 目录，交给外部 CA 签发",
  init: ({ members }) =>
    `${members === null ? "其他控制平面节点很可能也需要续期" : `etcd 有 ${members} 个成员，必须一起恢复`}：如果还没有集群文件，先把各节点写入其中，并显示下一步`,
  run: () => "本节点上有未结束或正在进行的运行：显示该运行以及如何继续",
  "as-root": () => "当前用户无权读取部分文件，请以 root 身份执行",
  authority: ({ members }) =>
    `CA 已过期或即将过期：用现有私钥续期该 CA，并续期由它签发且已过期或即将过期的证书${members === undefined ? "" : `；etcd 的 ${members} 个成员必须一起恢复，因此所有控制平面节点一并处理`}；确认计划后才执行`,
  find: ({ path }) => `${path} 缺失，且不能重新生成：先在本机查找副本；其他控制平面节点和备份里也有`,
  check: () => "检查本节点的证书并给出处理办法",
  "check-there": () => "在控制平面节点上执行：检查其证书并给出处理办法",
  "other-host": ({ host }) =>
    host === null
      ? "在本节点以外的各控制平面节点上执行：检查其证书和日志"
      : `如果 ${host} 是你的节点，请在它上面执行：检查其证书和日志。该节点可能没有记录此错误，因此请同时传入这份日志`,
  address: ({ address }) => `查看地址 ${address} 属于哪个 Pod 或节点；没有输出表示它在集群之外`,
  copies: () =>
    "列出保存了 etcd CA 或客户端证书的 Secret：请更新该客户端挂载的那个；如果没有，请更新客户端所在主机上的证书文件。之后重启该客户端",
  "client-config": () =>
    "在该客户端所在的机器上执行：查看其 kubeconfig 中的 CA、客户端证书及有效期；如已过时，请用 Perennial 的 kubeconfig refresh 命令更新",
  owner: ({ title, addName, isCopy, isFromServer, isOnAllServers, signs, since }) =>
    signs !== undefined
      ? `在节点上执行：${title} 没有续期 ${signs.certificate} 的命令。此命令用节点上的 CA 签发新证书，旧证书加后缀 .old 保留，然后重启 ${title}`
      : isOnAllServers
        ? `在每个 server 上执行，中间不要等待：证书由 ${title} 自行续期，但 etcd 达到法定人数之前任何 server 都无法启动。之后重启 agent`
        : isCopy
          ? isFromServer
            ? "在该节点上执行：只有 server 会续期此 kubeconfig。请从某个 server 重新复制（替换 SERVER）；如果此前修改过其中的服务器 URL，请再次修改"
            : `在该节点上执行：用 ${title} 当前的 kubeconfig 替换该副本，旧文件保留为 .old`
          : addName === undefined
            ? `在该节点上执行：此证书由 ${title} 自行续期，这是它的续期步骤${since === undefined ? "" : `。需要 ${title} ${since} 或更高版本；更早版本的步骤见 perennial check 的输出`}`
            : `在该节点上执行：先把 ${addName.name} 加入 ${addName.file} 的 ${addName.setting}，${title} 随后会重新签发证书`,
  verify: () => "核实各进程的状态和实际使用的证书，并给出处理办法",
  "verify-there": () => "在该节点上执行：向运行中的进程核实实际使用的证书，并指出需要重启哪个",
  restart: ({ components }) =>
    `在该节点上执行：重启 ${components.join(" 和 ")}，以替换内存中的证书。如果其他节点也报告相同的错误，请逐个节点执行`,
  "sync-clock": () =>
    "在该节点上执行：启用时间同步（NTP），因为该节点的时钟很可能偏慢。请在其他节点上执行相同的操作。如果时钟本来就准确，则是签发方的时钟偏快：请等待证书生效，或重新签发证书",
  clock: () => "与准确的时钟对比；先校准时钟，再续期",
  "compare-clock": () => "与准确的时钟对比；如有偏差请先校准，确认无误再续期（renew）",
  "other-fault": ({ fault }) => faultNotesZh[fault],
  diagnose: () => "根据本节点的日志诊断故障",
  "diagnose-writer": () => "在产生这行日志的节点上执行：检查其证书和日志，并给出修复方法",
  "add-name-there": ({ name }) =>
    `在每个控制平面节点上执行：先显示计划，再把 ${name} 加入 API 服务器的证书；如果证书由安装工具管理，请改为把该名称加入安装工具的配置`,
  requestheader: () => "显示扩展 API 服务器允许的客户端名称和 front-proxy CA",
  "kubelet-access": () => "显示哪些用户绑定了访问 kubelet API 的角色",
  "proxy-settings": () => "在客户端所在的机器上执行：显示其代理设置；系统服务的设置在其 unit 文件中",
  "join-url": () => "在写出该日志的节点上执行：查看其配置中的 server 地址",
  "compare-nodes": () =>
    "本节点的证书与自己的 CA 一致，但其他控制平面节点的 CA 可能不同：通过 SSH 比较各节点的 CA",
  "move-leftover": ({ path }) => `把 ${path} 重命名为 ${path}.unused；不会删除任何文件`,
  inspect: ({ target, isOnWriter }) =>
    `${isOnWriter === true ? "在产生这行日志的主机或 Pod 中执行：" : ""}查看 ${target} 使用的证书：何时到期、包含哪些名称、由谁签发`,
  listeners: () => "先确定提供该证书的进程；这条命令列出本节点上的监听进程",
  secrets: ({ namespace }) => `查看命名空间 ${namespace} 的 Secret 中保存的证书`,
  "api-services": () => "将各聚合 API 的证书与其 caBundle 比较，并给出 repair 命令",
  "check-backends": () => "将各 Webhook 和聚合 API 的证书与其 caBundle 比较，并给出 repair 命令",
  "next-step": () => "解决检查文件时发现的问题",
  webhooks: () => "列出准入 Webhook；被拒绝的证书由其中某个 Webhook 的 Service 提供",
  "oldest-pods": () => "列出 Pod，运行最久的排在最前。请删除仍持有旧令牌或旧 CA 的 Pod，控制器会重建它",
  nodes: () => "被拒绝的证书在其他主机的客户端上；如果是 kubelet，对应节点会显示为 NotReady",
  identity: () => "查看访问集群所用的身份；请在身份提供方（SSO）重新登录",
  requests: () =>
    "列出各 kubelet 的 CSR。服务端证书的 CSR 请用 Perennial 的 csr approve 命令审核并批准，其他 CSR 用 kubectl certificate approve NAME 批准。kubelet 配置了 serverTLSBootstrap: true 之后才会申请服务端证书",
  "migrate-kubelets": () => "确认计划后，逐个节点为 kubelet 换用集群 CA 签发的服务端证书",
  "enable-serving-requests": ({ path, isAppendable, isKubeadm }) =>
    `在每个节点上执行：在 ${path} 中${isAppendable ? "设置 serverTLSBootstrap: true" : "启用 serverTLSBootstrap（--rotate-server-certificates）"}，并重启 kubelet。之后再次运行 diagnose，它会说明如何批准各 kubelet 的 CSR${isKubeadm ? "。同时在 ConfigMap kubelet-config 中设置该字段，升级时会据此重写该文件" : ""}`,
  "bootstrap-token": ({ path, isKubeadm }) =>
    `把 TOKEN 换成在控制平面节点上新建的引导令牌（${isKubeadm ? "用 kubeadm 的 token 命令创建" : "bootstrap.kubernetes.io/token 类型的 Secret，或 --token-auth-file 中的令牌"}）。此命令把令牌写入 ${path} 并重启 kubelet`,
  "discovery-file": () =>
    "在控制平面节点上执行：生成含有集群 CA 和新令牌的 discovery.conf。把它复制到新节点，加入时用 --discovery-file 选项代替令牌",
  "change-address": ({ lost, unread }) =>
    unread === "peers" || unread === "control-plane"
      ? `${unread === "peers" ? "" : "在控制平面节点上执行："}检查所有节点并显示 change-address 命令。集群文件需要各节点现在的地址，而 init 找到的是旧地址`
      : [
          "确认计划后，变更配置中的地址并续期已过期的证书",
          ...lost.flatMap(({ node, candidates }) =>
            candidates.length === 1
              ? []
              : `对于 ${node}，请把 NEW 换成：${candidates.join(" 或 ") || "其现在的地址"}`,
          ),
        ].join("。"),
  "replace-server": ({ now, consumers }) =>
    `把 kubeconfig 中的服务器地址改为 ${now}，旧文件加后缀 .old 保留${consumers.length === 0 ? "" : `。重启 ${consumers.join("、")} 后生效；静态 Pod 在其容器停止后重启`}`,
  "add-key-identifiers": ({ authorities }) =>
    `确认计划后，沿用现有私钥续期 CA ${authorities.join("、")} 并续期各证书，从而补上密钥标识符。之后把新的 CA 证书分发给客户端`,
  "plugin-pods": ({ plugin = "Calico" }) =>
    `列出 ${plugin} 的 Pod：请删除其中位于故障节点（新 Pod 无法启动的节点）上的 Pod，重建后的 Pod 会写入新的令牌和 CA`,
  join: ({ isForCerts }) =>
    isForCerts
      ? "在控制平面节点上执行：重新上传 CA，并显示 kubeadm join 所需的 --certificate-key"
      : "在控制平面节点上执行：创建新令牌，并显示完整的加入命令",
  "service-account-keys": () =>
    "在每个控制平面节点上执行并比较输出。如果不一致，请恢复原来的服务账号密钥对，切勿重新生成。恢复后请重启该节点的 API 服务器和控制器管理器",
  "container-log": ({ component }) => `原因不在本节点的证书：查看 ${component} 最后的日志`,
  "unit-log": ({ isMeant, unit }) =>
    isMeant ? "读取完整的同一段日志" : `原因不在本节点的证书：查看 ${unit} 最后的日志`,
  "renew-there": ({ host }) =>
    `在控制平面节点上执行：${host} 使用了错误的证书；通过 SSH 为 etcd 的每个成员签发单独的证书`,
  kubeconfig: ({ to }) => `用本集群的管理员 kubeconfig 替换 ${to}；原文件保留为 .old`,
  "restart-platform": () => "重启该组件：它只在启动时加载证书",
  mesh: () =>
    "查看网格 API 服务器的证书；续期请按网格自己的手册，依次重启 etcd、hosted-apiserver、ckube-remote、istiod",
  meshes: () => "输出中名为 MESH_ID-kube-certs 的条目包含各服务网格的证书",
  unpack: ({ form: { form } }) =>
    form === "damaged"
      ? "日志文件不完整：请从来源重新复制；这条命令可检查是否仍有损坏"
      : form === "image" || form === "binary"
        ? "文件中没有文本；请在节点上用这条命令读取同一份日志"
        : "解压并读取",
};

/** Chinese: the cause. */
export const otherFaultsZh: Readonly<Record<OtherFault, string>> = {
  "etcd-full": "etcd 数据库已达到配额，不再接受写入",
  "disk-full": "磁盘已满",
  evicted: "节点压力（DiskPressure 或 MemoryPressure）导致 kubelet 驱逐了控制平面的 Pod",
  swap: "swap 开启时 kubelet 无法启动",
  "cgroup-driver": "kubelet 无法启动：其 cgroup 驱动与容器运行时不一致",
  "too-many-files": "inotify 实例数或打开文件数已达上限",
  "runtime-down": "容器运行时没有响应",
  "etcd-damaged": "etcd 数据已损坏（例如断电之后）",
  "member-removed": "该 etcd 成员已被移出集群，旧数据使它无法重新加入",
  "webhook-silent": "某个准入 Webhook 没有响应，API 服务器因此拒绝与其匹配的请求",
  "admin-unbound": "kubernetes-admin 身份有效但没有权限：其用户组的 ClusterRoleBinding 缺失",
  "out-of-memory": "内存耗尽，内核终止了控制平面的进程",
  "handshake-timeout": "TLS 握手超时，通常是网络路径问题或服务器过载",
};
