// English: errors about steps and nodes that fail during a run.
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { NodeFailureOutcome } from "../../../core/model/faults.ts";
import { messageForCode } from "../../message-for-code.ts";
import { endpointWords } from "../endpoints/en.ts";
import { objectionsEn, silentEn } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts, Worded } from "../types.ts";

const outcomes: Readonly<Record<NodeFailureOutcome, string>> = {
  untouched: "the node was not changed",
  "rolled-back": "only this node's files were restored",
  left: "the node was not rolled back, because its old certificates have expired",
  kept: "the node was not rolled back, because it needs the replacement of a lost key",
  stuck: "the rollback of this node also failed",
};

function failure({
  node,
  reason,
  outcome,
}: Worded<ErrorParams["workers-failed"]>["failures"][number]): string {
  return `${node} (${reason}; ${outcomes[outcome]})`;
}

function processName({ consumer, node }: { readonly consumer: string; readonly node?: string }): string {
  return node === undefined ? consumer : `${consumer} on ${node}`;
}

export const runFailuresWords = {
  errors: {
    "stage-api-lost": {
      meaning:
        "The work on the nodes is complete, but the run cannot update or restore objects because the API server is not responding.",
      message: (p) =>
        p.isRollback
          ? `run ${p.run} is rolled back on the nodes, but the Kubernetes API objects that it changed could not be restored: ${p.reason}`
          : `the changes on the nodes are complete, but run ${p.run} cannot finish updating Kubernetes API objects (stage ${p.stage}), because the API server is not responding: ${p.reason}`,
      actions: {
        "close-without-api":
          "if the API server cannot be recovered, mark the run as closed without updating the Kubernetes API objects",
        "resume-with-api": "when the API server responds again, resume the run",
      },
    },
    "proof-failed": {
      meaning: "A new certificate does not match the plan.",
      message: (p) => `verification of ${p.slot} failed: ${p.reason}`,
    },
    "probe-needed": {
      meaning:
        "The remaining steps of the run restart and verify processes, but `--no-probe` or `--root` limits the command to files.",
      message: (p) =>
        `run ${p.run} must restart and verify processes, but this command may only access files (--no-probe, or --root without --probe); nothing was changed`,
      actions: {
        "resume-with-probe":
          "if Kubernetes is running on this node, resume the run and allow it to restart processes",
        "roll-back-if-down": "if Kubernetes is stopped on this node, restore the files from the run's backup",
        "then-renew-files": "then renew the certificate files without restarting any process",
      },
    },
    "step-failed": {
      meaning: "A step of the plan failed.",
      message: (p) => `step ${p.step} failed: ${p.reason}`,
    },
    "bounce-failed": {
      meaning:
        "A restarted process did not start, is unhealthy, or does not present the expected certificate.",
      message: (p) =>
        p.stage === "return"
          ? `${processName(p)} failed to restart: ${p.reason}`
          : p.stage === "health"
            ? `${processName(p)} has restarted but is unhealthy: ${p.reason}`
            : `${processName(p)} has restarted, but verification of ${p.where} failed: ${p.reason}`,
      actions: {
        "restart-kubelet-for-manifest":
          "after you have changed or moved a manifest, restart the kubelet, which may otherwise not start the new pod",
        "duplicate-manifest-may-run":
          "the kubelet may have started this pod from an outdated copy of its manifest",
      },
    },
    "rebounce-failed": {
      meaning: "The rollback restored the files, but some processes did not recover.",
      message: (p) =>
        `all files were restored, but some processes failed to restart: ${p.failures.map((one) => `${processName(one)} (${one.reason})`).join("; ")}`,
      actions: {
        "retry-restarts": "retry only the failed restarts",
      },
    },
    "snapshot-failed": {
      meaning: "The etcd snapshot failed, so nothing was changed.",
      message: (p) => `failed to back up etcd, so nothing was changed: ${p.reason}`,
      actions: {
        "if-all-members-expired":
          "if the cluster has several control-plane nodes and the certificates have expired on all of them, renew the nodes together with the next two commands",
      },
    },
    "live-proof-failed": {
      meaning: "The verification of the running node failed.",
      message: (p) =>
        `verification of ${p.node === undefined ? "the running node" : `node ${p.node}`} failed: ${p.where}: ${p.reason}`,
    },
    "gate-refused": {
      meaning: "etcd is not healthy enough for the run to continue.",
      message: (p) =>
        `etcd is not healthy enough to update node ${p.node}: ${p.objections.map((o) => messageForCode(o, objectionsEn)).join("; ")}`,
      actions: {
        "resume-when-healthy":
          "nothing was stopped; make the etcd members healthy first, then resume the run",
        "close-if-member-expired":
          "if an etcd member is down because its own certificates have expired, mark this run as closed so that a new renewal can start",
        "resume-without-member":
          "only if that member has left the cluster, remove it from etcd's member list, and then resume the run",
        "add-member-node":
          "otherwise a new plan is needed: make sure that the member's node is in the cluster file, and that its etcd is running",
        "roll-back-for-member": "roll back this run, and then repeat the command that started it",
        "plan-with-outage": (p: Texts<"option">) =>
          `if a temporary etcd outage is acceptable, create a new plan with ${p.option}`,
      },
    },
    "node-failed": {
      meaning: "One node of a multi-node run failed.",
      message: (p) =>
        `the run failed on ${p.node}${p.step === "" ? "" : ` (step ${p.step})`}; ${outcomes[p.outcome]}${p.done.length === 0 ? "" : `; updated and verified: ${p.done.join(", ")}`}`,
    },
    "run-lacks-quorum": {
      meaning: "The run cannot finish, because etcd's quorum needs members that the plan does not include.",
      message: (p) =>
        `run ${p.run} cannot finish: to reach quorum, etcd needs members that are not in the run's plan (${p.members})`,
      actions: {
        "close-and-keep":
          "mark the run as finished without its remaining steps; the renewed certificates are kept",
        "renew-with-all-nodes": "then add all nodes to the cluster file and create a new plan",
      },
    },
    "nodes-not-ready": {
      meaning: "Too few nodes are Ready for the run to continue, or their status could not be queried.",
      message: (p) =>
        p.problem === ""
          ? `${p.ready} of ${p.of} nodes are Ready, but ${p.needed} are required to continue${p.silent.length === 0 ? "" : `; waiting for: ${silentEn(p.silent)}`}`
          : `failed to get the node status from any API server: ${p.problem}`,
      actions: {
        "controller-manager-held":
          "kube-controller-manager was not started on any node, because it would evict pods from nodes whose kubelets are not reporting",
        "read-silent-kubelets":
          "read the kubelet's log on each node that is not Ready. If such a worker has expired certificates and is not in the cluster file, add it and renew again after this run",
        "resume-with-fewer": "to resume the run with fewer Ready nodes",
        "resume-without-waiting": "to resume the run without waiting for nodes to become Ready",
      },
    },
    "endpoint-not-ready": {
      meaning: "The run stopped, because continuing could interrupt the API for its clients.",
      message: endpointWords.problem,
      actions: {
        "check-vip-standbys":
          "check that kube-vip or keepalived, and the API server, work on the other control-plane nodes",
        "check-api-endpoint": "check the backends of the load balancer, or which node has the virtual IP",
        "correct-backend-command":
          "correct the command, which runs on this machine in the directory /, or remove both commands; a resumed run reads the cluster file again",
        "resume-accepts-interruption": "to continue even if that interrupts the API",
      },
    },
    "workers-failed": {
      meaning: "The run failed on one or more workers.",
      message: (p) =>
        `the run failed on ${p.failures.length} of ${p.of} workers: ${p.failures.map(failure).join("; ")}${p.left.length === 0 ? "; all other workers were updated" : `; not started: ${p.left.join(", ")}`}`,
      actions: {
        "eviction-follows":
          "by default, pods are evicted from a node that has not reported its status for 5 minutes",
      },
    },
  },
  actions: {
    "renew-after-close": "then create a new renewal plan",
  },
} satisfies TopicWords;
