// Chooses the next step to recommend. A renewal is recommended only if the planner accepts it for the same node data. Pure.
import { listDamagedFiles } from "../../checks/certificates/damaged-files.ts";
import { isAboutFoundFile } from "../../checks/certificates/found-file-checks.ts";
import type { Facts } from "../../checks/facts.ts";
import { isConnectionFinding } from "../../checks/kubeconfigs/connection.ts";
import { isWrongKubeconfig } from "../../checks/kubeconfigs/user-kubeconfigs.ts";
import { isEtcdFull } from "../../checks/nodes/api-outage.ts";
import { isPermissionFinding } from "../../checks/unreadable.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { hasReason } from "../../model/reason.ts";
import { cleanUpStep, withCleanUp } from "./clean-up-step.ts";
import { repairBeforeResume, restoreSigningKeys } from "./damage-steps.ts";
import { withBlockingFixes, withHiddenFinding } from "./file-fixes.ts";
import { inClusterStep, mayUseOldKey, rotationStep } from "./in-cluster-step.ts";
import { moveStep } from "./move-step.ts";
import { recoveryStep } from "./recovery-step.ts";
import { firstCritical, resolve, type Situation, isDueUser } from "./situation.ts";

/** Returns the one step that the operator should take next. */
export function nextStep(situation: Situation): NextStep {
  const urgent = situation.findings.filter(({ severity }) => severity !== "info");
  const findings = urgent.filter(({ isInCluster }) => isInCluster !== true);
  const blocked =
    blockingStep(findings) ??
    renamedAuthorityStep(findings) ??
    catchUpStep(situation.facts, findings) ??
    missingChangeStep(situation.facts, findings) ??
    outageStep(situation);
  const { facts } = situation;
  if (blocked !== null) {
    const repair = blocked.code === "resume" ? repairBeforeResume(facts, findings) : null;
    return repair === null ? blocked : { ...repair, precedesResume: true };
  }
  const onNodes =
    facts === null
      ? firstCritical(findings)
      : (moveStep({ ...situation, findings }) ??
        withCleanUp(
          withBlockingFixes(recoveryStep({ ...situation, facts, findings }), facts, findings),
          facts,
          findings,
        ));
  // A repair inside the cluster needs a working control plane.
  const repair =
    onNodes.code === "none" ? inClusterStep(urgent.filter(({ isInCluster }) => isInCluster)) : onNodes;
  const isSymptom =
    repair.code === "update-copies" || (repair.code === "resolve-finding" && mayUseOldKey(repair.finding));
  const step =
    (repair.code === "none" ? deferredStep(facts, findings) : isSymptom ? rotationStep(urgent) : null) ??
    repair;
  return situation.findings.some(({ code }) => code === "clock-ahead")
    ? { ...step, isClockInDoubt: true }
    : step;
}

/** Returns a step that must not delay a renewal. An open rotation can pause for weeks, but may replace a lost key. */
function deferredStep(facts: Facts | null, findings: readonly AnyFinding[]): NextStep | null {
  return (
    (facts && withHiddenFinding(cleanUpStep(facts, findings), facts, findings)) ??
    resolve(findings.find(({ code }) => code === "rotation-open" || code === "old-authority-trusted")) ??
    resolve(findings.find(({ code }) => code === "certificate-of-other-node")) ??
    restoreSigningKeys(findings) ??
    resolve(findings.find((finding) => isAboutFoundFile(finding, facts))) ??
    resolve(findings.find(({ code }) => code === "kubelet-self-signed")) ??
    resolve(findings.find(({ code }) => code === "health-unknown")) ??
    resolve(findings.find((one) => isWrongKubeconfig(one) || isConnectionFinding(one) || isDueUser(one)))
  );
}

/** Returns the step that must be taken before any new run, or null. */
function blockingStep(findings: readonly AnyFinding[]): NextStep | null {
  const withCode = (...codes: readonly AnyFinding["code"][]): NextStep | null =>
    resolve(findings.find(({ code }) => codes.includes(code)));
  const open = findings.filter((finding) => finding.code === "run-unfinished");
  const own = open.find(
    ({ params }) =>
      params.own === undefined && params.cluster === undefined && params.hasStuckWorkers !== true,
  );
  return (
    withCode("run-locked") ??
    (findings.some(isPermissionFinding) ? { code: "run-as-root" } : null) ??
    // Processes with expired certificates often hang, so any other unknown health must not delay a renewal.
    resolve(
      findings.find(
        ({ code, params }) =>
          code === "health-unknown" && hasReason(params.reason, "ssh-forwarding-disabled"),
      ),
    ) ??
    (own === undefined ? null : { code: "resume", needsProbe: own.params.needsProbe === true }) ??
    withCode("run-unfinished", "journal-unreadable")
  );
}

/** A renewal under a renamed CA would sign certificates that the other nodes reject. Returns null if the nodes differ, because a repair then comes first. */
function renamedAuthorityStep(findings: readonly AnyFinding[]): NextStep | null {
  const differs = (ca: string): boolean =>
    findings.some(({ code, name }) => code === "authority-differs-between-nodes" && name === ca);
  const renamed = findings.filter(({ code }) => code === "authority-renamed");
  // One file can serve as several CAs, and its repair restores all of them.
  const repaired = new Set(renamed.flatMap(({ name, address }) => (differs(name) ? address.path : [])));
  return resolve(renamed.find(({ address }) => !repaired.has(address.path)));
}

/**
 * Returns the open rotation if a node still has only its old key. The rotation updates that node safely, whereas a copied CA
 * bundle would stop the node's controller-manager.
 */
function catchUpStep(facts: Facts | null, findings: readonly AnyFinding[]): NextStep | null {
  const open = findings.find((finding) => finding.code === "rotation-open");
  const isLagging = findings.some(
    ({ code, name }) =>
      (code === "authority-differs-between-nodes" || code === "service-account-pair-differs") &&
      open?.params.keys.some((key) => key === name),
  );
  return isLagging && (facts?.inventory.nodes.length ?? 0) > 1 ? resolve(open) : null;
}

/** Returns the repair of files that lack a change of the open rotation, unless damaged files would make `resume` refuse. */
function missingChangeStep(facts: Facts | null, findings: readonly AnyFinding[]): NextStep | null {
  const finding = findings.find(({ code }) => code === "rotation-change-missing");
  return finding && facts && listDamagedFiles(facts).length === 0 ? resolve(finding) : null;
}

/**
 * Returns the step for an API outage, which takes priority over due certificates. Null if the process findings explain the
 * outage.
 */
function outageStep({ outage, isVerified, findings }: Situation): NextStep | null {
  if (outage === undefined) return null;
  if (outage.mayUseOldCertificate) return isVerified === true ? null : { code: "verify" };
  // `diagnose` advises `verify` for a full etcd, so that finding keeps its own advice.
  const full = findings.find(({ code, params }) => code === "etcd-unwell" && isEtcdFull(params));
  return resolve(full) ?? { code: "diagnose" };
}
