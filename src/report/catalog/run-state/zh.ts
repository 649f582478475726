// Chinese: errors about locks, plans, journals and the state directory.
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { PlanDifference } from "../../../core/model/faults.ts";
import { formatDateIso } from "../../time.ts";
import { staleFiles } from "../message-parts.ts";
import { kib, mib } from "../phrases/en.ts";
import { lifetimes } from "../phrases/zh.ts";
import { runs } from "../runs/zh.ts";
import type { Translation } from "../topic.ts";
import type { StateFaultWords } from "../types.ts";
import { type Causes, detailOf, type Refusal, type runStateWords as englishWords } from "./en.ts";

function reissueRefusedZh(refusal: Refusal): string {
  const detail = detailOf(refusal);
  const causes: Causes = {
    "no-node": "需要一个正在运行且有 admin.conf 的控制平面节点，并且不能使用 --copies none",
    "by-hand": "脚本和操作手册无法修改 Secret",
    unread: detail,
    "not-signed": "其中没有由这些节点的 CA 签发的证书",
    "not-secret": "该对象不是 Secret",
    immutable: "该 Secret 不可变",
    "no-key": "其中没有该证书的未加密私钥",
    intermediate: "其中的证书是中间 CA",
    managed: `该 Secret 由 ${detail} 管理，更改会被还原`,
    operator: `该 Secret 由控制器 ${detail} 写入`,
    "no-ca-key": `已读取的节点都没有 CA ${detail} 的私钥`,
    "ca-expiring": `CA ${detail} 即将或已经过期`,
    "outlives-ca": `CA ${detail} 会在 --validity 结束之前过期`,
  };
  return `无法重新签发 ${formatObjectName(refusal.object)}：${causes[refusal.why]}`;
}

function whose({ cluster, node, user, host, startedAt }: ErrorParams["run-unfinished-elsewhere"]): string {
  const on = node === "" ? "" : `（${node} 上）`;
  const of = cluster === "" ? `单节点运行${on}` : `集群 ${cluster} 的运行${on}`;
  return `${of}，由 ${user}@${host} 于 ${formatDateIso(startedAt)} 开始`;
}

const whats = {
  bytes: "内容",
  mode: "权限",
  owner: "属主",
  link: "链接",
  presence: "存在与否",
} as const;

const kept = { run: "备份、操作日志与暂存文件", lock: "锁", backup: "该节点的备份" } as const;

const stale = {
  change: ({ what, planned, found }: PlanDifference) =>
    what === "bytes" ? "内容不同" : `${whats[what]}原为 ${planned || "无"}，现为 ${found || "无"}`,
  separator: "，",
  colon: "：",
  lead: "",
  more: (count: number) => `另有 ${count} 个`,
};

/** `not-opened` does not imply that the directory itself is at fault. */
const stateFaults = {
  "not-opened": (path, reason) => `状态目录 ${path} 无法打开：${reason}`,
  "of-root": (path) => `状态目录 ${path} 属于 root，而当前用户不是 root`,
  "in-use": unsafeState,
  unsafe: unsafeState,
} satisfies StateFaultWords;

function unsafeState(path: string, reason: string): string {
  return `状态目录 ${path} 不适合存放私钥：${reason}`;
}

