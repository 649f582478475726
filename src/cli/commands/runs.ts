// `perennial resume`, `rollback`, `runs list|show|report|close|prune`.
import type { RunResult } from "../../app/run/apply.ts";
import {
  type Resumed,
  closeOpenRun,
  prunableRuns,
  prune,
  readRunRecord,
  resume,
  rollback,
  rollbackOutlook,
  undoableRun,
  readRunSummary,
} from "../../app/run/runs.ts";
import { clusterRunsOn } from "../../app/check/run-findings.ts";
import type { Session } from "../../app/session/session.ts";
import { renderFinding } from "../../report/finding-text.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { renderJson, renderYaml } from "../../report/data-text.ts";
import { safeText } from "../../report/escape.ts";
import { renewCasCommand } from "../../report/advice/commands/ca-renewal.ts";
import {
  rollbackRestoresExpired,
  renderDownProcesses,
  renderRollbackPreview,
  wordForExpired,
} from "../../report/rollback-preview-text.ts";
import { messagesFor } from "../../report/messages.ts";
import { outlookMessages } from "../../report/messages/outlook.ts";
import {
  checkAfterRepairLine,
  previewRepairRollback,
  repairRolledBackLines,
} from "../../report/repair-run-text.ts";
import { renderRunReport } from "../../report/run-report.ts";
import { renderPrunable, renderRun, renderRuns } from "../../report/runs-text.ts";
import { toolCommand } from "../../report/tool-command.ts";
import { commandLine } from "../command-line.ts";
import { parseDuration, readAsMonths } from "../durations.ts";
import { AppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan.ts";
import type { RunRecord } from "../../core/model/run-record.ts";
import type { RollbackImpact } from "../../core/model/rollback-impact.ts";
import { confirm } from "../confirm.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { reportLeftOut } from "../left-out.ts";
import { parseMinReadyOption } from "../min-ready.ts";
import type { PrintNext } from "../next-step-last.ts";
import { type NodeOptions, type PlanningOptions, nodeArguments } from "../options.ts";
import {
  type RunCommandOptions,
  runResultToJson,
  withJsonErrors,
  reportRun,
  runWithProgress,
} from "../run-output.ts";
import { formatRunError } from "../run-failure.ts";
import { findSessionOfRun, listSelectedRuns } from "../../app/run/selected-runs.ts";
import { withRunSession } from "../sessions.ts";
import { writeOut } from "../write-out.ts";

export type ResumeOptions = NodeOptions & RunCommandOptions & { readonly output: string };

export async function runResume(
  run: string | undefined,
  options: ResumeOptions & PlanningOptions & { readonly ignore?: readonly string[] },
  io: Io,
): Promise<number> {
  const overrides = parseMinReadyOption(options);
  const action = async (session: Session): Promise<number> => {
    const resumed = await runWithProgress({ options, io, session }, (runOptions) =>
      resume(session, run ?? null, { ...runOptions, ...overrides, ignored: options.ignore }),
    );
    const isRotating = resumed === null ? await isRotationOpen(session) : resumed.plan.rotation !== undefined;
    if (isRotating) return (await loadRotation()).resumeRotation(resumed, { options, io, session });
    return reportResume(resumed, options, io);
  };
  return withJsonErrors({ options, io }, () => withRunSession(options, io, action));
}

const loadRotation = () => import("./rotate-runs.ts");

async function isRotationOpen(session: Session): Promise<boolean> {
  return (await import("../../app/operations/rotate/rotation-runs.ts")).hasOpenRotation(session);
}

/** Resumes an interrupted run before a new run starts, and returns the exit code. Prints nothing if no run was interrupted. */
export async function resumeFirst(
  session: Session,
  options: NodeOptions & RunCommandOptions & { readonly output: string },
  io: Io,
  printNext: PrintNext = (text) => io.out(text),
): Promise<number> {
  const resumed = await runWithProgress({ options, io, session }, (runOptions) =>
    resume(session, null, runOptions),
  );
  if (resumed === null) return exitCodes.ok;
  const code = reportResume(resumed, options, io);
  if (resumed.plan.rotation !== undefined)
    await (await loadRotation()).reportOpenRotation(resumed, { options, io, session }, printNext);
  return code;
}

/** Prints the result of `resume` and returns its exit code. */
function reportResume(resumed: Resumed | null, options: ResumeOptions, io: Io): number {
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
  const code = reportRun(result, { plan, options, io });
  return reportLeftOut(plan, code, { options, io, isPlanSaved: true });
}

export function runRollback(run: string, options: ResumeOptions, io: Io): Promise<number> {
  return withJsonErrors({ options, io }, () => undoRun(run, options, io));
}

async function undoRun(run: string, options: ResumeOptions, io: Io): Promise<number> {
  return withRunSession(options, io, async (session) => {
    const id = await undoableRun(session, run);
    const record = await readRunRecord(session, id);
    const { plan } = record;
    if (plan.rotation !== undefined)
      return (await loadRotation()).undoRotation(plan.rotation, { options, io, session });
    const impact = await rollbackOutlook(session, id);
    if (plan.repair === undefined) await confirmRollback(impact, options, io);
    else await confirmRepairRollback({ record, impact }, options, io);
    const result = await runWithProgress({ options, io, session }, (runOptions) =>
      rollback(session, id, { ...runOptions, acceptExpired: true }),
    );
    const authorities = impact.ended.flatMap(({ name, isAuthority }) => (isAuthority ? [name] : []));
    return reportRollback(result, { plan, authorities, options, io });
  });
}

/**
 * Prompts before a rollback. If it restores expired certificates, this lists them and requires a different confirmation word.
 * `--yes` skips both prompts.
 */
async function confirmRollback(impact: RollbackImpact, options: ResumeOptions, io: Io): Promise<void> {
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

/** Shows what the rollback of a repair restores, and prompts like {@link confirmRollback}. */
async function confirmRepairRollback(
  { record, impact }: { readonly record: RunRecord; readonly impact: RollbackImpact },
  options: ResumeOptions,
  io: Io,
): Promise<void> {
  const { run } = impact;
  const isYes = options.yes === true;
  const lines = previewRepairRollback(record, impact, io.lang);
  const text = lines.map((line) => `${line}\n`).join("");
  if (isYes || io.isInteractive) {
    if (options.output !== "json") io.out(text);
    else if (!isYes) io.err(text);
    else if (rollbackRestoresExpired(impact)) io.out(`${JSON.stringify({ type: "outlook", ...impact })}\n`);
  }
  const warning = lines.map((line) => line.trim());
  const confirmOptions = { isYes, command: "rollback", look: `runs show ${run}`, warning, io };
  await (rollbackRestoresExpired(impact)
    ? confirm(outlookMessages[io.lang].ask, { ...confirmOptions, word: wordForExpired })
    : confirm(cliMessages(io.lang).ask.rollback(run), confirmOptions));
}

interface RollbackOutputContext {
  readonly plan: Plan;
  /** The expired CAs that the rollback restored. The advised renewal has to include them. */
  readonly authorities: readonly string[];
  readonly options: ResumeOptions;
  readonly io: Io;
}

function undoneLine(
  { run, restarted, down }: RunResult,
  { plan, authorities, options, io }: RollbackOutputContext,
): string {
  const targetArgs = nodeArguments(options);
  if (plan.repair !== undefined)
    return repairRolledBackLines(plan, { run, lang: io.lang, tool: toolCommand(targetArgs) }).join("\n");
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
  if (result.error) io.err(formatRunError(result.error, nodeArguments(options), io));
  io.err(`hint: ${messages.resumeWith(commandLine(["resume"], nodeArguments(options)))}\n`);
  return exitCodes.interrupted;
}

export type RunsOptions = NodeOptions & { readonly output: string };

export async function runRunsList(options: RunsOptions, io: Io): Promise<number> {
  return withRunSession({ ...options, isQuery: true }, io, async (session) => {
    const list = await listSelectedRuns(session);
    const isOneNode = session.cluster === null && session.places.length > 0;
    const { noRuns, noRunsOfCluster } = cliMessages(io.lang);
    if (options.output === "json") io.out(renderJson(list));
    else if (options.output === "yaml") io.out(renderYaml(list));
    else if (list.length > 0) io.out(renderRuns(list, { lang: io.lang }));
    else io.out(`${isOneNode ? noRuns : noRunsOfCluster}\n`);
    if (isOneNode) await printClusterRuns(session, options, io);
    return exitCodes.ok;
  });
}

/** Prints the unfinished cluster-wide runs that include this node. They are not in the list of the node's own runs. */
async function printClusterRuns(session: Session, options: RunsOptions, io: Io): Promise<void> {
  const root = session.places[0]?.root ?? "/";
  const context = { at: io.now(), nodes: [], root, targetArgs: nodeArguments(options) };
  for (const finding of await clusterRunsOn(session)) {
    const { sentence, next } = renderFinding(finding, context, io.lang);
    if (options.output !== "table") io.err(`hint: ${sentence}\n`);
    else io.out([`\n${sentence}`, ...next.map((line) => `  ${line}`), ""].join("\n"));
  }
}

export async function runRunsShow(run: string, options: RunsOptions, io: Io): Promise<number> {
  const summary = await withRunSession({ ...options, isQuery: true }, io, async (session) =>
    readRunSummary(await findSessionOfRun(session, run), run),
  );
  if (options.output === "json") io.out(renderJson(summary));
  else if (options.output === "yaml") io.out(renderYaml(summary));
  else io.out(renderRun(summary, { lang: io.lang, targetArgs: nodeArguments(options) }));
  return exitCodes.ok;
}

export type RunsReportOptions = NodeOptions & { readonly output: "md" | "html"; readonly out?: string };

/** Runs `runs report`. Prints the report unless `--out` names a file. */
export async function runRunsReport(run: string, options: RunsReportOptions, io: Io): Promise<number> {
  const text = await withRunSession({ ...options, isQuery: true }, io, async (selected) => {
    const session = await findSessionOfRun(selected, run);
    const { stateDirectory } = session;
    return renderRunReport(await readRunRecord(session, run), {
      lang: io.lang,
      format: options.output,
      stateDirectory,
    });
  });
  if (options.out === undefined) io.out(text);
  else {
    writeOut(options.out, text);
    io.err(`${cliMessages(io.lang).reportSaved(safeText(options.out))}\n`);
  }
  return exitCodes.ok;
}

export function runRunsClose(run: string, options: ResumeOptions, io: Io): Promise<number> {
  const messages = cliMessages(io.lang);
  const tool = toolCommand(nodeArguments(options));
  return withRunSession(options, io, async (session) => {
    const { summary, plan } = await readRunRecord(session, run);
    const [id, repair] = [summary.run, plan.repair];
    await confirm(messages.ask.close(id), {
      isYes: options.yes === true,
      command: "runs close",
      look: `runs show ${id}`,
      io,
    });
    const { skippedNodes, isUnreleased } = await runWithProgress({ options, io, session }, (runOptions) =>
      closeOpenRun(session, id, runOptions),
    );
    if (skippedNodes.length > 0)
      io.out(`${messages.closedWithout(skippedNodes.map(safeText), tool("resume"))}\n`);
    if (isUnreleased) io.out(`${messagesFor(io.lang).repair.result.notReleased(tool("verify"))}\n`);
    const lines =
      repair === undefined
        ? [messages.closed(id, tool("renew"))]
        : [
            messagesFor(io.lang).repair.result.closed(id),
            checkAfterRepairLine(repair, { lang: io.lang, tool }),
          ];
    io.out(`${lines.join("\n")}\n`);
    return exitCodes.ok;
  });
}

export type PruneOptions = NodeOptions & {
  readonly keep: string;
  readonly olderThan: string;
  readonly yes?: boolean;
};

/** Runs `runs prune`. It lists the runs and prompts first, because a deleted run can no longer be rolled back. */
export async function runRunsPrune(options: PruneOptions, io: Io): Promise<number> {
  if (!/^\d+$/.test(options.keep)) {
    throw new AppError("value-invalid", { what: "--keep", value: options.keep, expected: "a number" });
  }
  const choice = { keep: Number(options.keep), olderThanMs: parseDuration(options.olderThan) * 1000 };
  const messages = cliMessages(io.lang);
  const months = readAsMonths(options.olderThan);
  // A warning would come too late for deleted backups.
  if (months !== null)
    throw new AppError("usage", {
      reason: messages.minutesNotMonths("--older-than", options.olderThan, months),
    });
  const pruned = await withRunSession(options, io, async (session) => {
    const old = await prunableRuns(session, choice);
    if (old.length === 0) return old;
    io.out(renderPrunable(old, { lang: io.lang }));
    const isYes = options.yes === true;
    await confirm(messages.ask.prune(old.length), { isYes, command: "runs prune", io });
    return prune(session, { ...choice, only: new Set(old.map(({ run }) => run)) });
  });
  io.out(`${messages.pruned(pruned.length)}\n`);
  return exitCodes.ok;
}
