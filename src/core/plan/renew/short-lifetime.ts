// Refuses a lifetime with which a new certificate would be due for renewal as soon as it is issued.
import {
  defaultRenewalPolicy,
  minLifetimeSeconds,
  type RenewalPolicy,
} from "../../model/cluster/renewal-policy.ts";
import { daySeconds } from "../../model/duration.ts";
import { AppError } from "../../model/errors.ts";
import type { LifetimeSource } from "../../model/plan/lifetime.ts";
import type { Plan, RenewRequest } from "../../model/plan/plan.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { allSteps } from "../common/steps.ts";

const defaultThresholdSeconds = 30 * daySeconds;
/** Issuers backdate a certificate by less than this. */
const toleranceSeconds = 3600;

export interface LifetimeContext {
  /** The renewal policy of the cluster file, if there is one. */
  readonly policy: RenewalPolicy | undefined;
  /** The certificates that are in use. Null for a saved plan, which was compared with them when it was created. */
  readonly existing: readonly Pick<Certificate, "notBefore" | "notAfter">[] | null;
}

/** Checks the lifetimes that a request specifies, even if no certificate is due yet. @throws AppError `lifetime-too-short` */
export function refuseShortRequest(request: RenewRequest, context: LifetimeContext): void {
  const { validitySeconds, validityIsExplicit, validitySource, authorityValiditySeconds } = request;
  const source = validityIsExplicit ? ({ kind: "flag" } as const) : validitySource;
  if (source !== undefined) refuseShort({ seconds: validitySeconds, source }, request, context);
  if (authorityValiditySeconds !== undefined)
    refuseShort({ seconds: authorityValiditySeconds, source: { kind: "authority-flag" } }, request, context);
}

/** Checks a plan's request, and the lifetimes that its profile keeps from old certificates. @throws AppError `lifetime-too-short` */
export function refuseShortLifetimes(plan: Plan, context: LifetimeContext): void {
  const steps = allSteps(plan);
  // An external CA has already decided the lifetime of the certificates that it signed.
  if (steps.some(({ kind }) => kind === "install")) return;
  refuseShortRequest(plan.request, context);
  for (const step of steps)
    if (step.kind === "issue")
      refuseShort(
        { seconds: step.validitySeconds, source: { kind: "old-certificate" } },
        plan.request,
        context,
      );
}

function refuseShort(
  { seconds, source }: { readonly seconds: number; readonly source: LifetimeSource },
  request: RenewRequest,
  { policy = defaultRenewalPolicy, existing }: LifetimeContext,
): void {
  const thresholdSeconds = chooseThreshold(request, policy);
  if (seconds > thresholdSeconds) return;
  // A cluster that already runs on this lifetime has a schedule that renews it in time, and a refusal would let it expire.
  // A lifetime below a day is no such evidence, because it may be the result of `12m`.
  const isInUse =
    existing?.some(
      ({ notBefore, notAfter }) => Math.abs((notAfter - notBefore) / 1000 - seconds) <= toleranceSeconds,
    ) ?? true;
  if (!isInUse || seconds < daySeconds)
    throw new AppError("lifetime-too-short", { seconds, thresholdSeconds, source });
}

/**
 * Returns the shortest renewal threshold that the operator has set. A threshold above the default is ignored, because
 * `--within 400d` is a way to renew everything once. So is `--within 0s`, which sets no threshold.
 */
function chooseThreshold({ withinSeconds }: RenewRequest, { before }: RenewalPolicy): number {
  // A percentage fits every lifetime, so it cannot show that one of minutes or hours is intended.
  const beforeSeconds = "ms" in before ? before.ms / 1000 : daySeconds - 1;
  const shortest = Math.min(
    defaultThresholdSeconds,
    beforeSeconds,
    withinSeconds > 0 ? withinSeconds : Infinity,
  );
  return Math.max(minLifetimeSeconds, shortest);
}
