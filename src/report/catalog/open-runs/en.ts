// English: findings about unfinished runs and rotations.
import type { FindingParams } from "../../../core/model/checks/finding.ts";
import { formatDate } from "../../time.ts";
import { errors } from "../errors/en.ts";
import { saidError } from "../message-parts.ts";
import { mib } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

/** Names a run as `run R`, and adds its owner if it does not belong to this cluster. */
function named({ run, own, cluster }: FindingParams["run-unfinished"], node: string): string {
  if (cluster) {
    const { name, user, host, startedAt } = cluster;
    return `run ${run} of cluster ${name}, started by ${user} on ${host} at ${formatDate(startedAt)},`;
  }
  return own === undefined ? `run ${run}` : `run ${run} (local to ${node}, not a cluster run)`;
}

function holderOf({ what, holder, host, pid, sinceAt }: FindingParams["run-locked"]): string {
  return `${what} by ${holder} on ${host} (pid ${pid}) since ${formatDate(sinceAt)}`;
}

function halfDone({ isRepair }: { readonly isRepair?: true }): string {
  return isRepair
    ? "its repair is incomplete, and a webhook may still be suspended"
    : "some of its files may already have been replaced";
}

export const openRunsWords = {
  findings: {
    "run-unfinished": {
      meaning: "A run was interrupted or failed, and has not been completed, rolled back or closed.",
      message: ({ params, node }) =>
        params.hasStuckWorkers
          ? `${named(params, node)} is not finished: it was resumed, and then failed on worker nodes`
          : `${named(params, node)} was interrupted${params.isUntouched ? " before it changed anything" : `: ${halfDone(params)}`}`,
      actions: {
        "recreate-cluster-file": (p: Texts<"host" | "name">) =>
          `only if ${p.host}, which started the run, or its cluster file is lost, generate a new cluster file with name: ${p.name} on any control-plane node. Then run the commands below with the new file: the nodes have copies of the run's journal, from which the run is resumed or marked as finished`,
      },
    },
    "run-locked": {
      meaning: "An unfinished run holds the lock and may still be in progress.",
      message: ({ params, node }) =>
        ({
          alive: `${named(params, node)} is in progress: ${holderOf(params)}`,
          heard: `${named(params, node)} appears to be in progress, because it holds the lock: ${holderOf(params)}, last activity on ${formatDate(params.heardAt)}`,
          silent: `${named(params, node)} is not finished and may have been interrupted: its lock is held (${holderOf(params)}), but there has been no activity since ${formatDate(params.heardAt)}`,
        })[params.life],
      actions: {
        "if-holder-failed": (p: Texts<"host">) =>
          `only if ${p.host} has failed, take over its run: see "Continue from another machine" in docs/guides/resume-and-roll-back.md`,
        "finish-abandoned-run":
          "only if the process that holds the lock is no longer running, finish the run",
        "roll-back-abandoned-run":
          "or, only if the process that holds the lock is no longer running, roll back the run",
      },
    },
    "old-runs-large": {
      meaning: "The etcd backups of old runs exceed a tenth of the free space on their disk.",
      message: ({ params: { path, bytes, freeBytes } }) =>
        `the etcd backups of old runs use ${mib(bytes)} in ${path}, and the disk has ${mib(freeBytes)} free`,
      actions: {
        "prune-large-runs":
          "if you no longer need to roll back the old runs, delete them; the newest etcd backup is kept",
      },
    },
    "runs-unreadable": {
      meaning: "The stored runs could not be read, so an interrupted run may go unnoticed.",
      message: ({ params: { error } }) =>
        `failed to read the run records, so an interrupted run cannot be detected: ${saidError(error, errors)}`,
    },
    "journal-unreadable": {
      meaning: "The journal of a run is unreadable or damaged.",
      message: ({ params, node }) =>
        `failed to determine the changes made by ${named(params, node).replace(/,$/, "")}: ${saidError(params.error, errors)}` +
        (params.isEnded ? "; the run's records on other nodes show that the run has finished" : ""),
      actions: {
        "set-journal-aside":
          "no new run can start while an earlier run's journal is unreadable. Check and repair the files that the earlier run changed, then move that run's directory aside",
      },
    },
    "rotation-change-missing": {
      meaning:
        "A certificate file or manifest lacks a change that the open key rotation needs, usually because kubeadm wrote it.",
      message: ({ params: { key, change }, path }) =>
        change === "chain"
          ? `${path} lacks the cross-signed certificate of the open ${key} rotation, so peers that trust only the old CA reject it; kubeadm omits that certificate`
          : `${path} makes kube-controller-manager sign with the CA bundle of the open ${key} rotation, so it exits when it becomes the leader; kubeadm writes such a manifest`,
      actions: {
        "restore-rotation-changes": "apply the rotation's changes to the node again",
      },
    },
    "rotation-open": {
      meaning: "A rotation of CA keys or of the service account key is not finished.",
      message: ({ params: { keys, startedAt } }) =>
        startedAt === null
          ? "a key rotation is not finished, and its record is damaged"
          : `the key rotation of ${keys.join(", ")} started on ${formatDate(startedAt)} and is not finished`,
    },
  },
  actions: {
    "log-in": (p: Texts<"node">) => `log in to ${p.node} as root`,
  },
} satisfies TopicWords;
