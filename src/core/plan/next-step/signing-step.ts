// Chooses the step for certificates that only an external CA can sign. Pure.
import type { Facts } from "../../checks/facts.ts";
import { isFixedByRenewal } from "../../checks/fixed-by-renewal.ts";
import { isRenewedOnlyByName } from "../../checks/kubeconfigs/user-credential.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { distinct } from "../../model/distinct.ts";
import { replacedAuthorities } from "../renew/shared-file-repairs.ts";

/** Returns the step that writes CSRs, or null if no certificate of an external CA has a problem. */
export function signingStep(facts: Facts, findings: readonly AnyFinding[]): NextStep | null {
  const all = findings.filter((finding) => externalAuthorities([finding]).length > 0);
  if (all.length === 0) return null;
  // A credential without a role gets a request of its own, after the cluster's certificates.
  const withRole = all.filter(({ slot }) => {
    const stored = facts.slots.get(slot ?? "");
    return stored === undefined || !isRenewedOnlyByName(facts, stored);
  });
  const own = withRole.length > 0 ? withRole : all;
  // A wrong CA certificate would show only after the external CA has signed, so one foreign certificate is reason to ask.
  const replaced = replacedAuthorities(facts, findings, 1);
  const slots =
    withRole.length > 0 && own.every(isSelectedByDefault)
      ? []
      : distinct(own.flatMap(({ slot }) => slot ?? []));
  return {
    code: "request-signing",
    authorities: externalAuthorities(own),
    ...(slots.length > 0 && { slots }),
    ...(replaced.length > 0 && { replaced }),
  };
}

function isSelectedByDefault(finding: AnyFinding): boolean {
  return isFixedByRenewal(finding) || finding.code === "usage-missing";
}

/** Returns the CAs without a key whose certificates need to be replaced. */
export function externalAuthorities(findings: readonly AnyFinding[]): readonly string[] {
  const obstacles = findings
    .filter((one) => isFixedByRenewal(one) && !one.refusals?.some(({ code }) => code === "identity-unproven"))
    .flatMap(({ params }) => ("obstacle" in params ? (params.obstacle ?? []) : []));
  // Only findings about expiry and missing files have an obstacle. For other defects, the planner's refusal names the CA.
  const refusals = findings.filter(needsNewCertificate).flatMap((finding) => finding.refusals ?? []);
  return distinct([
    ...obstacles.flatMap((obstacle) => (obstacle.code === "authority-elsewhere" ? obstacle.authority : [])),
    ...refusals.flatMap((refusal) => (refusal.code === "externally-managed" ? refusal.authority : [])),
  ]);
}

function needsNewCertificate(finding: AnyFinding): boolean {
  const { code, params, severity } = finding;
  // A CSR needs the old certificate as its template, so the link has to be repaired first.
  if (code === "link-dangling") return false;
  return (
    isFixedByRenewal(finding) ||
    severity === "critical" ||
    "isCorrected" in params ||
    ["san-missing", "subject-equals-issuer"].includes(code)
  );
}
