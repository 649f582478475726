// English: the steps that follow a script or runbook.
import type { ManualStep } from "../../../core/model/plan/manual-step.ts";
import { shellQuote } from "../../shell.ts";

/** The messages for manual steps. `object` and `slot` are printed unchanged. */
export const manual = {
  heading:
    "Manual steps after a successful run, in this order (this run does not update these copies in the API)",
  step: "Manual step",
  title: (object: string, { certificate, key }: ManualStep, slot: string) =>
    `${object}, ${certificate} and ${key}: a copy of ${slot}`,
  where: ({ store, role, node, files }: ManualStep) =>
    store === "cluster-credential" && role !== "global"
      ? `on a control-plane node of the global cluster; copy ${shellQuote(files.certificate)} and ${shellQuote(files.key)} of ${node} there first (mode 0600), and set the variables crt and key to their paths`
      : `on ${node}, in a directory with mode 0700`,
  stop: ({ store, oldSerialHex }: ManualStep) =>
    [
      `the object is not found${store === "config-map" ? " (this is not the global cluster: skip this step)" : ""}`,
      `the first serial shown is neither ${oldSerialHex === null ? "that of the replaced certificate" : oldSerialHex.toUpperCase()} (the old certificate) nor the second serial (already updated). If the subject is kube-apiserver-etcd-client, the copy is from another control-plane node: continue. With any other subject (TKEStack 1.3.0 and later issues its own 100-year certificate), skip this step`,
      "kubectl replace reports Conflict: the object was modified concurrently, so repeat this step",
      ...(store === "config-map"
        ? [
            "mounts.txt lists a Deployment with a data volume: remove its line before the last command, scale it to 0, and scale it back when its pods are gone",
          ]
        : []),
    ].join("; "),
  expected: ({ store }: ManualStep): string =>
    store === "config-map"
      ? "the last serial number in the output equals the second one (the new certificate's); every pod that mounts the ConfigMap has been restarted, starting with the API pods"
      : "the last serial number in the output equals the second one (the new certificate's); TKEStack 1.3.0 and later updates this copy automatically at the next cluster update",
  undo: (command: string) =>
    `${command}; the saved file contains private keys: remove it once the cluster is healthy`,
  stopLabel: "stop if",
  expectedLabel: "expected",
  undoLabel: "undo",
  left: (objects: string, report: string) =>
    `Copies that still contain the old certificate: ${objects}. The commands are in the plan above and in: ${report}`,
};

export const manualStagesEn = {
  heading: "Afterwards, update the Kubernetes API objects",
  notSearched:
    "When this plan was created, the Kubernetes API objects could not be fully searched for copies of the old certificates.",
  withTool:
    "The steps for the nodes do not change Kubernetes API objects. When the API server is available, this command searches the API, updates the selected objects and restarts the workloads:",
  withoutTool: "Without Perennial, do the following on a control-plane node, in this order.",
  clusterInfo: "Update cluster-info:",
  objects: (names: readonly string[]): string =>
    `Replace the outdated certificates and their keys in these objects: ${names.join(", ")}`,
  restart:
    "Restart these workloads. After a CA renewal, first wait until kube-root-ca.crt holds the new CA certificate. If you delete a pod that has no controller, the pod is not recreated:",
  stopFirst: (name: string): string =>
    `Stop the pods of ${name} (scale a Deployment to 0), and start new ones only when the old ones are gone. A rollout could run two processes on its data volume.`,
  checkVolumes:
    "Do not use kubectl rollout restart on a Deployment that writes data to a claim or a hostPath. Scale it to 0, wait until its pods are gone, and scale it back.",
  findWorkloads:
    "List the workloads. Use kubectl rollout restart to restart each workload that connects to the API server, starting with kube-proxy. A restart deletes emptyDir and ephemeral volumes:",
};
