// English: errors about locks, plans, journals and the state directory.
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { PlanDifference } from "../../../core/model/faults.ts";
import type { ReissueRefusal } from "../../../core/model/plan/reissue.ts";
import { formatDate } from "../../time.ts";
import { staleFiles } from "../message-parts.ts";
import { kib, mib, lifetimes } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";
import type { StateFaultWords, Texts, Worded } from "../types.ts";

/** Describes which cluster a run belongs to, and where it was started. */
function whose({ cluster, node, user, host, startedAt }: ErrorParams["run-unfinished-elsewhere"]): string {
  const on = node === "" ? "" : ` on ${node}`;
  const of = cluster === "" ? `of a single node${on}` : `of cluster ${cluster}${on}`;
  return `${of}, started by ${user}@${host} on ${formatDate(startedAt)},`;
}

const kept = {
  run: "the run's backup, journal and staged files",
  lock: "the lock",
  backup: "the node's backup",
} as const;

const stale = {
  change: ({ what, planned, found }: PlanDifference) =>
    what === "bytes" ? "content changed" : `${what} was ${planned || "none"}, is now ${found || "none"}`,
  separator: ", ",
  more: (count: number) => `and ${count} more`,
};

/** `not-opened` does not imply that the directory itself is at fault. */
const stateFaults = {
  "not-opened": (path, reason) => `failed to open the state directory ${path}: ${reason}`,
  "of-root": (path) => `the state directory ${path} is owned by root, and the current user is not root`,
  "in-use": unsafeState,
  unsafe: unsafeState,
} satisfies StateFaultWords;

function unsafeState(path: string, reason: string): string {
  return `the state directory ${path} is not safe for storing private keys: ${reason}`;
}

export type Refusal = Worded<ReissueRefusal>;

export type Causes = Readonly<Record<Refusal["why"], string>>;

export function detailOf(refusal: Refusal): string {
  if (refusal.why === "managed") return refusal.owner?.name ?? "Kubernetes";
  if (refusal.why === "operator") return refusal.operator;
  if (refusal.why === "unread") return refusal.reason;
  return "authority" in refusal ? refusal.authority : "";
}

function reissueRefusedEn(refusal: Refusal): string {
  const detail = detailOf(refusal);
  const causes: Causes = {
    "no-node": "this needs a running control-plane node with admin.conf, and excludes --copies none",
    "by-hand": "a script or runbook cannot change a Secret",
    unread: detail,
    "not-signed": "it holds no certificate that a CA of these nodes signed",
    "not-secret": "it is not a Secret",
    immutable: "the Secret is immutable",
    "no-key": "it does not hold the certificate's private key in unencrypted form",
    intermediate: "it holds an intermediate CA",
    managed: `${detail} manages the Secret and would revert the change`,
    operator: `the controller ${detail} writes the Secret`,
    "no-ca-key": `no node that was read has the private key of the CA ${detail}`,
    "ca-expiring": `the CA ${detail} has expired or is due for renewal`,
    "outlives-ca": `the CA ${detail} expires before the end of --validity`,
  };
  return `cannot reissue ${formatObjectName(refusal.object)}: ${causes[refusal.why]}`;
}

