// Controls container runtimes through their command-line clients: crictl, docker, nerdctl and ctr.
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { poll } from "../../engine/ports/poll.ts";
import { systemTimer } from "../system/system-timer.ts";
import { toCommandFailureReason, type CommandResult, type RunCommand } from "./commands.ts";
import { parseCrictl, parseCtr, parseInspect, parseTasks } from "./parse-listings.ts";
import { ofNamespace, podLabels, systemNamespace, type PodListing, type PodRuntime } from "./pod-runtime.ts";

export type CommandLineName = "crictl" | "docker" | "nerdctl" | "ctr";

/** Runs the client with the given arguments after the leading ones. `ask` throws on a non-zero exit code; `run` returns it. */
interface Console {
  readonly ask: (args: readonly string[]) => Promise<string>;
  readonly run: (args: readonly string[]) => Promise<CommandResult>;
}

interface CommandLine {
  /** Returns the leading arguments, which select the daemon and namespace. */
  readonly leading: (socket: string) => readonly string[];
  list(console: Console, namespace: string): Promise<PodListing>;
  /** How to stop containers. With `waits`, one command blocks until they stop. With `signals`, each command sends one signal. */
  readonly stop:
    | {
        readonly by: "waits";
        readonly args: (ids: readonly string[], graceSeconds: number) => readonly string[];
      }
    | {
        readonly by: "signals";
        readonly args: (id: string, signal: "SIGTERM" | "SIGKILL") => readonly string[];
      };
  readonly removes: boolean;
  /** Returns the commands that remove the containers. Each is run even if an earlier one fails. */
  remove(ids: readonly string[]): readonly (readonly string[])[];
  stopSandboxes(ids: readonly string[]): readonly (readonly string[])[];
}

const kill = (id: string, signal: string): readonly string[] => ["tasks", "kill", "-s", signal, id];

/** The commands shared by docker and nerdctl, which treat a sandbox as an ordinary container. */
const dockerWords = {
  removes: true,
  stop: {
    by: "waits",
    args: (ids, graceSeconds) => ["stop", "-t", String(graceSeconds), ...ids],
  },
  remove: (ids) => [["rm", "-f", ...ids]],
  stopSandboxes: (ids) => [["stop", "-t", "5", ...ids]],
} as const satisfies Partial<CommandLine>;

/** Disables removal, because only the CRI plugin may remove the containers that it created. */
const removesNothing = {
  removes: false,
  remove: () => [],
} as const satisfies Partial<CommandLine>;

const commandLines: Readonly<Record<CommandLineName, CommandLine>> = {
  crictl: {
    removes: true,
    // The default timeout of 2 s is too short for a disk under pressure. `stop` adds its grace period to it.
    leading: (socket) => ["-r", `unix://${socket}`, "-t", "20s"],
    list: async ({ ask }) =>
      parseCrictl(await ask(["ps", "-a", "-o", "json"]), await ask(["pods", "-o", "json"])),
    stop: {
      by: "waits",
      args: (ids, graceSeconds) => ["stop", "-t", String(graceSeconds), ...ids],
    },
    // crictl 1.2x exits at the first ID that no longer exists, so use one command per ID.
    remove: (ids) => ids.map((id) => ["rm", id]),
    stopSandboxes: (ids) => ids.map((id) => ["stopp", id]),
  },
  docker: {
    ...dockerWords,
    leading: (socket) => ["-H", `unix://${socket}`],
    list: async (console, namespace) => {
      const filter = `label=${podLabels.namespace}=${namespace}`;
      return inspectAll(console, ["ps", "-a", "-q", "--no-trunc", "--filter", filter]);
    },
  },
  nerdctl: {
    ...dockerWords,
    ...removesNothing,
    leading: (socket) => ["-a", `unix://${socket}`, "-n", "k8s.io"],
    // Old versions do not support --filter.
    list: async (console) => inspectAll(console, ["ps", "-a", "-q", "--no-trunc"]),
  },
  ctr: {
    leading: (socket) => ["-a", socket, "-n", "k8s.io"],
    list: async ({ ask, run }, namespace) => {
      const filter = `labels."${podLabels.namespace}"==${namespace}`;
      const ids = splitWords(await ask(["containers", "ls", "-q", filter]));
      const infos: string[] = [];
      for (const id of ids) {
        const { code, stdout } = await run(["containers", "info", id]);
        // A failure means that the container was removed after it was listed.
        if (code === 0) infos.push(stdout);
      }
      return parseCtr(infos, await ask(["tasks", "ls"]));
    },
    stop: { by: "signals", args: kill },
    ...removesNothing,
    stopSandboxes: (ids) => ids.map((id) => kill(id, "SIGKILL")),
  },
};

