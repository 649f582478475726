// Formats suggested actions as lines of text and as JSON.
import { displayWidth } from "../../core/model/display-width.ts";
import { type Action, isFollowUp, type RunOn } from "../catalog/action.ts";
import { prepareForDisplay } from "../display-data.ts";
import { safeText } from "../escape.ts";
import type { Language } from "../language.ts";
import { type Messages, messagesFor } from "../messages.ts";
import { asRoot } from "../sudo.ts";
import { wrapText } from "./wrap.ts";

/** A suggested action with its translated text. JSON output uses this format. */
export interface LocalizedAction extends Omit<Action, "isRenewal"> {
  /** A label that says where and why to run the command. It does not include the command, and can be empty. */
  readonly text: string;
}

export function localizeAction({ code, params, command, runOn }: Action, lang: Language): LocalizedAction {
  const messages = messagesFor(lang);
  const wording: string | ((params: never) => string) = messages.actions[code];
  // The functions that create actions ensure that the parameters match the code.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  const label = typeof wording === "string" ? wording : wording(prepareForDisplay(params, lang) as never);
  const text = [placeText(runOn, messages), label].filter((part) => part !== "").join(messages.check.colon);
  return { code, params, ...(command === undefined ? {} : { command: asRoot(command) }), runOn, text };
}

export function localizeActions(actions: readonly Action[], lang: Language): readonly LocalizedAction[] {
  return actions.map((action) => localizeAction(action, lang));
}

/** Formats a suggested action as one line. The command comes last, so that it is easy to copy. */
export function actionLine(action: Action, lang: Language): string {
  const { text, command = "" } = localizeAction(action, lang);
  return [text, safeText(command)].filter((part) => part !== "").join(messagesFor(lang).check.colon);
}

export function actionLines(actions: readonly Action[], lang: Language): readonly string[] {
  return actions.map((action) => actionLine(action, lang));
}

/** Formats suggested actions as a list. If one is wider than the terminal, its sentence is wrapped, and its command gets its own line. */
export function actionList(
  actions: readonly Action[],
  { lang, width }: { readonly lang: Language; readonly width?: number | null },
  margin: string,
): readonly string[] {
  const bullet = `${margin}-> `;
  const indent = " ".repeat(bullet.length);
  const columns = (width ?? Number.POSITIVE_INFINITY) - bullet.length;
  return actions.flatMap((action) => {
    const line = actionLine(action, lang);
    const { text } = localizeAction(action, lang);
    if (text === "" || displayWidth(line) <= columns) return bullet + line;
    const commands = printedCommands([action]);
    const sentence = commands.length === 0 ? text : text + messagesFor(lang).check.colon;
    return [...wrapText(sentence, columns).split("\n"), ...commands].map(
      (part, index) => (index === 0 ? bullet : indent) + part,
    );
  });
}

/**
 * Formats suggested actions, one per line. An action that depends on the preceding command stays on the same line as that
 * command, because operators tend to run only the last line.
 */
export function hintLines(actions: readonly Action[], lang: Language): readonly string[] {
  const lines: string[][] = [];
  for (const [index, action] of actions.entries()) {
    if (!isFollowUp(action) || actions[index - 1]?.command === undefined) lines.push([]);
    lines.at(-1)?.push(actionLine(action, lang));
  }
  return lines.map((parts) => parts.join(messagesFor(lang).nextStep.separator));
}

/** Returns the commands of `actions` as they are printed, so that {@link wrapText} can avoid breaking them across lines. */
export function printedCommands(actions: readonly Action[]): readonly string[] {
  return actions.flatMap(({ command }) => (command === undefined ? [] : safeText(asRoot(command))));
}

/** Returns where to run a command, or an empty string for this machine. */
export function placeText(runOn: RunOn, { places }: Messages): string {
  if (runOn.place === "here") return "";
  return runOn.place === "node" ? places.node(safeText(runOn.node)) : places[runOn.place];
}
