// Chinese: the notices of a plan.
import type { Correction } from "../../../core/model/plan/certificate-step.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import { flags } from "../../flags.ts";
import { formatDayIso } from "../../time.ts";
import { platformNames } from "../message-parts.ts";
import type { Translation } from "../topic.ts";
import type { MessagesOf } from "../types.ts";
import {
  type correctionNotices as english,
  type leftBehind as englishLeftBehind,
  nameOf,
  type noticesWords as englishWords,
} from "./en.ts";

const regenerated: Readonly<Record<NonNullable<Correction["anew"]>, string>> = {
  "old-version": "改为 X.509 第 3 版，并带上其角色应有的扩展；旧证书版本过低，没有扩展",
  "extension-twice": "重新生成扩展；旧证书中有一项重复",
  "was-authority": "改为叶子证书；旧的是 CA 证书",
};

function changes({ subject, addedUsages = [], ...rest }: Correction): readonly string[] {
  const { withoutSans = [], isNamedByFlags, isRecoded } = rest;
  return [
    ...(subject === undefined ? [] : [`主体从 ${subject.from} 改为 ${nameOf(subject)}`]),
    ...(addedUsages.length === 0 ? [] : [`补上旧证书缺少的用途 ${addedUsages.join("、")}`]),
    ...(rest.anew === undefined ? [] : [regenerated[rest.anew]]),
    ...(withoutSans.length === 0
      ? []
      : [`移除属于其他主机的 SAN：${withoutSans.map(({ value }) => value).join("、")}`]),
    ...(isNamedByFlags === true ? ["SAN 来自启动参数与 kubeconfig，请与负载均衡的地址逐一核对"] : []),
    ...(isRecoded === true ? ["去掉旧证书编码中会被新版本拒绝的部分"] : []),
  ];
}

export const correctionNotices: typeof english = {
  corrected: (n) => `${n.slot} 有变化：${changes(n.correction).join("；")}`,
  "ends-earlier": (n) =>
    `以下证书的到期日会提前，从 ${formatDayIso(n.notAfter)} 变为 ${formatDayIso(n.newNotAfter)}：${n.slots.join("、")}；需要更长的有效期请加 ${flags.validity}`,
  "copies-elsewhere": (n) =>
    `以下位置可能存有这些证书的副本，本次运行不会更新，之后请自行检查：${n.places.join("、")}`,
  "manifests-copied": (n) =>
    `${n.node} 的 kubelet 可能会启动旧的清单副本而不是原清单：请在重启任何组件之前把副本移出清单目录`,
  "signing-bundle": (n) =>
    `kube-controller-manager 重启后将无法启动：它用 ${n.flag} 签发证书，该文件含多个证书，而它只接受一个`,
};

export const leftBehind: typeof englishLeftBehind = {
  "hard-links-left": (n) =>
    `${n.node} 上的 ${n.path} 另有 ${n.others} 个硬链接，它们会保留旧内容。续期后请用新文件覆盖其中仍在使用的文件`,
  "hard-links-split": (n) =>
    `续期会使 ${n.node} 上的硬链接 ${n.paths.join("、")} 成为独立的文件。每个文件都会续期，此后修改其中一个不再影响其他文件`,
  "pod-restart-needed": (n) =>
    `${n.node} 上 Pod ${n.namespace}/${n.pod} 的容器 ${n.container} 在手动重启之前会继续使用旧证书`,
  "unit-failed": (n) => `${n.node} 上的 ${n.unit} 处于失败状态，本次运行不会启动它`,
  "plugin-copies-left": (n) =>
    `在网络插件的 Pod 重启之前，${n.slots.join("、")} 中仍是旧的 CA 证书。如果插件从 Secret 获取 CA，请先更新该 Secret`,
  "readers-unknown": (n) => `未找到读取 ${n.slots.join("、")} 的进程。续期后请重启使用这些证书的 Pod 或服务`,
};

export const platformNotices: Pick<MessagesOf<Notice>, "platform-renews" | "token-kubeconfig-left"> = {
  "platform-renews": (n) =>
    `${platformNames[n.platform]} 自身也会续期（EnsureRenewCerts，到期前 30 天起，通过 SSH 执行 kubeadm），并在${n.cluster === null ? "集群" : `集群 ${n.cluster} `}更新时保存凭据：完成之前请勿更新、扩缩容或升级该集群`,
  "token-kubeconfig-left": (n) =>
    `${n.paths.join("、")}：${platformNames[n.platform]} 基于令牌的 kubeconfig，不会被修改；不要用 admin.conf 覆盖`,
};

export const noticesWords: Translation<typeof englishWords> = {
  actions: {
    "split-signing-bundle": "请在 kube-controller-manager 重启之前，让其签名参数指向只含签名 CA 证书的文件",
    "keep-lifetime": (p) => `若要保持当前有效期，请加上 ${p.option}`,
    "longest-lifetime": (p) => `若要使用 CA 允许的最长有效期，请加上 ${p.option}`,
    "keep-setting": (p) => `如需保持发行版的有效期设置不变，请加上 ${p.option}`,
    "shorten-ca-validity": (p) => `如需把 CA 有效期设为十年，请加上 ${p.option}`,
    "override-start-command": (p) => `如需改用其他命令启动该进程，请加上 ${p.option}`,
    "check-nodes-soon":
      "请在 kube-controller-manager 启动后五分钟内（即它开始驱逐 Pod 之前），用有效的 kubeconfig 确认各节点已就绪",
    "copy-key-pair": (p) => `请从其他控制平面节点或备份复制密钥对 ${p.name}`,
    "use-old-key": "从本节点上的旧副本恢复该密钥",
    "bind-kubelet-client":
      "如果续期后读取 Pod 日志返回 Forbidden，请为 API 服务器的 kubelet 客户端创建 ClusterRoleBinding",
    "stop-pod-container": "续期后停止该容器，kubelet 会按 Pod 的 restartPolicy 重启它",
    "find-hard-links": "列出该文件的其他硬链接（若文件位于其他文件系统，请把搜索路径改为其挂载点）",
  },
};
