// Chinese: findings about certificates and processes that Perennial cannot read or renew.
import { formatDateIso as date, spanZh } from "../../time.ts";
import { renewsZh } from "../phrases/zh.ts";
import type { Translation } from "../topic.ts";
import type { unmanagedWords as englishWords } from "./en.ts";

export const unmanagedWords: Translation<typeof englishWords> = {
  findings: {
    "renewed-elsewhere": {
      meaning: "本节点的证书由发行版管理，Perennial 只做检查。",
      message: ({ params: { owner } }) =>
        `本节点由 ${owner.title} 管理：证书由 ${renewsZh(owner)}；Perennial 只检查，不修改${owner.leftover === undefined ? "" : `；本节点只配置了 agent，因此不检查 ${owner.leftover} 中不再使用的 server 证书`}`,
      actions: {
        "check-stale-copies": (p) =>
          `发行版自带的续期流程不会更新以下位置，请随后检查：${p.places.join("、")}`,
      },
    },
    "named-unread": {
      meaning: "无法读取进程的参数或配置所引用的文件。",
      message: ({ params }) =>
        `${params.process} 会读取 ${params.path}（见 ${params.source} 中的 ${params.field}），但 Perennial 无法读取：${params.reason}；未检查该文件`,
      actions: {
        "path-only-in-process":
          "该证书的路径只有使用它的进程才能访问。如需让 Perennial 检查其有效期，请把证书存放到节点上的普通路径",
        "restore-or-unname": (p) =>
          `如果 ${p.consumer} 需要该文件，请在下次重启之前从备份或其他节点恢复；否则把其路径从 ${p.source} 中删除`,
      },
    },
    "directory-not-searched": {
      meaning: "无法列出目录内容，可能遗漏其他证书或进程。",
      message: ({ params }) =>
        `无法列出 ${params.path} 的内容：${params.reason}；未在该目录中查找证书及使用证书的程序`,
      actions: { "make-directory-readable": "确保该目录可读或改用 root，然后重新执行命令" },
    },
    "process-unclear": {
      meaning: "无法根据 systemd 单元确定 etcd 或其他进程的证书。",
      message: ({ params }) =>
        `${params.path} 启动 ${params.process}，但无法确定它读取哪些证书：${params.reason}；未检查这些证书`,
    },
    "manifest-missing": {
      meaning: "必需组件的静态 Pod 清单缺失。如果找到副本，在运行中的节点上续期时会先恢复清单再重启。",
      message: ({ params }) =>
        `${params.component} 没有静态 Pod 清单：${params.path} 不存在，而 ${params.neededBy} 需要本节点上的 ${params.component}${params.found === null ? "" : `；在 ${params.found} 找到一份`}`,
      actions: {
        "move-manifest-back": "请先把静态 Pod 清单移回 kubelet 的清单目录",
      },
    },
    "manifest-copied": {
      meaning: "两个清单定义了同一个静态 Pod，kubelet 可能运行旧的那个。",
      message: ({ params }) =>
        `${params.path} 与 ${params.original} 定义了同一个 Pod：kubelet 会加载该目录中所有不以点开头的文件，因此可能运行过时的清单`,
    },
    "pod-loses-certificate": {
      meaning: "静态 Pod（如 kube-vip）用于认证的证书需要续期。续期会重启该 Pod。",
      message: ({ params, at }) =>
        `静态 Pod ${params.pod} 使用 ${params.certificate} 认证，该证书${params.notAfter < at ? "已于" : "将于"} ${date(params.notAfter)} 到期：${params.holdsAddress ? "证书过期后，API 服务器的虚拟 IP 或负载均衡器不可用" : "证书过期后，该 Pod 无法工作"}`,
      actions: {
        "restart-pod": "若续期时未重启该 Pod，请重启其容器，以加载续期后的证书",
      },
    },
    "rotation-off": {
      meaning: "未启用 `rotateCertificates`，kubelet 不会轮换其客户端证书。",
      message: ({ params, at }) =>
        `kubelet 不会自行续期该证书：其配置中没有启用 rotateCertificates；${spanZh(params.notAfter - at)}后本节点将无法访问集群`,
      actions: {
        "enable-rotation":
          "若要让 kubelet 今后自动续期，请在其配置中设置 rotateCertificates: true 并重启 kubelet",
      },
    },
    "rotation-overdue": {
      meaning: "证书的剩余有效期已不足 10%，但 kubelet 尚未轮换。",
      message: () => "该证书剩余有效期已不足十分之一，kubelet 仍未续期：其 CSR 提交失败或未获批准",
      actions: {
        "list-csrs": "以集群管理员身份查看是否有待批准的 CSR",
        "read-rotation-log": "查看 kubelet 证书轮换失败的原因",
      },
    },
    "externally-managed": {
      meaning: "CA 私钥不在本节点上。",
      message: ({ params }) =>
        params.isWorker
          ? `CA ${params.authority} 的私钥不在本节点，这对工作节点是正常的：其证书在控制平面上签发`
          : `CA ${params.authority} 的私钥不在本节点，其证书须由外部 CA 签发`,
      many: (views) =>
        views.every(({ params }) => params.isWorker)
          ? "CA 的私钥不在这些节点上，这对工作节点是正常的：其证书在控制平面上签发"
          : `已读取的节点上缺少 ${new Set(views.map(({ params }) => params.authority)).size} 个 CA 的私钥：私钥由外部 CA 保管，或已丢失`,
    },
    "external-etcd": {
      meaning: "etcd 运行在其他主机上或未启用 TLS，因此未检查 etcd 服务端的证书。",
      message: ({ params }) =>
        params.source.startsWith("http://")
          ? `连接 etcd 未使用 TLS（${params.source}）：未检查其证书`
          : `etcd 不在本节点运行（${params.source}）：未检查其证书`,
      actions: {
        "no-tls-to-renew": "未使用 TLS 的连接没有需要续期的证书",
        "check-etcd-hosts": "如需检查 etcd 的证书，请在每台 etcd 主机上执行",
      },
    },
    "etcd-unit-unclear": {
      meaning: "无法根据 systemd 单元确定 etcd 或其他进程的证书。",
      message: ({ params }) =>
        `本节点的 etcd 由 systemd 运行（${params.path}），无法确定它使用哪些证书：${params.reason}；未检查这些证书`,
      actions: {
        "show-etcd-arguments":
          "只有 systemd 单元通过命令行参数、EnvironmentFile 或 --config-file 指定证书时，Perennial 才能找到 etcd 的证书；否则请手动续期。查看运行中的 etcd 使用的文件",
      },
    },
  },
  actions: {
    "show-unit": "查看该 systemd 单元的配置",
    "inspect-each": "查看该 systemd 单元所用各证书的过期时间",
  },
};
