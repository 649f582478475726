// Obtains confirmation before a change, from a prompt on the terminal or from `--yes`.
import { AppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { issueSteps, stageSteps } from "../../core/plan/common/steps.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { safeText } from "../../report/escape.ts";
import { messagesFor } from "../../report/messages.ts";
import { shellQuote } from "../../report/shell.ts";
import { hasReconstructedSans, reconstructedSlots } from "../../report/text/plans/reconstructed.ts";
import { wrapText } from "../../report/text/wrap.ts";
import type { Io } from "../terminal/io.ts";

export interface ConfirmOptions {
  readonly isYes: boolean;
  readonly command: string;
  /** The command that previews the change. If absent, the preview has already been printed. */
  readonly look?: string;
  /** The word that the operator has to type. Defaults to `yes`. */
  readonly word?: string;
  /** Warnings to include in the error if there is no terminal, so that the operator sees them before passing `--yes`. */
  readonly warning?: readonly string[];
  /** True if the plan covers one of several control-plane nodes. Declining then advises renewing all of them. */
  readonly isOneOfSeveral?: boolean;
  readonly io: Io;
}

/** Prompts the operator to confirm the time if the plan suspects that the clock is ahead. */
export async function confirmClock(plan: Plan, options: ConfirmOptions): Promise<void> {
  const clockNotice = plan.notices.find((notice) => notice.code === "clock-ahead");
  if (clockNotice) await confirm(cliMessages(options.io.lang).ask.clock(clockNotice.now), options);
}

/**
 * Prompts the operator to confirm a new certificate's subject alternative names (SANs), if they were inferred because there is no
 * old certificate to copy them from.
 */
export async function confirmReconstructed(plan: Plan, options: ConfirmOptions): Promise<void> {
  const slots = reconstructedSlots(plan);
  if (slots.length === 0) return;
  const { comma, colon } = messagesFor(options.io.lang).check;
  const lines = issueSteps(plan).flatMap(({ slot, subject, recreates }) => {
    const names = recreates?.names.map(({ value }) => value) ?? [];
    const servers = stageSteps(plan).flatMap(({ content }) =>
      content.form === "kubeconfig-new" && content.slot === slot ? [`server ${content.server}`] : [],
    );
    const guessed = names.length > 0 ? names : [subject, ...servers];
    return slots.includes(slot) ? [`${slot}${colon}${guessed.join(comma)}`] : [];
  });
  const { ask } = cliMessages(options.io.lang);
  const hasSans = hasReconstructedSans(plan);
  const question = [hasSans ? ask.derivedSans : ask.derivedSubject, ...lines].map((line) =>
    wrapText(safeText(line), options.io.width ?? Number.POSITIVE_INFINITY, "  "),
  );
  await confirm([...question, hasSans ? ask.areNamesRight : ask.isSubjectRight].join("\n"), options);
}

/**
 * Prompts for confirmation unless `--yes` was given. A confirmed command survives the loss of its terminal.
 * @throws AppError `confirmation-needed` without a terminal, `output-lost`, `declined`
 */
export async function confirm(question: string, options: ConfirmOptions): Promise<void> {
  if (!options.isYes) await requireAnswer(question, options);
  options.io.session?.surviveHangup();
}

async function requireAnswer(
  question: string,
  { command, look = "", word = "yes", warning = [], isOneOfSeveral = false, io }: ConfirmOptions,
): Promise<void> {
  if (!io.isInteractive) {
    const typed = io.args.map(shellQuote).join(" ");
    const known = warning.length === 0 ? {} : { warning };
    throw new AppError("confirmation-needed", { command, look, typed, ...known });
  }
  // Do not prompt if the plan could not be printed.
  const cause = io.unwritten();
  if (cause !== null) throw new AppError("output-lost", { cause, work: "not-begun", hasJournal: false });
  const reply = await io.prompt(question);
  if (reply.trim() !== word)
    throw new AppError("declined", {
      command,
      ...(word !== "yes" && { word }),
      ...(isOneOfSeveral && { isOneOfSeveral }),
    });
}
