// Chinese: findings about kubeconfigs and other copies on a node.
import { withoutNode } from "../../text/group-across-nodes.ts";
import { formatDateIso as date, formatDayIso as day } from "../../time.ts";
import type { Translation } from "../topic.ts";
import type { kubeconfigsWords as englishWords } from "./en.ts";

export const kubeconfigsWords: Translation<typeof englishWords> = {
  findings: {
    "kubeconfig-authority-differs": {
      meaning: "kubeconfig 信任的是另一个 CA，或本节点 CA 当前无效的证书。",
      message: ({ params }) =>
        params.startsAt !== undefined
          ? `${params.path} 中 CA ${params.authority} 的证书要到 ${date(params.startsAt)} 才生效，使用它的客户端会拒绝 API 服务器`
          : params.endedAt === undefined
            ? `${params.path} 信任的 CA 不是本节点的 CA ${params.authority}，使用它的客户端会拒绝 API 服务器`
            : `${params.path} 中仍是 CA ${params.authority} 的旧证书，已于 ${date(params.endedAt)} 过期，使用它的客户端会拒绝 API 服务器`,
    },
    "user-certificate-issued": {
      meaning: "某用户持有 Perennial 用集群 CA 签发的有效客户端证书。",
      message: ({ params: p }) =>
        `${p.by} 为 ${p.subject} 签发了证书，它依赖 CA ca，有效期至 ${date(p.notAfter)}`,
      actions: { "refresh-after-rotation": "轮换 CA 时请刷新该用户的 kubeconfig" },
    },
    "context-missing": {
      meaning: "kubeconfig 的 `current-context` 与其中任何上下文都不匹配。",
      message: ({ params }) =>
        `${params.path} 的 current-context 不在它自己的 contexts 中：kubectl 以及用该文件启动的进程都找不到服务器和用户`,
      actions: {
        "list-contexts": "列出 kubeconfig 中的上下文",
        "use-context": "把 current-context 设为已有的上下文，然后重启读取该文件的进程",
      },
    },
    "kubeconfig-of-older-cluster": {
      meaning: "kubeconfig 是本节点上先前的集群遗留的。",
      message: ({ params }) =>
        `${params.path} 是以前的集群留下的：其中的 CA 与客户端证书都不属于现在的集群，kubectl 用它会报错`,
      actions: {
        "overwrite-kubeconfig": "如果文件的所有者是本集群的管理员，请用管理员 kubeconfig 替换该文件",
        "refresh-context":
          "如果只想更新本集群的条目，请使用 Perennial 的 kubeconfig refresh 命令并加上 --context",
        "reissue-user-credentials": (p) =>
          `如果 ${p.path} 的所有者需要访问集群，请按原来的方式为其创建新凭据；否则删除该条目`,
        "issue-user-kubeconfig": (p) =>
          `如果 ${p.path} 的所有者需要访问集群，请在控制平面节点上用 Perennial 的 kubeconfig issue 命令为其签发凭据，并用 --validity 指定有效期（如 365d）；否则请删除该条目`,
        "export-kubeconfig": "该 kubeconfig 中还有其他条目，请勿覆盖；如需改用当前集群的 kubeconfig",
      },
    },
    "kubeconfig-of-component": {
      meaning: "用户的默认 kubeconfig 以节点或控制平面组件的身份认证。",
      message: ({ params }) => `${params.path} 以 ${params.user} 的身份认证，因此大多数 kubectl 命令会被拒绝`,
    },
    "kubeconfig-wrong-server-name": {
      meaning: "用户的 kubeconfig 访问 API 服务器所用的名称不在其证书中。",
      message: ({ params }) =>
        `${params.path} 要求的名称 ${params.host} 不在 API 服务器的证书中，使用它的客户端会拒绝 API 服务器`,
      actions: {
        "correct-server-name": (p) =>
          `在 ${p.path} 中把 ${p.host} 改为管理员 kubeconfig 中的服务器地址，然后重启已加载该文件的程序`,
      },
    },
    "kubeconfig-settings-conflict": {
      meaning: "用户的 kubeconfig 中有两个不能同时使用的设置。",
      message: ({ params }) =>
        `${params.path} 同时设置了 ${params.setting} 和 ${params.other}，kubectl 和其他客户端会拒绝这种组合`,
      actions: {
        "remove-kubeconfig-setting": (p) => `请从 ${p.path} 中删除 ${p.setting}，然后重启已加载该文件的程序`,
      },
    },
    "kubeconfig-without-tls": {
      meaning: "用户的 kubeconfig 以明文 HTTP 连接 API 服务器的 TLS 端口。",
      message: ({ params }) =>
        `${params.path} 中的服务器 URL 以 http:// 开头，但 API 服务器的该端口只接受 TLS`,
      actions: {
        "use-https-server": (p) => `请在 ${p.path} 中把 http:// 改为 https://，然后重启已加载该文件的程序`,
      },
    },
    "kubeconfig-without-client-auth": {
      meaning: "用户 kubeconfig 中的客户端证书缺少 clientAuth 扩展密钥用途。",
      message: ({ params }) => `${params.path} 的客户端证书缺少 clientAuth 扩展密钥用途，API 服务器会拒绝它`,
    },
    "kubeconfig-wrong-signer": {
      meaning: "用户 kubeconfig 中的客户端证书由本集群的其他 CA（如 etcd 的 CA）签发。",
      message: ({ params }) =>
        `${params.path} 的客户端证书由 ${params.authority} 而非集群 CA 签发，API 服务器会拒绝它`,
    },
    "kubeconfig-rejects-server": {
      meaning: "用户用于本集群的 kubeconfig 中没有集群 CA 的有效证书。",
      message: ({ params }) => `${params.path} 中没有本集群 CA 的有效证书，使用它的客户端会拒绝 API 服务器`,
      actions: { "embed-cluster-ca": "嵌入当前的 CA 证书，然后重启已加载该 kubeconfig 的程序" },
    },
    "kubelet-client-no-link": {
      meaning: "kubelet 客户端证书是普通文件而非符号链接，kubelet 不会轮换它。",
      message: ({ params }) => `${params.path} 是普通文件，而 kubelet 需要符号链接：kubelet 不会轮换该证书`,
      actions: {
        "link-kubelet-client": "按 kubelet 的做法，把其客户端证书文件改为符号链接，指向文件名带时间戳的文件",
      },
    },
    "server-has-moved": {
      meaning: "kubeconfig 指向节点的旧地址。",
      message: ({ params }) =>
        `${params.path} 访问的 ${params.former} 是本节点以前的地址，现在 API 服务器在 ${params.now}`,
      many: (views) =>
        `${views.length} 个 kubeconfig 访问的 ${views[0].params.former} 是本节点以前的地址，现在 API 服务器在 ${views[0].params.now}`,
      actions: {
        "replace-server": (p) =>
          `除非 ${p.former} 现在是负载均衡器的地址，否则请更新 kubeconfig 中的 server 地址，然后重启读取它的进程`,
      },
    },
    "trusted-file-differs": {
      meaning: "kubeconfig 引用的 CA 文件中没有本节点 CA 的有效证书。",
      message: ({ params }) =>
        `${params.path} 信任 ${params.found}，其中没有本节点 CA 的有效证书；使用它的客户端会拒绝该 CA 签发的 API 服务器证书`,
      actions: {
        "set-trusted-ca": (p) =>
          `如果 API 服务器的证书由本节点的 CA 签发，请把 ${p.path} 中的 certificate-authority 设为 ${p.wanted}，并重启读取它的进程`,
      },
    },
    "kubelet-embedded": {
      meaning: "kubelet 的 kubeconfig 内嵌了客户端证书，轮换不会更新它。",
      message: ({ params }) =>
        params.isRotationOff
          ? `${params.path} 内嵌了 kubelet 证书，且 kubelet 未启用证书轮换`
          : `${params.path} 直接内嵌了 kubelet 证书，kubelet 的自动轮换不会更新它`,
      actions: {
        "renew-with-others": "无需单独处理：集群续期时会包含该证书",
        "renew-once-expired": "如果 kubelet 的 kubeconfig 中内嵌的证书过期，请续期",
        "use-rotated-client": (p) =>
          `若要使用轮换后的证书，请把 kubeconfig 中的 client-certificate 和 client-key 设为 ${p.path}，然后重启 kubelet`,
      },
    },
    "credential-without-certificate": {
      meaning: "kubeconfig 未使用客户端证书，无需续期。",
      message: ({ params }) =>
        params.kind === "no credential"
          ? `${params.path} 中没有任何凭据：无需续期`
          : `${params.path} 使用 ${params.kind} 认证，而非证书：无需续期`,
      actions: {
        "restore-if-needed": "如果还需要该文件，请从备份恢复或重新生成",
        "watch-credential": (p) => `如果 ${p.kind} 有有效期，请在其签发处监控`,
      },
    },
    "replica-differs": {
      meaning: "副本中的证书与原件不同。",
      message: ({ params, node, path, entry }) =>
        entry.startsWith("clusters/")
          ? `${path} 中仍是 CA ${withoutNode(params.original, node)} 的旧证书，到期时间为 ${day(params.notAfter)}，此后使用它的客户端会拒绝 API 服务器`
          : `副本中的证书 ${day(params.notAfter)} 到期，源证书 ${withoutNode(params.original, node)} ${day(params.originalNotAfter)} 到期；该副本的客户端正在使用${params.notAfter < params.originalNotAfter ? "过时的" : "不同的"}证书`,
      many: (views) => `${views.length} 个证书副本与源证书不同，其客户端正在使用过时的证书`,
      actions: {
        "update-copy": "更新过时的证书副本",
      },
    },
    "copy-of-nothing": {
      meaning: "kubeconfig 中的客户端证书没有已知的原件，因此不会被更新。",
      message: ({ params, path }) =>
        params.user !== undefined
          ? `${path} 以用户 ${params.user} 的身份认证，证书由集群 CA 签发`
          : params.isOtherCluster
            ? `${path} 中 ${params.subject} 的客户端证书属于另一个集群`
            : `${path} 中有 ${params.subject} 的客户端证书，但它不是任何已知证书的副本，不会自动更新`,
      actions: {
        "name-user-when-due": "只有在命令行中指定该证书时，续期才会包含它",
        "reissue-or-remove-user": (p) =>
          `如果还需要该证书，请由其签发方续期；否则从 ${p.path} 中删除对应的用户条目`,
      },
    },
  },
};
