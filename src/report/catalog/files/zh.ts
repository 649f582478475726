// Chinese: findings about missing, damaged and exposed files.
import { listDistinct } from "../phrases/zh.ts";
import type { Translation } from "../topic.ts";
import type { filesWords as englishWords } from "./en.ts";

export const filesWords: Translation<typeof englishWords> = {
  findings: {
    "certificate-missing": {
      meaning: "证书、密钥或 kubeconfig 不存在。",
      message: ({ path, params }) =>
        `证书文件 ${path} 不存在${params.volatileDirectory === undefined ? "" : `；${params.volatileDirectory} 会在开机时被清空`}`,
      actions: {
        "persist-cert-dir": (p) =>
          `先把 kubelet 的 --cert-dir 设为持久目录（如 /var/lib/kubelet/pki），并执行 systemctl daemon-reload。它的 kubeconfig 也不能引用 ${p.directory} 下的文件，否则下次重启节点时会再次丢失`,
      },
      many: (views) => `${views.length} 个证书文件不存在`,
    },
    "key-missing": {
      meaning: "证书、密钥或 kubeconfig 不存在。",
      message: ({ params, name }) =>
        name === "sa"
          ? `服务账号密钥 ${params.path} 不存在，API 服务器下次将无法启动`
          : params.isEmbedded
            ? `${params.path} 中没有私钥，对应的证书无法使用`
            : `私钥 ${params.path} 不存在，对应的证书无法使用`,
      many: (views) => `${views.length} 个私钥不存在，对应的证书无法使用`,
    },
    "kubeconfig-missing": {
      meaning: "证书、密钥或 kubeconfig 不存在。",
      message: ({ path }) => `kubeconfig 文件 ${path} 不存在`,
      many: (views) => `${views.length} 个 kubeconfig 文件不存在`,
    },
    "authority-missing": {
      meaning: "CA 证书不存在，无法验证或续期其签发的证书。",
      message: ({ path, name }) => `CA 证书文件 ${path} 不存在，无法验证或续期由 ${name} 签发的证书`,
      actions: {
        "copy-ca": "从备份恢复，或从其他控制平面节点复制，然后重启读取该文件的进程",
      },
    },
    "object-unreadable": {
      meaning: "文件存在，但无法读取。",
      message: ({ params }) => `${params.path} 存在但无法读取：${params.reason}`,
      many: (views) =>
        views.every(({ needsRoot }) => needsRoot)
          ? `${views.length} 个文件无法读取，请用 root（sudo）执行`
          : `${views.length} 个文件存在但无法读取（${listDistinct(views.map(({ params }) => params.reason))}）`,
      actions: {
        "replace-directory": "把空目录换成空文件",
        "recreate-directory": "删除该空目录并重新生成该文件",
      },
    },
    "link-dangling": {
      meaning: "符号链接指向不存在的文件。",
      message: ({ params }) => `${params.path} 是指向 ${params.target} 的符号链接，但目标不存在`,
      actions: {
        "list-link": "查看链接及其目录",
        "repoint-link": "从备份恢复符号链接缺失的目标文件，或把链接指向最新的证书文件",
      },
    },
    "certificate-broken": {
      meaning: "无法解析证书、密钥或 kubeconfig。",
      message: ({ params }) => `${params.path} 中没有可解析的证书：${params.reason}`,
    },
    "file-truncated": {
      meaning: "文件被截断，原因可能是写入中断或磁盘已满。",
      message: ({ params }) => `${params.path} 不完整（${params.bytes} 字节）：写入中断或磁盘已满`,
      actions: {
        "copy-from-control-plane":
          "从控制平面节点复制该文件（把 OTHER 换成该节点的地址），然后重启读取该文件的程序",
        "reissue-truncated":
          "如果没有备份，就无法得知已损坏证书的主体和 CA：请按该程序的安装指南签发新证书，然后重启该程序",
        "check-space": "检查剩余空间",
      },
    },
    "key-broken": {
      meaning: "无法解析证书、密钥或 kubeconfig。",
      message: ({ params, name }) =>
        `${params.path} 中没有可解析的${name === "sa" ? "密钥" : "私钥"}：${params.reason}`,
      actions: {
        "convert-public-key":
          "该文件必须包含 PEM 格式的公钥；如果现在是 OpenSSH 公钥，可用此命令打印为该格式",
      },
    },
    "key-encrypted": {
      meaning: "私钥已加密，Kubernetes 组件无法加载。",
      message: ({ params }) => `私钥 ${params.path} 已加密（${params.format}），Kubernetes 组件都无法加载`,
    },
    "kubeconfig-broken": {
      meaning: "无法解析证书、密钥或 kubeconfig。",
      message: ({ params }) => `无法解析 kubeconfig 文件 ${params.path}：${params.reason}`,
    },
    "manifest-broken": {
      meaning: "无法解析 kubelet 配置或静态 Pod 清单，因此假定使用默认的证书路径。",
      message: ({ params }) =>
        `无法解析静态 Pod 清单 ${params.path}：${params.reason}；其证书路径按 kubeadm 默认值处理`,
    },
    "kubelet-config-broken": {
      meaning: "无法解析 kubelet 配置或静态 Pod 清单，因此假定使用默认的证书路径。",
      message: ({ params }) =>
        `无法解析 kubelet 配置 ${params.path}：${params.reason}；其证书路径按默认值处理`,
      actions: {
        "correct-kubelet-config": (p) =>
          `请修正 ${p.path}，或从备份、同类节点恢复；配置无效时 kubelet 无法启动，并会在日志中记录原因`,
      },
    },
    "mode-too-open": {
      meaning: "文件权限过宽。",
      message: ({ params }) =>
        `${params.path} 的权限为 ${params.mode}，应为 ${params.atMost} 或更严格；其他用户可以读取其内容`,
      many: (views) => `${views.length} 个文件可被 root 以外的用户读取`,
    },
    "owner-unexpected": {
      meaning: "文件的属主不是 root。",
      message: ({ params }) => `${params.path} 属于 uid ${params.uid}、gid ${params.gid}，而不是 root`,
      many: (views) =>
        `${views.length} 个文件的属主不是 root（当前属主：${listDistinct(views.map(({ params }) => `uid ${params.uid}，gid ${params.gid}`))}）`,
      actions: {
        "find-owner": "查明该文件的属主是哪个用户",
        "change-owner": "如果没有进程需要以该用户身份访问此文件，请把属主改为 root",
      },
    },
    "link-leaves-tree": {
      meaning: "符号链接指向受管目录之外，因此不会写入该文件。",
      message: ({ params }) =>
        `${params.path} 指向 Perennial 可修改的目录之外的 ${params.target}，Perennial 不会修改链接目标`,
      many: (views) => `${views.length} 个文件经符号链接指向 Perennial 可修改的目录之外`,
      actions: {
        "allow-link-later": (p) => `如果这是有意设置的，续期时请加上 ${p.option}`,
        "renew-through-link": "如果该符号链接是有意设置的，请允许 Perennial 修改其目标",
      },
    },
    "left-over-temporary": {
      meaning: "中断的运行遗留了临时文件，其中可能含有私钥。",
      message: ({ params }) => `${params.path} 是进行中或已中断的运行的临时文件，其中可能有私钥`,
      many: (views) => `${views.length} 个文件是进行中或已中断的运行的临时文件，其中可能有私钥`,
      actions: {
        "find-run-of-leftovers": "查看是否有未结束的运行；resume 或 rollback 会删除该运行的临时文件",
        "remove-leftovers": "如果没有未结束的运行，删除临时文件",
      },
    },
    "name-not-utf8": {
      meaning: "文件名不是有效的 UTF-8，因此不会读写该文件。",
      message: ({ params }) =>
        `文件名 ${params.path} 不是 UTF-8（相应字节以 \\xNN 表示），该文件未被读取，也不会被写入`,
      actions: {
        "rename-file":
          "请把文件名改为 ASCII 字符（可用 mv -i 加 *.crt 之类的通配符选中它）；查看文件名的字节",
      },
    },
    "key-in-clear": {
      meaning: "私钥以明文存储在 ConfigMap 或数据库中。",
      message: ({ params }) =>
        `${params.path} 中的私钥以明文保存在${params.store === "configmap" ? " ConfigMap 中，能查看该命名空间的人都能读取" : "数据库及其每份备份中"}`,
      actions: {
        "restrict-config-maps":
          "如果应用支持，请把私钥移到 Secret 中；在此之前请限制该命名空间中 ConfigMap 的读取权限",
        "restrict-table": "请限制存放私钥的数据库表及数据库备份的读取权限",
      },
    },
  },
  actions: {
    recreate: "重新生成该文件（如有旧副本，沿用其主体和 SAN）",
    "copy-service-account-keys":
      "或从其他控制平面节点复制 sa.key 和 sa.pub；切勿手动生成新的服务账号密钥对：所有服务账号令牌都会失效",
    "regenerate-kubelet-serving": "移走损坏的文件并重启 kubelet，它会生成或申请新的服务端证书",
  },
};
