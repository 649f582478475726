// Evaluates the inside of a cluster, and runs the planner so that only an accepted repair is advised (ADR 0029). Pure.
import { diagnoseBackends } from "../../checks/in-cluster/diagnose-backends.ts";
import { evaluateInCluster, type InClusterOptions } from "../../checks/in-cluster/evaluate.ts";
import type { InClusterFacts } from "../../checks/in-cluster/facts.ts";
import type { AcceptedRepair, BackendRemedy } from "../../model/checks/backend-findings.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { InClusterResult } from "../../model/checks/in-cluster-result.ts";
import { formatRepairTarget, type RepairTarget, repairTargetFor } from "../../model/cluster/in-cluster.ts";
import { distinctBy } from "../../model/distinct.ts";
import type { RepairRefusal } from "../../model/plan/repair.ts";
import { planRepair } from "./plan-repair.ts";

/** Returns the complete result for `check`, `verify` and the daemon. */
export function checkInCluster(facts: InClusterFacts, options: InClusterOptions): InClusterResult {
  const diagnoses = diagnoseBackends(facts);
  const result = evaluateInCluster(facts, options, diagnoses);
  const tryRepair: TryRepair = (target) => {
    // Suspension is allowed here, so that one trial finds both the other refusals and the webhooks to suspend.
    const planned = planRepair(
      facts,
      { targets: [target], validitySeconds: null, suspendsWebhooks: true },
      diagnoses,
    );
    if ("refusals" in planned) return planned;
    return { target, suspended: planned.backends.flatMap(({ suspended }) => suspended) };
  };
  return { ...result, findings: result.findings.map((finding) => withRemedy(finding, tryRepair)) };
}

type TryRepair = (target: RepairTarget) => AcceptedRepair | { readonly refusals: readonly RepairRefusal[] };

function withRemedy(finding: AnyFinding, tryRepair: TryRepair): AnyFinding {
  const { code, params } = finding;
  if (!("effects" in params && (code === "backend-deadlocked" || "cause" in params))) return finding;
  const remedy = findRemedy(params.target, tryRepair);
  return remedy === null ? finding : Object.assign({}, finding, { params: { ...params, remedy } });
}

function findRemedy(target: RepairTarget, tryRepair: TryRepair): BackendRemedy | null {
  const trial = tryRepair(target);
  if (!("refusals" in trial)) return { code: "renew", ...trial };
  const [refusal] = trial.refusals;
  if (refusal === undefined) return null;
  if (refusal.code !== "blocked-by-other") return { code: "refused", refusal };
  const { webhooks } = refusal;
  const first = distinctBy(webhooks.map(repairTargetFor), formatRepairTarget)
    .map(tryRepair)
    .filter((one) => "target" in one);
  return { code: "blocked", webhooks, first };
}
