// Chinese: refusals about clocks, nodes and processes that are not ready for a run.
import { type Refusal, refusedNames } from "../../../core/model/plan/refusal.ts";
import { formatDateIso } from "../../time.ts";
import { errors } from "../errors/zh.ts";
import { saidError } from "../message-parts.ts";
import type { Translation } from "../topic.ts";
import type { Worded } from "../types.ts";
import type { preconditionsWords as englishWords } from "./en.ts";

const names = (refusal: Worded<Refusal>): string => refusedNames(refusal).join(", ");

function notStartable({ because: why, budget }: Refusal<"process-not-startable">): string {
  if (why === "budget") return `Pod 干扰预算 ${budget?.name ?? ""} 始终不允许重启它的 Pod`;
  if (why === "unit-masked") return "它的 systemd 单元被屏蔽（masked），停止后无法再启动";
  if (why === "paused") return "它的工作负载已暂停发布（paused），Pod 会一直使用启动时读取的证书";
  if (why === "forbidden") return "API 不允许当前用户重启它的工作负载（缺少 patch 权限）";
  if (why === "pods-forbidden")
    return "滚动更新会丢失 etcd 数据或遗漏 Pod，而 API 不允许当前用户逐个重启 Pod";
  if (why === "data-in-container") return "未找到其数据目录所在的存储卷，重启会导致数据丢失；请勿重启";
  if (why === "ambiguous") return "有多个同名进程在 Pod 之外运行，无法确定哪个属于本节点";
  if (why === "launch-unreadable")
    return "没有 systemd 单元负责启动它，也无法读取其启动命令：一旦停止就无法恢复";
  return "它未在运行，没有 systemd 单元负责启动它，启动命令也未知";
}

