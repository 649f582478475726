// `perennial resume`, `rollback`, `runs list|show|report|close|prune`.
import { listRollbackInterruptions } from "../../../app/operations/run/rollback-interruptions.ts";
import {
  closeOpenRun,
  prunableRuns,
  prune,
  readRunRecord,
  readRunSummary,
  findRunToResume,
  refuseForeignRun,
  findRunToUndo,
  withBlockedRun,
} from "../../../app/operations/run/runs.ts";
import { resumeSinglePlan } from "../../../app/operations/single-plan.ts";
import {
  findTargetOfRun,
  listSelectedRuns,
  clusterRunsOn,
  listRunsWithCopies,
  readRunLiveness,
} from "../../../app/queries/selected-runs.ts";
import type { OperationRun } from "../../../app/snapshot/stored-runs.ts";
import type { Target } from "../../../app/target/target.ts";
import { readValue, integerBetween } from "../../../core/formats/read-value.ts";
import { readAsMonths } from "../../../core/model/duration.ts";
import { AppError } from "../../../core/model/errors.ts";
import { findOperationKind } from "../../../core/model/plan/operation-kind.ts";
import { type OperationKind } from "../../../core/model/plan/plan.ts";
import { foreignText, makeReason } from "../../../core/model/reason.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { safeText } from "../../../report/escape.ts";
import { renderJson, renderYaml } from "../../../report/json/data-text.ts";
import { messagesFor } from "../../../report/messages.ts";
import { renderFinding } from "../../../report/text/checks/finding-text.ts";
import { operationText } from "../../../report/text/plans/operation-text.ts";
import { renderApiInterruptions } from "../../../report/text/runs/rollback-preview-text.ts";
import { renderRunReport } from "../../../report/text/runs/run-report.ts";
import { renderPrunable, renderRun, renderRuns } from "../../../report/text/runs/runs-text.ts";
import { toolCommand } from "../../../report/tool-command.ts";
import { exitCodes } from "../../exit-codes.ts";
import { confirm } from "../../operation/confirm.ts";
import type { PrintNext } from "../../operation/next-step-last.ts";
import { withJsonErrors, runWithProgress } from "../../operation/run-output.ts";
import { saveOutput } from "../../operation/save-output.ts";
import { reportResume, singlePlanCommands } from "../../operation/single-plan.ts";
import { parseDuration } from "../../options/durations.ts";
import { parseMinReadyOption } from "../../options/min-ready.ts";
import { type NodeOptions, nodeArguments } from "../../options/options.ts";
import { withRunTarget } from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { writeOut } from "../../terminal/write-out.ts";
import { findFollowNotice } from "./follow.ts";
import type { OperationCommands, StoredRunOptions } from "./operations.ts";

export function runResume(run: string | undefined, options: StoredRunOptions, io: Io): Promise<number> {
  // Reject an invalid value before any node is contacted.
  parseMinReadyOption(options);
  const action = async (target: Target): Promise<number> => {
    // The run was confirmed when it started.
    io.session?.surviveHangup();
    saveOutput(target, options, io);
    const named = await findRunToResume(target, run ?? null);
    const stored =
      named ??
      (await (await import("../../../app/operations/rotate/rotation-runs.ts")).findOpenRotationRun(target));
    if (stored === null) {
      await refuseForeignRun(target);
      return reportResume(null, options, io);
    }
    return (await loadCommands(stored)).resume(
      { ...stored, run: run ?? null, isRun: named !== null },
      { options, io, target },
    );
  };
  return withJsonErrors({ options, io }, () => withRunTarget(options, io, action));
}

/** Resumes an interrupted run before a new run starts, and returns the exit code. Prints nothing if no run was interrupted. */
export async function resumeFirst(
  target: Target,
  options: StoredRunOptions,
  io: Io,
  printNext: PrintNext = (text) => io.out(text),
): Promise<number> {
  const call = { options, io, target };
  const stored = await findRunToResume(target, null);
  const result =
    stored && (await runWithProgress(call, (own) => resumeSinglePlan(target, { ...stored, run: null }, own)));
  if (stored === null || result === null) return exitCodes.ok;
  const code = reportResume({ plan: stored.plan, result }, options, io);
  // The hints of an unfinished run already name `resume` and `rollback`.
  if (result.outcome === "interrupted") return code;
  const lines = (await (await loadCommands(stored)).adviseRest?.(stored, call)) ?? [];
  if (options.output === "json") io.err(lines.map((line) => `hint: ${line}\n`).join(""));
  else if (lines.length > 0) printNext(lines.map((line) => `${line}\n`).join(""));
  return code;
}

export function runRollback(run: string, options: StoredRunOptions, io: Io): Promise<number> {
  return withJsonErrors({ options, io }, () =>
    withRunTarget(options, io, async (target) => {
      const stored = await findRunToUndo(target, run);
      const interruptions = options.output === "json" ? [] : await listRollbackInterruptions(target, stored);
      if (interruptions.length > 0) io.out(renderApiInterruptions(interruptions, io.lang));
      return (await loadCommands(stored))
        .rollBack(stored, { options, io, target })
        .catch((error: unknown) => {
          throw withBlockedRun(error, stored.view);
        });
    }),
  );
}

const commandsByOperation: Readonly<Record<OperationKind, () => Promise<OperationCommands>>> = {
  renewal: async () => singlePlanCommands,
  reconfiguration: async () => singlePlanCommands,
  repair: async () => singlePlanCommands,
  rotation: async () => (await import("../rotate/rotate-runs.ts")).rotationCommands,
};

