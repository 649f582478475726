// Implements `renew`: plans a renewal while its keys are generated, and runs it unless it is refused.
import { AppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { hasChanges } from "../../../core/plan/common/steps.ts";
import { findSkippedCertificates } from "../../../core/plan/renew/skipped-certificates.ts";
import { createKeyPregenerator } from "../../target/key-pregenerator.ts";
import { findOpenRun } from "../../target/run-copies.ts";
import type { Target } from "../../target/target.ts";
import { type ApplyOptions, refuseWhileOpen } from "../run/apply.ts";
import type { PlanRequest } from "./plan.ts";
import { type PlannedRenewal, planRenewal } from "./renewal.ts";
import { slotsWithPendingCsr } from "./signing-requests.ts";
import type { PlanReview } from "./unattended.ts";

/** The parts of a renewal that the operator sees. */
export interface RenewalTerminal<T> {
  /** Runs `read`, and shows the processes that it waits for. */
  whileReading(read: (onWait: (process: string) => void) => Promise<PlannedRenewal>): Promise<PlannedRenewal>;
  /** Shows the plan, and applies it after confirmation. */
  showAndApply(plan: Plan, prepared: Pick<ApplyOptions, "keyGenerator" | "recent">): Promise<T>;
}

export interface Renewal<T> extends PlannedRenewal {
  readonly outcome: T;
  /** The certificates whose CSRs wait for an external CA. Read only if the plan skips a certificate of such a CA. */
  readonly pendingSlots: ReadonlySet<string>;
}

/** Renews the certificates that `request` selects. @throws AppError `refused`, and the errors of `planRenewal` and `refuseWhileOpen` */
export async function renewTarget<T>(
  target: Target,
  request: PlanRequest,
  terminal: RenewalTerminal<T>,
  review?: PlanReview,
): Promise<Renewal<T>> {
  const issues = request.signed === undefined;
  const keys = createKeyPregenerator();
  try {
    const planned = await terminal.whileReading((onWait) =>
      planRenewal(target, {
        ...request,
        ...(issues && { keys }),
        onWait,
        advice: "after-run",
        countsNodes: review !== undefined,
      }),
    );
    const { plan } = planned;
    if (plan.refusals.length > 0) throw new AppError("refused", { refusals: plan.refusals });
    await review?.(planned);
    const hasNoOpenRun = hasChanges(plan) && findOpenRun(await refuseWhileOpen(target, plan)) === undefined;
    const recent = planned.recent && { ...planned.recent, hasNoOpenRun };
    const outcome = await terminal.showAndApply(plan, { keyGenerator: keys, recent });
    const needsCsrs =
      issues && findSkippedCertificates(plan).some(({ code }) => code === "externally-managed");
    return { ...planned, outcome, pendingSlots: needsCsrs ? await slotsWithPendingCsr(target) : new Set() };
  } finally {
    keys.close();
  }
}
