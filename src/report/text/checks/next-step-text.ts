// Formats the recommended next step as text and as JSON.
import type { NextStep } from "../../../core/model/checks/next-step.ts";
import { adviseNextStep, isPlainSequence } from "../../catalog/next-step/advice.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import {
  actionLines,
  actionList,
  printedCommands,
  type LocalizedAction,
  localizeActions,
} from "../action-text.ts";
import { type FindingContext, toAdviceScope } from "./finding-text.ts";

/**
 * Formats the recommended next step. Returns one line if the step is a plain sequence of commands, and otherwise a heading and
 * a list of actions. Returns an empty list if there is nothing to do.
 */
export function nextStepLines(
  step: NextStep,
  context: FindingContext,
  lang: Language,
  width = Number.POSITIVE_INFINITY,
): readonly string[] {
  const { nextStep: words } = messagesFor(lang);
  const actions = adviseNextStep(step, toAdviceScope(context));
  if (actions.length === 0) return [];
  if (!isPlainSequence(actions)) return [words.heading, ...actionList(actions, { lang, width }, "  ")];
  const isElsewhere = actions.every(({ runOn }) => runOn.place === "control-plane-node");
  if (isElsewhere) return [words.onControlPlane(printedCommands(actions).join(words.joiner))];
  return [words.here(actionLines(actions, lang).join(words.joiner))];
}

export interface NextStepJson {
  readonly code: NextStep["code"];
  /** Set if the step resolves a finding inside the cluster. */
  readonly inCluster?: true;
  readonly actions: readonly LocalizedAction[];
}

export function nextStepToJson(step: NextStep, context: FindingContext): NextStepJson {
  const inCluster = step.code === "resolve-finding" && step.finding.isInCluster === true;
  return {
    code: step.code,
    ...(inCluster && { inCluster }),
    actions: localizeActions(adviseNextStep(step, toAdviceScope(context)), "en"),
  };
}
