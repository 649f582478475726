// Determines whether the advice to renew a CA must cover other nodes too, so that it matches the next step that `check`
// recommends.
import type { Plan } from "../../../core/model/plan.ts";
import { checkPlaces } from "../../queries/check/check.ts";
import type { Session } from "../../target/target.ts";

/** Checks whether a single-node plan omits a CA that is due for renewal and that other nodes also have. */
export async function isDueCaShared(session: Session, plan: Plan, at: number): Promise<boolean> {
  const isCaDue =
    plan.refusals.some(({ code }) => code === "authority-expired") ||
    plan.notices.some(({ code }) => code === "authority-due");
  if (session.cluster !== null || !isCaDue) return false;
  const { next } = await checkPlaces(session, {
    at,
    withinMs: plan.request.withinSeconds * 1000,
    skipsProbe: true,
  });
  return next?.code === "renew" && next.peers !== undefined;
}

/**
 * Returns the plan with a mark on each refusal that is caused by an expired CA which other nodes also have. For a marked refusal,
 * the operator is advised to renew all nodes together with a cluster file.
 */
export async function markSharedCaRefusals(session: Session, plan: Plan, at: number): Promise<Plan> {
  if (plan.refusals.length === 0 || !(await isDueCaShared(session, plan, at))) return plan;
  const refusals = plan.refusals.map((refusal) =>
    refusal.code === "authority-expired" ? { ...refusal, isShared: true } : refusal,
  );
  return { ...plan, refusals };
}
