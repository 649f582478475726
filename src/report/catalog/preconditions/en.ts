// English: refusals about clocks, nodes and processes that are not ready for a run.
import { type Refusal, refusedNames } from "../../../core/model/plan/refusal.ts";
import { formatDate } from "../../time.ts";
import { errors } from "../errors/en.ts";
import { saidError } from "../message-parts.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts, Worded } from "../types.ts";

const names = (refusal: Worded<Refusal>): string => refusedNames(refusal).join(", ");

function notStartable({ because: why, budget }: Refusal<"process-not-startable">): string {
  if (why === "budget") return `PodDisruptionBudget ${budget?.name ?? ""} never allows its pods to restart`;
  if (why === "unit-masked") return "its systemd unit is masked, so it could not be started again";
  if (why === "paused")
    return "the rollout of its workload is paused: its pods would keep using the old certificates";
  if (why === "forbidden") return "you do not have permission to restart its workload";
  if (why === "pods-forbidden")
    return "a rollout would lose etcd's data or skip pods, and you do not have permission to restart the pods individually";
  if (why === "data-in-container")
    return "no volume was found for its data directory, so a restart would delete the data; do not restart it";
  if (why === "ambiguous")
    return "several processes with this name are running outside pods, and it is unknown which one belongs to the node";
  if (why === "launch-unreadable")
    return "it has no systemd unit and its start command cannot be read, so it could not be started again";
  return "it is not running, it has no systemd unit, and its start command is unknown";
}

