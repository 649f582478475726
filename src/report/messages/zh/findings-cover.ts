// Chinese: findings about what a check does not cover, and about other tools that manage the certificates.
import { formatDateIso as date, spanZh } from "../../time.ts";
import { type findingsCover as english } from "../en/findings-cover.ts";
import { renewsZh } from "./owners.ts";

export const findingsCover: typeof english = {
  "renewed-elsewhere": ({ params: { owner } }) =>
    `这是 ${owner.title} 的节点：证书由 ${renewsZh(owner)}；本工具只列出，从不写入${owner.leftover === undefined ? "" : `；本节点只配置了 agent，因此不检查 ${owner.leftover} 中不再使用的 server 证书`}`,
  "named-unread": ({ params }) =>
    `${params.process} 会读取 ${params.path}（见 ${params.source} 中的 ${params.field}），但无法查看：${params.reason}；本次结果不含其中的证书`,
  "process-unclear": ({ params }) =>
    `${params.path} 启动 ${params.process}，但无法确定它读取哪些证书：${params.reason}；本次结果不含这些证书`,
  "manifest-missing": ({ params }) =>
    `${params.component} 没有静态 Pod 清单：${params.path} 不见了，而 ${params.neededBy} 需要本节点上的 ${params.component}${params.found === null ? "" : `；在 ${params.found} 找到一份`}`,
  "manifest-copied": ({ params }) =>
    `${params.path} 与 ${params.original} 描述的是同一个 Pod：该目录中凡不以点开头的文件 kubelet 都会运行，实际运行的可能是旧的那份`,
  "pod-loses-certificate": ({ params, at }) =>
    `静态 Pod ${params.pod} 使用 ${params.certificate} 登录，该证书${params.notAfter < at ? "已于" : "将于"} ${date(params.notAfter)} 到期：${params.holdsAddress ? "客户端访问 apiserver 所用的地址会随之失效" : "它的功能会随之停止"}`,
  "rotation-off": ({ params, at }) =>
    `kubelet 不会自行续期该证书：其配置中没有启用 rotateCertificates；${spanZh(params.notAfter - at)}后本节点将脱离集群`,
  "rotation-overdue": () => "该证书剩余有效期已不足十分之一，kubelet 仍未续期：它的申请失败，或无人批准",
};