function loadCommands({ plan }: OperationRun): Promise<OperationCommands> {
  return commandsByOperation[findOperationKind(plan)]();
}

export type RunsOptions = NodeOptions & { readonly output: string };

export async function runRunsList(
  options: RunsOptions & { readonly withCopies?: true },
  io: Io,
): Promise<number> {
  return withRunTarget({ ...options, isQuery: true }, io, async (target) => {
    const list = await (options.withCopies ? listRunsWithCopies : listSelectedRuns)(target);
    const isOneNode = target.kind !== "cluster" && target.places.length > 0;
    const { noRuns, noRunsOfCluster } = cliMessages(io.lang);
    if (options.output === "json") io.out(renderJson(list));
    else if (options.output === "yaml") io.out(renderYaml(list));
    else if (list.length > 0)
      io.out(renderRuns(list, { lang: io.lang, liveness: await readRunLiveness(target, list) }));
    else io.out(`${isOneNode ? noRuns : noRunsOfCluster}\n`);
    const notice =
      options.output === "table" ? await findFollowNotice(target, nodeArguments(options), io) : null;
    if (notice !== null) io.out(`\n${notice.text}`);
    if (isOneNode && notice?.isRunning !== true) await printClusterRuns(target, options, io);
    return exitCodes.ok;
  });
}

/** Prints the unfinished cluster-wide runs that include this node. They are not in the list of the node's own runs. */
async function printClusterRuns(target: Target, options: RunsOptions, io: Io): Promise<void> {
  const root = target.places[0]?.root ?? "/";
  const context = { at: io.now(), nodes: [], root, targetArgs: nodeArguments(options) };
  for (const finding of await clusterRunsOn(target)) {
    const { sentence, next } = renderFinding(finding, context, io.lang);
    if (options.output !== "table") io.err(`hint: ${sentence}\n`);
    else io.out([`\n${sentence}`, ...next.map((line) => `  ${line}`), ""].join("\n"));
  }
}

export async function runRunsShow(run: string, options: RunsOptions, io: Io): Promise<number> {
  const targetArgs = nodeArguments(options);
  return withRunTarget({ ...options, isQuery: true }, io, async (selected) => {
    const target = await findTargetOfRun(selected, run);
    const summary = await readRunSummary(target, run);
    if (options.output === "json") io.out(renderJson(summary));
    else if (options.output === "yaml") io.out(renderYaml(summary));
    else {
      const liveness = await readRunLiveness(target, [summary]);
      const notice =
        liveness.get(summary.run) === "running" ? await findFollowNotice(target, targetArgs, io) : null;
      io.out(
        [renderRun(summary, { lang: io.lang, targetArgs, liveness }), notice?.text ?? []].flat().join("\n"),
      );
    }
    return exitCodes.ok;
  });
}

export type RunsReportOptions = NodeOptions & { readonly output: "md" | "html"; readonly out?: string };

/** Runs `runs report`. Prints the report unless `--out` names a file. */
export async function runRunsReport(run: string, options: RunsReportOptions, io: Io): Promise<number> {
  const text = await withRunTarget({ ...options, isQuery: true }, io, async (selected) => {
    const target = await findTargetOfRun(selected, run);
    const { stateDirectory } = target;
    return renderRunReport(await readRunRecord(target, run), {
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

export function runRunsClose(run: string, options: StoredRunOptions, io: Io): Promise<number> {
  const messages = cliMessages(io.lang);
  const tool = toolCommand(nodeArguments(options));
  return withRunTarget(options, io, async (target) => {
    const { summary, plan } = await readRunRecord(target, run);
    const id = summary.run;
    await confirm(messages.ask.close(id), {
      isYes: options.yes === true,
      command: "runs close",
      look: `runs show ${id}`,
      io,
    });
    const { skippedNodes, isUnreleased } = await runWithProgress({ options, io, target }, (runOptions) =>
      closeOpenRun(target, id, runOptions),
    );
    if (skippedNodes.length > 0)
      io.out(`${messages.closedWithout(skippedNodes.map(safeText), tool("resume"))}\n`);
    if (isUnreleased) io.out(`${messagesFor(io.lang).repair.result.notReleased(tool("verify"))}\n`);
    const lines = operationText(plan, io.lang, nodeArguments(options)).closed(id);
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
  const keep = readValue("--keep", options.keep, {
    ...integerBetween(0, Infinity),
    expected: makeReason("expect-number"),
  });
  const choice = { keep, olderThanMs: parseDuration(options.olderThan) * 1000 };
  const messages = cliMessages(io.lang);
  const months = readAsMonths(options.olderThan);
  // A warning would come too late for deleted backups.
  if (months !== null)
    throw new AppError("usage", {
      reason: foreignText(messages.minutesNotMonths("--older-than", options.olderThan, months)),
    });
  const pruned = await withRunTarget(options, io, async (target) => {
    const old = await prunableRuns(target, choice);
    if (old.length === 0) return old;
    io.out(renderPrunable(old, { lang: io.lang }));
    const isYes = options.yes === true;
    await confirm(messages.ask.prune(old.length), { isYes, command: "runs prune", io });
    return prune(target, { ...choice, only: new Set(old.map(({ run }) => run)) });
  });
  io.out(`${messages.pruned(pruned.length)}\n`);
  if (pruned.length === 0) io.err(`hint: ${messages.keptRuns(choice.keep, safeText(options.olderThan))}\n`);
  return exitCodes.ok;
}
