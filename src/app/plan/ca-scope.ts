// Tells whether the advice to renew a CA has to cover other nodes, in agreement with the next step of `check`.
import type { Plan } from "../../core/model/plan.ts";
import { checkPlaces } from "../check/check-places.ts";
import type { Session } from "../session/session.ts";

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
 * Marks the plan's refusals about an expired CA if other nodes also have that CA.
 * The advice for a marked refusal is to renew all nodes with a cluster file.
 */
export async function markSharedCaRefusals(session: Session, plan: Plan, at: number): Promise<Plan> {
  if (plan.refusals.length === 0 || !(await isDueCaShared(session, plan, at))) return plan;
  const refusals = plan.refusals.map((refusal) =>
    refusal.code === "authority-expired" ? { ...refusal, isShared: true } : refusal,
  );
  return { ...plan, refusals };
}
