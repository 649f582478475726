// The prompts and reports of `resume` and `rollback` for an operation that has one plan.
import type { RunResult } from "../../app/operations/run/apply.ts";
import { readRunRecord, type Resumed, rollbackOutlook } from "../../app/operations/run/runs.ts";
import { resumeSinglePlan, rollBackSinglePlan } from "../../app/operations/single-plan.ts";
import type { Target } from "../../app/target/target.ts";
import { findOperationKind } from "../../core/model/plan/operation-kind.ts";
import { type Plan } from "../../core/model/plan/plan.ts";
import type { RollbackImpact } from "../../core/model/run/rollback-impact.ts";
import { wordForExpired } from "../../report/catalog/message-parts.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { renewCasCommand } from "../../report/commands/ca-renewal.ts";
import { safeText } from "../../report/escape.ts";
import { messagesFor } from "../../report/messages.ts";
import { operationText } from "../../report/text/plans/operation-text.ts";
import {
  renderDownProcesses,
  renderRollbackPreview,
  rollbackRestoresExpired,
} from "../../report/text/runs/rollback-preview-text.ts";
import { toolCommand } from "../../report/tool-command.ts";
import type { OperationCommands, StoredRunOptions } from "../commands/runs/operations.ts";
import { exitCodes } from "../exit-codes.ts";
import { commandLine } from "../options/command-line.ts";
import { parseMinReadyOption } from "../options/min-ready.ts";
import { nodeArguments } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";
import { confirm } from "./confirm.ts";
import { reportLeftOut } from "./left-out.ts";
import { reportRemainingProblems } from "./remaining-problems.ts";
import { reportUnfinishedRollback } from "./run-failure.ts";
import { reportRun, runResultToJson, runWithProgress } from "./run-output.ts";

export const singlePlanCommands: OperationCommands = {
  async resume(stored, call) {
    const { options, io, target } = call;
    const result = await runWithProgress(call, (own) =>
      resumeSinglePlan(target, stored, {
        ...own,
        ...parseMinReadyOption(options),
        acceptOutage: options.acceptOutage === true,
      }),
    );
    const { plan } = stored;
    const code = reportResume(result && { plan, result }, options, io, target);
    if (result?.outcome !== "succeeded" || findOperationKind(plan) !== "renewal") return code;
    const hasRemaining = await reportRemainingProblems(plan, code, call);
    // A process may have failed while the run was interrupted.
    const isRunning = target.places.some(({ canConnect }) => canConnect);
    if (isRunning && !hasRemaining && code === exitCodes.ok && options.output !== "json")
      io.out(`${messagesFor(io.lang).nextStep.verify(commandLine(["verify"], nodeArguments(options)))}\n`);
    return code;
  },

  async rollBack(stored, call) {
    const { options, io, target } = call;
    const { plan, view } = stored;
    const impact = await rollbackOutlook(target, view.run);
    const lines = operationText(plan, io.lang).rollbackPreview?.(
      await readRunRecord(target, view.run),
      impact,
    );
    await (lines ? confirmPreview({ lines, impact }, options, io) : confirmRollback(impact, options, io));
    const result = await runWithProgress(call, (own) => rollBackSinglePlan(target, stored, own));
    const authorities = impact.ended.flatMap(({ name, isAuthority }) => (isAuthority ? [name] : []));
    return reportRollback(result, { plan, authorities, options, io });
  },
};

/** Prints the result of `resume` and returns its exit code. */
export function reportResume(
  resumed: Resumed | null,
  options: StoredRunOptions,
  io: Io,
  target?: Target,
): number {
  const messages = cliMessages(io.lang);
  if (resumed === null) {
    io.out(`${messages.nothingToResume}\n`);
    return exitCodes.ok;
  }
  const { result, plan } = resumed;
  // `resume` also completes an interrupted rollback.
  if (result.outcome === "rolled-back" && result.error === null) {
    const { authorities = [] } = plan.request;
    io.out(`${undoneLine(result, { plan, authorities, options, io })}\n`);
    return exitCodes.ok;
  }
  const code = reportRun(result, { plan, options, io, target });
  return reportLeftOut(plan, code, { options, io, isPlanSaved: true });
}