export const preconditionsWords: Translation<typeof englishWords> = {
  refusals: {
    "process-not-startable": {
      meaning: "无法安全地重启加载该证书的进程。",
      message: notStartable,
      actions: {
        "relax-budget": "请允许一个 Pod 不可用，然后重新执行，完成后恢复该预算",
        "resume-rollout": "请恢复该工作负载已暂停的滚动更新，然后重新执行",
        "allow-workload-patch":
          "请使用有权重启该工作负载的上下文（--context），或申请对其命名空间中 Deployment、StatefulSet 和 DaemonSet 的 patch 权限",
        "allow-pod-restart":
          "请使用有权 patch 和删除控制平面所在命名空间中 Pod 的上下文（--context）；如果 Perennial 以 Job 方式运行，请重新生成并应用其清单",
        "move-etcd-data": "请为 etcd 做快照并恢复到持久卷上，然后重新执行本命令",
        "name-start-command": (p) =>
          `请加上 ${p.option}（以及 .stop=、.status=）指定进程的启动方式后重新执行；见 docs/zh/guides/recover.md`,
        "unmask-unit": "或取消屏蔽该 systemd 单元，然后重新执行",
        "start-yourself": "或以 root 身份自行启动该进程，然后重新执行",
        "renew-files-only": "或只为文件续期，由你自行重启进程",
      },
    },
    "clock-behind-file": {
      meaning: "节点的时钟早于证书的生效时间、文件的修改时间或运行的最后一条操作日志。",
      message: (r) => `时钟偏慢：${r.address} 写于 ${formatDateIso(r.at)}，晚于当前时间`,
    },
    "clock-behind-run": {
      meaning: "节点的时钟早于证书的生效时间、文件的修改时间或运行的最后一条操作日志。",
      message: (r) => `时钟偏慢：运行 ${r.run} 的操作日志最后写于 ${formatDateIso(r.at)}，晚于当前时间`,
    },
    "clock-behind-certificate": {
      meaning: "节点的时钟早于证书的生效时间、文件的修改时间或运行的最后一条操作日志。",
      message: (r) => `时钟偏慢，或签发 ${r.address} 时时钟偏快：它从 ${formatDateIso(r.at)} 才生效`,
    },
    "clock-differs": {
      meaning: "节点时钟与另一台服务器报告的时间不一致。",
      message: (r) =>
        `本节点与 ${r.url} 的时钟不一致：对方报告的时间是 ${formatDateIso(r.at)}；其中一个时钟不准`,
    },
    "snapshot-impossible": {
      meaning: "没有可用的客户端证书，也没有可签发证书的 CA 私钥，无法创建 etcd 快照。",
      message: (r) =>
        `etcd 正在运行，但无法创建快照：其 CA 私钥不在本节点（${r.address}），磁盘上的 etcd 客户端证书${r.clientExpiredAt === null ? "无法使用" : `已于 ${formatDateIso(r.clientExpiredAt)} 过期`}`,
      actions: {
        "stop-etcd":
          "或在 etcd 所在节点上停止 etcd，然后重新执行本命令；Perennial 会复制 etcd 的数据文件作为备份，并再次启动 etcd",
        "sign-snapshot-client":
          "请让外部 CA 一并签发 etcd 客户端证书（创建快照时需要）；之后再执行本命令，处理其他 CA 签发的证书",
      },
    },
    "outage-not-accepted": {
      meaning: "重启会使 etcd 失去法定人数，且未指定 `--accept-outage`。",
      message: (r) =>
        `重启 ${names(r)} 会使 etcd 失去法定人数（需要 ${r.needed} / ${r.voters} 个投票成员），期间 API 不可用`,
      actions: {
        "accept-outage": (p) => `如果现在可以接受 API 暂时不可用，请加上 ${p.option} 重新执行`,
      },
    },
    "node-unreachable": {
      meaning: "无法连接集群中的某个节点。",
      message: (r) => {
        const { reason, error } = r;
        const cause = error === undefined ? reason : saidError(error, errors);
        if (error?.code === "not-kubeadm") return `${names(r)}：${cause}`;
        // This error names the node itself.
        return error?.code === "host-unreachable" ||
          error?.code === "ssh-missing" ||
          (r.nodes.length > 1 && error && "host" in error.params)
          ? cause
          : `无法连接 ${names(r)}：${cause}`;
      },
      actions: {
        "skip-unreachable": (p) =>
          `请恢复与该节点的连接；或加上 ${p.option}，跳过该节点，之后再为它续期；使用该选项时不会停止健康的 etcd 成员`,
        "reach-node-first": "请先恢复与不可达节点的连接",
      },
    },
    "not-observed": {
      meaning: "无法检查计划所依赖的进程、端点、文件或 API 资源。",
      message: (r) => `无法检查 ${names(r)}，因此无法生成安全的计划：${r.reason}`,
      actions: {
        "accept-hung": (p) =>
          `仅当这些进程确实已挂起时，才加上 ${p.option} 将其视为已停止；运行期间 API 可能不可用`,
        "check-runtime-running": "检查容器运行时是否在运行；如未运行，请启动它",
        "repeat-check": "请排除上述原因（节点或网络过载时请稍候），然后重新执行同一命令",
      },
    },
    "quorum-out-of-reach": {
      meaning: "可连接的 etcd 节点太少，无法恢复法定人数。",
      message: (r) =>
        `etcd 需要 ${r.needed} / ${r.voters} 个成员才有法定人数，而 ${names(r)} 无法连接：只续期 ${r.coveredNodes.join(", ")} 无法使其恢复`,
      actions: {
        "reach-enough-members": (p) =>
          `请让 ${p.nodes} 中足够多的节点恢复连接以达到 etcd 的法定人数，然后重新执行同一命令`,
        "accept-outage-if-valid": (p) => `仅当不可达节点上的 etcd 正以有效证书运行时，才加上 ${p.option}`,
      },
    },
    "members-missing": {
      meaning: "etcd 达到法定人数所需的成员不在计划中，且已停止或证书已过期。",
      message: (r) =>
        `etcd 需要 ${r.needed} / ${r.voters} 个成员才有法定人数，而本计划只包含 ${r.coveredNodes.join(", ")}；以下成员已停止或证书已过期：${names(r)}`,
      actions: {
        "accept-missing-members": (p) =>
          `仅当计划之外的 etcd 成员正在同时修复或已离开集群时，才加上 ${p.option} 重新执行`,
        "add-nodes": (p) =>
          `请把这些节点加入集群文件（已列出的节点，请恢复其 etcd 的清单或 unit），然后重新执行同一命令：${p.nodes}`,
      },
    },
    "manifest-missing": {
      meaning: "缺少 API 服务器所依赖的静态 Pod 清单。",
      message: (r) =>
        `${names(r)} 上没有 ${r.path}，常见位置也都找不到：没有 ${r.component}，该节点的 API 服务器无法恢复`,
      actions: {
        "install-manifest": (p) => `把清单复制到 ${p.path}，然后重新执行同一命令`,
      },
    },
    "shared-file-wrong": {
      meaning: "各节点必须一致的文件在某个节点上缺失、已损坏或不同。",
      message: (r) =>
        `${names(r)} 上的 ${r.path} 缺失、已损坏，或与集群其余节点使用的不同；请在重启任何进程之前修复它`,
      actions: {
        "show-repair": "显示从其他节点复制正确文件的命令",
      },
    },
    "api-server-stranded": {
      meaning:
        "某个 API 服务器在续期后必须重启才能连接 etcd，但它的某个文件已损坏。它会接受客户端连接，却无法提供服务。",
      message: (r) =>
        `${names(r)} 上的 kube-apiserver 无法重启，因为 ${r.path} 或其私钥已损坏。不重启就无法连接 etcd，连接到它的 kubelet 会一直等待`,
      actions: {
        "stop-api-server": "如果暂时无法修复该文件，请停止这个 API 服务器，然后重新续期",
        "show-file-repair": "显示修复该文件的方法",
      },
    },
    "other-node": {
      meaning: "已签发的证书属于另一个节点。",
      message: (r) => `${names(r)} 属于另一节点（${r.node}）；含节点名称的证书须在该节点上生成`,
      actions: {
        "run-on-its-node": "请在证书所属的节点上执行；切勿在节点之间复制节点专用的证书",
      },
    },
    "platform-too-old": {
      meaning: "不支持 1.2.5 之前的 TKEStack 版本。",
      message: (r) =>
        r.version === null
          ? `${r.path ?? ""} 由 1.2.5 之前的 TKEStack 写出：其证书保存方式未知，Perennial 不会修改它`
          : `TKEStack ${r.version} 早于 1.2.5：其证书保存方式未知，Perennial 不会修改它`,
    },
    "platform-not-here": {
      meaning: "节点上没有 profile 所描述的平台的文件。",
      message: () =>
        "本节点上未找到 TKEStack 的文件：集群是导入的，或不是 TKEStack 集群；Perennial 不会修改它",
    },
  },
  actions: {
    "read-clock": "请把本节点的时间与准确的时钟及其他节点核对",
    "set-clock": "如果时间不对，请先校准再续期",
    "synchronize-clock": "或者，如果能连接时间服务器，请同步时钟",
    "step-clock": "或者，如果本节点运行 chrony，请用 chrony 校准时钟",
    "accept-clock": (p) =>
      `仅当时钟确实准确时，才加上 ${p.option} 重新执行。文件从其他主机复制而来，或时钟曾经偏快时，文件的时间可能晚于当前时间`,
  },
};
