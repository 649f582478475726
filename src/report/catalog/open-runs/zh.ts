// Chinese: findings about unfinished runs and rotations.
import type { FindingParams } from "../../../core/model/checks/finding.ts";
import { formatDateIso as date } from "../../time.ts";
import { errors } from "../errors/zh.ts";
import { saidError } from "../message-parts.ts";
import { mib } from "../phrases/en.ts";
import type { Translation } from "../topic.ts";
import type { openRunsWords as englishWords } from "./en.ts";

/** Names a run for use before Chinese text, with no space after a closing parenthesis. */
function named(params: FindingParams["run-unfinished"], node: string): string {
  const text = nameOf(params, node);
  return text.endsWith("）") ? text : `${text} `;
}

function nameOf({ run, own, cluster }: FindingParams["run-unfinished"], node: string): string {
  if (cluster) {
    const { name, user, host, startedAt } = cluster;
    return `集群 ${name} 的运行 ${run}（${user} 于 ${date(startedAt)} 在 ${host} 上开始）`;
  }
  return own === undefined ? `运行 ${run}` : `${node} 自身（不属于集群）的运行 ${run}`;
}

function holderOf({ what, holder, host, pid, sinceAt }: FindingParams["run-locked"]): string {
  return `${holder} 在 ${host} 上执行 ${what}（pid ${pid}），始于 ${date(sinceAt)}`;
}

function halfDone({ isRepair }: { readonly isRepair?: true }): string {
  return isRepair ? "修复尚未完成，可能仍有 Webhook 处于暂停状态" : "可能只替换了部分文件";
}

export const openRunsWords: Translation<typeof englishWords> = {
  findings: {
    "run-unfinished": {
      meaning: "有一次运行中断或失败，尚未结束。",
      message: ({ params, node }) =>
        params.hasStuckWorkers
          ? `${named(params, node)}尚未结束：继续运行后，在工作节点上失败`
          : `${named(params, node)}已中断${params.isUntouched ? "，尚未改动任何文件" : `：${halfDone(params)}`}`,
      actions: {
        "recreate-cluster-file": (p) =>
          `仅当发起该运行的 ${p.host} 或其集群文件已丢失时，才需要在任一控制平面节点上重新生成集群文件（name: ${p.name}），再用新文件执行下面的命令：节点上有操作日志的副本，可据此继续该运行或将其标记为已结束`,
      },
    },
    "run-locked": {
      meaning: "未结束的运行持有锁，且可能仍在执行。",
      message: ({ params, node }) =>
        ({
          alive: `${named(params, node)}正在进行：${holderOf(params)}`,
          heard: `${named(params, node)}仍持有锁，应该还在进行：${holderOf(params)}，最近一次活动于 ${date(params.heardAt)}`,
          silent: `${named(params, node)}尚未结束，可能已中断：它的锁仍被持有（${holderOf(params)}），而 ${date(params.heardAt)} 之后没有任何活动`,
        })[params.life],
      actions: {
        "if-holder-failed": (p) =>
          `仅当 ${p.host} 已故障时，接管其运行：参见 docs/zh/guides/resume-and-roll-back.md 中的“在另一台机器上继续”`,
        "finish-abandoned-run": "仅当持有锁的进程已不存在时，完成该运行",
        "roll-back-abandoned-run": "或者，仅当持有锁的进程已不存在时，回滚该运行",
      },
    },
    "old-runs-large": {
      meaning: "旧运行的 etcd 备份超过了所在磁盘可用空间的十分之一。",
      message: ({ params: { path, bytes, freeBytes } }) =>
        `旧运行的 etcd 备份在 ${path} 中占用 ${mib(bytes)}，该磁盘的可用空间为 ${mib(freeBytes)}`,
      actions: { "prune-large-runs": "如果不再需要回滚旧的运行，可将其删除；最新的 etcd 备份会保留" },
    },
    "runs-unreadable": {
      meaning: "无法读取运行记录，可能遗漏中断的运行。",
      message: ({ params: { error } }) =>
        `无法读取运行记录，因此无法判断是否有中断的运行：${saidError(error, errors)}`,
    },
    "journal-unreadable": {
      meaning: "某次运行的操作日志无法读取或已损坏。",
      message: ({ params, node }) =>
        `无法确定${named(params, node)}所做的更改：${saidError(params.error, errors)}` +
        (params.isEnded ? "；其他节点上的记录表明该运行已结束" : ""),
      actions: {
        "set-journal-aside":
          "此前运行的操作日志无法读取时，不能开始新的运行。请检查并修复该运行改动过的文件，然后移走该运行的目录",
      },
    },
    "rotation-change-missing": {
      meaning: "证书文件或清单缺少当前密钥轮换所需的更改，通常是因为它由 kubeadm 写入。",
      message: ({ params: { key, change }, path }) =>
        change === "chain"
          ? `${path} 缺少当前 ${key} 轮换的交叉签名证书，只信任旧 CA 的对端会拒绝它；kubeadm 不会写入该证书`
          : `${path} 让 kube-controller-manager 使用当前 ${key} 轮换的 CA 证书包签名，它会在成为领导者时退出；kubeadm 会生成这样的清单`,
      actions: {
        "restore-rotation-changes": "在该节点上重新应用轮换所需的更改",
      },
    },
    "rotation-open": {
      meaning: "CA 私钥或服务账号密钥的轮换尚未结束。",
      message: ({ params: { keys, startedAt } }) =>
        startedAt === null
          ? "密钥轮换尚未结束，且其记录文件已损坏"
          : `${keys.join("、")} 的密钥轮换始于 ${date(startedAt)}，尚未结束`,
    },
  },
  actions: {
    "log-in": (p) => `以 root 身份登录 ${p.node}`,
  },
};
