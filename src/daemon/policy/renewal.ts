// Applies a renewal policy to certificates: when they are due, and whether they are renewed without an approval.
import type { RenewalPolicy } from "../../core/model/cluster/renewal-policy.ts";
import { distinct } from "../../core/model/distinct.ts";
import { dayMs, defaultWithinMs } from "../../core/model/duration.ts";
import type { PlanRequest } from "../commands/commands.ts";
import type { PlanSummary } from "../model/plan-summary.ts";
import type { ScannedCertificate, ScanResult } from "../model/scan-result.ts";
import { listUnrotated } from "./findings.ts";
import { listWindows, type TimeWindow } from "./windows.ts";

/** A CA is due earlier than a leaf certificate, because the new one has to reach every client that trusts it. */
const authorityBeforeMs = 90 * dayMs;
/** Keeps a short-lived certificate from being due on its first day. */
const maxShareOfLifetime = 1 / 3;

/** Returns when a certificate becomes due for renewal, or null if its expiry date is unknown. */
export function dueAt(certificate: ScannedCertificate, { before }: RenewalPolicy): number | null {
  const { notBefore, notAfter, kind } = certificate;
  if (notAfter === null) return null;
  const lifetime = notBefore === null ? Infinity : notAfter - notBefore;
  const limit = lifetime * maxShareOfLifetime;
  const marginMs = "ms" in before ? Math.min(before.ms, limit) : lifetime * before.share;
  const minimumMs = kind === "authority" ? Math.min(authorityBeforeMs, limit) : 0;
  return Math.round(notAfter - Math.max(marginMs, minimumMs));
}

export function isDue(certificate: ScannedCertificate, policy: RenewalPolicy, now: number): boolean {
  return (dueAt(certificate, policy) ?? Infinity) <= now;
}

/** Returns the time halfway between a certificate's due date and its expiry. */
export function overdueAt(certificate: ScannedCertificate, policy: RenewalPolicy): number | null {
  const due = dueAt(certificate, policy);
  return due === null ? null : Math.round((due + (certificate.notAfter ?? due)) / 2);
}

export function hasAutomaticRenewal({ leaves, authorities }: RenewalPolicy): boolean {
  return leaves === "alone" || authorities.length > 0;
}

export function isRenewedAutomatically(
  { kind, name, management }: ScannedCertificate,
  { leaves, authorities }: RenewalPolicy,
): boolean {
  return kind === "leaf" ? leaves === "alone" && management === "renew" : authorities.includes(name);
}

/** Returns the certificates that are due and that the policy renews without an approval. */
export function listAutomaticallyDue(
  scan: ScanResult,
  policy: RenewalPolicy,
  now: number,
): readonly ScannedCertificate[] {
  return [
    ...scan.certificates.filter((one) => isRenewedAutomatically(one, policy) && isDue(one, policy, now)),
    ...(policy.leaves === "alone" ? listUnrotated(scan) : []),
  ];
}

/** Checks whether the policy allows everything in a plan. A plan that renews no certificate always needs an approval. */
export function isAllowedByPolicy(
  { leaves, authorities }: RenewalPolicy,
  plan: Pick<PlanSummary, "certificates" | "authorities" | "mustAllow" | "restoresManifest">,
): boolean {
  if (plan.mustAllow || plan.restoresManifest || plan.certificates + plan.authorities.length === 0)
    return false;
  // The certificates that a CA has signed are renewed with it.
  const areLeavesAllowed = plan.certificates === 0 || leaves === "alone" || plan.authorities.length > 0;
  return areLeavesAllowed && plan.authorities.every((name) => authorities.includes(name));
}

/** Returns the current or next maintenance window, or null if the policy has no windows. */
export function findNextWindow({ windows }: RenewalPolicy, now: number): TimeWindow | null {
  // Search two weeks if needed, because a clock change can skip a weekly window entirely.
  return listWindows(windows, now)[0] ?? listWindows(windows, now, 15)[0] ?? null;
}

/** Returns when a certificate would be renewed automatically: in the first maintenance window after it is due. */
export function renewalAt(
  certificate: ScannedCertificate,
  policy: RenewalPolicy,
  now: number,
): number | null {
  const due = dueAt(certificate, policy);
  if (due === null) return null;
  const from = Math.max(due, now);
  return Math.max(from, findNextWindow(policy, from)?.fromAt ?? from);
}

/** Returns the planning options that select the certificates that are due under the policy. */
export function buildPlanRequest(scan: ScanResult, policy: RenewalPolicy, now: number): PlanRequest {
  const due = scan.certificates.filter((one) => isDue(one, policy, now));
  const remaining = due.flatMap(({ kind, notAfter }) =>
    kind === "leaf" && notAfter !== null ? [notAfter - now] : [],
  );
  const authorities = due.filter(({ kind, externallyManaged }) => kind === "authority" && !externallyManaged);
  return {
    withinMs: Math.max(defaultWithinMs, ...remaining.map((ms) => ms + dayMs)),
    authorities: distinct(authorities.map(({ name }) => name)),
  };
}

/** Returns the options of `plan` and `renew` for a request. The dashboard shows the same options that the daemon uses. */
export function toPlanArguments({
  withinMs = defaultWithinMs,
  authorities,
  isEarly,
}: Pick<PlanSummary, "withinMs" | "authorities" | "isEarly">): readonly string[] {
  return [
    ...(isEarly ? ["--all"] : []),
    ...(withinMs === defaultWithinMs ? [] : ["--within", `${Math.ceil(withinMs / dayMs)}d`]),
    ...authorities.flatMap((name) => ["--ca", name]),
  ];
}