/**
 * Prompts before a rollback. If it restores expired certificates, this lists them and requires a different confirmation word.
 * `--yes` skips both prompts.
 */
async function confirmRollback(impact: RollbackImpact, options: StoredRunOptions, io: Io): Promise<void> {
  const { run } = impact;
  const isYes = options.yes === true;
  const confirmOptions = { isYes, command: "rollback", look: `runs show ${run}`, io };
  if (!rollbackRestoresExpired(impact))
    return confirm(cliMessages(io.lang).ask.rollback(run), confirmOptions);
  const { text, question } = renderRollbackPreview(impact, { lang: io.lang });
  const canConfirm = isYes || io.isInteractive;
  const warning = text.split("\n").flatMap((line) => (line === "" ? [] : [line.trim()]));
  if (canConfirm && options.output === "json") io.out(`${JSON.stringify({ type: "outlook", ...impact })}\n`);
  else if (canConfirm) io.out(text);
  await confirm(question, { ...confirmOptions, word: wordForExpired, warning });
}

/** Shows what a rollback restores, and prompts like {@link confirmRollback}. */
async function confirmPreview(
  { lines, impact }: { readonly lines: readonly string[]; readonly impact: RollbackImpact },
  options: StoredRunOptions,
  io: Io,
): Promise<void> {
  const { run } = impact;
  const isYes = options.yes === true;
  const text = lines.map((line) => `${line}\n`).join("");
  if (isYes || io.isInteractive) {
    if (options.output !== "json") io.out(text);
    else if (!isYes) io.err(text);
    else if (rollbackRestoresExpired(impact)) io.out(`${JSON.stringify({ type: "outlook", ...impact })}\n`);
  }
  const warning = lines.map((line) => line.trim());
  const confirmOptions = { isYes, command: "rollback", look: `runs show ${run}`, warning, io };
  await (rollbackRestoresExpired(impact)
    ? confirm(messagesFor(io.lang).rollback.ask, { ...confirmOptions, word: wordForExpired })
    : confirm(cliMessages(io.lang).ask.rollback(run), confirmOptions));
}

interface RollbackOutputContext {
  readonly plan: Plan;
  /** The expired CAs that the rollback restored. The advised renewal has to include them. */
  readonly authorities: readonly string[];
  readonly options: StoredRunOptions;
  readonly io: Io;
}

function undoneLine(
  { run, restarted, down }: RunResult,
  { plan, authorities, options, io }: RollbackOutputContext,
): string {
  const targetArgs = nodeArguments(options);
  const own = operationText(plan, io.lang, targetArgs).rolledBack?.(run, down ?? []);
  if (own) return own.join("\n");
  const verify = commandLine(["verify"], targetArgs);
  const renew = renewCasCommand(authorities, toolCommand(targetArgs));
  const undone = cliMessages(io.lang).rolledBack(
    run,
    restarted?.map(safeText) ?? null,
    down === null ? verify : null,
  );
  return [undone, ...renderDownProcesses(down ?? [], { lang: io.lang, verify, renew })].join("\n");
}

/** Prints the result of a rollback and returns its exit code. */
function reportRollback(result: RunResult, undone: RollbackOutputContext): number {
  const { options, io } = undone;
  const messages = cliMessages(io.lang);
  if (options.output === "json")
    io.out(`${JSON.stringify({ type: "result", ...runResultToJson(result) })}\n`);
  for (const object of result.leftAlone) io.err(`hint: ${messages.leftAlone(safeText(object))}\n`);
  if (result.outcome === "rolled-back") {
    if (options.output !== "json") io.out(`${undoneLine(result, undone)}\n`);
    return exitCodes.ok;
  }
  return reportUnfinishedRollback(result, nodeArguments(options), io);
}
