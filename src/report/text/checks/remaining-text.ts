// Renders the problems that remain after a run, and their next step.
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { renderFindingGroups } from "./finding-text.ts";
import { nextStepLines } from "./next-step-text.ts";

const maxLines = 5;

/** Returns an empty list unless there is a problem with a next step. */
export function remainingProblemLines(
  result: CheckResult,
  targetArgs: readonly string[],
  lang: Language,
  width?: number,
): readonly string[] {
  const context = { ...result, targetArgs };
  const urgent = result.findings.filter(({ severity }) => severity !== "info");
  const next = result.next === undefined ? [] : nextStepLines(result.next, context, lang, width);
  if (urgent.length === 0 || next.length === 0) return [];
  const lines = renderFindingGroups(urgent, context, lang).map(({ sentence }) => `  ${sentence}`);
  const more = lines.length > maxLines ? [`  ... +${lines.length - maxLines}`] : [];
  return [messagesFor(lang).nextStep.remaining, ...lines.slice(0, maxLines), ...more, ...next];
}
