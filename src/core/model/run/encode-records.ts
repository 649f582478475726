// Converts plans, decisions and errors to their stable JSON format. Serialize them only through these functions.
import { type AppError, type CodedError, codedError } from "../errors.ts";
import type { Decision } from "../plan/decision.ts";
import { encodeRefusal, type StoredRefusal } from "../plan/encode-refusal.ts";
import type { Notice } from "../plan/notice.ts";
import type { Plan } from "../plan/plan.ts";
import type { Refusal } from "../plan/refusal.ts";
import type { Reason } from "../reason.ts";

/** `T` with each nested refusal in its stable JSON format. `Reason` values need no conversion, because they serialize themselves. */
type Stored<T> = T extends Refusal
  ? StoredRefusal
  : T extends Reason
    ? T
    : T extends object
      ? { readonly [K in keyof T]: Stored<T[K]> }
      : T;

export type StoredDecision = Stored<Decision>;

export type StoredNotice =
  | Exclude<Notice, { readonly code: "clock-accepted" }>
  | { readonly code: "clock-accepted"; readonly doubts: readonly StoredRefusal[] };

export interface StoredPlan extends Omit<Plan, "decisions" | "notices" | "refusals"> {
  readonly decisions: readonly StoredDecision[];
  readonly notices: readonly StoredNotice[];
  readonly refusals: readonly StoredRefusal[];
}

export type StoredError =
  | Exclude<CodedError, { readonly code: "refused" }>
  | { readonly code: "refused"; readonly params: { readonly refusals: readonly StoredRefusal[] } };

export function encodePlan(plan: Plan): StoredPlan {
  return {
    ...plan,
    decisions: plan.decisions.map(encodeDecision),
    notices: plan.notices.map((notice) =>
      notice.code === "clock-accepted" ? { ...notice, doubts: notice.doubts.map(encodeRefusal) } : notice,
    ),
    refusals: plan.refusals.map(encodeRefusal),
  };
}

export function encodeDecision(decision: Decision): StoredDecision {
  if (decision.action !== "keep") return decision;
  const reasons = decision.reasons.map((reason) =>
    reason.code === "refused" ? { ...reason, refusal: encodeRefusal(reason.refusal) } : reason,
  );
  return { ...decision, reasons };
}

export function encodeError(error: AppError): StoredError {
  const coded = codedError(error);
  if (coded.code !== "refused") return coded;
  return { code: coded.code, params: { refusals: coded.params.refusals.map(encodeRefusal) } };
}
