// Renders the last lines of a plan: the command that applies it, or another step if that must be done first.
import type { NextStep } from "../../../core/model/checks/next-step.ts";
import { planCapabilities } from "../../../core/model/cluster/profile-ref.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { hasChanges } from "../../../core/plan/common/steps.ts";
import { adviseNextStep, isPlainSequence } from "../../catalog/next-step/advice.ts";
import { withoutRun } from "../../catalog/stages/advice.ts";
import { firstClusterCommand } from "../../commands/cluster-file.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { toolCommand } from "../../tool-command.ts";
import { actionLines } from "../action-text.ts";
import { toAdviceScope } from "../checks/finding-text.ts";
import { nextStepLines } from "../checks/next-step-text.ts";
import { coversOneOfSeveralMembers } from "./plan-summary.ts";
import { listPlanNodeNames } from "./plan-table.ts";
import { remainingNextLines } from "./stage-text.ts";

interface Options {
  readonly lang: Language;
  readonly targetArgs: readonly string[];
  /** The command that runs this plan. */
  readonly next?: string;
  readonly step?: NextStep;
  readonly width?: number;
}

export function planNextLines(
  plan: Plan,
  { lang, targetArgs, next, step, width }: Options,
): readonly string[] {
  if (next === undefined) return [];
  const { plan: words, nextStep } = messagesFor(lang);
  if (step === undefined || isRunByPlan(step, plan)) {
    if (!hasChanges(plan))
      return remainingNextLines((plan.preview ?? []).map(withoutRun), { lang, targetArgs });
    return [
      words.head.next(
        coversOneOfSeveralMembers(plan) ? firstClusterCommand(toolCommand(targetArgs), "plan") : next,
      ),
    ];
  }
  const context = {
    at: Date.parse(plan.createdAt),
    nodes: listPlanNodeNames(plan),
    root: plan.root,
    ...planCapabilities(plan),
    targetArgs,
  };
  const actions = adviseNextStep(step, toAdviceScope(context));
  const isPlain = isPlainSequence(actions) && actions.every(({ runOn }) => runOn.place === "here");
  return isPlain
    ? [words.head.next(actionLines(actions, lang).join(nextStep.joiner))]
    : nextStepLines(step, context, lang, width);
}

/**
 * Checks whether to suggest the operator's own command as the next step, which preserves their options and selected certificates.
 */
function isRunByPlan(step: NextStep, plan: Plan): boolean {
  const { names, all, addSans, authorities = [], recreateAuthorities = [] } = plan.request;
  const isChosen = all || names.length + addSans.length + authorities.length + recreateAuthorities.length > 0;
  if (step.code === "resume") return false;
  if (isChosen || step.code === "none" || (step.code === "use-control-plane" && !step.isDue)) return true;
  // The plan may have changes despite this step, because it was created with more options, such as --accept-clock.
  if (step.code === "resolve-refusals" || step.code === "resolve-finding") return hasChanges(plan);
  return (
    step.code === "renew" &&
    step.peers === undefined &&
    step.authorities.length + step.recreatedAuthorities.length + step.addSans.length === 0
  );
}
