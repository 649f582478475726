// Combines the shell commands that remain after a renewal into one step. Pure.
import type { Facts } from "../../checks/facts.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { repairBeforeRestart } from "./damage-steps.ts";
import { fixFilesStep } from "./file-fixes.ts";
import { resolve } from "./situation.ts";

export function cleanUpStep(facts: Facts, findings: readonly AnyFinding[]): NextStep | null {
  const manifests = findings.filter(isMisplacedManifest);
  const repair = repairBeforeRestart(
    facts,
    findings.filter((one) => !isMisplacedManifest(one)),
  );
  if (repair !== null && repair.code !== "repair-files") return repair;
  const fixing = fixFilesStep(facts, findings);
  const main = repair ?? resolve(manifests[0]);
  if (main === null) return fixing;
  const fixes = [...manifests.slice(repair === null ? 1 : 0), ...(fixing?.fixes ?? [])];
  return fixes.length === 0 ? main : { ...main, fixes };
}

/** Adds the other commands to a step that restores a manifest, unless something else is critical. */
export function withCleanUp(step: NextStep, facts: Facts, findings: readonly AnyFinding[]): NextStep {
  const isLast =
    step.code === "resolve-finding" &&
    isMisplacedManifest(step.finding) &&
    findings.every((one) => one.severity !== "critical" || isMisplacedManifest(one));
  return (isLast ? cleanUpStep(facts, findings) : null) ?? step;
}

function isMisplacedManifest({ code }: AnyFinding): boolean {
  return code === "manifest-missing" || code === "manifest-copied";
}
