// Selects the findings that a shell command on the affected file resolves, without a renewal. Pure.
import { isAboutFoundFile } from "../../checks/certificates/found-file-checks.ts";
import type { Facts } from "../../checks/facts.ts";
import { isReplaceable, isWrongKubeconfig } from "../../checks/kubeconfigs/user-kubeconfigs.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { isDueUser } from "./situation.ts";

/** Checks whether the finding stops a component or a renewal, so that its fix must not wait for the renewal. */
function isBlocking({ code, params, slot }: AnyFinding, facts: Facts): boolean {
  // A CA key may be encrypted on purpose. If a renewal needs it, the refusal advises decrypting it.
  if (code === "key-encrypted") return !facts.authorities.has(slot ?? "");
  if (code === "context-missing") return params.context !== "" && params.isOptional !== true;
  return code === "server-has-moved" || code === "leaf-not-first";
}

function canWait(finding: AnyFinding): boolean {
  const { code, params } = finding;
  if (isWrongKubeconfig(finding)) return isReplaceable(finding.params);
  if (code === "context-missing") return params.context !== "";
  if (code === "ca-copy-outdated") return !["edit", "restart-plugin"].includes(params.update.code);
  return [
    "mode-too-open",
    "left-over-temporary",
    "kubelet-client-no-link",
    "kubeconfig-rejects-server",
  ].includes(code);
}

/** Restored certificates may have expired. If they are restored together, one renewal covers them all. */
function needsBackup({ code, params }: AnyFinding): boolean {
  return code === "link-dangling" || (code === "certificate-of-other-node" && !("isCorrected" in params));
}

function listOwnFiles(findings: readonly AnyFinding[]): readonly AnyFinding[] {
  return findings.filter(
    ({ address, unwritten }) => address.store === "file" && address.kind !== "object" && !unwritten,
  );
}

/** Returns the step that applies all fixes, or null if there are none. */
export function fixFilesStep(facts: Facts, findings: readonly AnyFinding[]): NextStep | null {
  const fixes = listOwnFiles(findings).filter((one) => isBlocking(one, facts) || canWait(one));
  return fixes.length === 0 ? null : { code: "fix-files", fixes };
}

/** Adds the advice for a found file to a step that only restricts permissions, because some installers leave all keys readable. */
export function withHiddenFinding(
  step: NextStep | null,
  facts: Facts,
  findings: readonly AnyFinding[],
): NextStep | null {
  const { fixes = [] } = step ?? {};
  if (step?.code !== "fix-files" || fixes.some(({ code }) => code !== "mode-too-open")) return step;
  const finding = findings.find((one) => isAboutFoundFile(one, facts)) ?? findings.find(isDueUser);
  return finding === undefined ? step : { code: "resolve-finding", finding, fixes };
}

/**
 * Puts the blocking fixes before `step`. They replace a step that only explains a refusal or a finding, because that step may no
 * longer apply afterwards.
 */
export function withBlockingFixes(step: NextStep, facts: Facts, findings: readonly AnyFinding[]): NextStep {
  // The operator may never find a lost file, so the other fixes do not wait for it.
  const isLost =
    step.code === "restore-certificates" ||
    (step.code === "resolve-finding" && step.finding.code === "link-dangling") ||
    (step.code === "restore-lost-files" && !step.isDisputed);
  const fixes = listOwnFiles(findings).filter(
    (one) =>
      isBlocking(one, facts) ||
      (isLost && canWait(one)) ||
      // Waiting for the start date does not bring a static pod back.
      (step.code === "confirm-clock" && one.code === "manifest-missing" && one.params.found !== null) ||
      (step.code === "restore-certificates" && needsBackup(one)),
  );
  if (fixes.length === 0 || step.code === "none") return step;
  const isExplanation = step.code === "resolve-refusals" || step.code === "resolve-finding";
  return (isExplanation && !isLost ? fixFilesStep(facts, findings) : null) ?? { ...step, fixes };
}
