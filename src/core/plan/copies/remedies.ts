// Decides which options of `renew` resolve a finding about the cluster's API.
import type { Workload } from "../../model/ca-copies.ts";
import type { AnyFinding } from "../../model/finding.ts";
import type { StaleCopy } from "../../model/stage.ts";
import { decideRestart } from "./select.ts";

/** `renew` needs no option. `restart` means that the workload has to be named. `other` is nothing that a run can do. */
export type Remedy = "renew" | "copies-all" | "restart-workloads" | "restart" | "other";

/** Returns nothing for a finding about something else. */
export function findRemedies({ code, params }: AnyFinding): readonly Remedy[] {
  if (code === "cluster-info-old-ca") return ["renew"];
  if (code === "api-copy-outdated" || code === "api-copies-omitted") return [copyRemedy(params.verdict)];
  if (code === "api-backend-expiring") return [workloadRemedy(params.backend, "loopback")];
  if (code !== "pods-old-ca") return [];
  return params.isPublished ? params.workloads.map((one) => workloadRemedy(one, "old-ca")) : ["other"];
}

function copyRemedy(verdict: StaleCopy["verdict"]): Remedy {
  return verdict === "update" ? "renew" : verdict === "not-named" ? "copies-all" : "other";
}

export function workloadRemedy(workload: Workload, cause: "old-ca" | "loopback"): Remedy {
  const found = { workload, loads: [], hasOldLoopback: cause === "loopback", isNamed: false };
  const verdict = decideRestart(found, { oldCa: "kube-system", named: [] }, true);
  return verdict === "restart" ? "renew" : verdict === "not-selected" ? "restart-workloads" : "restart";
}
