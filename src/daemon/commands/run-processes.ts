// Starts runs as detached processes. Each writes to files in its own directory, so that a restarted daemon can follow it.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { AppError, errorMessage, isAppError } from "../../core/model/errors.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { type RunOrder, findTraits, listApprovers } from "../model/run.ts";
import { toStorableText } from "../store/sql.ts";
import { readState, withWriteErrors } from "../store/state-file.ts";
import { type Tool, toolEnvironment } from "./child-process.ts";
import type { RunCommands } from "./commands.ts";
import { isAlive, type ProcessIdentity, readStartTime } from "./process-identity.ts";
import { followOutput } from "./run-output.ts";

/** Release 0.1 stored no host name. */
type StoredProcess = ProcessIdentity & { readonly host?: string };

/** The size of process.json. It is written before the run starts, so that a full disk cannot prevent recording the process. */
const processFileBytes = 512;

export function createRunProcesses({
  tool,
  directory,
}: {
  readonly tool: Tool;
  readonly directory: string;
}): RunCommands {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const pathOf = (key: string, name: string): string => join(directory, key, name);
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- `start` wrote the file.
  const readProcess = (key: string) => readState(pathOf(key, "process.json")) as StoredProcess | null;
  // In a new pod, the same pid and start time can belong to another process.
  const isRunning = (stored: StoredProcess | null): boolean =>
    (stored?.host ?? hostname()) === hostname() && isAlive(stored);

  const createFiles = (key: string, document: string | null): readonly [out: number, err: number] => {
    mkdirSync(join(directory, key), { mode: 0o700 });
    if (document !== null) writeFileSync(pathOf(key, "plan.json"), document, { mode: 0o600 });
    writeFileSync(pathOf(key, "process.json"), "".padEnd(processFileBytes), { mode: 0o600 });
    return [
      openSync(pathOf(key, "events.jsonl"), "a", 0o600),
      openSync(pathOf(key, "errors.txt"), "a", 0o600),
    ];
  };

  const startProcess = async (
    args: readonly string[],
    [out, err]: readonly [number, number],
  ): Promise<number> => {
    const child = spawn(tool.program, [...tool.args, ...args], {
      env: toolEnvironment(),
      stdio: ["ignore", out, err],
      detached: true,
    });
    closeSync(out);
    closeSync(err);
    child.unref();
    await once(child, "spawn");
    return child.pid ?? 0;
  };

  return {
    start: async (order, document) => {
      const { key } = order;
      const args = toRunArguments(order, pathOf(key, "plan.json")).map(toStorableText);
      let pid: number;
      try {
        pid = await startProcess(
          args,
          withWriteErrors(join(directory, key), () => createFiles(key, document)),
        );
      } catch (error) {
        rmSync(join(directory, key), { recursive: true, force: true });
        throw isAppError(error)
          ? error
          : new AppError("tool-failed", { command: args.join(" "), said: errorMessage(error) });
      }
      const stored: StoredProcess = { pid, start: readStartTime(pid) ?? "", host: hostname() };
      writeFileSync(pathOf(key, "process.json"), JSON.stringify(stored).padEnd(processFileBytes), {
        flag: "r+",
      });
    },
    hasRun: (key) => readProcess(key) !== null,
    follow: ({ key, path }, listener) => {
      const stored = readProcess(key);
      return followOutput(pathOf(key, "events.jsonl"), {
        listener,
        path,
        isRunning: () => isRunning(stored),
      });
    },
    stop: (key) => {
      const stored = readProcess(key);
      // A second signal would end the run without waiting for its step.
      if (stored === null || !isRunning(stored) || existsSync(pathOf(key, "stopped"))) return;
      writeFileSync(pathOf(key, "stopped"), "");
      process.kill(stored.pid, "SIGINT");
    },
    findProcess: (key) => {
      const stored = readProcess(key);
      return stored && { host: stored.host ?? hostname(), pid: stored.pid };
    },
    deleteRunsExcept: (keys) => {
      for (const key of readdirSync(directory))
        if (!keys.has(key) && !isRunning(readProcess(key)))
          rmSync(join(directory, key), { recursive: true, force: true });
    },
  };
}

function toRunArguments(order: RunOrder, planFile: string): readonly string[] {
  const { what, plan, run, path, ticket, window, replaces, request } = order;
  const common = ["-f", path, "-o", "json"];
  const timestamp = (at: number): string => new Date(at).toISOString().replace(/\.\d+Z$/, "Z");
  const within = window === null ? [] : ["--window", `${timestamp(window.fromAt)}/${timestamp(window.toAt)}`];
  const journal = run === null ? [] : [run];
  const takeover = replaces === undefined ? [] : ["--break-lock-of", `${replaces.host}:${replaces.pid}`];
  const reason = [
    "--reason",
    serveMessages("en").reason(listApprovers(order)),
    ...(ticket === "" ? [] : ["--ticket", ticket]),
  ];
  const consent = findTraits(order)?.rollback === "trusts-old-keys" ? ["--trust-old-keys"] : [];
  switch (what) {
    case "apply":
      return [
        ...(request === undefined
          ? ["apply", planFile, "--yes"]
          : ["serve-operation", JSON.stringify(request), "--document", planFile]),
        "--approved",
        `sha256:${plan ?? ""}`,
        ...within,
        ...reason,
        ...common,
      ];
    case "resume":
      return ["resume", ...journal, ...takeover, ...within, ...common];
    case "rollback":
      return ["rollback", ...journal, ...takeover, ...consent, "--yes", ...reason, ...common];
  }
}
