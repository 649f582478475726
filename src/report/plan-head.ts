// The first lines of a plan: what decides, for somebody who reads no further.
import { planCapabilities } from "../core/model/profile-ref.ts";
import type { BounceStep } from "../core/model/live-step.ts";
import type { Plan, Step } from "../core/model/plan.ts";
import { isExpired } from "../core/model/validity.ts";
import { allSteps, isAuthorityStep, issueSteps } from "../core/plan/steps.ts";
import { type Messages, messagesFor } from "./messages.ts";
import type { ExpiredNames, Together } from "./messages/types.ts";
import { toolCommand } from "./tool-command.ts";
import { actionLines } from "./action-text.ts";
import { adviseNotice } from "./advice/notices.ts";
import type { Language } from "./language.ts";
import type { Notice } from "../core/model/notice.ts";

const mostNamed = 4;

/** What is dead, what is restarted, how long, whether other masters have to go along, the way back. None for a plan without steps. */
export function headLines(plan: Plan, lang: Language, again: readonly string[]): readonly string[] {
  const steps = allSteps(plan);
  if (steps.length === 0) return [];
  const bounces = bouncesOf(steps);
  const { plan: text } = messagesFor(lang);
  const { head } = text;
  const advice = (notice: Notice): readonly string[] =>
    actionLines(adviseNotice(notice, plan.root, toolCommand(again)), lang);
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
    head.restarts(restartedIn(bounces, text), restartedByHand(plan), text.comma),
    head.takes(bounces.length, plan.nodes?.order === "outage"),
    head.together(togetherIn(plan)),
    head.undo(toolCommand(again)("rollback last"), replacesExpired(plan)),
  ];
}

/** A rollback of the run brings back certificates that have ended. */
export function replacesExpired(plan: Plan): boolean {
  return expiredIn(plan).count > 0;
}

/** Each name once, however many nodes have such a certificate. */
function expiredIn(plan: Plan): ExpiredNames {
  const made = Date.parse(plan.createdAt);
  const authorities = issueSteps(plan).filter(
    (step) => isAuthorityStep(step) && step.old !== null && isExpired(step.old, made),
  );
  const decided = plan.decisions.filter(
    ({ action, reasons }) => action !== "keep" && reasons.some(({ code }) => code === "expired"),
  );
  const expired = [...authorities, ...decided].map(({ slot }) => slot);
  const names = [...new Set(expired.map((slot) => slot.slice(slot.indexOf("/") + 1)))];
  return {
    count: expired.length,
    nodes: new Set(expired.map((slot) => slot.slice(0, slot.indexOf("/")))).size,
    names: names.length > mostNamed ? [...names.slice(0, mostNamed), "..."] : names,
  };
}

export function bouncesOf(steps: readonly Step[]): readonly BounceStep[] {
  return steps.filter((step): step is BounceStep => step.kind === "bounce");
}

/** Each kind of process once; those that read their new files by themselves with that. */
export function restartedIn(
  bounces: readonly BounceStep[],
  { ifNeeded }: Pick<Messages["plan"], "ifNeeded">,
): readonly string[] {
  const always = new Set(bounces.filter(({ when }) => when === "always").map(({ consumer }) => consumer));
  const all = new Set(bounces.map(({ consumer }) => consumer));
  return [...all].map((consumer) => (always.has(consumer) ? consumer : ifNeeded(consumer)));
}

/** The plan is for one node, and its etcd has members elsewhere that may have expired as well. */
export function isOneOfSeveral({ notices }: Plan): boolean {
  return notices.some(({ code }) => code === "members-together");
}

/** Where only files are worked on, somebody has to. */
function restartedByHand({ notices }: Plan): readonly string[] {
  return notices.flatMap((notice) => (notice.code === "restart-needed" ? notice.consumers : []));
}

function togetherIn({ nodes, notices, profile }: Plan): Together {
  for (const notice of notices) {
    if (notice.code === "members-together") return notice;
    if (notice.code === "nodes-skipped") return { away: notice.nodes };
  }
  if (notices.some(({ code }) => code === "authority-elsewhere")) return "same-authority";
  if (planCapabilities({ profile }).runsWorkloads) return "own";
  if (nodes === undefined) return "alone";
  return nodes.order === "outage" ? "all" : "one-by-one";
}
