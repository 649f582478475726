// The entry point of the command line. It prints every error as an `error:` line and `hint:` lines on stderr.
import { workerCommand } from "../app/worker-protocol.ts";
import { AppError, isAppError } from "../core/model/errors.ts";
import { foreignText } from "../core/model/reason.ts";
import { encodeError } from "../core/model/run/encode-records.ts";
import { type Language, chooseLanguage, isLanguage } from "../report/language.ts";
import { commandPath } from "./commands/command-parts.ts";
import { exitCodeOfError, exitCodeOfSignal, exitCodes } from "./exit-codes.ts";
import { isReadByProgram } from "./options/kube-session.ts";
import { translateKubeadmArgs } from "./options/kubeadm-syntax.ts";
import { reportUnusedFlags } from "./options/named-cluster.ts";
import { nodeArgumentsIn } from "./options/options.ts";
import { findTypedCommand, explainUsage } from "./options/usage-errors.ts";
import { createProgram } from "./program.ts";
import { startDebugLog } from "./terminal/debug-log.ts";
import type { Io } from "./terminal/io.ts";
import { openSession } from "./terminal/session.ts";
import { terminal } from "./terminal/terminal.ts";
import { startWaitNotices } from "./terminal/wait-notices.ts";

/** Runs one command line; resolves to the exit code. */
export async function main(typed: readonly string[], io: Io): Promise<number> {
  // commander has only one help option. `--help-all` selects its layout.
  const words = translateKubeadmArgs(typed).flatMap((word) =>
    word === "--help-all" ? [word, "--help"] : word,
  );
  let exitCode: number = exitCodes.ok;
  let targetArgs: readonly string[] = [];
  const finish = (code: number): void => {
    exitCode = code;
  };
  const program = createProgram(io, finish, { first: words[0], main });
  const { path } = findTypedCommand({ program, args: words });
  // Record the options that select the node, so that the commands advised by an error can repeat them.
  program.hook("preAction", (_, command) => {
    // For `lab`, --runtime configures the lab and does not select a node.
    targetArgs = path[0] === "lab" ? [] : nodeArgumentsIn(command.optsWithGlobals());
    reportUnusedFlags(commandPath(command), command.optsWithGlobals(), io);
  });
  let stopDebugLog = (): void => {};
  program.hook("preAction", () => {
    if (program.opts()["debug"] === true) stopDebugLog = startDebugLog(io);
    // Servers are always waiting, and the daemon parses the stderr of its commands.
    const isServer = path[0] === "serve" || path[0] === "lab";
    if (!isServer && !isReadByProgram(io)) startWaitNotices(io);
  });
  const changes = changing[path.join(" ")] ?? "nothing";
  try {
    await program.parseAsync([...(await withoutApiFile(words, io))], { from: "user" });
  } catch (error) {
    const explained = explainUsage(error, { program, args: words, lang: io.lang });
    const isOfEarlierRun = path[0] === "resume" || path[0] === "rollback";
    if (explained !== null) exitCode = await explain(explained, io, { targetArgs, changes, isOfEarlierRun });
    // The lost output has already been reported.
    if (isAppError(explained, "output-lost")) return exitCode;
  } finally {
    stopDebugLog();
  }
  return checkOutputDelivered(exitCode, io, { targetArgs, changes });
}

/** Expands `-f FILE` for a hosted control plane. The code for that is loaded only if `-f` is given. */
async function withoutApiFile(args: readonly string[], io: Io): Promise<readonly string[]> {
  if (!args.some((word) => /^(?:-f|--file)/.test(word))) return args;
  return (await import("./options/hosted-cluster-file.ts")).expandHostedClusterFile(args, io);
}

/** The commands that may change something. If their output is lost, the error reports whether they succeeded. */
const changing: Readonly<Record<string, "run" | "other">> = {
  renew: "run",
  apply: "run",
  repair: "run",
  "csr install": "run",
  "csr approve": "run",
  "csr migrate-kubelets": "run",
  "change-address": "run",
  "csr generate": "other",
  "kubeconfig issue": "other",
  "kubeconfig refresh": "other",
  rotate: "run",
  "rotate finish": "run",
  resume: "run",
  rollback: "run",
  "runs close": "run",
  "runs prune": "other",
  verify: "other",
  init: "other",
  job: "other",
  "lab up": "other",
  "lab expire": "other",
  "lab down": "other",
};

