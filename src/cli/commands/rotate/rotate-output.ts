// Prints the preview, the progress and the result of a key rotation, and chooses the exit code.
import { readAdminKubeconfig } from "../../../app/operations/rotate/admin-kubeconfig.ts";
import type { RotateOptions, RotationResult } from "../../../app/operations/rotate/request.ts";
import { hasOpenRotation } from "../../../app/operations/rotate/rotation-runs.ts";
import type { Target } from "../../../app/target/target.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { RotationEvent, RotationMark } from "../../../core/model/plan/key-rotation.ts";
import { encodeError } from "../../../core/model/run/encode-records.ts";
import type { RotationPreview } from "../../../core/plan/rotation/preview.ts";
import { rotateKeysCommand } from "../../../report/catalog/rotation/advice.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { safeText } from "../../../report/escape.ts";
import { recordToJson, statusToJson } from "../../../report/json/rotation-json.ts";
import { formatError, renderError } from "../../../report/text/error-text.ts";
import {
  closingLines,
  eventLine,
  nextLines,
  previewLines,
  rotationMessages,
  statusLines,
  backupLines,
} from "../../../report/text/plans/rotation-text.ts";
import { type Tool, toolCommand } from "../../../report/tool-command.ts";
import { exitCodeOfError, exitCodes } from "../../exit-codes.ts";
import { planText } from "../../operation/plan-output.ts";
import { reportUnfinishedRollback } from "../../operation/run-failure.ts";
import { openRunDisplay, reportRun, type PauseDisplay, runResultToJson } from "../../operation/run-output.ts";
import { parseMinReadyOption } from "../../options/min-ready.ts";
import { nodeArguments } from "../../options/options.ts";
import type { Io } from "../../terminal/io.ts";
import { writeNewFile } from "../../terminal/write-out.ts";
import { parseStageOptions, type RotateCommandOptions } from "./rotate-options.ts";

export interface RotationContext {
  readonly options: RotateCommandOptions;
  readonly io: Io;
  readonly target: Target;
  /** The command line that continues the work after the cause of a failure is fixed. */
  readonly retry: string;
  /** The command line that continues the rotation, if `resume` would continue its rollback instead. */
  readonly forward?: string;
}

export function toolFor({ options }: Pick<RotationContext, "options">): Tool {
  return toolCommand(nodeArguments(options));
}

/** Prints `lines`, or with `-o json` prints `data` as one line. */
export function print(
  { options, io }: Pick<RotationContext, "options" | "io">,
  lines: readonly string[],
  data?: object,
): void {
  if (options.output !== "json") io.out(lines.map((line) => `${line}\n`).join(""));
  else if (data !== undefined) io.out(`${JSON.stringify(data)}\n`);
}

export function printPreview(preview: RotationPreview, context: RotationContext): void {
  const { options, io } = context;
  const { record, plan, ...rest } = preview;
  const lines = previewLines(preview, io.lang);
  const details = plan && options.verbose === true ? [planText(plan, context, { isAsked: true })] : [];
  print(context, [...details, ...lines, ""], { type: "rotation-preview", ...recordToJson(record), ...rest });
  if (options.output === "json" && options.yes !== true && io.isInteractive) io.err(`${lines.join("\n")}\n`);
}

/**
 * Runs `action` with a progress display, and returns the exit code that `report` chooses for its result. An error after the first
 * stage has started is printed here, because the advice of most errors assumes that nothing has changed.
 */
export async function runStages<T>(
  context: RotationContext,
  action: (options: Omit<RotateOptions, "finishes">, pauseDisplay: PauseDisplay) => Promise<T>,
  report: (result: T) => Promise<number>,
): Promise<number> {
  const { options, io, retry, forward } = context;
  const stageOptions = parseStageOptions(options);
  const overrides = parseMinReadyOption(options);
  const display = openRunDisplay({ ...context, label: "rotate" });
  const progress = { hasStarted: false };
  const onEvent = (event: RotationEvent): void => {
    progress.hasStarted = true;
    // With --verbose, the run itself prints each object and workload.
    const line = options.verbose === true && "name" in event ? null : eventLine(event, io.lang);
    display.print(() =>
      print(context, line === null ? [] : [line], { ...event, type: `rotation-${event.type}`, at: io.now() }),
    );
  };
  const run = { ...display.runOptions, ...overrides };
  let result: T;
  try {
    result = await action({ ...stageOptions, run, onEvent }, display.pause).finally(() => display.close());
  } catch (error) {
    if (isAppError(error, "rotation-refused"))
      throw new AppError(
        "rotation-refused",
        { ...error.params, retry, ...(forward !== undefined && { forward }) },
        { cause: error },
      );
    if (!progress.hasStarted) throw error;
    return reportError(error, context);
  }
  return report(result);
}

