// Chinese: causes that a log line indicates but no file confirms.
import type { CertificatePresenter, Explanation } from "../../../core/model/checks/explanation.ts";
import { formatDateIso, spanZh } from "../../time.ts";
import type { ExplanationMessages } from "./en.ts";

const certificates: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": "API 服务器的服务端证书",
  "etcd-server": "etcd 的服务端证书",
  "etcd-peer": "etcd 成员的对等证书",
  "kubelet-server": "kubelet 的服务端证书",
  "kubelet-client": "kubelet 的客户端证书",
  "apiserver-kubelet-client": "API 服务器访问 kubelet 的客户端证书（apiserver-kubelet-client）",
  "apiserver-etcd-client": "API 服务器访问 etcd 的客户端证书（apiserver-etcd-client）",
  "component-client": "控制器管理器或调度器的 kubeconfig 中的客户端证书",
  kubeconfig: "kubectl 所用 kubeconfig 中的客户端证书或令牌",
  "etcd-client": "etcd 某个客户端的证书",
  "api-client": "API 服务器某个客户端的证书",
  registry: "镜像仓库的证书",
  webhook: "Webhook 的证书",
  "aggregated-api": "扩展 API 服务器的证书",
  oidc: "身份提供方的证书",
  datastore: "外部数据库的证书",
  download: "清单 URL 所在服务器的证书",
  server: "服务端的证书",
  client: "客户端的证书",
  unknown: "某个证书",
};

const onControlPlane = "在每个控制平面节点上用现有 CA 重新签发，然后重启";

const inSecret =
  "重新签发其 Pod 挂载的 Secret 中的证书并重启 Pod；如果 CA 变了，还要更新 caBundle。perennial repair 可完成这些步骤。";

const reissue: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": `${onControlPlane} kube-apiserver。`,
  "etcd-server": "用 etcd 的 CA 重新签发，然后逐个重启成员。",
  "etcd-peer": "在该成员上用 etcd 的 CA 重新签发，然后重启该成员。",
  "kubelet-server":
    "在该节点上用集群 CA 重新签发，或启用 serverTLSBootstrap 并批准请求（perennial csr migrate-kubelets），然后重启 kubelet。API 服务器的证书和 CA 无需更改。",
  "kubelet-client":
    "为该节点的 kubelet 生成由集群 CA 签发的新 kubeconfig，移走 kubelet-client-current.pem，然后重启 kubelet。如果集群文件包含该节点，可在控制平面节点上用 perennial renew 完成。",
  "apiserver-kubelet-client": `${onControlPlane} kube-apiserver。`,
  "apiserver-etcd-client": "在每个控制平面节点上用 etcd 的 CA 重新签发，然后重启 kube-apiserver。",
  "component-client": `${onControlPlane}该组件。`,
  kubeconfig:
    "用 perennial kubeconfig refresh -f cluster.yaml 更新 kubeconfig。如果没有集群文件，先用 perennial init --node NAME=ADDRESS 指定一个控制平面节点来生成。对于令牌或托管集群，请向签发方获取新的 kubeconfig。",
  "etcd-client":
    "用 etcd 的 CA 重新签发并重启该客户端。常见的客户端有 kube-apiserver、其他成员、网络插件和监控。",
  "api-client":
    "为该客户端签发新证书并重启它。常见的客户端有 NotReady 节点的 kubelet、控制器管理器、调度器和复制出去的 kubeconfig。",
  registry: "需要镜像仓库的管理员重新签发。集群的证书无需更改。",
  webhook: inSecret,
  "aggregated-api": inSecret,
  oidc: "需要身份提供方的管理员重新签发。集群的证书无需更改。",
  datastore:
    "在 --datastore-endpoint 指定的数据库服务器上重新签发证书，并检查其中间证书和 --datastore-cafile 中的 CA。集群的证书无需更改。",
  download: "需要该 URL 所在服务器的管理员重新签发。集群的证书无需更改。",
  server: "重新签发证书，安装到服务端，然后让服务端重新加载。",
  client: "用服务端信任的 CA 重新签发，然后重启该客户端。",
  unknown: "重新签发并重启提供该证书的程序。要确定是哪个程序，请连同前面的日志行再次执行 diagnose。",
};

