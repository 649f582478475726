// Tells whether the advice to renew a CA has to cover other nodes, in agreement with the next step of `check`.
import type { Plan } from "../../core/model/plan.ts";
import { checkPlaces } from "../check/check-places.ts";
import type { Session } from "../session/session.ts";

/** Returns true if the plan is for one node, leaves a CA that is due, and other nodes have a copy of that CA. */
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

/** Marks the refusals for an expired CA that other nodes have too, so that their advice uses a cluster file. */
export async function markSharedCaRefusals(session: Session, plan: Plan, at: number): Promise<Plan> {
  if (plan.refusals.length === 0 || !(await isDueCaShared(session, plan, at))) return plan;
  const refusals = plan.refusals.map((refusal) =>
    refusal.code === "authority-expired" ? { ...refusal, isShared: true } : refusal,
  );
  return { ...plan, refusals };
}
