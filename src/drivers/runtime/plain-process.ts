// Controls a consumer that has no supervisor: finds it in /proc by name, stops it with signals and starts it again in the same
// way. Whenever the process is seen running, a launch script is saved in the node's work directory, next to its log. The script
// has mode 0700 and never leaves the node, because the environment can hold secrets.
import type { Startability } from "../../core/model/cluster/live.ts";
import { AppError } from "../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { common, plainProcess as functions } from "../../core/shell/shell.gen.ts";
import type { ProcessInstance, StopOptions } from "../../engine/ports/node-processes.ts";
import { poll } from "../../engine/ports/poll.ts";
import { parseBootTime } from "../system/boot-time.ts";
import type { Host } from "../system/host.ts";
import { parseStat } from "../system/processes.ts";
import { assign, minifyShell } from "../system/quote.ts";
import { systemTimer } from "../system/system-timer.ts";
import { newestFirst, type ConsumerDriver } from "./consumer-driver.ts";

/**
 * A command-line flag and the file path that it is expected to have. Used to tell processes apart when several nodes run on one
 * machine: a process with a different path belongs to another node.
 */
export interface IdentifyingFlag {
  /** The flag's name without leading dashes. */
  readonly name: string;
  readonly path: string;
}

/** The host and proc file system in which to search for processes. */
export interface ProcLocation {
  readonly host: Host;
  /** The path of the proc file system: `/proc`, or the one under another root, which lists only that node's processes. */
  readonly proc: string;
}

export interface PlainProcessOptions extends ProcLocation {
  readonly consumer: string;
  /** The base name of the process's argv[0]. */
  readonly name: string;
  readonly flags: readonly IdentifyingFlag[];
  /** The absolute path of the work directory on the node. It is created with mode 0700. */
  readonly workDirectory: string;
  readonly pollMs: number;
}

/** One instance of a process, identified by its PID and start time. */
export interface RunningProcess {
  readonly pid: number;
  /** The start time in clock ticks since boot. */
  readonly start: string;
  readonly startedAt: number | null;
}

const through = "process";
const scriptTimeoutMs = 30_000;
/** USER_HZ, the tick rate that the kernel reports to user space regardless of its internal rate. */
const ticksPerSecond = 100;

export function createPlainProcessDriver(options: PlainProcessOptions): ConsumerDriver {
  const { host, consumer, name, workDirectory, pollMs, proc } = options;
  const record = `${workDirectory}/launch-${consumer}.sh`;
  const flags = options.flags.map((flag) => `${flag.name}=${flag.path}`).join("\n");
  const own = { proc, name, record, log: `${workDirectory}/${consumer}.log`, flags };

  const runScript = (
    call: string,
    instance: Partial<RunningProcess> = {},
    input?: Uint8Array,
  ): Promise<string> =>
    toResponse(host, assign({ ...own, pid: instance.pid ?? "", start: instance.start ?? "" }), call, input);

  async function running(): Promise<readonly RunningProcess[]> {
    const instances = parseRunningProcesses(await runScript("find_all"));
    if (instances === null)
      throw new AppError("process-unknowable", { consumer, tried: [foreignText(`${host.name}: ${proc}`)] });
    return instances;
  }

  const unstopped = (ids: readonly string[], reason: Reason): AppError =>
    new AppError("process-not-stopped", { consumer, through, ids, reason });

  /** Records how the process was started, or throws. A process that could not be started again must not be stopped. */
  async function remember(instance: RunningProcess): Promise<void> {
    const response = await runScript("remember", instance);
    if (response === "remembered") return;
    const reason = response.replace(/^failed /, "");
    throw unstopped(
      [formatProcessId(instance)],
      makeReason("process-launch-unreadable", { cause: foreignText(reason) }),
    );
  }

  async function stop({ graceSeconds, signal }: StopOptions): Promise<readonly string[]> {
    signal?.throwIfAborted();
    const found = await running();
    const [instance, second] = found;
    if (!instance) throw new AppError("process-not-found", { consumer, through });
    if (second)
      throw new AppError("process-ambiguous", { consumer, through, pods: found.map(formatProcessId) });
    await remember(instance);
    for (const [command, seconds] of [
      ["signal TERM", graceSeconds],
      ["signal KILL", 10],
    ] as const) {
      await runScript(command, instance);
      const { isTimedOut } = await poll(() => runScript("alive", instance), {
        timer: systemTimer,
        timeoutMs: seconds * 1000,
        intervalMs: pollMs,
        until: (alive) => alive === "no",
      });
      if (!isTimedOut) return [formatProcessId(instance)];
    }
    throw unstopped([formatProcessId(instance)], makeReason("process-survived-kill"));
  }

  async function startability(): Promise<Startability> {
    const [instance, second] = await running();
    if (second) return { state: "cannot", why: "ambiguous" };
    if (instance) {
      // Record the launch now, because a dead process can only be restarted from its record. A read-only user may be unable to
      // write it.
      const response = await runScript("remember", instance);
      return response.startsWith(`failed ${proc}/`)
        ? { state: "cannot", why: "launch-unreadable" }
        : { state: "can" };
    }
    await adoptOldRecord();
    const [, seconds, command = consumer] =
      /^recorded (\d+)(?:\ncommand (.*))?$/.exec(await runScript("recorded")) ?? [];
    if (seconds === undefined) return { state: "cannot", why: "not-known" };
    return { state: "recorded", command, recordedAt: Number(seconds) * 1000 };
  }

  /** Converts the JSON launch record of version 0.1.0, so that a process that has died since then can still be started. */
  async function adoptOldRecord(): Promise<void> {
    const text = await runScript("old_record");
    if (text === "") return;
    const old = JSON.parse(text) as OldRecord;
    const encodeArguments = (all: readonly string[]): Uint8Array =>
      Buffer.from(all.map((word) => `${word}\0`).join(""));
    await runScript(
      "keep environ",
      {},
      encodeArguments(Object.entries(old.environment).map((pair) => pair.join("="))),
    );
    await runScript("keep cmdline", {}, encodeArguments(old.argv));
    const { executable: exe, cwd, uid, gid, stdout, stderr } = old;
    await runScript(`${assign({ exe, cwd, uid, gid, out: stdout ?? "", err: stderr ?? "" })}\nconvert`);
  }

  return {
    startability,
    observe: async () => ({ through, instances: newestFirst((await running()).map(instanceOf)) }),
    stop,
    async revive({ timeoutSeconds, signal }) {
      const graceSeconds = Math.max(1, Math.min(30, timeoutSeconds - 15));
      if ((await running()).length > 0) await stop({ graceSeconds, ...(signal && { signal }) });
      signal?.throwIfAborted();
      await adoptOldRecord();
      const response = await runScript("launch");
      if (response === "launched") return;
      const reason =
        response === "unknown"
          ? makeReason("process-launch-unknown")
          : foreignText(response.replace(/^failed /, ""));
      throw new AppError("process-not-revived", { consumer, through, reason });
    },
    async remember() {
      for (const instance of await running()) await remember(instance);
    },
  };
}