interface ErrorContext {
  /** The arguments that select the node. */
  readonly targetArgs: readonly string[];
  readonly changes: "run" | "other" | "nothing";
}

/** Returns the final exit code. If stdout could not be written, it reports that and turns a success into a failure. */
async function checkOutputDelivered(
  exitCode: number,
  io: Io,
  { targetArgs, changes }: ErrorContext,
): Promise<number> {
  const cause = io.unwritten();
  if (cause === null) return exitCode;
  const hasCompleted = exitCode === exitCodes.ok || exitCode === exitCodes.attention;
  const work = changes === "nothing" ? "looked" : hasCompleted ? "done" : "failed";
  const params = { cause, work, hasJournal: changes === "run" } as const;
  const { formatError } = await loadErrorText();
  io.err(formatError(new AppError("output-lost", params), io.lang, targetArgs));
  return hasCompleted ? exitCodes.failed : exitCode;
}

async function explain(
  thrown: unknown,
  io: Io,
  { targetArgs, changes, isOfEarlierRun }: ErrorContext & { readonly isOfEarlierRun: boolean },
): Promise<number> {
  const { describeUnexpectedError, errorLines, renderClosedError, renderError } = await loadErrorText();
  const cause = interruptedBefore(thrown, io);
  const error = isAppError(cause)
    ? cause
    : new AppError("internal", {
        reason: foreignText(describeUnexpectedError(cause)),
        onlyReads: changes === "nothing",
      });
  // A run that has started returns a result instead of throwing. So this command left no unfinished run, unless the error is
  // about an earlier run.
  const render = isOfEarlierRun ? renderError : renderClosedError;
  const isData = io.environment["PERENNIAL_ERROR_FORMAT"] === "json";
  io.err(
    isData
      ? `${JSON.stringify({ type: "error", ...encodeError(error) })}\n`
      : errorLines(render(error, io.lang, targetArgs)),
  );
  if (isAppError(error, "interrupted")) return exitCodeOfSignal(error.params.signal);
  return exitCodeOfError(error.code);
}

/** Loads the error messages and advice on demand. They import node:crypto and every message table, which slows down start-up. */
function loadErrorText() {
  return import("../report/text/error-text.ts");
}

/**
 * Converts an abort into an `interrupted` error with `isBefore` set, which means that no run had started. A run that has started
 * returns a result instead of throwing.
 */
function interruptedBefore(thrown: unknown, { signal }: Io): unknown {
  if (isAppError(thrown, "interrupted"))
    return new AppError("interrupted", { ...thrown.params, isBefore: true }, { cause: thrown });
  if (!signal.aborted || thrown !== signal.reason) return thrown;
  return new AppError("interrupted", { signal: String(thrown), isBefore: true });
}

function languageOf(args: readonly string[]): Language {
  const at = args.indexOf("--lang");
  const flag =
    at >= 0 ? args[at + 1] : args.find((word) => word.startsWith("--lang="))?.slice("--lang=".length);
  // An unsupported language is rejected later, in the language of the locale.
  return chooseLanguage({
    flag: flag !== undefined && isLanguage(flag) ? flag : undefined,
    env: process.env,
  });
}

const awakeMs = 60_000;

/** Runs the command line of this process and sets its exit code. The launcher calls this. */
export async function run(): Promise<void> {
  const args = process.argv.slice(2);
  // Node.js exits with 0 when the event loop is empty, even if a promise is pending. An unfinished command must not succeed.
  process.exitCode = exitCodes.failed;
  const awake = setInterval(() => {}, awakeMs);
  try {
    const session = openSession();
    const io = terminal(languageOf(args), args, session);
    const isWorker = args[0] === workerCommand && process.send !== undefined;
    process.exitCode = await (isWorker ? (await import("./worker.ts")).runWorker(main, io) : main(args, io));
    session.end(process.exitCode);
  } finally {
    clearInterval(awake);
  }
}
