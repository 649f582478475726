// Adds the result of a check inside the cluster to the result of its nodes. Pure.
import { findWorstSeverity, worstFirst } from "../../checks/check.ts";
import type { CheckResult } from "../../model/checks/check.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { InClusterResult } from "../../model/checks/in-cluster-result.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { formatObjectName, type ObjectName } from "../../model/cluster/api-object.ts";
import { inClusterStep, rotationStep } from "./in-cluster-step.ts";

/** Returns `check` with the findings of `found` that it does not already report, and with the next step for both. */
export function withInCluster(check: CheckResult, found: InClusterResult): CheckResult {
  const own = found.findings.filter((finding) => !isReported(finding, check));
  const findings = worstFirst([...check.findings, ...own]);
  return {
    ...check,
    findings,
    worst: findWorstSeverity(findings),
    next: chooseNextStep(check, own),
    inCluster: { ...found, findings: own },
  };
}

/** Checks whether the nodes' result has a finding about the same problem that is at least as severe. */
function isReported(finding: AnyFinding, check: CheckResult): boolean {
  const same = check.findings.filter((other) => isSameProblem(finding, other, check));
  return same.length > 0 && findWorstSeverity([...same, finding]) === findWorstSeverity(same);
}

function isSameProblem({ code, params }: AnyFinding, other: AnyFinding, check: CheckResult): boolean {
  if (code === "access-certificate-expired" || code === "access-certificate-expiring")
    return [...check.certificates, ...check.authorities].some(
      ({ slot, subject, notAfter }) =>
        slot === other.slot && subject === params.subject && notAfter === params.notAfter,
    );
  if (code === "stored-certificate-expired" || code === "stored-certificate-expiring")
    return isCopyFinding(other, [params.object], params.notAfter);
  // A failing backend keeps its finding, because only that one says which requests are blocked.
  if (code === "backend-certificate-expiring") {
    const objects = [params.secret ?? [], params.callers.map(({ object }) => object)].flat();
    return isCopyFinding(other, objects, params.notAfter);
  }
  if (code === "in-cluster-not-checked")
    return (
      other.code === "sweep-incomplete" &&
      params.count === 1 &&
      params.items.includes(other.params.resource ?? other.params.what)
    );
  return false;
}

/** Checks whether the search for copies of the nodes' certificates has found this certificate in one of `objects`. */
function isCopyFinding(
  { code, params }: AnyFinding,
  objects: readonly ObjectName[],
  notAfter: number,
): boolean {
  return (
    (code === "api-copy-outdated" || code === "api-leaf-expiring") &&
    params.notAfter === notAfter &&
    objects.some((object) => formatObjectName(object) === params.object)
  );
}

/** The control plane comes first, because a repair needs its API. A renewal that is only due can wait for a failing webhook. */
function chooseNextStep(
  { next, worst, outage, findings }: CheckResult,
  own: readonly AnyFinding[],
): NextStep {
  const step = next ?? { code: "none" };
  const urgent = own.filter(({ severity }) => severity !== "info");
  if (urgent.length === 0 || outage !== undefined) return step;
  const isIdle =
    step.code === "none" ||
    step.code === "fix-files" ||
    (step.code === "resolve-finding" && ["rotation-open", "health-unknown"].includes(step.finding.code)) ||
    (step.code === "use-control-plane" && !step.isDue);
  const canWait =
    (step.code === "renew" || step.code === "update-copies") &&
    worst !== "critical" &&
    findWorstSeverity(urgent) === "critical";
  return isIdle || canWait ? (rotationStep([...findings, ...urgent]) ?? inClusterStep(urgent)) : step;
}
