// Controls a consumer that runs as a systemd unit, such as the kubelet or an etcd without a manifest, through systemctl.
import { AppError, orError } from "../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { poll } from "../../engine/ports/poll.ts";
import { systemTimer } from "../system/system-timer.ts";
import { toCommandFailureReason, type CommandResult, type RunCommand } from "./commands.ts";
import type { ConsumerDriver, ConsumerObservation } from "./consumer-driver.ts";

export interface SystemdOptions {
  readonly consumer: string;
  /** The unit's name, such as `kubelet.service`. */
  readonly unit: string;
  /** The path of systemctl. */
  readonly program: string;
  readonly run: RunCommand;
  /** The boot time in milliseconds since the epoch. */
  readonly bootAt: number;
}

const queryTimeoutMs = 15_000;
/** Extra time for a command that stops a unit. By default, systemd kills a hanging process after 90 s (TimeoutStopSec). */
const stopSeconds = 120;

const properties = ["LoadState", "ActiveState", "MainPID", "ExecMainStartTimestampMonotonic"] as const;

export interface UnitState {
  readonly isLoaded: boolean;
  readonly isMasked: boolean;
  readonly activeState: string;
  readonly mainPid: number;
  /** The start time of the main process in microseconds since boot; 0 if it never started. */
  readonly startedMicroseconds: number;
}

/** Parses the `NAME=VALUE` lines of `systemctl show`. Old systemd versions omit unknown properties. */
export function parseUnit(output: string): UnitState {
  const values = new Map(
    output.split("\n").flatMap((line): [string, string][] => {
      const equals = line.indexOf("=");
      return equals > 0 ? [[line.slice(0, equals), line.slice(equals + 1).trim()]] : [];
    }),
  );
  const load = values.get("LoadState") ?? "";
  return {
    isLoaded: load === "loaded" || load === "masked",
    isMasked: load === "masked",
    activeState: values.get("ActiveState") ?? "",
    mainPid: Number(values.get("MainPID") ?? 0),
    startedMicroseconds: Number(values.get("ExecMainStartTimestampMonotonic") ?? 0),
  };
}

/** Checks whether the unit exists. Throws `command-failed` if systemd does not respond. */
export async function hasUnit(options: Omit<SystemdOptions, "bootAt">): Promise<boolean> {
  return (await showUnit(options)).isLoaded;
}

async function showUnit(
  { program, run, unit }: Pick<SystemdOptions, "program" | "run" | "unit">,
  signal?: AbortSignal,
): Promise<UnitState> {
  const args = ["show", "--no-pager", "-p", properties.join(","), unit];
  const result = await run(program, args, { timeoutMs: queryTimeoutMs, signal, isQuery: true });
  if (result.code !== 0) {
    throw new AppError("command-failed", {
      command: `systemctl show ${unit}`,
      reason: reasonOf(result),
    });
  }
  return parseUnit(result.stdout);
}

/** Returns systemctl's error message without the trailing "See ... for details." line. */
function reasonOf(result: CommandResult): Reason {
  return toCommandFailureReason({ ...result, stderr: result.stderr.replace(/^See .* for details\.$/m, "") });
}

export function createSystemdDriver(options: SystemdOptions): ConsumerDriver {
  const { consumer, unit, program, run, bootAt } = options;
  const through = `systemd ${unit}`;

  const show = (signal?: AbortSignal): Promise<UnitState> =>
    showUnit(options, signal).catch((error: unknown) => {
      if (!(error instanceof AppError) || error.code !== "command-failed") throw error;
      throw new AppError(
        "process-unknowable",
        { consumer, tried: [foreignText(error.message)] },
        { cause: error },
      );
    });

  async function observe(signal?: AbortSignal): Promise<ConsumerObservation> {
    const { activeState, mainPid, startedMicroseconds } = await show(signal);
    const isUp = mainPid > 0 && activeState !== "inactive" && activeState !== "failed";
    if (!isUp) return { through, instances: [], ...(activeState === "failed" && { hasFailed: true }) };
    const startedAt = startedMicroseconds > 0 ? Math.round(bootAt + startedMicroseconds / 1000) : null;
    const id = `${mainPid}@${startedMicroseconds}`;
    return { through, instances: [{ id, state: "running", startedAt, image: null, pid: mainPid }] };
  }

  const act = (args: readonly string[], seconds: number): Promise<CommandResult> =>
    run(program, args, { timeoutMs: seconds * 1000 });

  async function restart(timeoutSeconds: number, graceSeconds: number | undefined): Promise<CommandResult> {
    const restarting = act(["restart", unit], stopSeconds + timeoutSeconds);
    if (graceSeconds === undefined) return restarting;
    const ended = new AbortController();
    const [result, isKilled] = await Promise.all([
      restarting.finally(() => ended.abort()),
      orError(killAfter(graceSeconds, ended.signal)),
    ]);
    // If the process exited just before the signal, its successor was killed instead.
    return isKilled === true ? act(["start", unit], timeoutSeconds) : result;
  }

  /** Kills a process that is still shutting down after the grace period. That period begins after the unit's `ExecStop`. */
  async function killAfter(graceSeconds: number, signal: AbortSignal): Promise<boolean> {
    const isTerminating = async (): Promise<boolean> => {
      if (signal.aborted) return false;
      const { stdout } = await run(program, ["show", "-p", "SubState", unit], {
        timeoutMs: queryTimeoutMs,
        isQuery: true,
      });
      return stdout.trim() === "SubState=stop-sigterm";
    };
    await poll(isTerminating, {
      timer: systemTimer,
      timeoutMs: Infinity,
      intervalMs: 500,
      until: (last) => last || signal.aborted,
    });
    await systemTimer.sleep(graceSeconds * 1000, signal);
    if (!(await isTerminating())) return false;
    await act(["kill", "--signal=KILL", unit], 15);
    return true;
  }

  return {
    observe: ({ signal } = {}) => observe(signal),
    async stop({ graceSeconds, signal }) {
      const { instances } = await observe(signal);
      if (instances.length === 0) throw new AppError("process-not-found", { consumer, through });
      signal?.throwIfAborted();
      const ids = instances.map(({ id }) => id);
      const result = await act(["stop", unit], graceSeconds + stopSeconds);
      const after = await observe();
      if (after.instances.length === 0) return ids;
      const reason = result.code === 0 ? makeReason("process-still-running") : reasonOf(result);
      throw new AppError("process-not-stopped", { consumer, through, ids, reason });
    },
    async revive({ timeoutSeconds, signal, reloadsUnit, graceSeconds, skipsReadiness }) {
      signal?.throwIfAborted();
      const reload = reloadsUnit && (await act(["daemon-reload"], timeoutSeconds));
      if (reload && reload.code !== 0)
        throw new AppError("process-not-revived", { consumer, through, reason: reasonOf(reload) });
      // A unit that hit its start limit stays down until it is reset. The exit code is ignored, because the unit may not have
      // failed.
      await act(["reset-failed", unit], 15);
      signal?.throwIfAborted();
      // If this fails, the restart tries again.
      if (skipsReadiness) await act(["stop", unit], stopSeconds + timeoutSeconds);
      const result = skipsReadiness
        ? await act(["restart", "--no-block", unit], timeoutSeconds)
        : await restart(timeoutSeconds, graceSeconds);
      if (result.code === 0) return;
      throw new AppError("process-not-revived", { consumer, through, reason: reasonOf(result) });
    },
    startability: async () =>
      (await show()).isMasked ? { state: "cannot", why: "unit-masked" } : { state: "can" },
  };
}
