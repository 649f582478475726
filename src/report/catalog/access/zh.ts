// Chinese: the output and the errors of `kubeconfig refresh` and `kubeconfig issue`.
import { formatDateIso } from "../../time.ts";
import type { Translation } from "../topic.ts";
import type { accessEn, accessWords as englishWords } from "./en.ts";

export const accessZh: typeof accessEn = {
  context: (name, path) => `${path} 中的上下文 ${name}：`,
  otherServer: (command) => `服务器：不变，但节点使用的是另一个地址。如需改用该地址：${command}`,
  caKept: "CA：不变",
  caUpdated: "CA：更新",
  kept: {
    current: "证书：已是最新",
    "lifetime-unknown": "证书：不变，它仍然有效且有效期长度未知；如需提前刷新，请添加 --validity",
    "no-certificate": "凭据：不变，该用户没有客户端证书",
    component: "证书：不变，它属于 Kubernetes 组件",
  },
  credentials: (subject, notAfter) => `证书：替换为 ${subject}，有效期至 ${formatDateIso(notAfter)}`,
  source: { copy: "来源：节点上管理员凭据的副本", sign: "来源：新签发；只有轮换 CA 才能吊销" },
  mayBeTemporary: "警告：旧证书的有效期长度未知。如果它是临时凭据而不是 admin.conf 的副本，请改用 --validity",
  newUser: (name) => `用户：添加 ${name}，因为现有条目可能属于其他集群`,
  tested: "API 服务器接受新的设置。",
  unchanged: "未做任何改动。",
  confirm: "写入 kubeconfig？只有输入 'yes' 才会继续：",
  replaced: (path, backup) => `已更新 ${path}。原文件保存在 ${backup}。`,
  restricted: (path) => `已将 ${path} 的权限改为 0600，以免其他用户读取其中的新私钥。`,
  missingSan: (host, command) =>
    `API 服务器的证书不包含 ${host}，kubectl 将拒绝该服务器。如需添加该名称：${command}`,
  serverUnchecked: "未检查：API 服务器的证书是否包含该服务器的名称。",
  toStdout: "stdout（标准输出）",
  issuing: (p) =>
    `用户：${p.user}；组：${p.groups}；有效期至：${formatDateIso(p.notAfter)}；服务器：${p.server}`,
  irrevocable: "除非轮换 CA，否则无法吊销客户端证书。",
  signed: { node: "证书已记录在控制平面上。", csr: "证书通过 CSR API 签发，未记录在节点上。" },
  issued: (path, notAfter) => `已写入 ${path}，有效期至 ${formatDateIso(notAfter)}。请通过角色绑定授予权限。`,
  afterRenewal: (command) => `如需更新节点之外的 kubeconfig，请在其所在机器上执行：${command}`,
  afterRenewalOnNode: (command) =>
    `如需更新节点之外的 kubeconfig，请在其所在机器上创建通过 SSH 连接各节点的集群文件，然后执行：${command}`,
};

