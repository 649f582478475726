// Renders manual steps: each object with its commands, the expected result, when to stop, and how to undo the change.
import type { ManualStep } from "../../../core/model/plan/manual-step.ts";
import { codeBlock, safeMarkdown, safeText } from "../../escape.ts";
import { manualCommands, manualObject, manualUndo } from "../../manual-steps.ts";
import type { Messages } from "../../messages.ts";
import type { Block } from "../../runbook/document.ts";
import { isUnderSudo } from "../../sudo.ts";

type Words = Messages["plan"];

/**
 * Renders the instructions for updating one API object manually, for a terminal. Commands have no prefix, so that they can be
 * copied.
 */
export function manualLines(step: ManualStep, number: number, messages: Words): readonly string[] {
  const { manual, colon } = messages;
  return [
    `  ${number}. ${titleOf(step, messages)}`,
    `     ${manual.where(step)}`,
    // The commands share variables and private files, so they need one root shell.
    ...(isUnderSudo() ? ['       sudo env PATH="$PATH" sh'] : []),
    ...manualCommands(step).map((line) => `       ${safeText(line)}`),
    `     ${manual.expectedLabel}${colon}${manual.expected(step)}`,
    `     ${manual.stopLabel}${colon}${manual.stop(step)}`,
    `     ${manual.undoLabel}${colon}${manual.undo(manualUndo(step.store))}`,
  ];
}

/** Renders the instructions for updating one API object manually, as Markdown sections. The title has no leading `#`. */
export function manualMarkdown(step: ManualStep, messages: Words): readonly string[] {
  const { manual, colon } = messages;
  return [
    `${safeMarkdown(titleOf(step, messages))}\n\n${safeMarkdown(manual.where(step))}`,
    codeBlock("sh", manualCommands(step).join("\n")),
    [
      `- **${manual.expectedLabel}**${colon}${safeMarkdown(manual.expected(step))}`,
      `- **${manual.stopLabel}**${colon}${safeMarkdown(manual.stop(step))}`,
      `- **${manual.undoLabel}**${colon}${safeMarkdown(manual.undo(manualUndo(step.store)))}`,
    ].join("\n"),
  ];
}

/** Renders the instructions for updating API objects manually, as blocks for the report of a run. */
export function manualBlocks(steps: readonly ManualStep[], messages: Words): readonly Block[] {
  if (steps.length === 0) return [];
  const { manual, colon } = messages;
  return [
    { form: "heading", level: 2, text: manual.heading },
    ...steps.flatMap((step): readonly Block[] => [
      { form: "paragraph", text: titleOf(step, messages) },
      { form: "paragraph", text: manual.where(step) },
      { form: "code", text: manualCommands(step).join("\n") },
      { form: "paragraph", text: `${manual.expectedLabel}${colon}${manual.expected(step)}` },
      { form: "paragraph", text: `${manual.stopLabel}${colon}${manual.stop(step)}` },
    ]),
  ];
}

function titleOf(step: ManualStep, { manual }: Words): string {
  return manual.title(manualObject(step), step, step.source);
}
