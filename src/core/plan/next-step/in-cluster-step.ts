// Chooses which finding from inside the cluster to resolve first. Pure.
import type { AffectedBackend, RepairableBackend } from "../../model/checks/backend-findings.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { isSameObject } from "../../model/cluster/api-object.ts";

/** `findings` are the warnings and critical findings, the most urgent first. */
export function inClusterStep(findings: readonly AnyFinding[]): NextStep {
  // An unfinished repair has to be resumed or rolled back before another one starts.
  let finding = findings.find(({ code }) => code === "webhook-suspended") ?? findings[0];
  if (finding === undefined) return { code: "none" };
  const seen = new Set<AnyFinding>();
  while (!seen.has(finding)) {
    seen.add(finding);
    finding = findPrerequisite(finding, findings) ?? finding;
  }
  return { code: "resolve-finding", finding };
}

/**
 * Returns the open rotation of `ca` or `sa` if pods hold the old CA or a backend fails, or null. Pods that still use an old key
 * are the likely cause, and `rotate status` lists them.
 */
export function rotationStep(findings: readonly AnyFinding[]): NextStep | null {
  const urgent = findings.filter(({ severity }) => severity !== "info");
  if (urgent.some(({ code }) => code === "webhook-suspended")) return null;
  const finding = urgent.find(
    ({ code, params }) => code === "rotation-open" && params.keys.some((key) => key === "ca" || key === "sa"),
  );
  return finding !== undefined && urgent.some(mayUseOldKey) ? { code: "resolve-finding", finding } : null;
}

/** Checks whether a finding is about stale pods or a failing backend. */
export function mayUseOldKey(finding: AnyFinding): boolean {
  const { code } = finding;
  return code === "pods-old-ca" || (backendOf(finding) !== null && code !== "backend-certificate-expiring");
}

function backendOf({ params }: AnyFinding): (AffectedBackend & Pick<RepairableBackend, "remedy">) | null {
  return "effects" in params ? params : null;
}

/** Returns the finding about a failing webhook that would reject the fix for `finding`. */
function findPrerequisite(finding: AnyFinding, findings: readonly AnyFinding[]): AnyFinding | undefined {
  const { remedy, owner } = backendOf(finding) ?? {};
  const critical = findings.filter(({ severity }) => severity === "critical");
  if (remedy?.code === "blocked")
    return critical.find((other) =>
      backendOf(other)?.callers.some(({ object, webhook }) =>
        remedy.webhooks.some((one) => isSameObject(one.object, object) && one.webhook === webhook),
      ),
    );
  // cert-manager cannot issue anything while its own webhook fails.
  if (owner?.id === "cert-manager" && remedy?.code === "refused")
    return critical.find((other) => backendOf(other)?.owner?.id === "cert-manager-webhook");
  return undefined;
}
