// Decides which options of `renew` resolve a finding about the cluster's API.
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { Workload } from "../../model/cluster/workload.ts";
import type { StaleCopy } from "../../model/plan/stage.ts";
import { decideRestart } from "./select.ts";

/**
 * The action that resolves a finding about copies or workloads in the API:
 * - `renew`: run a renewal without further options.
 * - `copies-all`, `restart-workloads`: run a renewal with the corresponding option.
 * - `restart`: run a renewal that names the workload to restart.
 * - `other`: a renewal cannot resolve the finding.
 */
export type Remedy = "renew" | "copies-all" | "restart-workloads" | "restart" | "other";

/** Returns the remedies for a finding, or an empty list if it is not about copies or workloads in the API. */
export function findRemedies({ code, params }: AnyFinding): readonly Remedy[] {
  if (code === "cluster-info-old-ca") return ["renew"];
  if (code === "api-copy-outdated" || code === "api-copies-omitted") return [copyRemedy(params.verdict)];
  if (code === "api-leaf-expiring" || code === "pod-trust-broken") return ["other"];
  if (code === "api-backend-expiring") return [workloadRemedy(params.backend, "loopback")];
  if (code !== "pods-old-ca") return [];
  return params.isPublished && params.isRotating !== true
    ? params.workloads.map((one) => workloadRemedy(one, "old-ca"))
    : ["other"];
}

function copyRemedy(verdict: StaleCopy["verdict"]): Remedy {
  return verdict === "update" ? "renew" : verdict === "not-named" ? "copies-all" : "other";
}

export function workloadRemedy(workload: Workload, cause: "old-ca" | "loopback"): Remedy {
  const found = { workload, loads: [], hasOldLoopback: cause === "loopback", isNamed: false };
  const verdict = decideRestart(found, { oldCa: "kube-system", named: [] }, true);
  return verdict === "restart" ? "renew" : verdict === "not-selected" ? "restart-workloads" : "restart";
}