export const runStateWords: Translation<typeof englishWords> = {
  errors: {
    locked: {
      meaning: "锁被另一次运行持有。",
      message: (p) =>
        p.pid === 0
          ? `${p.holder} 自 ${formatDateIso(p.sinceAt)} 起正在${p.node === undefined ? "本节点" : ` ${p.node} `}上手动续期证书（${p.what}），并持有锁 ${p.path}`
          : `${p.node === undefined ? "" : `${p.node} 上的`}锁 ${p.path} 被另一次运行占用：${p.holder} 自 ${formatDateIso(p.sinceAt)} 起在 ${p.host} 上执行 ${p.what}（pid ${p.pid}），${p.alive ? "仍在进行" : "无法从本机确认该进程的状态"}`,
      actions: {
        "await-pod": "请等待持有锁的 Pod 结束；查看其日志",
        "delete-locking-pod": "如果持有锁的 Pod 卡住了，请删除该 Pod；Job 会启动新的 Pod 继续该运行",
        "await-runbook": (p) => `${p.holder} 正在按操作手册手动续期：请等待手册的最后一步释放锁，或联系对方`,
        "break-runbook-lock": (p) => `如果持有锁的手动续期已被放弃，请加上 ${p.option} 重新执行`,
        "break-dead-lock": (p) => `如果持有锁的进程已不存在，请加上 ${p.option} 重新执行`,
        "kill-and-resume": "如果持有锁的进程卡住了，请终止该进程（kill），然后继续被中断的运行",
        "resume-with-live-lock": (p) =>
          `仅当持有锁的进程无法终止时，为 resume 加上 ${p.option}；该进程会在下一次写入时停止`,
        "break-live-lock": (p) =>
          `仅当无法终止持有锁的进程时，才加上 ${p.option} 重新执行；该进程会在下一次写入时停止`,
      },
    },
    "lock-lost": {
      meaning: "锁被另一次运行接管，本次运行已停止。",
      message: (p) => `锁 ${p.path} 已被另一次运行接管（令牌 ${p.token}，现为 ${p.found}），本次已停止`,
      actions: {
        "list-both-runs": "请等待接管了锁的运行结束；列出这两次运行",
      },
    },
    "plan-stale": {
      meaning: "计划所依赖的对象在计划生成后发生了变化。",
      message: (p) => `计划已过时：${staleFiles(p.differences, stale)}`,
    },
    "plan-done": {
      meaning: "该计划已由先前的运行执行。",
      message: (p) => `运行 ${p.run} 已执行过这份计划；本次未做任何改动`,
      actions: {
        "plan-next-renewal": "若要再次续期，请重新生成计划",
      },
    },
    "plan-invalid": {
      meaning: "该文件不是可执行的计划。",
      message: (p) => `${p.path} 不是可执行的计划：${p.reason}`,
    },
    "reissue-refused": {
      meaning: "无法重新签发指定 Secret 中的证书。",
      message: reissueRefusedZh,
    },
    "lifetime-too-short": {
      meaning: "新证书一经签发就需要续期。",
      message: lifetimes.tooShort,
      actions: {
        "use-one-year": (p) => `如需一年的有效期，请使用 ${p.setting}`,
        "override-lifetime": (p) => `如需在单次续期中覆盖 kubeadm 的设置，请加上 ${p.option}`,
        "shorten-threshold": (p) =>
          `如果确实需要这么短的有效期，请缩短续期阈值：续期时加上 ${p.option}，或在集群文件的 renewalPolicy 中设置 ${p.setting}`,
      },
    },
    "unattended-refused": {
      meaning: "无人值守的续期需要运维人员确认，或缺少集群文件。",
      message: (p) =>
        `拒绝在无人值守时续期：${
          {
            clock: "时钟可能超前",
            outage: "etcd 没有或将失去法定人数",
            ca: "计划会更改 CA",
            "inferred-names": "计划会用推断的名称重建证书",
            manifest: "计划会启动一个清单已被移走（可能是有意为之）的静态 Pod",
            "other-nodes": "集群可能还有其他节点，但未指定集群文件",
          }[p.why]
        }`,
      actions: {
        "review-unattended-plan": "请检查计划，然后手动续期",
        "give-timer-cluster-file": "请为定时器创建集群文件，参见 docs/zh/guides/renew.md",
      },
    },
    "outside-window": {
      meaning: "当前时间不在维护窗口内。",
      message: (p) =>
        `现在是 ${formatDateIso(p.at)}，${p.at < p.fromAt ? "早于" : "晚于"}允许的维护窗口（${formatDateIso(p.fromAt)} 至 ${formatDateIso(p.toAt)}）`,
      actions: {
        "await-window": "请在维护窗口开始后重新执行",
        "approve-window": "请申请新的维护窗口",
        "resume-in-window": (p) => `本次未执行任何操作；新的维护窗口获批后，请在该窗口内继续运行 ${p.run}`,
        "roll-back-without-window": "或回滚该运行；回滚不受维护窗口限制",
      },
    },
    "clock-stepped": {
      meaning: "从运行开始到首次修改正在使用的文件之间，时钟发生了跳变。",
      message: (p) =>
        `生成证书期间，时钟被${p.byMs < 0 ? "调慢" : "调快"}了 ${Math.round(Math.abs(p.byMs) / 60_000)} 分钟`,
      actions: {
        "await-stable-clock": "请等时钟准确且稳定后重新执行",
      },
    },
    "digest-differs": {
      meaning: "计划校验值与已审批的不一致。",
      message: (p) => `计划校验值为 ${p.found}，与已审批的 ${p.approved} 不一致`,
      actions: {
        "compare-plan": "未做任何更改；请比较当前计划与已审批的计划，并为当前计划的校验值申请审批",
      },
    },
    "run-unfinished": {
      meaning: "必须先继续、回滚或关闭中断的运行，才能开始新的运行。",
      message: (p) => `运行 ${p.run} 已中断，须先继续或回滚，才能开始新的运行`,
    },
    "run-unfinished-elsewhere": {
      meaning: "节点上有一次从其他状态目录发起的运行尚未结束。",
      message: (p) => `运行 ${p.run} 尚未结束（${whose(p)}）：其暂存文件仍在节点上，不得改动`,
      actions: {
        "repeat-after-run": (p) => `继续或回滚未结束的运行之后，重新执行本命令；该运行的操作日志是 ${p.path}`,
        "repeat-after-cluster-run": (p) =>
          `继续或回滚未结束的运行之后，重新执行本命令。如果该运行已在发起它的机器上结束，resume 只会把结果记入本节点的操作日志副本：${p.path}`,
        "set-run-aside": (p) =>
          `如果 ${p.cluster} 的节点已不存在，中断的运行就无法完成；请移走该运行的目录，以便开始新的运行`,
      },
    },
    "run-unknown": {
      meaning: "该运行不存在。",
      message: (p) => (p.run === "last" ? "还没有任何运行记录" : `没有运行记录 ${p.run}`),
      actions: {
        "begin-run": "开始续期",
        "list-runs": "列出已有的运行",
        "name-state-directory": (p) => `运行记录在其他状态目录时，请加上 ${p.option}`,
        "name-cluster-file": "如果该运行是用集群文件发起的，请加上 -f FILE",
      },
    },
    "run-not-open": {
      meaning: "运行的当前状态不允许此操作。",
      message: (p) => `运行 ${p.run} 不能继续或回滚：状态为“${runs.states[p.state]}”`,
    },
    "journal-damaged": {
      meaning: "运行的操作日志已损坏。",
      message: (p) => `操作日志 ${p.path} 在第 ${p.line} 行损坏：${p.reason}`,
      actions: {
        "list-backup": "该运行对被替换文件的备份完好；需要恢复时，请用 cp -p 从备份复制",
      },
    },
    "rollback-refused": {
      meaning: "该运行写入的对象此后已被修改，因此未回滚。",
      message: (p) =>
        `运行 ${p.run} 未回滚：以下内容之后被${p.later ? "后来的运行" : "其他写入方"}改动：${p.changed.join("、")}`,
      actions: {
        "roll-back-later-first": "请先回滚晚于该运行的各次运行，从最新的开始",
        "restore-written-content":
          "请撤销这些文件后来的改动并重新回滚，或从该运行的备份中逐个复制文件；列出备份",
        "close-run": "或保留运行之后的改动，不回滚，直接把该运行标记为已关闭",
        "then-roll-back": "然后",
      },
    },
    "rollback-expired": {
      meaning: "回滚会恢复已过期的证书。",
      message: (p) => `回滚运行 ${p.run} 会恢复已过期的旧证书：${p.names.join("、")}`,
    },
    "script-unsupported": {
      meaning: "计划中有 `plan --script` 无法用 shell 脚本表达的步骤。",
      message: (p) => `plan --script 不支持计划中的以下步骤：${p.steps.join("、")}`,
      actions: {
        "renew-instead-of-script": "如需执行脚本不支持的步骤，请用相同的证书名称和选项执行 renew",
        "script-for-files": "生成只更改文件、由你自行重启的脚本",
        "script-for-others": "如仍需生成脚本，请只指定不涉及这些步骤的证书",
      },
    },
    "state-unsafe": {
      meaning: "状态目录无法打开，或不能安全地存放私钥。",
      message: ({ path, fault, reason }) => stateFaults[fault](path, reason),
      actions: {
        "use-other-state-directory": (p) =>
          `请指定一个 Perennial 专用的状态目录（${p.option}），不要修改原目录的权限`,
        "secure-state-directory": "状态目录必须属于 root、权限为 0700，且不能是链接",
        "open-as-root": "请以 root 身份执行（集群文件中的节点请设置 sudo: true）；I/O 错误请查看 dmesg",
      },
    },
    "state-full": {
      meaning: "磁盘空间或 inode 不足，无法开始运行。",
      message: (p) => {
        const place = p.node === undefined ? p.path : `${p.node} 上 ${p.path}`;
        if (p.lacks === "inodes")
          return `${place} 所在文件系统 inode 不足，未开始：${kept[p.keeps]}最多需要 ${p.needed} 个，可用 ${p.free} 个；未做任何改动`;
        const [size, purpose] = p.isForEtcd ? [mib, "备份（含 etcd 数据）"] : [kib, kept[p.keeps]];
        const reserve =
          p.reserve === undefined ? "" : `，而可用空间低于 ${size(p.reserve)} 时 kubelet 会驱逐 Pod`;
        return `${place} 所在磁盘空间不足，未开始：${purpose}最多需要 ${size(p.needed)}，可用 ${size(p.free, Math.floor)}${reserve}；未做任何改动`;
      },
      actions: {
        "prune-runs": "删除旧的运行记录及其备份",
        "move-state-directory": (p) =>
          `或把运行记录放到本节点的其他磁盘上：本命令以及之后的 resume、rollback 都要加上 ${p.option}`,
      },
    },
    interrupted: {
      meaning: "命令被信号中断。",
      message: (p) => `被 ${p.signal} 中断`,
      actions: {
        "no-node-changed": "所有节点上都未做任何更改",
      },
    },
  },
  actions: {
    "new-plan": "如需替换已保存的计划，请重新生成计划并提交审批；切勿手动编辑计划",
    "repeat-to-plan": "如果执行的不是已保存的计划，请重新执行同一条命令，它会重新生成计划",
    "no-live-file-changed": "未更改任何正在使用的文件",
    "check-current-state": "检查证书的当前状态",
  },
};