/** Lists containers and inspects them. If one is removed in between, `inspect` omits it and exits with 1, which is tolerated. */
async function inspectAll({ ask, run }: Console, list: readonly string[]): Promise<PodListing> {
  const ids = splitWords(await ask(list));
  if (ids.length === 0) return { containers: [], sandboxes: [] };
  const result = await run(["inspect", ...ids]);
  if (result.code !== 0 && !result.stdout.trimStart().startsWith("[")) {
    throw new AppError("command-failed", {
      command: "inspect",
      reason: toCommandFailureReason(result),
    });
  }
  return parseInspect(result.stdout);
}

function splitWords(text: string): readonly string[] {
  return text.split(/\s+/).filter((word) => word !== "");
}

export interface CommandLineOptions {
  readonly program: string;
  readonly socket: string;
  readonly run: RunCommand;
  /** The polling interval while a task is stopping, in milliseconds. */
  readonly pollMs: number;
}

/** The timeout of a command, in addition to any grace period. */
const commandTimeoutMs = 30_000;

export function commandLineRuntime(name: CommandLineName, options: CommandLineOptions): PodRuntime {
  const line = commandLines[name];
  const { program, socket, pollMs } = options;

  function console(signal?: AbortSignal, graceSeconds = 0): Console {
    const run = (args: readonly string[]): Promise<CommandResult> =>
      options.run(program, [...line.leading(socket), ...args], {
        timeoutMs: commandTimeoutMs + graceSeconds * 1000,
        signal,
      });
    return {
      run,
      async ask(args) {
        const result = await run(args);
        if (result.code === 0) return result.stdout;
        const command = [name, ...args.slice(0, 2)].join(" ");
        throw new AppError("command-failed", {
          command,
          reason: toCommandFailureReason(result),
        });
      },
    };
  }

  /** Runs all commands, then throws if any failed. The signal is checked only between commands, so a running command finishes. */
  async function each(commands: readonly (readonly string[])[], signal?: AbortSignal): Promise<void> {
    const failures: string[] = [];
    for (const args of commands) {
      signal?.throwIfAborted();
      const result = await console().run(args);
      if (result.code !== 0) failures.push(String(toCommandFailureReason(result)));
    }
    if (failures.length > 0) {
      throw new AppError("command-failed", { command: name, reason: foreignText(failures.join("; ")) });
    }
  }

  async function stop(ids: readonly string[], graceSeconds: number, signal?: AbortSignal): Promise<void> {
    if (ids.length === 0) return;
    signal?.throwIfAborted();
    if (line.stop.by === "waits") {
      await console(undefined, graceSeconds).ask(line.stop.args(ids, graceSeconds));
      return;
    }
    const send = line.stop.args;
    await each(ids.map((id) => send(id, "SIGTERM"))).catch(ignoreGone);
    const left = await waitForTasks(ids, graceSeconds);
    await each(left.map((id) => send(id, "SIGKILL"))).catch(ignoreGone);
    await waitForTasks(left, 10);
  }

  /** Waits up to `seconds` for the tasks to exit and returns the IDs of those still running. */
  async function waitForTasks(ids: readonly string[], seconds: number): Promise<readonly string[]> {
    const { last } = await poll(
      async () => {
        const running = new Set(parseTasks(await console().ask(["tasks", "ls"])).map(({ id }) => id));
        return ids.filter((id) => running.has(id));
      },
      {
        timer: systemTimer,
        timeoutMs: seconds * 1000,
        intervalMs: pollMs,
        until: (left) => left.length === 0,
      },
    );
    return last;
  }

  return {
    name,
    socket,
    removes: line.removes,
    through: `${name} ${socket}`,
    list: async (signal, namespace = systemNamespace) =>
      ofNamespace(await line.list(console(signal), namespace), namespace),
    stop,
    remove: (ids, signal) => (ids.length === 0 ? Promise.resolve() : each(line.remove(ids), signal)),
    stopSandboxes: (ids, signal) =>
      ids.length === 0 ? Promise.resolve() : each(line.stopSandboxes(ids), signal),
  };
}

/** Ignores the failure to signal a task that has already exited. The following wait detects tasks that are still running. */
function ignoreGone(error: unknown): void {
  if (!(error instanceof AppError)) throw error;
}
