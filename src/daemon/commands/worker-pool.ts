// Runs scans in long-lived worker processes. A worker runs one command at a time, so a cluster that makes it hang or crash
// affects no other scan. The number of workers follows the number of concurrent scans.
import { type ChildProcess, spawn } from "node:child_process";
import { workerCommand, type WorkerReply, type WorkerRequest } from "../../app/worker-protocol.ts";
import {
  lowerPriority,
  type ProcessResult,
  type RunToolOptions,
  signalGroup,
  superviseProcess,
  type Tool,
  toolEnvironment,
} from "./child-process.ts";
import { readStartTime } from "./process-identity.ts";

export interface WorkerLimits {
  /** A worker exits after this time without a command. */
  readonly idleMs: number;
  /** A worker is replaced after this many commands. */
  readonly maxCommands: number;
  /** A worker is replaced if it has more resident memory than this after a command. */
  readonly maxResidentBytes: number;
}

export interface WorkerPool {
  /** Runs a command that changes nothing. The result is that of `runTool`. */
  readonly run: (args: readonly string[], options: RunToolOptions) => Promise<ProcessResult>;
  /** Ends the idle workers, and the others when their commands have finished. */
  readonly close: () => void;
}

interface Worker {
  readonly child: ChildProcess;
  commands: number;
  idleTimer?: NodeJS.Timeout;
}

const defaultLimits: WorkerLimits = { idleMs: 5 * 60_000, maxCommands: 500, maxResidentBytes: 160 * 2 ** 20 };
/** A small young generation saves memory in each worker. */
const nodeOptions = "--max-semi-space-size=2";
/** The time that a retired worker has to exit. */
const exitMs = 5_000;

export function createWorkerPool(tool: Tool, limits: Partial<WorkerLimits> = {}): WorkerPool {
  const { idleMs, maxCommands, maxResidentBytes } = { ...defaultLimits, ...limits };
  let idle: readonly Worker[] = [];
  let isClosed = false;

  const remove = (worker: Worker): void => {
    clearTimeout(worker.idleTimer);
    idle = idle.filter((other) => other !== worker);
  };
  const retire = (worker: Worker): void => {
    remove(worker);
    stopWorker(worker.child);
  };
  // The most recently used worker is taken first, so that the surplus ones become idle for long enough to exit.
  const take = (): Worker => {
    const worker = idle.findLast(({ child }) => isUsable(child)) ?? { child: startWorker(tool), commands: 0 };
    remove(worker);
    return worker;
  };

  return {
    run: async (args, options) => {
      const worker = take();
      const { result, residentBytes } = await runInWorker(worker.child, args, options);
      worker.commands += 1;
      // An unexpected error may have left connections or other state behind.
      const isClean = result.code !== null && !result.err.includes('"code":"internal"');
      if (isClean && !isClosed && worker.commands < maxCommands && residentBytes <= maxResidentBytes) {
        worker.idleTimer = setTimeout(() => retire(worker), idleMs);
        idle = [...idle, worker];
      } else retire(worker);
      return result;
    },
    close: () => {
      isClosed = true;
      for (const worker of idle) retire(worker);
    },
  };
}

/** The channel of a killed worker still counts as connected until the event loop has seen it close. */
function isUsable({ connected, pid }: ChildProcess): boolean {
  return connected && pid !== undefined && readStartTime(pid) !== null;
}

function startWorker({ program, args }: Tool): ChildProcess {
  const child = spawn(program, [...args, workerCommand], {
    env: { ...toolEnvironment(), PERENNIAL_ERROR_FORMAT: "json", NODE_OPTIONS: nodeOptions },
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    serialization: "advanced",
    detached: true,
  });
  lowerPriority(child);
  // Between commands, an error shows as a closed channel, and output is discarded.
  child.on("error", () => {});
  child.stdout?.resume();
  child.stderr?.resume();
  return child;
}

function stopWorker(child: ChildProcess): void {
  const { pid } = child;
  if (pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  if (child.connected) child.disconnect();
  const killer = setTimeout(() => signalGroup(pid, "SIGKILL"), exitMs);
  child.once("exit", () => clearTimeout(killer));
}

/** Runs one command. If the worker exits instead of replying, the exit code is null and `err` is the worker's stderr. */
function runInWorker(
  child: ChildProcess,
  args: readonly string[],
  options: RunToolOptions,
): Promise<{ readonly result: ProcessResult; readonly residentBytes: number }> {
  return new Promise((resolve, reject) => {
    const supervisor = superviseProcess(child, options);
    const stderr: Buffer[] = [];
    const [onStdout, onStderr] = [supervisor.collectInto([]), supervisor.collectInto(stderr)];
    const detach = (): void => {
      supervisor.release();
      child.off("message", onReply).off("close", onClose).off("error", onError);
      child.stdout?.off("data", onStdout);
      child.stderr?.off("data", onStderr);
    };
    const onReply = ({ code, out, err, isTruncated, residentBytes }: WorkerReply): void => {
      detach();
      const stoppedBy = supervisor.stoppedBy() ?? (isTruncated ? "output-limit" : null);
      resolve({ result: { code: stoppedBy === null ? code : null, out, err, stoppedBy }, residentBytes });
    };
    const onClose = (code: number | null, signal: string | null): void => {
      detach();
      const err = Buffer.concat(stderr).toString("utf8") || `${workerCommand}: ${signal ?? `exit ${code}`}`;
      resolve({ result: { code: null, out: "", err, stoppedBy: supervisor.stoppedBy() }, residentBytes: 0 });
    };
    const onError = (error: Error): void => {
      detach();
      reject(error);
    };
    child.on("message", onReply).on("close", onClose).on("error", onError);
    child.stdout?.on("data", onStdout);
    child.stderr?.on("data", onStderr);
    const request: WorkerRequest = { args, maxBytes: options.maxBytes };
    // If the request cannot be sent, the worker has exited, which `onClose` reports.
    if (child.connected) child.send(request, () => {});
  });
}
