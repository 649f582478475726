// Prints the progress and the result of renew, apply, resume and rollback, and chooses their exit code.
import { checkWindow, type RunOptions, type RunResult } from "../../app/operations/run/apply.ts";
import type { Target } from "../../app/target/target.ts";
import { planCapabilities } from "../../core/model/cluster/profile-ref.ts";
import { type AppError, isAppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import { encodeError } from "../../core/model/run/encode-records.ts";
import type { RunEvent } from "../../core/model/run/event.ts";
import { clusterStateDirectory } from "../../core/model/run/state-paths.ts";
import { remainingManualSteps } from "../../core/plan/common/manual.ts";
import { allSteps, installSteps } from "../../core/plan/common/steps.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { safeText } from "../../report/escape.ts";
import { manualObject } from "../../report/manual-steps.ts";
import { messagesFor } from "../../report/messages.ts";
import { localizeActions } from "../../report/text/action-text.ts";
import { renderClosedError } from "../../report/text/error-text.ts";
import { leftBehindLines } from "../../report/text/plans/left-behind-text.ts";
import { operationText } from "../../report/text/plans/operation-text.ts";
import { replacesExpired } from "../../report/text/plans/plan-summary.ts";
import { describeUnverified } from "../../report/text/plans/unverified-text.ts";
import { formatProgressLine, type ProgressLine } from "../../report/text/runs/events-text.ts";
import { createShortProgress } from "../../report/text/runs/short-progress.ts";
import { exitCodes } from "../exit-codes.ts";
import { commandLine } from "../options/command-line.ts";
import { parseWindow } from "../options/durations.ts";
import { type NodeOptions, nodeArguments, nodeArgumentsIn } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";
import { openStatusLine } from "../terminal/status-line.ts";
import { setNoticePrinter } from "../terminal/wait-notices.ts";
import { reportOldCaCopies } from "./after-ca-renewal.ts";
import { kubeconfigHint } from "./kubeconfig-hint.ts";
import { parseLockHolder } from "./lock-holder.ts";
import type { PrintNext } from "./next-step-last.ts";
import { reportFailure } from "./run-failure.ts";
import { saveOutput } from "./save-output.ts";
import { approveCopies, reportStages } from "./stage-output.ts";
import { lacksRenewalTimer } from "./timer-hint.ts";

export interface RunCommandOptions {
  /** The unparsed value of `--window`. */
  readonly window?: string;
  readonly yes?: boolean;
  readonly verbose?: boolean;
  readonly ticket?: string;
  readonly reason?: string;
  readonly breakLock?: boolean;
  /** The unparsed value of `--break-lock-of`, for `resume` and `rollback`. */
  readonly breakLockOf?: string;
  readonly acceptClock?: boolean;
}

export interface RunOutputContext {
  readonly options: RunCommandOptions & Partial<NodeOptions> & { readonly output: string };
  readonly io: Io;
  readonly target: Target;
  /** Marks the progress lines about the run as a whole. */
  readonly label?: string;
}

/**
 * Returns the directories of a run for use in messages: the local state directory and, for a cluster, the state directory on the
 * nodes.
 */
export function runDirectories({ stateDirectory, cluster }: Target): {
  readonly stateDirectory: string;
  readonly nodeDirectory?: string;
} {
  return cluster === undefined
    ? { stateDirectory }
    : { stateDirectory, nodeDirectory: clusterStateDirectory(cluster.name) };
}

const printedAsJson = new WeakSet<AppError>();

/** Runs `action`. With `-o json`, it also prints a thrown error as a JSON line, once, even if the run never started. */
export async function withJsonErrors<T>(
  {
    options,
    io,
  }: Pick<RunOutputContext, "io"> & { readonly options: Partial<NodeOptions> & { readonly output: string } },
  action: () => Promise<T>,
): Promise<T> {
  try {
    return await action();
  } catch (error) {
    // The message on stderr omits details that only programs need, such as file hashes.
    if (options.output === "json" && isAppError(error) && !printedAsJson.has(error)) {
      printedAsJson.add(error);
      const actions = localizeActions(renderClosedError(error, "en", nodeArgumentsIn(options)).actions, "en");
      io.out(`${JSON.stringify({ type: "error", ...encodeError(error), actions })}\n`);
    }
    throw error;
  }
}

/**
 * Runs `action` and prints its events: as text with a status line on a terminal, or with `-o json` as one object per line. The
 * first Ctrl-C is acknowledged immediately, although the run stops only at its next safe point.
 */
export async function runWithProgress<T>(
  context: RunOutputContext,
  action: (options: RunOptions, pause: PauseDisplay) => Promise<T>,
): Promise<T> {
  return withJsonErrors(context, async () => {
    const display = openRunDisplay(context);
    try {
      return await action(display.runOptions, display.pause);
    } finally {
      display.close();
    }
  });
}

/** Runs `prompt` while the status line is hidden, because that would overwrite the question. */
export type PauseDisplay = (prompt: () => Promise<void>) => Promise<void>;

export interface RunDisplay {
  /** The options of the run, including the callbacks that print its progress. */
  readonly runOptions: RunOptions;
  readonly pause: PauseDisplay;
  /** Calls `write` to print above the status line. */
  readonly print: (write: () => void) => void;
  close(): void;
}

/** Checks `--window` before anything is read or confirmed. @throws AppError `outside-window`, `value-invalid` */
export function refuseOutsideWindow({ window }: Pick<RunCommandOptions, "window">, io: Io): void {
  if (window !== undefined) checkWindow(parseWindow(window), io.now());
}

/** Opens the progress display of an operation; see {@link runWithProgress}. */
export function openRunDisplay({ options, io, target, label = "renew" }: RunOutputContext): RunDisplay {
  const limits = {
    ...(options.breakLockOf === undefined ? {} : { breakLockOf: parseLockHolder(options.breakLockOf) }),
    ...(options.window === undefined ? {} : { window: parseWindow(options.window) }),
  };
  saveOutput(target, options, io);
  const isData = options.output === "json";
  let line = isData ? null : openStatusLine(io);
  const print = (write: () => void): void => (line ? line.print(write) : write());
  const show = (lines: readonly ProgressLine[]): void => {
    const labeled = lines.map((one) => (one.phase === "renew" ? { ...one, phase: label } : one));
    if (lines.length > 0) print(() => io.out(labeled.map((one) => `${formatProgressLine(one)}\n`).join("")));
  };
  const layout = { lang: io.lang, ...runDirectories(target) };
  const isVerbose = options.verbose === true;
  const createProgress = () => createShortProgress({ ...layout, isVerbose, now: () => io.now() });
  let progress = createProgress();
  setNoticePrinter((awaited) => {
    const lines = progress.waitingLines(awaited);
    show(lines);
    return lines.length > 0;
  });
  const stopping = (): void =>
    print(() => io.err(`hint: ${cliMessages(io.lang).stopping(String(io.signal.reason))}\n`));
  io.signal.addEventListener("abort", stopping, { once: true });
  const onEvent = (event: RunEvent): void => {
    if (event.type === "run-started" || event.type === "run-resumed" || event.type === "rollback-started")
      io.session?.recordRun(event.run);
    if (isData) return io.out(`${JSON.stringify({ ...event, at: io.now() })}\n`);
    show(progress.linesFor(event));
    line?.emit(event);
    if (event.type !== "run-ended") return;
    // Both count the steps of one run.
    progress = createProgress();
    line?.close();
    line = openStatusLine(io);
  };
  return {
    runOptions: {
      ticket: options.ticket ?? null,
      reason: options.reason ?? null,
      breakLock: options.breakLock === true,
      acceptClock: options.acceptClock === true,
      ...limits,
      signal: io.signal,
      onEvent,
      // This prompt appears between phases, when the status line is not being redrawn.
      approveCopies: (copies, isApproved) =>
        approveCopies(copies, { isApproved, output: options.output }, io),
      isYes: options.yes === true,
    },
    print,
    pause: async (prompt) => {
      line?.close();
      io.signal.removeEventListener("abort", stopping);
      await prompt();
      io.signal.addEventListener("abort", stopping, { once: true });
      line = isData ? null : openStatusLine(io);
    },
    close() {
      io.signal.removeEventListener("abort", stopping);
      setNoticePrinter(null);
      line?.close();
    },
  };
}

interface ReportContext {
  readonly plan: Plan;
  readonly options: NodeOptions & { readonly output: string };
  readonly io: Io;
  readonly printNext?: PrintNext | undefined;
  /** If this machine is one of its nodes, a recovery mentions the renewal timer, and the advice about kubeconfigs differs. */
  readonly target?: Target | undefined;
}

/** Prints the result of a run that was applied or resumed, and returns its exit code. */
export function reportRun(
  result: RunResult,
  { plan, options, io, printNext, target }: ReportContext,
): number {
  const messages = cliMessages(io.lang);
  const printLine = (line: string): void => (options.output === "json" ? undefined : io.out(`${line}\n`));
  if (options.output === "json")
    io.out(`${JSON.stringify({ type: "result", ...runResultToJson(result) })}\n`);
  const targetArgs = nodeArguments(options);
  const own =
    result.outcome === "succeeded" && operationText(plan, io.lang, targetArgs).succeeded?.(result.run);
  if (own) {
    own.forEach(printLine);
    return exitCodes.ok;
  }
  if (result.outcome === "succeeded") {
    const counts = { issued: result.issued.length, files: result.changed.length };
    if (
      isVerifiedLive(plan) &&
      !planCapabilities(plan).storesObjects &&
      result.issued.some(({ slot }) => /\/(?:admin\.conf|ca)$/.test(slot))
    )
      printLine(kubeconfigHint(options.file, target, io.lang));
    if (target && isPreventableRecovery(plan) && lacksRenewalTimer(target)) printLine(messages.suggestTimer);
    // Print this first, because operators take the last lines as the next thing to do.
    printLine(messages.undoWith(commandLine(["rollback", result.run], targetArgs), replacesExpired(plan)));
    const done =
      allSteps(plan).length === 0
        ? messagesFor(io.lang).stages.doneAlone(result.run)
        : messages.done(counts, result.run, {
            isLive: isVerifiedLive(plan),
            isCluster: plan.nodes !== undefined,
          });
    printLine([done, ...describeUnverified(plan, io.lang)].join(" "));
    const restart = plan.notices.find((notice) => notice.code === "restart-needed");
    if (restart) printLine(messages.restart(restart.consumers.join(messagesFor(io.lang).check.comma)));
    const skipped = plan.notices.find((notice) => notice.code === "nodes-skipped");
    if (skipped) {
      const nodes = skipped.nodes.map(safeText).join(messagesFor(io.lang).check.comma);
      printLine(messages.skipped(nodes, commandLine(["renew"], targetArgs)));
    }
    for (const line of leftBehindLines(plan, targetArgs, io.lang)) printLine(line);
    printManualSteps(plan, { options, io, report: commandLine(["runs", "report", result.run], targetArgs) });
    reportOldCaCopies(plan, options, io, printNext);
    return reportStages(result.stages, { options, io, printNext });
  }
  return reportFailure(result, { plan, targetArgs, io });
}

/**
 * Lists the certificate copies that the run could not update. They contain the old certificate until the operator updates them.
 */
function printManualSteps(
  plan: Plan,
  { options, io, report }: Omit<ReportContext, "plan"> & { readonly report: string },
): void {
  const manual = remainingManualSteps(plan);
  if (manual.length === 0) return;
  if (options.output === "json") return io.out(`${JSON.stringify({ type: "by-hand", steps: manual })}\n`);
  const { plan: words, check } = messagesFor(io.lang);
  const objects = manual.map((step) => safeText(`${manualObject(step)} (${step.certificate}, ${step.key})`));
  io.out(`${words.manual.left(objects.join(check.comma), report)}\n`);
}

/** Checks whether the plan verifies a certificate on a listener. Only then is a successful run reported as verified live. */
function isVerifiedLive(plan: Plan): boolean {
  return allSteps(plan).some((step) => step.kind === "prove-live" && step.demands.length > 0);
}

/** Checks whether the plan recovers running nodes from an expiry, with certificates that need no external CA. */
function isPreventableRecovery(plan: Plan): boolean {
  return replacesExpired(plan) && isVerifiedLive(plan) && installSteps(plan).length === 0;
}

export function runResultToJson({
  run,
  outcome,
  changed,
  issued,
  rolledBack,
  error,
  leftAlone,
  down,
}: RunResult): object {
  return {
    run,
    outcome,
    rolledBack,
    changed,
    issued,
    leftAlone,
    ...(down === null ? {} : { down }),
    error: error && encodeError(error),
  };
}