const clientCa = "API 服务器的 --client-ca-file";

const trust: Readonly<Record<CertificatePresenter, string>> = {
  "api-server": "客户端 kubeconfig 的 certificate-authority-data",
  "etcd-server": "客户端的 CA 文件（API 服务器的 --etcd-cafile，etcdctl 的 --cacert）",
  "etcd-peer": "每个成员的 --peer-trusted-ca-file",
  "kubelet-server": "客户端（API 服务器或 metrics-server）的 --kubelet-certificate-authority",
  "kubelet-client": clientCa,
  "apiserver-kubelet-client": "kubelet 的 authentication.x509.clientCAFile",
  "apiserver-etcd-client": "etcd 的 --trusted-ca-file",
  "component-client": clientCa,
  kubeconfig: clientCa,
  "etcd-client": "etcd 的 --trusted-ca-file",
  "api-client": `${clientCa}（front-proxy-client 对应 --requestheader-client-ca-file）`,
  registry:
    "每个节点上容器运行时的信任库（/etc/containerd/certs.d、/etc/docker/certs.d 或系统信任库；修改后重启运行时）",
  webhook: "Webhook 配置的 caBundle",
  "aggregated-api": "APIService 的 caBundle",
  oidc: "API 服务器的 --oidc-ca-file",
  datastore: "--datastore-cafile",
  download: "kubectl 所在主机的系统信任库（ca-certificates 软件包）",
  server: "客户端的 CA 证书包",
  client: "服务端的客户端 CA 文件",
  unknown: "报错程序的 CA 证书包",
};

const otherIssuers: Partial<Readonly<Record<CertificatePresenter, string>>> = {
  "api-server":
    "如果集群重装过或轮换过 CA，请用 perennial kubeconfig refresh 更新 kubeconfig。如果签发者不是集群 CA，说明负载均衡器或 HTTPS 代理终止了 TLS：请改用 TCP 透传或设置 NO_PROXY。",
  download:
    "如果 HTTPS 代理拦截了下载，请添加该代理的 CA。如果 kubectl get nodes 也报同样的错误，则原因在 kubeconfig。",
  server: "服务端还必须发送中间证书。",
  registry: "镜像仓库还必须发送中间证书。",
};

const sanSettings =
  "还请把该名称写入安装工具的配置：apiServer.certSANs（kubeadm）、tls-san（k3s、RKE2）、authentication.sans（RKE）或 hosts 列表（cfssl）。";

function certificate({ holder, address }: Explanation): string {
  return `${certificates[holder]}${address === null ? "" : `（${address}）`}`;
}

function server({ address }: Explanation): string {
  return address === null ? "服务端" : `服务端（${address}）`;
}