export const accessWords: Translation<typeof englishWords> = {
  errors: {
    "access-refused": {
      meaning: "未刷新或签发 kubeconfig。",
      message: ({ why, name, notAfter = 0, contexts = [], typo }) =>
        ({
          "no-context": `${name} 中没有匹配的上下文信任此集群的已知 CA`,
          empty: `${name} 为空，或未定义任何上下文`,
          "context-unknown": `上下文 ${name} 不存在；现有的上下文：${contexts.join("、")}`,
          "cluster-undefined": `上下文 ${name} 引用的集群未在 kubeconfig 中定义`,
          "foreign-user": `上下文 ${name} 的客户端证书不是由此集群的已知 CA 签发的`,
          "shared-user": `上下文 ${name} 与其他集群共用用户条目，且该条目还有其他设置`,
          "not-editable": `编辑 ${name} 会改变其他值`,
          changed: `${name} 已被其他程序修改，因此未被替换`,
          locked: `kubeconfig 已被 ${name} 锁定`,
          "no-ca": `没有控制平面节点持有 CA ${name} 的有效证书`,
          "ca-differs": `各控制平面节点上 CA ${name} 的密钥不一致`,
          "retired-user": `上下文 ${name} 的证书来自集群不再信任的 CA，可能已被吊销或系伪造`,
          "no-ca-key": `已读取的节点上都没有 CA 私钥 ${name}`,
          "name-invalid": `“${name}”不是有效的用户名或组名`,
          "name-reserved": `${name} 是 Kubernetes 的保留名称，可能授予无法收回的权限`,
          "name-is-list": `“${name}”看起来是一个列表，但会被当作一个名称签发`,
          "name-mistyped": `“${name}”以 - 或 = 开头、形似证书主体，或包含引号、全角字符`,
          "reserved-group": `上下文 ${name} 的证书含有以 system: 或 kubeadm: 开头的名称，可能授予无法收回的权限`,
          "lifetime-unknown": `上下文 ${name} 的证书需要替换，但有效期长度未知：其生效时间可能沿用了 CA 的生效时间`,
          "outlives-ca": `${name} 超过了 CA 的剩余有效期；CA 将于 ${formatDateIso(notAfter)} 过期`,
          "too-short": `${name} 至少为 10 分钟`,
          "too-long": `集群为 ${name} 签发的有效期超过请求值，因此已丢弃私钥`,
          "no-server": `${name} 的 kubeconfig 需要 API 服务器的 HTTPS 地址${typo === undefined ? "" : `；${typo}`}`,
          "not-signed": `集群没有为 ${name} 返回可用的证书`,
          exists: `${name} 已存在`,
        })[why],
      actions: {
        "access-no-context": "如果 CA 已更换且相关运行已被清理，请用 --context 指定上下文",
        "access-empty": "请用 --kubeconfig 选择其他文件，或签发新的 kubeconfig",
        "access-context-unknown": "请用 --context 指定其中之一，或省略 --context 以刷新此集群的所有上下文",
        "access-cluster-undefined": "请更正该上下文的 cluster 字段，或把定义该集群的文件加入 KUBECONFIG",
        "access-foreign-user": "请为该用户签发新的 kubeconfig，或用 --context 选择其他上下文",
        "access-shared-user": "请为该上下文单独创建用户条目，然后重试",
        "access-not-editable": "请将其保存为不含别名和重复键的单个 UTF-8 文档，然后重试",
        "access-changed": "请重新执行该命令",
        "access-locked": "如果没有 kubectl 正在运行，请删除锁文件后重试",
        "access-no-ca": "请使用控制平面节点或集群文件；如果 CA 已过期，请先续期",
        "access-ca-differs": "请检查集群，并修复 CA 有误的节点",
        "access-retired-user": "如果该用户仍应有访问权限，请用 --context 指定该上下文并核对其所属的组",
        "access-no-ca-key": "请使用控制平面节点，或由外部 CA 签发证书",
        "access-name-invalid": "请使用 1 至 64 个可打印字符，首尾不含空格",
        "access-name-reserved": "请换用其他名称并为其绑定角色，或添加 --allow-reserved",
        "access-name-is-list":
          "请为每个组分别指定 --group，例如 --group ops --group dev；如果这确实是一个名称，请添加 --literal-names",
        "access-name-mistyped": "请更正名称；如果确实要用该名称，请添加 --literal-names",
        "access-reserved-group":
          "如果该用户应保留这些权限，请用 --context 指定该上下文并添加 --allow-reserved",
        "access-lifetime-unknown": "请用 --context 指定该上下文，并指定新的有效期，例如 --validity 8h",
        "access-outlives-ca": "请指定更短的 --validity，或先续期 CA",
        "access-too-short": "请指定更长的 --validity；m 表示分钟",
        "access-too-long": "Kubernetes 1.22 之前，请使用集群文件而不是 kubeconfig 来签发",
        "access-no-server": "请指定 --server https://HOST:PORT",
        "access-not-signed": "请确认 controller-manager 正在运行；部分托管集群不签发客户端证书",
        "access-exists": "请用 --out 指定新文件",
      },
    },
    "kubeconfig-test-failed": {
      meaning: "刷新后的 kubeconfig 无法使用，因此未写入。",
      message: (p) => `无法用刷新后的上下文 ${p.context} 连接 ${p.server}：${p.reason}；未做任何改动`,
      actions: {
        "access-set-server": "如果端点已变更，请改用节点所用的服务器地址，然后重新刷新",
        "access-check-server":
          "请确认该服务器正在运行、属于此集群且可从本机访问，或用 --context 选择其他上下文",
      },
    },
  },
};
