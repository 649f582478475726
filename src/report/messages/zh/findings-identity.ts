// Chinese: findings about pairs, issuers and identity.
import { short, type findingsIdentity as english } from "../en/findings-identity.ts";
import { formatDateIso as date } from "../../time.ts";

function orNone(values: readonly string[]): string {
  return values.length === 0 ? "无" : values.join("、");
}

export const findingsIdentity: typeof english = {
  "key-does-not-match": ({ params }) =>
    `证书与私钥不匹配（证书公钥 ${short(params.certificateSpki)}，私钥对应公钥 ${short(params.keySpki)}），TLS 握手必然失败`,
  "authority-key-does-not-match": ({ params, name }) =>
    `CA ${name} 与其私钥不匹配（证书公钥 ${short(params.certificateSpki)}，私钥对应公钥 ${short(params.keySpki)}），无法签发证书`,
  "signing-key-missing": ({ params }) =>
    `${params.process} 配置的签名私钥 ${params.path} 不存在；该进程下次成为主节点时会退出`,
  "wrong-issuer": ({ params }) =>
    params.sameName
      ? `证书不是由本节点的 CA ${params.authority} 签发，而是由同名的另一个 CA（${params.issuer}）签发`
      : `证书不是由 CA ${params.authority} 签发，而是由 ${params.issuer} 签发`,
  "common-name-unexpected": ({ params }) => `CN 为 ${params.found}，应为 ${params.expected.join(" 或 ")}`,
  "organization-unexpected": ({ params }) =>
    `O 为 ${orNone(params.found)}，应为 ${params.expected.map((value) => (value === "" ? "无" : value)).join(" 或 ")}；RBAC 按 O 授权`,
  "san-missing": ({ params }) =>
    `证书缺少 SAN ${params.missing.map((san) => `${san.kind.toUpperCase()}:${san.value}（来自 ${san.source}）`).join("、")}，用该名称访问的客户端会拒绝它`,
  "usage-missing": ({ params }) =>
    params.isUnlimited === true
      ? `证书未设置扩展密钥用途（应为 ${params.missing.join("、")}）；etcd 与 Kubernetes 仍会接受它`
      : `证书缺少扩展密钥用途 ${params.missing.join("、")}，用于该用途时会被对端拒绝`,
  "usage-unexpected": ({ params }) => `证书多出扩展密钥用途 ${params.unexpected.join("、")}，其角色并不需要`,
  "is-authority": () => "此处应为叶子证书，实际却是 CA 证书；持有其私钥者可以签发任意身份",
  "authority-renamed": ({ name, params: { subject, issuer } }) =>
    `CA ${name} 的私钥未变，但${subject === issuer ? "主体的编码变了（常见于 openssl req -x509）" : `主体从 ${issuer} 变成了 ${subject}`}：Kubernetes 和 etcd 不再接受它以前签发的证书，其他节点也不会接受它新签发的证书`,
  "authority-is-leaf": ({ name }) => `${name} 不是 CA 证书（basic constraints），由它签发的证书都不被接受`,
  "more-than-one-certificate": ({ params, path }) =>
    `${path} 中有 ${params.count} 个证书；1.24 之前的 kubeadm 读取该文件时会报错`,
  "leaf-not-first": ({ params, path }) =>
    `叶子证书是 ${path} 中的第 ${params.position} 个；服务端只发送第一个，握手会失败`,
  "authority-bundle": ({ params, path }) =>
    params.signing === null
      ? `${path} 中有 ${params.count} 个 CA 证书，没有一个与 CA 私钥匹配`
      : `${path} 中有 ${params.count} 个 CA 证书，负责签发的是第 ${params.signing} 个`,
  "certificate-anomaly": ({ params }) => `证书不符合 RFC 5280：${params.anomaly}`,
  "kubeconfig-authority-differs": ({ params }) =>
    params.endedAt === undefined
      ? `${params.path} 信任的 CA 不是本节点的 CA ${params.authority}，使用它的客户端会拒绝 API 服务器`
      : `${params.path} 中仍是 CA ${params.authority} 的旧证书，已于 ${date(params.endedAt)} 过期，使用它的客户端会拒绝 API 服务器`,
};