export const explanationsZh: ExplanationMessages = {
  "requestheader-name": ({ name }) => ({
    cause: `API 服务器代理客户端证书的通用名称 ${name ?? ""} 不在 --requestheader-allowed-names 中`,
    fix: `在每个 API 服务器的 --requestheader-allowed-names 中加入 ${name ?? ""}，或让 --proxy-client-cert-file 指向名称被允许的证书。然后重启 API 服务器和扩展 API 服务器（如 metrics-server）。如果被拒绝的证书属于普通客户端，说明 --requestheader-client-ca-file 误用了集群的客户端 CA。`,
  }),
  "requestheader-missing": () => ({
    cause: "API 服务器没有发布 front-proxy CA，聚合层未配置",
    fix: "在每个 API 服务器上设置 --requestheader-client-ca-file、其他 --requestheader 参数、--proxy-client-cert-file 和 --proxy-client-key-file，并使用独立的 CA。然后重启扩展 API 服务器。",
  }),
  "proxy-as-user": ({ name }) => ({
    cause: `API 服务器的代理客户端证书（${name ?? ""}）被当作普通用户`,
    fix: "让 --requestheader-client-ca-file 指向签发代理客户端证书的 CA（须与 --client-ca-file 不同），并把该证书的通用名称列入 --requestheader-allowed-names。然后重启扩展 API 服务器。不要给该用户授权。",
  }),
  "kubelet-forbidden": ({ name }) =>
    name === "system:anonymous"
      ? {
          cause: "API 服务器没有提供 kubelet 接受的客户端证书",
          fix: "为 API 服务器设置 --kubelet-client-certificate 和 --kubelet-client-key，并让 kubelet 的 authentication.x509.clientCAFile 指向其 CA。",
        }
      : {
          cause: `kubelet 接受了 ${name ?? ""} 的客户端证书，但 RBAC 不允许该用户使用 kubelet API`,
          fix: `如果 ${name ?? ""} 是 API 服务器访问 kubelet 所用的身份，请把它绑定到 ClusterRole system:kubelet-api-admin，或按原来的组织（O）重新签发证书。`,
        },
  "etcd-allowed-name": () => ({
    cause: "etcd 拒绝了名称不在允许列表中的证书",
    fix: "按 --peer-cert-allowed-cn、--peer-cert-allowed-hostname 或 --client-cert-allowed-hostname 中的名称重新签发证书，或修正该参数。",
  }),
  "legacy-common-name": (e) => ({
    cause: `${certificate(e)}只在通用名称中写了主机名，而 Go 从 1.15 起忽略该字段`,
    fix: `主机名必须写入主体备用名称（SAN）。${reissue[e.holder]}`,
  }),
  "weak-signature": (e) => ({
    cause: `${certificate(e)}或中间 CA 使用了不再被接受的签名算法（${e.name ?? "SHA-1 或 MD5"}）`,
    fix: `需要改用 SHA-256 签名。${reissue[e.holder]}`,
  }),
  "unusable-key": (e) => ({
    cause: `${certificate(e)}或其 CA 的密钥长度或类型不被对端接受`,
    fix: `需要新的 2048 至 4096 位 RSA 密钥或 ECDSA P-256 密钥。${reissue[e.holder]}`,
  }),
  "issuer-not-ca": (e) => ({
    cause: `${certificate(e)}的签发者无权签发它`,
    fix: `请确认以下位置存放的是 CA 而不是叶子证书：${trust[e.holder]}。CA 必须带有 CA:TRUE 和 keyCertSign，其路径长度与名称约束也必须允许该证书。`,
  }),
  malformed: (e) => ({
    cause: `Go 无法使用${certificate(e)}或其 CA：${e.name ?? "格式错误"}`,
    fix: `新版 Go 的检查更严格，因此问题可能在升级后出现。${reissue[e.holder]}`,
  }),
  "invalid-san": (e) => ({
    cause: `${certificate(e)}包含对端无法解析的主体备用名称${e.name === null ? "" : `："${e.name}"`}`,
    fix: `请在签发该证书的工具的配置中${e.name?.endsWith(".") === true ? "删除名称末尾的点" : "更正或删除该名称"}，并使用该工具签发：perennial renew 会保留所有名称。${reissue[e.holder]}`,
  }),
  revoked: (e) => ({ cause: `${certificate(e)}已被吊销`, fix: `请生成新的私钥。${reissue[e.holder]}` }),
  "no-system-roots": () => ({
    cause: "报错的程序没有任何 CA 证书包",
    fix: "在其镜像或主机上安装 ca-certificates，或挂载 CA 证书包。服务端的证书无需更改。",
  }),
  "default-certificate": (e) => ({
    cause: `Ingress 控制器返回了它的默认证书（${e.name ?? ""}）`,
    fix: "请确认某个 Ingress 的 tls 中列出了该主机，且其 Secret 存在于同一命名空间并包含该主机名。如果要访问的是 API 服务器，请修正地址或启用 TLS 透传。",
  }),
  "https-proxy": () => ({
    cause: "与 HTTPS_PROXY 中的代理建立 TLS 连接失败，请求尚未到达服务端",
    fix: "多数代理即使在 HTTPS_PROXY 中也要写成 http:// 地址。把集群的地址加入 NO_PROXY，然后重启客户端。",
  }),
  "plain-server": (e) => ({
    cause: `${server(e)}没有使用 TLS，而客户端要求 TLS`,
    fix:
      e.holder === "registry"
        ? "为镜像仓库启用 TLS，或在每个节点上把它声明为 HTTP 仓库（containerd 用 hosts.toml，Docker 用 insecure-registries）。"
        : "请检查客户端 URL 的端口和协议、服务端的 TLS 设置，以及两者之间的代理或负载均衡器。续期证书无法解决此问题。",
  }),
  "plain-client": () => ({
    cause: "客户端以明文连接了要求 TLS 的端口",
    fix: "在客户端的 URL 中使用 https:// 并配置 CA 和客户端证书。对于 etcd，请检查成员列表中的对等 URL、--etcd-servers、etcdctl 和探针。续期证书无法解决此问题。",
  }),
  "no-client-certificate": () => ({
    cause: "服务端要求客户端证书，但客户端没有发送",
    fix: "为客户端配置由服务端信任的 CA 签发的证书和私钥（etcd：--etcd-certfile 与 --etcd-keyfile，或 --cert 与 --key）。如果证书出自其他 CA，Go 客户端也不会发送。如果客户端只是探针，这行日志无害。",
  }),
  "tls-version": (e) => ({
    cause: `客户端与${server(e)}很可能没有共同的 TLS 版本或密码套件`,
    fix: "请比较双方的最低 TLS 版本和密码套件（--tls-min-version、--tls-cipher-suites）。密码套件必须与证书的密钥类型匹配。有些服务端在缺少客户端证书时也会发送同样的告警。",
  }),
  "swapped-files": () => ({
    cause: "程序的证书和私钥配置反了",
    fix: "修正其参数中的两个路径，或其 Secret 中的 tls.crt 和 tls.key，然后重启它。",
  }),
  "no-kubeconfig": () => ({
    cause: "客户端没有找到 kubeconfig 或当前上下文，因此回退到 localhost:8080",
    fix: "为当前用户设置 KUBECONFIG 或创建 ~/.kube/config；sudo 使用的是另一个主目录。在 kubeadm 控制平面节点上，该文件是 /etc/kubernetes/admin.conf。问题与证书无关。",
  }),
  "file-permission": ({ name }) => ({
    cause: `程序的运行用户无权读取${name === null ? "证书或私钥" : ` ${name}`}`,
    fix: "通过属主或属组让该用户能够访问此文件及其目录，并检查 SELinux 标签。不要让私钥或 kubeconfig 对所有人可读。证书无需续期。",
  }),
  "files-of-other-ca": ({ name }) => ({
    cause: `kubeadm 发现 ${name ?? "某个文件"} 不属于本节点上的 CA`,
    fix: "先与其他控制平面节点比较，确认本节点的 CA 就是集群的 CA。如果是，请移走遗留文件，让 kubeadm 重新生成；如果不是，请恢复集群的 CA。",
  }),
  "token-of-other-ca": () => ({
    cause: "加入令牌中的 CA 哈希与服务端提供的 CA 不一致",
    fix: "使用本集群某个 k3s 或 RKE2 server 上 server/token 文件中的当前令牌，并确认 server URL 指向该集群。重装过的 server 会有新的 CA。",
  }),
  "supervisor-port": () => ({
    cause: "加入集群的节点获取 CA 失败，很可能是 server 地址指向了 API 服务器而不是 supervisor",
    fix: "在 RKE2 上，把 server 配置项或 --server 参数的端口从 6443 改为 9345，然后重启服务。如果经过负载均衡器，请确认它把 9345 端口转发到 supervisor。",
  }),
  "etcdctl-without-ca": () => ({
    cause: "etcdctl 没有拿到签发 etcd 证书的 CA",
    fix: "用 --cacert、--cert 和 --key 传入 etcd 的 CA 和客户端证书。使用 v2 API 时，参数为 --ca-file、--cert-file 和 --key-file。CA 的路径见 etcd 的 --trusted-ca-file。",
  }),
  "newer-than-datastore": () => ({
    cause: "日志中列出的 CA 或密钥文件在磁盘上被修改过，与数据存储中的副本不一致",
    fix: "只把这些文件移到备份目录，然后重启 server，它会从数据存储恢复这些文件。要更换 CA，请使用发行版的 rotate-ca 流程。",
  }),
  "expiry-warning": ({ name }) => ({
    cause: `k3s 或 RKE2 报告 ${name ?? "证书"} 已过期或即将过期`,
    fix: "在告警节点上重启 k3s 或 RKE2 服务，先 server 后 agent。如果 agent 上的告警仍不消失，它指的是以前的 server 留在 server/tls 中的文件，可以移走。",
  }),
  "leftover-server": ({ name }) => ({
    cause: `告警指的是 ${name ?? ""} 中不再使用的文件：本节点只配置了 k3s 或 RKE2 的 agent 服务`,
    fix: "移走不再使用的目录，并重启 k3s 或 RKE2 agent。不要在本节点上启动 server 服务。",
  }),
  "etcd-own-usage": () => ({
    cause: "etcd 自己的服务端证书缺少 clientAuth 用途：etcd 连接自身时会把它用作客户端证书",
    fix: "重新签发 --cert-file 中的证书，同时包含 serverAuth 和 clientAuth，然后逐个重启成员。如果两种用途都已具备，则是本机的其他客户端提供了仅限服务端使用的证书。",
  }),
  "replaced-ca": (e) => ({
    cause: `${certificate(e)}的签发 CA 与对端信任的 CA 同名（${e.name ?? ""}），但不是同一个`,
    fix: `CA 被重新生成过，或某个文件来自其他集群或以前的安装。请比较各节点上 CA 的指纹与以下位置的指纹：${trust[e.holder]}。替换过时或不一致的那一份，重新签发由它签发的证书，然后重启。不要再新建 CA。`,
  }),
  intermediary: (e) => ({
    cause: `${server(e)}提供的证书不是集群 CA 签发的；很可能是负载均衡器或代理终止了 TLS`,
    fix: "把负载均衡器配置为 TCP 透传，并用 NO_PROXY 让该地址绕过 HTTPS 代理。确认该名称解析到本集群。本节点的文件无需续期。",
  }),
  "starts-later": (e) => ({
    cause: `${certificate(e)}尚未生效${e.validity === undefined ? "" : `（生效时间比日志时间晚 ${spanZh(e.validity.limit - e.validity.currentAt)}）`}：报错主机的时钟偏慢，或签发时的时钟偏快`,
    fix: `同步报错主机和签发主机的时钟（NTP）。如果时钟现在是准确的，请${e.validity === undefined ? "等待证书生效" : `等到 ${formatDateIso(e.validity.limit)}`}，或重新签发。证书并未过期。`,
  }),
  "missing-key-identifier": () => ({
    cause: "服务端证书或其 CA 缺少密钥标识符，而 Python 3.13 等严格校验的客户端要求有该标识符",
    fix: "沿用现有私钥续期 CA 并加上主题密钥标识符，重新签发服务端证书，再把新的 CA 证书分发给客户端。",
  }),
  "bad-signature": () => ({
    cause: "客户端无法验证服务端证书的签名：证书的主题与其 CA 相同，或客户端信任的是另一个同名 CA",
    fix: "比较证书的主题与签发者。如果两者相同，请换一个主题重新签发；否则请把当前的 CA 证书分发给客户端。",
  }),
  "valid-credentials": (e) => ({
    cause: `${certificate(e)}有效且已加载，但仍被拒绝；原因在其他节点上`,
    fix: `检查其他控制平面节点上的同名证书，以及拒绝方节点上的以下配置：${trust[e.holder]}。本节点的证书无需续期。`,
  }),
  "other-kubeconfig": () => ({
    cause: "本节点的 kubeconfig 均有效，但 kubectl 的凭据被拒绝；kubectl 读取的可能是另一个 kubeconfig",
    fix: reissue.kubeconfig,
  }),
  "self-signed-kubelet": () => ({
    fix: "在每个 kubelet 的配置中设置 serverTLSBootstrap: true，重启 kubelet，然后批准其 CSR。在 kubeadm 集群中，perennial csr migrate-kubelets 会在所有节点上完成这些步骤。对于 metrics-server，也可以使用安全性较低的 --kubelet-insecure-tls。",
  }),
  "bootstrap-token": () => ({
    fix: "把新令牌写入 kubelet 的 --bootstrap-kubeconfig 指定的文件，然后重启 kubelet。kubelet 随后会自行生成 kubeconfig。",
  }),
  "anonymous-denied": () => ({
    fix: "使用含有凭据的发现文件加入集群。基于令牌的发现需要匿名访问，而 --anonymous-auth=false 或 AuthenticationConfiguration 的 anonymous 字段会禁用匿名访问。只换新令牌无济于事。",
  }),
  "stale-process": (e) => ({
    cause: `${certificate(e)}在磁盘上有效；本节点或其他控制平面节点上的进程可能仍在使用旧证书`,
    fix: `逐个在各控制平面节点上重启${e.holder.startsWith("apiserver-") || e.holder === "api-server" ? " kube-apiserver" : "使用它的进程"}。对于静态 Pod，请停止其容器：用 kubectl 删除 Pod 不会重启它。同时确认其他节点也已续期。`,
  }),
  "missing-name": (e) => ({
    cause: `${certificate(e)}的主体备用名称中缺少${e.name === null ? "客户端连接所用的名称" : ` ${e.name}`}`,
    fix: `${e.holder === "kubelet-server" ? "如果节点地址变了，请用 perennial change-address 迁移节点、恢复原地址" : "改用证书中已有的名称或地址连接"}，或把该名称加入证书。${reissue[e.holder]}${e.holder === "api-server" ? sanSettings : ""}`,
  }),
  "missing-client-usage": (e) => ({
    cause: `${certificate(e)}缺少 clientAuth 扩展密钥用途`,
    fix: `证书需要 clientAuth。${e.holder.startsWith("etcd-") ? "etcd 自己的服务端证书和对等证书都需要同时具备 serverAuth 和 clientAuth。" : ""}${reissue[e.holder]}`,
  }),
  "missing-server-usage": (e) => ({
    cause: `${certificate(e)}缺少 serverAuth 扩展密钥用途`,
    fix: `服务端证书需要 serverAuth，客户端证书需要 clientAuth。${reissue[e.holder]}`,
  }),
  expired: (e) => ({
    cause: `${certificate(e)}已过期${e.validity === undefined ? "" : `（${formatDateIso(e.validity.limit)}）`}`,
    fix: `${reissue[e.holder]}如果已经续期，说明某个进程或副本仍在使用旧证书。`,
  }),
  "outside-validity": (e) => ({
    cause: `${certificate(e)}已过期，或时钟有误；日志行中没有日期，无法区分`,
    fix: `先检查两端的时钟。如果时钟准确，则证书已过期。${reissue[e.holder]}`,
  }),
  "unknown-issuer": (e) => ({
    cause: `${certificate(e)}由对端不信任的 CA 签发`,
    fix: `签发该证书的 CA 必须出现在以下位置：${trust[e.holder]}。证书和受信任的 CA 哪个过时，就替换哪个，然后重启已加载它的程序。${otherIssuers[e.holder] ?? ""}`,
  }),
  "mismatched-key": ({ name }) => ({
    fix: `恢复与${name === null ? "证书" : ` ${name} `}配对的私钥，或同时重新生成证书和私钥，然后重启程序。证书链中叶子证书必须排在最前。如果是 CA，请恢复原来的证书和私钥。`,
  }),
  "unreadable-file": () => ({
    fix: "确认文件或 Secret 不为空、未被截断或加密，且内容为 PEM。以 -data 结尾的字段应为经过一次 base64 编码的 PEM。请恢复或重新签发损坏的证书或私钥。",
  }),
  "missing-file": ({ name }) => ({
    fix: `检查${name === null ? "该文件" : ` ${name} `}的路径和卷挂载。叶子证书可以重新签发；CA 或服务账号密钥必须从其他控制平面节点或备份恢复。`,
  }),
  "kubelet-bootstrap": () => ({
    fix: `如果节点已加入集群，说明 kubelet 的客户端证书已过期、丢失或损坏。${reissue["kubelet-client"]}`,
  }),
  "component-user": () => ({
    fix: "请使用控制平面节点上的管理员 kubeconfig，或用 perennial kubeconfig issue 为该用户签发一个，并检查 KUBECONFIG。不要给该组件增加权限。",
  }),
  "address-unavailable": ({ name }) => ({
    fix: `如果该地址未被其他机器占用，请恢复它；否则用 perennial change-address ${name ?? "OLD"}=NEW 迁移运行中的节点，该命令也会重启其组件。仅续期证书无法解决问题。`,
  }),
  "node-name": () => ({
    fix: "如果证书是从其他节点复制来的，请移走它，再从控制平面节点续期。如果主机改过名，请恢复主机名，或把 --hostname-override 设为证书中的名称。如果要保留新名称，请以新名称重新加入集群。",
  }),
  loopback: () => ({
    fix: "逐个重启各控制平面节点上的 kube-apiserver。回环证书在启动时生成，无需续期任何文件。",
  }),
  "clocks-differ": () => ({ fix: "续期之前，请先同步所有节点的时钟（NTP）。" }),
  "token-signature": () => ({
    fix: "所有控制平面节点必须使用同一对服务账号密钥。如果密钥是有意更换的，请删除旧的令牌 Secret 并重启使用它们的 Pod。",
  }),
  "token-stale": () => ({
    fix: "重启持有该令牌的 Pod，或为外部客户端签发新令牌。如果反复出现，请升级客户端，使其重新读取令牌文件。无需续期证书。",
  }),
  "token-audience": () => ({
    fix: "为 --api-audiences 中的受众申请令牌，并让所有 API 服务器使用相同的 --service-account-issuer。然后重启持有旧令牌的 Pod。",
  }),
  "token-unknown": () => ({
    fix: "常见原因有：令牌来自以前的集群或密钥、引导令牌已过期、各控制平面节点的服务账号密钥不一致。请为客户端签发新令牌。",
  }),
  unauthorized: (e) =>
    e.holder === "client"
      ? {
          fix: "这行日志没有说明原因；原因在 API 服务器日志的“Unable to authenticate the request”之后。Pod 重建后会获得新令牌。",
        }
      : {
          cause: `${certificate(e)}被拒绝：很可能已过期，或 ${trust[e.holder]} 中是另一个 CA`,
          fix: `原因在服务端日志的“Unable to authenticate the request”之后。${reissue[e.holder]}`,
        },
  alert: (e) => ({
    cause: `对端拒绝了${certificate(e)}；原因只记录在对端的日志中`,
    fix: `请确认证书已配置且未过期，名称和用途正确，并由以下位置的 CA 签发：${trust[e.holder]}。`,
  }),
};
