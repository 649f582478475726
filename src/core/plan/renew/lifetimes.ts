// Reports certificates whose lifetime a renewal changes.
import { findSigningAuthority, type Facts, plannedExpiry, type SlotFacts } from "../../checks/facts.ts";
import { daySeconds } from "../../model/duration.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import { chooseSuccessorSeconds, chooseValiditySeconds } from "../common/preserved-properties.ts";

type LifetimeChange = Extract<Notice, { readonly code: "lifetime-changes" }>;

/** Backdating and leap years change a lifetime by less than this. */
const toleranceSeconds = 2 * daySeconds;

/** Returns notices about certificates whose lifetime the renewal changes, one for each combination of old and new lifetime. */
export function lifetimeNotices(
  facts: Facts,
  renewed: readonly SlotFacts[],
  request: RenewRequest,
): readonly LifetimeChange[] {
  const groups = new Map<string, LifetimeChange>();
  const source = request.validityIsExplicit ? ({ kind: "flag" } as const) : request.validitySource;
  const expiries = renewed.flatMap(({ slot }) => plannedExpiry(findSigningAuthority(facts, slot)) ?? []);
  const maxDays = Math.floor((Math.min(...expiries) - facts.at) / 1000 / daySeconds);
  for (const slot of renewed) {
    const newSeconds = chooseValiditySeconds(slot, request);
    const old = findOldLifetime(facts, slot);
    const keepsExpiry = chooseSuccessorSeconds(facts, slot, request) > newSeconds;
    if (old === null || keepsExpiry) continue;
    const difference = old.seconds - newSeconds;
    if ((old.isLowerBound ? difference : Math.abs(difference)) <= toleranceSeconds) continue;
    const oldSeconds = Math.max(1, Math.round(old.seconds / daySeconds)) * daySeconds;
    const key = `${oldSeconds} ${newSeconds}`;
    const slots = [...(groups.get(key)?.slots ?? []), slot.slot.id];
    const closestDays = Math.min(oldSeconds / daySeconds, maxDays);
    groups.set(key, {
      code: "lifetime-changes",
      slots,
      oldSeconds,
      newSeconds,
      closestDays,
      ...(source && { source }),
    });
  }
  return [...groups.values()];
}

/**
 * Estimates the lifetime of the old certificate. Up to 1.30, kubeadm starts every certificate at its CA's start date, so the
 * dates do not show the lifetime. The file was written when the certificate was issued or later, which gives a lower bound.
 */
function findOldLifetime(
  facts: Facts,
  { slot, certificate, objects }: SlotFacts,
): { readonly seconds: number; readonly isLowerBound: boolean } | null {
  if (certificate.state !== "present") return null;
  const { notBefore, notAfter } = certificate.value.leaf;
  if (notAfter <= notBefore) return null;
  const authority = findSigningAuthority(facts, slot);
  const isBackdated =
    authority?.slot.isOutsideKubeadm !== true && authority?.signing?.notBefore === notBefore;
  if (!isBackdated) return { seconds: (notAfter - notBefore) / 1000, isLowerBound: false };
  const writtenAt = Math.max(notBefore, ...objects.map(({ mtimeMs }) => mtimeMs ?? facts.at));
  return { seconds: (notAfter - writtenAt) / 1000, isLowerBound: true };
}