function reportError(thrown: unknown, context: RotationContext): number {
  const { options, io, retry } = context;
  const words = rotationMessages(io.lang);
  const error = io.signal.aborted
    ? new AppError("interrupted", { signal: String(io.signal.reason) })
    : thrown;
  if (!isAppError(error)) throw error;
  const isInterrupted = error.code === "interrupted";
  print(context, [], { type: "error", ...encodeError(error) });
  io.err(
    isInterrupted ? `error: ${words.interrupted}\n` : formatError(error, io.lang, nodeArguments(options)),
  );
  io.err(`hint: ${words.stillOpen(safeText(retry))}\n`);
  return isInterrupted ? exitCodes.interrupted : exitCodeOfError(error.code);
}

/** Prints the result of a rotation's stages and returns the exit code. */
export async function reportRotation(result: RotationResult, context: RotationContext): Promise<number> {
  const { options, io, target, retry } = context;
  const words = rotationMessages(io.lang);
  const tool = toolFor(context);
  if (result.outcome === "stopped") {
    const code = reportRun(result.result, { plan: result.plan, options, io });
    // The hints of an unfinished run already name `resume` and `rollback`.
    if (result.result.outcome !== "interrupted" && (await hasOpenRotation(target)))
      io.err(`hint: ${words.stillOpen(safeText(retry))}\n`);
    return code;
  }
  const header = { type: "rotation-result", outcome: result.outcome };
  if (result.outcome === "paused") {
    const { status } = result;
    print(context, ["", ...statusLines(status, io.lang)], { ...header, ...statusToJson(status, tool) });
    await writeKubeconfig(context);
    print(context, nextLines(status, tool, io.lang));
    return exitCodes.ok;
  }
  const { record, outcome } = result;
  const lines =
    outcome === "finished" ? closingLines(record, io.lang) : [words.rolledBack(safeText(record.id))];
  print(context, ["", ...lines], { ...header, ...recordToJson(record, outcome === "finished") });
  await writeKubeconfig(context);
  print(context, [words.verify(tool("verify"))]);
  return exitCodes.ok;
}

/** Copies a control-plane node's `admin.conf` to `--kubeconfig-out`, if that was given. */
export async function writeKubeconfig(context: RotationContext): Promise<void> {
  const { options, io, target } = context;
  const { kubeconfigOut: path } = options;
  if (path === undefined) return;
  const bytes = await readAdminKubeconfig(target, io.now());
  try {
    writeNewFile(path, bytes);
  } finally {
    bytes.fill(0);
  }
  print(context, [rotationMessages(io.lang).kubeconfigSaved(safeText(path))]);
}

/** Prints the result of `resume`. `resumed` marks the run that it has ended, if any. */
export async function reportResumedRotation(
  end: RotationResult | null,
  resumed: RotationMark | undefined,
  context: RotationContext,
): Promise<number> {
  const { lang } = context.io;
  const words = rotationMessages(lang);
  if (end !== null) {
    if (end.outcome !== "stopped" || !end.result.rolledBack || end.result.error !== null)
      return reportRotation(end, context);
    // The run had failed. The operator decides whether to repeat its stage.
    print(context, [words.runRolledBack(end.result.run)], { type: "result", ...runResultToJson(end.result) });
  }
  if (end !== null && (await hasOpenRotation(context.target)))
    print(context, [words.next.resume(safeText(context.retry))]);
  else if (resumed === undefined) print(context, [cliMessages(lang).nothingToResume]);
  else if (resumed.stage === "close")
    print(context, [words.finished(resumed.keys.join(", ")), ...backupLines(resumed.record, lang)]);
  else print(context, [words.notStarted(rotateKeysCommand(resumed.keys, toolFor(context)))]);
  return exitCodes.ok;
}

export async function reportRotationRollback(
  end: RotationResult | AppError<"rollback-expired">,
  context: RotationContext,
): Promise<number> {
  const { options, io, retry } = context;
  if (!("outcome" in end)) {
    print(context, [], { type: "error", ...encodeError(end) });
    io.err(
      `error: ${renderError(end, io.lang).error}\nhint: ${rotationMessages(io.lang).next.rollBack(safeText(retry))}\n`,
    );
    return exitCodeOfError(end.code);
  }
  if (end.outcome !== "stopped") return reportRotation(end, context);
  print(context, [], { type: "result", ...runResultToJson(end.result) });
  return reportUnfinishedRollback(end.result, nodeArguments(options), io);
}
