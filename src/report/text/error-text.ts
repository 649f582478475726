// Renders an error as the `error:` and `hint:` lines for stderr.
import {
  AppError,
  isAppError,
  type CodedError,
  type ErrorCode,
  type ErrorParams,
} from "../../core/model/errors.ts";
import { mergedRefusals, type Refusal, refusedNames } from "../../core/model/plan/refusal.ts";
import { foreignText } from "../../core/model/reason.ts";
import { type Action, distinctActions } from "../catalog/action.ts";
import { forEndedRun } from "../catalog/ended-run.ts";
import { adviseError, causesOfFailedNode, withoutRollback } from "../catalog/errors/advice.ts";
import { wordRefusal } from "../catalog/message-parts.ts";
import { adviseRefusal } from "../catalog/refusals/advice.ts";
import type { ErrorMessages, Worded } from "../catalog/types.ts";
import { prepareForDisplay } from "../display-data.ts";
import { safeText } from "../escape.ts";
import { withoutStores } from "../file-address.ts";
import type { Language } from "../language.ts";
import { messagesFor } from "../messages.ts";
import { toolCommand } from "../tool-command.ts";
import { hintLines } from "./action-text.ts";

export interface ErrorText {
  readonly error: string;
  readonly actions: readonly Action[];
  /** One line for each action. */
  readonly hint: readonly string[];
}

/**
 * Returns the message and the advice for an error. The suggested commands include `targetArgs`, the arguments that selected the nodes.
 * A value that is not an AppError is reported as an internal error.
 */
export function renderError(error: unknown, lang: Language, targetArgs: readonly string[] = []): ErrorText {
  const known = isAppError(error)
    ? error
    : new AppError("internal", { reason: foreignText(describeUnexpectedError(error)) });
  const refusals = isAppError(known, "refused")
    ? mergedRefusals(known.params.refusals).map((refusal, _, all) =>
        renderRefusal(refusal, lang, targetArgs, all),
      )
    : [];
  const details = [
    ...refusals,
    ...causesOfFailedNode(known).map((cause) => renderError(cause, lang, targetArgs)),
  ];
  const node = known.node === undefined ? "" : `${safeText(known.node)}${messagesFor(lang).check.colon}`;
  const sentence = node + describe(known.code, shownParams(known, lang), lang);
  const actions = distinctActions([
    ...refusals.flatMap((refusal) => refusal.actions),
    ...adviseError(known, toolCommand(targetArgs)),
  ]);
  return errorText(
    [sentence, ...details.map((detail) => `  ${detail.error}`)].join("\n"),
    withLostKeyLast(actions),
    lang,
  );
}

/** Moves the two recoveries from a missing CA key to the end: the external CA, then the rotation. */
function withLostKeyLast(actions: readonly Action[]): readonly Action[] {
  if (!actions.some(({ code }) => code === "rotate-lost-key")) return actions;
  const last: readonly Action["code"][] = [
    "name-ca-key",
    "write-requests",
    "install-signed",
    "rotate-lost-key",
  ];
  return actions.toSorted((a, b) => last.indexOf(a.code) - last.indexOf(b.code));
}

/**
 * Returns the message and the advice for an error that left no unfinished run.
 * The advice omits `rollback last`, which would undo an earlier run.
 */
export function renderClosedError(
  error: unknown,
  lang: Language,
  targetArgs: readonly string[] = [],
): ErrorText {
  const text = renderError(error, lang, targetArgs);
  return errorText(text.error, withoutRollback(text.actions, toolCommand(targetArgs)), lang);
}

/** Returns the message and the advice for the error of a run that has ended, so that there is nothing to resume. */
export function renderEndedError(
  error: unknown,
  lang: Language,
  targetArgs: readonly string[] = [],
): ErrorText {
  const text = renderClosedError(error, lang, targetArgs);
  return errorText(text.error, forEndedRun(text.actions), lang);
}

function errorText(error: string, actions: readonly Action[], lang: Language): ErrorText {
  return { error, actions, hint: hintLines(actions, lang) };
}

function shownParams(error: AppError, lang: Language): Worded<ErrorParams[ErrorCode]> {
  if (isAppError(error, "tool-failed") && error.params.error !== undefined) {
    const { command, error: cause } = error.params;
    return {
      command: safeText(command),
      said: renderError(new AppError(cause.code, cause.params), lang).error,
    };
  }
  return withoutStores(prepareForDisplay(counted(error), lang));
}

/**
 * Returns the text that explains why planning failed: one line per refusal if the plan was refused, otherwise the error's
 * message.
 */
export function renderPlanFailure(error: unknown, lang: Language): string {
  if (!isAppError(error, "refused")) return renderError(error, lang).error;
  return mergedRefusals(error.params.refusals)
    .map((refusal) => renderRefusal(refusal, lang).error)
    .join("\n");
}

/** Returns the error's parameters, with refusals that share a line merged, so that the message counts them once. */
function counted({ code, params }: AppError): ErrorParams[ErrorCode] {
  const coded = { code, params } as CodedError;
  return coded.code === "refused" ? { refusals: mergedRefusals(coded.params.refusals) } : params;
}

/** The sentences of these refusals name the nodes or processes themselves. */
const namesItsSubject: ReadonlySet<Refusal["code"]> = new Set([
  "outage-not-accepted",
  "node-unreachable",
  "not-observed",
  "quorum-out-of-reach",
  "members-missing",
  "manifest-missing",
  "other-node",
  "shared-file-wrong",
  "api-server-stranded",
]);

/** Returns the message and the advice for one reason why a plan was refused, such as `m1/apiserver: the CA in ... expired ...`. */
export function renderRefusal(
  refusal: Refusal,
  lang: Language,
  targetArgs: readonly string[] = [],
  all: readonly Refusal[] = [],
): ErrorText {
  const { refusals, check } = messagesFor(lang);
  const shown = withoutStores(prepareForDisplay(refusal, lang));
  const subject = namesItsSubject.has(refusal.code)
    ? ""
    : `${refusedNames(shown).join(check.comma)}${check.colon}`;
  return errorText(
    `${subject}${wordRefusal(refusals, shown)}`,
    adviseRefusal(refusal, toolCommand(targetArgs), all),
    lang,
  );
}

/** Returns the `error:` and `hint:` lines, with a trailing newline. The prefixes `error:` and `hint:` are never translated. */
export function errorLines({ error, hint }: ErrorText): string {
  return [`error: ${error}`, ...hint.map((line) => `hint: ${line}`), ""].join("\n");
}

export function formatError(error: unknown, lang: Language, targetArgs: readonly string[] = []): string {
  return errorLines(renderError(error, lang, targetArgs));
}

function describe<C extends ErrorCode>(code: C, params: Worded<ErrorParams[C]>, lang: Language): string {
  const messages: ErrorMessages = messagesFor(lang).errors;
  return messages[code](params);
}

/** Describes an error that is not an AppError. */
export function describeUnexpectedError(error: unknown): string {
  return safeText(error instanceof Error ? `${error.name}: ${error.message}` : String(error));
}
