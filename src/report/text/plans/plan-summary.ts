// Renders the summary of a plan, with the facts needed to approve it.
import { planCapabilities } from "../../../core/model/cluster/profile-ref.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import type { Plan, Step } from "../../../core/model/plan/plan.ts";
import { stopsApiServer } from "../../../core/plan/common/api-routing.ts";
import { allSteps, isAuthorityStep, issueSteps } from "../../../core/plan/common/steps.ts";
import { adviseNotice } from "../../catalog/notices/advice.ts";
import type { ExpiredNames, Together } from "../../catalog/types.ts";
import type { Language } from "../../language.ts";
import { type Messages, messagesFor } from "../../messages.ts";
import { toolCommand } from "../../tool-command.ts";
import { actionLines } from "../action-text.ts";

const maxNamed = 4;

/**
 * Returns the summary lines of a plan: expired certificates, restarts, duration, coordination with other control-plane nodes, and
 * the rollback command. The lines in `order` are inserted after the restarts. Returns an empty list for a plan without steps.
 */
export function planSummaryLines(
  plan: Plan,
  lang: Language,
  targetArgs: readonly string[],
  order: readonly string[] = [],
): readonly string[] {
  const steps = allSteps(plan);
  if (steps.length === 0) return [];
  const restartSteps = filterRestartSteps(steps);
  const { plan: text } = messagesFor(lang);
  const { head } = text;
  const interrupted = new Set(
    plan.notices.flatMap((notice) => (notice.code === "api-interrupted" ? notice.nodes : [])),
  );
  const advice = (notice: Notice): readonly string[] =>
    actionLines(adviseNotice(notice, plan.root, toolCommand(targetArgs)), lang);
  return [
    ...plan.notices.flatMap((notice) => (notice.code === "clock-ahead" ? [head.clock(notice)] : [])),
    ...plan.notices.flatMap((notice) =>
      notice.code === "manifests-copied" ? advice(notice).map(head.first) : [],
    ),
    head.dead(expiredIn(plan), text.comma),
    ...plan.notices.flatMap((notice) =>
      notice.code === "lifetime-changes"
        ? [[head.lifetime(notice), ...advice(notice)].join(text.joiner)]
        : [],
    ),
    head.restarts(restartedProcessNames(restartSteps, text), restartedByHand(plan), text.comma),
    ...order,
    head.takes(estimateMinutes(plan), plan.nodes?.order === "outage"),
    ...(interrupted.size === 0 ? [] : [text.endpoints.summary([...interrupted].join(text.comma))]),
    head.together(coordinationOf(plan)),
    head.undo(toolCommand(targetArgs)("rollback last"), replacesExpired(plan)),
  ];
}

/** Checks whether the plan replaces expired certificates, which a rollback would restore. */
export function replacesExpired(plan: Plan): boolean {
  return expiredIn(plan).count > 0;
}

/** Counts the expired certificates. Each name is listed once, even if it occurs on several nodes. */
function expiredIn(plan: Plan): ExpiredNames {
  const createdAt = Date.parse(plan.createdAt);
  const authorities = issueSteps(plan).filter(
    (step) => isAuthorityStep(step) && step.old !== null && isExpired(step.old, createdAt),
  );
  const decided = plan.decisions.filter(
    ({ action, reasons }) => action !== "keep" && reasons.some(({ code }) => code === "expired"),
  );
  const expired = [...authorities, ...decided].map(({ slot }) => slot);
  const names = [...new Set(expired.map((slot) => slot.slice(slot.indexOf("/") + 1)))];
  return {
    count: expired.length,
    nodes: new Set(expired.map((slot) => slot.slice(0, slot.indexOf("/")))).size,
    names: names.length > maxNamed ? [...names.slice(0, maxNamed), "..."] : names,
  };
}

export function filterRestartSteps(steps: readonly Step[]): readonly RestartStep[] {
  return steps.filter((step): step is RestartStep => step.kind === "bounce");
}

/**
 * Returns the distinct names of the processes that the steps restart.
 * `ifNeeded` formats the name of a process that is restarted only if it fails to reload its certificates.
 */
export function restartedProcessNames(
  restartSteps: readonly RestartStep[],
  { ifNeeded }: Pick<Messages["plan"], "ifNeeded">,
): readonly string[] {
  const always = new Set(
    restartSteps.filter(({ when }) => when === "always").map(({ consumer }) => consumer),
  );
  const all = new Set(restartSteps.map(({ consumer }) => consumer));
  return [...all].map((consumer) => (always.has(consumer) ? consumer : ifNeeded(consumer)));
}

/** Checks whether the plan covers one node of a multi-member etcd cluster, whose other members may have expired as well. */
export function coversOneOfSeveralMembers({ notices }: Plan): boolean {
  return notices.some(({ code }) => code === "members-together");
}

/** The restart rate for time estimates. It is based on measured restarts, with a margin for slow machines. */
const restartsPerMinute = 3;

function estimateMinutes(plan: Plan): number {
  const restarts = filterRestartSteps(allSteps(plan));
  const { pauseSeconds = 0 } = plan.notices.find((notice) => notice.code === "load-balancer-settings") ?? {};
  return Math.ceil(
    restarts.length / restartsPerMinute + (restarts.filter(stopsApiServer).length * pauseSeconds) / 60,
  );
}

/** Returns the processes that the operator has to restart, because the plan changes only files. */
function restartedByHand({ notices }: Plan): readonly string[] {
  return notices.flatMap((notice) => (notice.code === "restart-needed" ? notice.consumers : []));
}

function coordinationOf({ nodes, notices, profile }: Plan): Together {
  for (const notice of notices) {
    if (notice.code === "members-together") return notice;
    if (notice.code === "nodes-skipped") return { away: notice.nodes };
  }
  if (notices.some(({ code }) => code === "authority-elsewhere")) return "same-authority";
  if (planCapabilities({ profile }).runsWorkloads) return "own";
  if (nodes === undefined) return "alone";
  if (nodes.order === "outage") return "all";
  const mayLoseQuorum = nodes.acceptOutage || [1, 2].includes(nodes.members.length);
  return mayLoseQuorum ? "one-by-one" : "one-by-one-with-quorum";
}