export const preconditionsWords = {
  refusals: {
    "process-not-startable": {
      meaning: "A process that loads the certificate cannot be restarted safely.",
      message: notStartable,
      actions: {
        "relax-budget": "allow one unavailable pod, repeat the command, and restore the budget afterwards",
        "resume-rollout": "resume the workload's paused rollout, then repeat the command",
        "allow-workload-patch":
          "use a context that is allowed to restart the workload (--context), or request permission to patch deployments, statefulsets and daemonsets in its namespace",
        "allow-pod-restart":
          "use a context (--context) that is allowed to patch and delete pods in the control plane's namespace; if Perennial runs as a Job, generate and apply the Job's manifests again",
        "move-etcd-data":
          "take a snapshot of etcd, restore it onto a persistent volume, then repeat this command",
        "name-start-command": (p: Texts<"option">) =>
          `repeat the command with ${p.option} (and .stop=, .status=) to specify how the process is started; see docs/guides/recover.md`,
        "unmask-unit": "or unmask the systemd unit, then repeat the command",
        "start-yourself": "or start the process yourself, as root, then repeat the command",
        "renew-files-only": "or renew only the files, and restart the processes yourself",
      },
    },
    "clock-behind-file": {
      meaning:
        "The node's clock is earlier than a certificate's start date, a file's modification time or a run's last journal entry.",
      message: (r) =>
        `the clock is behind: ${r.address} was written at ${formatDate(r.at)}, which is in the future`,
    },
    "clock-behind-run": {
      meaning:
        "The node's clock is earlier than a certificate's start date, a file's modification time or a run's last journal entry.",
      message: (r) =>
        `the clock is behind: the journal of run ${r.run} was last written at ${formatDate(r.at)}, which is in the future`,
    },
    "clock-behind-certificate": {
      meaning:
        "The node's clock is earlier than a certificate's start date, a file's modification time or a run's last journal entry.",
      message: (r) =>
        `the clock is behind, or was ahead when ${r.address} was issued: it is not valid before ${formatDate(r.at)}`,
    },
    "clock-differs": {
      meaning: "The node's clock differs from the time that another server reports.",
      message: (r) =>
        `this node's clock differs from that of ${r.url}, which reported ${formatDate(r.at)}; one of the two clocks is wrong`,
    },
    "snapshot-impossible": {
      meaning:
        "No etcd snapshot can be taken, because there is no usable client certificate and no CA key with which to issue a client certificate.",
      message: (r) =>
        `etcd is running, but no snapshot can be taken: the key of its CA is not on this node (${r.address}), and the etcd client certificate on disk ${r.clientExpiredAt === null ? "cannot be used" : `expired on ${formatDate(r.clientExpiredAt)}`}`,
      actions: {
        "stop-etcd":
          "or stop etcd on its node and repeat this command; Perennial then copies etcd's data files as a backup and starts etcd again",
        "sign-snapshot-client":
          "have the external CA also sign the etcd client certificate, which is needed to take the snapshot; then repeat this command for the certificates of other CAs",
      },
    },
    "outage-not-accepted": {
      meaning: "The restart would cause etcd to lose quorum, and `--accept-outage` is not set.",
      message: (r) =>
        `restarting ${names(r)} makes etcd lose quorum (${r.needed} of ${r.voters} voting members are required): the API is unavailable during the restart`,
      actions: {
        "accept-outage": (p: Texts<"option">) =>
          `if an API outage is acceptable now, repeat the command with ${p.option}`,
      },
    },
    "node-unreachable": {
      meaning: "A node of the cluster cannot be reached.",
      message: (r) => {
        const { reason, error } = r;
        const cause = error === undefined ? reason : saidError(error, errors);
        if (error?.code === "not-kubeadm") return `${names(r)}: ${cause}`;
        // This error names the node itself.
        return error?.code === "host-unreachable" ||
          error?.code === "ssh-missing" ||
          (r.nodes.length > 1 && error && "host" in error.params)
          ? cause
          : `failed to connect to ${names(r)}: ${cause}`;
      },
      actions: {
        "skip-unreachable": (p: Texts<"option">) =>
          `restore the connection to the node, or add ${p.option} to skip this node and renew its certificates later; with this option, a healthy etcd member is not stopped`,
        "reach-node-first": "first restore the connection to the unreachable node",
      },
    },
    "not-observed": {
      meaning:
        "The plan depends on a process, an endpoint, a file or an API resource that could not be checked.",
      message: (r) => `failed to check ${names(r)}, so no safe plan can be made: ${r.reason}`,
      actions: {
        "accept-hung": (p: Texts<"option">) =>
          `only if these processes really hang, add ${p.option} to treat them as down; the API may then be unavailable during the run`,
        "check-runtime-running": "check that the container runtime is running, and start it if it is not",
        "repeat-check":
          "fix the cause, or wait if the node or the network is overloaded, then repeat the same command",
      },
    },
    "quorum-out-of-reach": {
      meaning: "Too few etcd nodes are reachable to restore the quorum.",
      message: (r) =>
        `etcd needs ${r.needed} of ${r.voters} members for a quorum, and ${names(r)} cannot be reached: renewing only ${r.coveredNodes.join(", ")} would not restore the quorum`,
      actions: {
        "reach-enough-members": (p: Texts<"nodes">) =>
          `restore the connection to enough of these nodes for an etcd quorum, then repeat the same command: ${p.nodes}`,
        "accept-outage-if-valid": (p: Texts<"option">) =>
          `only if etcd is running on the unreachable nodes with valid certificates, add ${p.option}`,
      },
    },
    "members-missing": {
      meaning:
        "etcd cannot reach quorum without members that the plan does not include. Those members are down or have expired certificates.",
      message: (r) =>
        `etcd needs ${r.needed} of ${r.voters} members for a quorum, and this plan covers only ${r.coveredNodes.join(", ")}; these members are down or have expired certificates: ${names(r)}`,
      actions: {
        "accept-missing-members": (p: Texts<"option">) =>
          `only if the etcd members that are missing from the plan are being repaired at the same time, or have left the cluster, repeat the command with ${p.option}`,
        "add-nodes": (p: Texts<"nodes">) =>
          `add these nodes to the cluster file, or restore etcd's manifest or unit on those that it already lists, then repeat the same command: ${p.nodes}`,
      },
    },
    "manifest-missing": {
      meaning: "A static pod manifest that the API server depends on is missing.",
      message: (r) =>
        `${names(r)} has no ${r.path}, and no copy was found in the usual locations: without ${r.component}, the API server on that node cannot recover`,
      actions: {
        "install-manifest": (p: Texts<"path">) =>
          `copy the manifest to ${p.path}, then repeat the same command`,
      },
    },
    "shared-file-wrong": {
      meaning: "A file that the nodes must share is missing, damaged or different on one node.",
      message: (r) =>
        `${r.path} on ${names(r)} is missing, damaged or different from the rest of the cluster; repair it before any process restarts`,
      actions: {
        "show-repair": "show the command that copies the correct files from another node",
      },
    },
    "api-server-stranded": {
      meaning:
        "An API server needs a restart to reach etcd after the renewal, but one of its files is damaged. It would accept clients without serving them.",
      message: (r) =>
        `kube-apiserver on ${names(r)} cannot restart, because ${r.path} or its key is damaged. Without a restart it cannot reach etcd, and the kubelets that connect to it would hang`,
      actions: {
        "stop-api-server": "if the file cannot be repaired now, stop this API server, and repeat the renewal",
        "show-file-repair": "show how to repair the file",
      },
    },
    "other-node": {
      meaning: "The signed certificate belongs to another node.",
      message: (r) =>
        `${names(r)} belongs to another node (${r.node}); node-specific certificates must be issued on their own node`,
      actions: {
        "run-on-its-node":
          "run the command on the node that the certificate belongs to; never copy a node-specific certificate between nodes",
      },
    },
    "platform-too-old": {
      meaning: "The TKEStack version is older than 1.2.5 and is not supported.",
      message: (r) =>
        r.version === null
          ? `${r.path ?? ""} was written by TKEStack before 1.2.5: the certificate layout of that version is unknown, so Perennial does not modify the cluster`
          : `TKEStack ${r.version} is older than 1.2.5: the certificate layout of that version is unknown, so Perennial does not modify the cluster`,
    },
    "platform-not-here": {
      meaning: "The node has none of the files of the platform that the profile describes.",
      message: () =>
        "no TKEStack files were found on this node: the cluster was imported, or is not a TKEStack cluster; Perennial does not modify the cluster",
    },
  },
  actions: {
    "read-clock": "compare this node's time with a correct clock and with another node",
    "set-clock": "if the clock is wrong, correct it before you renew any certificate",
    "synchronize-clock": "or, if a time server is reachable, synchronize the clock",
    "step-clock": "or, if this node runs chrony, correct the clock with chrony",
    "accept-clock": (p: Texts<"option">) =>
      `only if the clock is correct, repeat the command with ${p.option}. Files can have future dates if they were copied from another host or the clock used to be ahead`,
  },
} satisfies TopicWords;