interface OldRecord {
  readonly executable: string;
  readonly argv: readonly string[];
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly uid: number;
  readonly gid: number;
  readonly stdout: string | null;
  readonly stderr: string | null;
}

async function toResponse(host: Host, values: string, call: string, input?: Uint8Array): Promise<string> {
  const script = `${values}\n${minifyShell(common, functions)}${call}\n`;
  const { stdout } = await host.sh(script, {
    label: "control-process",
    timeoutMs: scriptTimeoutMs,
    ...(input && { input }),
  });
  return Buffer.from(stdout).toString("utf8").trim();
}

/** Returns the running processes among the given PIDs. */
export async function findRunningProcesses(
  { host, proc }: ProcLocation,
  pids: readonly number[],
): Promise<readonly RunningProcess[]> {
  if (pids.length === 0) return [];
  return parseRunningProcesses(await toResponse(host, assign({ proc }), `show_all ${pids.join(" ")}`)) ?? [];
}

/**
 * Parses the lines `boot BTIME NOW UPTIME`, `process PID own|unsaid STAT` and `done`. Returns null if the output is incomplete.
 * If any process names this node's files, only such processes count. Children of a match are skipped, because a forked child has
 * its parent's command line until it calls exec.
 */
function parseRunningProcesses(response: string): readonly RunningProcess[] | null {
  const lines = response.split("\n");
  if (lines.at(-1) !== "done") return null;
  const bootAt = parseBootTime(lines.flatMap((line) => /^boot (.*)$/.exec(line)?.[1] ?? [])[0] ?? "");
  const found = lines.flatMap((line) => {
    const [, pid, ownership, text = ""] = /^process (\d+) (\w+) (.*)$/.exec(line) ?? [];
    const stat = parseStat(text);
    if (pid === undefined || !stat || stat.isZombie) return [];
    const sinceBootMs = (Number(stat.start) * 1000) / ticksPerSecond;
    const startedAt = bootAt === null ? null : bootAt + sinceBootMs;
    return [{ pid: Number(pid), whose: ownership, start: stat.start, startedAt, parent: stat.parent }];
  });
  const certain = found.filter(({ whose }) => whose === "own");
  const ours = certain.length > 0 ? certain : found;
  const pids = new Set(ours.map(({ pid }) => pid));
  return ours.filter(({ parent }) => !pids.has(parent));
}

/** Returns `PID@START`, which stays unique even if the PID is reused. */
export function formatProcessId({ pid, start }: RunningProcess): string {
  return `${pid}@${start}`;
}

function instanceOf(instance: RunningProcess): ProcessInstance {
  return {
    id: formatProcessId(instance),
    state: "running",
    startedAt: instance.startedAt,
    image: null,
    pid: instance.pid,
  };
}
