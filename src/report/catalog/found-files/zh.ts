// Chinese: findings about the files that the search finds.
import { formatDateIso as date } from "../../time.ts";
import type { Translation } from "../topic.ts";
import type { foundFilesWords as englishWords } from "./en.ts";

const faults = {
  damaged: "为空、已损坏或是失效的符号链接",
  "other-issuer": "由另一个与集群 CA 同名的 CA 签发，集群会拒绝该证书",
  expired: "已过期",
  key: "的私钥文件已损坏或属于其他证书",
  missing: "不存在，但其私钥还在",
  reference: "引用的客户端证书不存在",
};

const limits = {
  unreadable: "无法读取",
  network: "位于网络文件系统上，读取可能卡住",
  entries: "目录项过多",
  depth: "目录层级过深",
  files: "证书文件过多",
  keystore: "Perennial 不读取 keystore",
};

const kinds = {
  calico: "Calico 访问 etcd 的客户端证书",
  inline: "内嵌在配置文件中的集群证书",
  "inline-ca": "内嵌在配置文件中的集群 CA 副本",
  bundled: "不在文件首位的证书",
  der: "DER 格式的证书",
  "der-ca": "DER 格式的集群 CA 副本",
  intermediate: "中间 CA",
  "of-intermediate": "由中间 CA 签发",
};

const orMove = "若文件已不再使用，请移到名为 old 的目录，Perennial 会忽略该目录";

export const foundFilesWords: Translation<typeof englishWords> = {
  findings: {
    "ca-copy-outdated": {
      meaning: "某个文件（例如系统信任库中的文件）含有集群 CA 的旧证书。",
      message: ({ params, at }) =>
        `${params.path} 含有 CA ${params.authority} 的旧证书，该证书${params.notAfter < at ? "已" : "将"}于 ${date(params.notAfter)} 过期`,
      actions: {
        "update-ca-copy": "更新该副本，然后重启读取它的程序",
        "edit-ca-copy": (p) => `把 ${p.path} 中的旧 CA 证书替换为 ${p.source} 中的证书，然后重启读取它的程序`,
        "restart-plugin-for-ca": (p) =>
          `重启该节点上网络插件的 Pod，它会在启动时写入 ${p.path}。如果它从 Secret 获取 CA，请先更新该 Secret`,
        "regenerate-trust-store": "重新生成系统的 CA 证书包，然后重启通过它访问集群的程序",
      },
    },
    "found-certificate-due": {
      meaning: "集群中某个不由 Perennial 续期的证书已过期或即将过期。",
      message: ({ params, at }) =>
        `${params.path}（${kinds[params.kind]}）${params.notAfter < at ? "已" : "将"}于 ${date(params.notAfter)} 过期`,
      actions: {
        "renew-calico-secret": `把有效的证书和私钥写入 Calico 的 Secret（通常是 calico-etcd-secrets），然后重启该节点的 calico-node Pod，它会把这些文件复制到节点上。${orMove}`,
        "paste-ca": (p) => `CA 续期之后，替换 ${p.path} 中的旧 CA 证书，并重启读取该文件的程序。${orMove}`,
        "convert-ca": "CA 续期之后，转换其证书的格式（把 CA 替换为该文件），并重启读取此副本的程序",
        "reissue-with-cluster-ca": (p) => `请持有集群 CA 私钥的管理员重新签发 ${p.path}。${orMove}`,
        "reissue-with-intermediate": (p) => `请中间 CA 的管理员重新签发 ${p.path}。${orMove}`,
      },
    },
    "found-file-unusable": {
      meaning: "与集群证书位于同一目录的某个文件不可用。Kubernetes 组件不使用该文件。",
      message: ({ params }) =>
        `${params.path} ${faults[params.fault]}；${params.owner === undefined ? "Kubernetes 组件不使用该文件" : `它是安装工具保存的 ${params.owner} 的证书副本`}`,
      many: (views) =>
        `其他节点的 ${views.length} 个 etcd 证书副本已过期或签发者不符，安装工具可能再次分发它们`,
      actions: {
        "restore-ca-copy": "其他节点的同一路径是 CA 的副本；请恢复该文件，并重启读取它的程序",
        "replace-found-file": (p) =>
          `如果有程序需要 ${p.path}，请该程序的管理员恢复或重新签发此文件并重启程序；否则把它移到名为 old 的目录，Perennial 会忽略该目录`,
        "restore-lost-certificate": (p) =>
          `如果有程序需要 ${p.path}，请从使用同一证书的节点复制它及其私钥，或让安装工具重新签发；否则把私钥移到名为 old 的目录`,
        "update-installer-copy": (p) =>
          `从 ${p.owner} 复制当前的证书和私钥。如果集群文件包含这两个节点，且本节点有 CA 私钥，续期时会自动复制。如果 ${p.owner} 已离开集群，请把它的文件移到名为 old 的目录`,
      },
    },
    "search-incomplete": {
      meaning: "证书搜索达到了某项上限，或无法读取某个文件。",
      message: ({ params }) => `未完整搜索 ${params.path} 中的证书：${limits[params.limit]}`,
      many: (views) => `有 ${views.length} 个路径无法读取，未搜索其中的证书`,
      actions: {
        "inspect-unsearched": "如果其中存有集群的证书，请直接检查该文件",
        "list-keystore": "请用 keytool 或 openssl 检查其中证书的过期时间",
      },
    },
  },
};