export const runStateWords = {
  errors: {
    locked: {
      meaning: "Another run holds the lock.",
      message: (p) =>
        p.pid === 0
          ? `${p.holder} has been renewing certificates manually on ${p.node ?? "this node"} since ${formatDate(p.sinceAt)} (${p.what}) and holds the lock ${p.path}`
          : `another run holds the lock ${p.path}${p.node === undefined ? "" : ` on ${p.node}`}: ${p.what} by ${p.holder} on ${p.host} (pid ${p.pid}) since ${formatDate(p.sinceAt)}, ${p.alive ? "still running" : "process state unknown from this host"}`,
      actions: {
        "await-pod": "wait for the pod that holds the lock to finish; to read its log",
        "delete-locking-pod":
          "if the pod that holds the lock hangs, delete it; its Job then starts another pod, which resumes the run",
        "await-runbook": (p: Texts<"holder">) =>
          `${p.holder} is renewing manually from a runbook: wait until its last step releases the lock, or contact that person`,
        "break-runbook-lock": (p: Texts<"option">) =>
          `if the manual renewal that holds the lock was abandoned, repeat the command with ${p.option}`,
        "break-dead-lock": (p: Texts<"option">) =>
          `if the process that holds the lock no longer exists, repeat the command with ${p.option}`,
        "kill-and-resume": "if the process that holds the lock hangs, kill it, then resume its run",
        "resume-with-live-lock": (p: Texts<"option">) =>
          `only if the process that holds the lock cannot be killed, add ${p.option} to resume; that process then stops at its next write`,
        "break-live-lock": (p: Texts<"option">) =>
          `only if the process that holds the lock cannot be killed, repeat the command with ${p.option}; that process then stops at its next write`,
      },
    },
    "lock-lost": {
      meaning: "The run stopped, because another run took over its lock.",
      message: (p) =>
        `the lock ${p.path} was taken over by another run (lock token ${p.token}, now ${p.found}); this run has stopped`,
      actions: {
        "list-both-runs": "wait for the run that took over the lock to finish; to list both runs",
      },
    },
    "plan-stale": {
      meaning: "Objects that the plan depends on have changed since it was created.",
      message: (p) => `the plan is stale:${staleFiles(p.differences, stale)}`,
    },
    "plan-done": {
      meaning: "An earlier run has already applied the plan.",
      message: (p) => `run ${p.run} has already applied this plan; nothing was changed`,
      actions: {
        "plan-next-renewal": "to renew again, create a new plan",
      },
    },
    "plan-invalid": {
      meaning: "The file is not a plan that can be applied.",
      message: (p) => `${p.path} is not a valid plan: ${p.reason}`,
    },
    "reissue-refused": {
      meaning: "The certificate in a named Secret cannot be reissued.",
      message: reissueRefusedEn,
    },
    "lifetime-too-short": {
      meaning: "New certificates would be due for renewal as soon as they are issued.",
      message: lifetimes.tooShort,
      actions: {
        "use-one-year": (p: Texts<"setting">) => `for a lifetime of one year, use ${p.setting}`,
        "override-lifetime": (p: Texts<"option">) =>
          `to override kubeadm's setting in one renewal, add ${p.option}`,
        "shorten-threshold": (p: Texts<"option" | "setting">) =>
          `if the short lifetime is intended, set a shorter threshold: ${p.option} for a renewal, or ${p.setting} in the cluster file's renewalPolicy`,
      },
    },
    "unattended-refused": {
      meaning: "An unattended renewal needs an operator's decision, or a cluster file.",
      message: (p) =>
        `refusing to renew unattended: ${
          {
            clock: "the clock may be ahead",
            outage: "etcd has no quorum or would lose it",
            ca: "the plan changes a CA",
            "inferred-names": "the plan recreates a certificate with inferred names",
            manifest: "the plan starts a static pod whose manifest was moved away, possibly on purpose",
            "other-nodes": "the cluster may have other nodes, and no cluster file was given",
          }[p.why]
        }`,
      actions: {
        "review-unattended-plan": "review the plan, and then renew manually",
        "give-timer-cluster-file": "create a cluster file for the timer; see docs/guides/renew.md",
      },
    },
    "outside-window": {
      meaning: "The current time is outside the maintenance window.",
      message: (p) =>
        `the current time is ${formatDate(p.at)}, ${p.at < p.fromAt ? "before" : "after"} the maintenance window from ${formatDate(p.fromAt)} to ${formatDate(p.toAt)}`,
      actions: {
        "await-window": "repeat the command when the maintenance window starts",
        "approve-window": "request approval for another maintenance window",
        "resume-in-window": (p: Texts<"run">) =>
          `nothing was changed; once a new maintenance window is approved, resume run ${p.run} in that window`,
        "roll-back-without-window": "or roll back the run, which is allowed outside the maintenance window",
      },
    },
    "clock-stepped": {
      meaning: "The clock jumped between the start of the run and its first change to a file in use.",
      message: (p) =>
        `the clock was set ${p.byMs < 0 ? "back" : "forward"} by ${Math.round(Math.abs(p.byMs) / 60_000)} minutes while the certificates were being issued`,
      actions: {
        "await-stable-clock": "repeat the command once the clock is correct and stable",
      },
    },
    "digest-differs": {
      meaning: "The plan's digest (its SHA-256 hash) differs from the approved digest.",
      message: (p) => `the plan's digest is ${p.found}, but the approved digest is ${p.approved}`,
      actions: {
        "compare-plan":
          "nothing was changed; compare the current plan with the approved plan, and request approval for the current plan's digest",
      },
    },
    "run-unfinished": {
      meaning: "An interrupted run must be resumed, rolled back or closed before another run can start.",
      message: (p) => `run ${p.run} was interrupted; resume it or roll it back before starting another`,
    },
    "run-unfinished-elsewhere": {
      meaning: "A node has an unfinished run that was started from another state directory.",
      message: (p) =>
        `run ${p.run} ${whose(p)} is not finished: the replacement files that it prepared are still on the node and must not be changed`,
      actions: {
        "repeat-after-run": (p: Texts<"path">) =>
          `after the unfinished run is resumed or rolled back, repeat this command; that run's journal is ${p.path}`,
        "repeat-after-cluster-run": (p: Texts<"path">) =>
          `after the unfinished run is resumed or rolled back, repeat this command. If that run already finished on the machine that started it, resume only records the result in this node's copy of the run's journal: ${p.path}`,
        "set-run-aside": (p: Texts<"cluster">) =>
          `if the nodes of ${p.cluster} no longer exist, the interrupted run cannot be finished; move the run's directory aside so that new runs can start`,
      },
    },
    "run-unknown": {
      meaning: "The run does not exist.",
      message: (p) => (p.run === "last" ? "there are no runs yet" : `run ${p.run} not found`),
      actions: {
        "begin-run": "to start a renewal",
        "list-runs": "see the existing runs",
        "name-state-directory": (p: Texts<"option">) =>
          `if the run is stored in another state directory, add ${p.option}`,
        "name-cluster-file": "if the run was started with a cluster file, add -f FILE",
      },
    },
    "run-not-open": {
      meaning: "The run's state does not allow the requested operation.",
      message: (p) => `run ${p.run} cannot be resumed or rolled back: its state is ${p.state}`,
    },
    "journal-damaged": {
      meaning: "The run's journal is damaged.",
      message: (p) => `the journal ${p.path} is corrupt at line ${p.line}: ${p.reason}`,
      actions: {
        "list-backup":
          "the run's backup of the replaced files is intact; to restore a file, copy it from the backup with cp -p",
      },
    },
    "rollback-refused": {
      meaning:
        "The run was not rolled back, because files or other objects have changed since the run wrote them.",
      message: (p) =>
        `run ${p.run} was not rolled back, because ${p.later ? "later runs have" : "another process or user has"} changed these objects: ${p.changed.join(", ")}`,
      actions: {
        "roll-back-later-first": "first roll back the runs that came after this run, newest first",
        "restore-written-content":
          "undo the later changes to these files and repeat the rollback, or copy individual files from the run's backup; to list the backup",
        "close-run":
          "or keep the changes made after the run, and mark the run as closed without rolling it back",
        "then-roll-back": "then",
      },
    },
    "rollback-expired": {
      meaning: "The rollback would restore expired certificates.",
      message: (p) => `rolling back run ${p.run} would restore expired certificates: ${p.names.join(", ")}`,
    },
    "script-unsupported": {
      meaning: "The plan has steps that `plan --script` cannot express in a shell script.",
      message: (p) => `plan --script does not support these steps of the plan: ${p.steps.join(", ")}`,
      actions: {
        "renew-instead-of-script":
          "to perform the steps that a script does not support, run renew with the same certificate names and options",
        "script-for-files":
          "to generate a script that only replaces the files (you restart the processes yourself)",
        "script-for-others":
          "to generate a script anyway, name only the certificates that do not need the unsupported steps",
      },
    },
    "state-unsafe": {
      meaning: "The state directory cannot be opened, or is not safe for storing private keys.",
      message: ({ path, fault, reason }) => stateFaults[fault](path, reason),
      actions: {
        "use-other-state-directory": (p: Texts<"option">) =>
          `specify a directory that only Perennial uses as the state directory (${p.option}), and leave the current directory's permissions unchanged`,
        "secure-state-directory":
          "the state directory must be owned by root, have mode 0700, and not be a link",
        "open-as-root":
          "run as root (in a cluster file, set sudo: true for the node); for an I/O error, see dmesg",
      },
    },
    "state-full": {
      meaning: "There is not enough disk space, or there are too few inodes, to start a run.",
      message: (p) => {
        const place = p.node === undefined ? p.path : `${p.path} on ${p.node}`;
        if (p.lacks === "inodes")
          return `not enough inodes in ${place}: up to ${p.needed} needed for ${kept[p.keeps]}, ${p.free} free; nothing was changed`;
        const [size, purpose] = p.isForEtcd
          ? [mib, "the backup, including etcd's data"]
          : [kib, kept[p.keeps]];
        const reserve =
          p.reserve === undefined ? "" : `, and the kubelet evicts pods below ${size(p.reserve)}`;
        return `not enough disk space in ${place}: up to ${size(p.needed)} needed for ${purpose}, ${size(p.free, Math.floor)} free${reserve}; nothing was changed`;
      },
      actions: {
        "prune-runs": "delete old runs and their backups",
        "move-state-directory": (p: Texts<"option">) =>
          `or store the run's journal and backup on another disk of this node: add ${p.option} to this command and to any later resume or rollback`,
      },
    },
    interrupted: {
      meaning: "The command was interrupted by a signal.",
      message: (p) => `interrupted by ${p.signal}`,
      actions: {
        "no-node-changed": "nothing was changed on any node",
      },
    },
  },
  actions: {
    "new-plan": "to replace a saved plan, create a new one and have it approved; never edit a plan manually",
    "repeat-to-plan": "if you did not apply a saved plan, repeat the same command, which plans again",
    "no-live-file-changed": "no file in use was changed",
    "check-current-state": "check the current state of the certificates",
  },
} satisfies TopicWords;
