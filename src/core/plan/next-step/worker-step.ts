// Chooses the next step for a worker that was checked without its control plane. Pure.
import { isAboutFoundFile } from "../../checks/certificates/found-file-checks.ts";
import type { TruncationRepair } from "../../checks/certificates/truncated-certificate.ts";
import type { Facts } from "../../checks/facts.ts";
import { isFixedByRenewal, getObstacleCode } from "../../checks/fixed-by-renewal.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { fixFilesStep, withHiddenFinding } from "./file-fixes.ts";
import { externalAuthorities } from "./signing-step.ts";
import { isDueAuthority, listFutureDates, resolve, untracedSlot } from "./situation.ts";

/** Returns the step for a worker checked alone. A run from the control plane is advised only where it helps this worker. */
export function workerStep(facts: Facts, findings: readonly AnyFinding[]): NextStep {
  // New certificates would not be valid either on a node whose clock is behind.
  const dates = listFutureDates(findings);
  if (dates.length > 0) return { code: "confirm-clock", validFrom: Math.max(...dates), isWorker: true };
  // A run from the control plane is refused while the worker's copy of a CA is damaged.
  const copy = resolve(findings.find((one) => repairOf(one) === "copy-from-control-plane"));
  if (copy !== null) return copy;
  if (findings.some(isDueAuthority)) return { code: "use-control-plane", isDue: false };
  // A run would write to the same directory, which the next reboot empties again.
  const erased = resolve(findings.find(({ params }) => "volatileDirectory" in params));
  if (erased !== null) return erased;
  // A kubelet that has never registered has no Node object, so `init` would not find this worker.
  const bootstrap = resolve(findings.find((one) => getObstacleCode(one) === "kubelet-bootstraps"));
  if (bootstrap !== null) return bootstrap;
  const traced = findings.filter((finding) => untracedSlot(finding) === null);
  if (externalAuthorities(findings).length > 0 || traced.some(needsControlPlane))
    return { code: "use-control-plane", isDue: true };
  return (
    resolve(findings.find(({ severity }) => severity === "critical")) ??
    resolve(findings.find((finding) => untracedSlot(finding) !== null)) ??
    withHiddenFinding(fixFilesStep(facts, findings), facts, findings) ??
    resolve(findings.find((finding) => isAboutFoundFile(finding, facts))) ?? {
      code: "use-control-plane",
      isDue: false,
    }
  );
}

export function repairOf({ code, params }: AnyFinding): TruncationRepair["code"] | null {
  return code === "file-truncated" ? (params.repair?.code ?? null) : null;
}

function needsControlPlane(finding: AnyFinding): boolean {
  const { unwritten } = finding;
  if (repairOf(finding) === "renew-from-control-plane") return true;
  return isFixedByRenewal(finding) && unwritten?.code === "observed" && unwritten.needsControlPlane === true;
}
