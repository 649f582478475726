// English: the actions for the next step. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const nextActions = {
  next: "",
  "restart-named-pods":
    "to restart the pods (a replaced pod loses the data in its emptyDir volumes, and the restart of a storage plugin can break mounts)",
  "describe-workload": "find out why the workload is not Ready",
  "relax-budget": "allow one unavailable pod, repeat the command, and restore the budget afterwards",
  "relax-budget-first": "relax the PodDisruptionBudget before you try again",
  "restart-after-relaxing": "to restart the workloads after you have relaxed their PodDisruptionBudgets",
  "restart-protected-pod":
    "switch over or restart the pod that the PodDisruptionBudget protects yourself, and then any other old pods of its workload",
  "restart-workloads-again": "to restart the workloads again once the cause is fixed",
  "close-without-api":
    "if the API server cannot be recovered, mark the run as closed without updating the Kubernetes API objects",
  "resume-with-api": "when the API server responds again, resume the run",
  "request-signing": (p: { readonly authorities: readonly string[] }) =>
    `the key of CA ${p.authorities.join(", ")} was not found on any checked node, so write CSRs for an external CA`,
  "restore-lost-files": (p: { readonly files: readonly string[] }) =>
    `no checked node has a usable copy of ${p.files.join(", ")}, which cannot be recreated: restore from another control-plane node or a backup`,
  "search-copies": "search this node for copies of the missing files",
  "restore-replaced-files": (p: { readonly files: readonly string[] }) =>
    `none of the existing certificates was signed by the CA that is now on disk; if the CA was replaced by mistake, restore ${p.files.join(", ")} from another control-plane node or a backup`,
  "adopt-new-ca":
    "the other nodes and the pods do not trust the new CA yet. Renew with the new CA only if you intend to move the whole cluster to it",
  "repair-and-check": (p: { readonly files: readonly string[] }) =>
    `repair ${p.files.join(", ")} (each replaced file is kept as FILE.damaged), then check again`,
  "repair-and-renew": (p: { readonly files: readonly string[] }) =>
    `move ${p.files.join(", ")} aside, then renew (asks you to confirm the plan)`,
  "renewal-refused": (p: Texts<"renewal">) =>
    `${p.renewal} would be refused until the reported problems are fixed`,
};
