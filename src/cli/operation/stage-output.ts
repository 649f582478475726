// Prompts during the API stages of a run, and prints their results at the end.
import type { StageOutcome, StaleCopy } from "../../core/model/plan/stage.ts";
import { adviseStages, isIncomplete } from "../../report/catalog/stages/advice.ts";
import { messagesFor } from "../../report/messages.ts";
import { localizeActions } from "../../report/text/action-text.ts";
import {
  approvalLines,
  remainingLines,
  remainingNextLines,
  stageDoneLines,
} from "../../report/text/plans/stage-text.ts";
import { toolCommand } from "../../report/tool-command.ts";
import { exitCodes } from "../exit-codes.ts";
import { type NodeOptions, nodeArguments } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";
import type { PrintNext } from "./next-step-last.ts";

/**
 * Lists outdated certificate copies in the Kubernetes API and prompts for approval to update them, unless `--yes` was given.
 * Returns false if the operator declines or there is no terminal to prompt on.
 * In that case, the run lists the copies but does not update them.
 */
export async function approveCopies(
  copies: readonly StaleCopy[],
  { isApproved, output }: { readonly isApproved: boolean; readonly output: string },
  io: Io,
): Promise<boolean> {
  const lines = approvalLines(copies, { lang: io.lang, at: io.now() });
  if (isApproved) {
    if (output !== "json") io.out(`${lines.join("\n")}\n`);
    return true;
  }
  if (!io.isInteractive) return false;
  const answer = await io.prompt([...lines, messagesFor(io.lang).stages.question].join("\n"));
  return answer.trim() === "yes";
}

interface StageOutputContext {
  readonly options: NodeOptions & { readonly output: string };
  readonly io: Io;
  /** True if the remaining objects and workloads have already been printed as part of the plan. */
  readonly isListed?: boolean;
  readonly printNext?: PrintNext | undefined;
}

/**
 * Prints which Kubernetes API objects were updated, which workloads were restarted, and what remains to be done.
 * Returns the exit code of a run that succeeded or had nothing to do.
 */
export function reportStages(
  outcomes: readonly StageOutcome[],
  { options, io, isListed = false, printNext = (text) => io.out(text) }: StageOutputContext,
): number {
  if (outcomes.length === 0) return exitCodes.ok;
  const textOptions = { lang: io.lang, at: io.now(), targetArgs: nodeArguments(options) };
  const remaining = remainingLines(outcomes, textOptions);
  if (options.output === "json") {
    const actions = localizeActions(adviseStages(outcomes, toolCommand(textOptions.targetArgs)), "en");
    if (remaining.length > 0 || stageDoneLines(outcomes, "en").length > 0)
      io.out(`${JSON.stringify({ type: "stages", stages: outcomes, actions })}\n`);
  } else {
    const lines = [...stageDoneLines(outcomes, io.lang), ...(isListed ? [] : remaining)];
    io.out(lines.map((line) => `${line}\n`).join(""));
    for (const line of remainingNextLines(outcomes, textOptions)) printNext(`${line}\n`);
  }
  return outcomes.some(isIncomplete) ? exitCodes.attention : exitCodes.ok;
}
