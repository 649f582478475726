// Writes and reads the saved output of commands: one file of JSON lines per command, below `output` in a state directory.
import { closeSync, fsyncSync, openSync, readdirSync, rmSync } from "node:fs";
import { isAppError } from "../../core/model/errors.ts";
import type {
  CommandLog,
  CommandLogEntry,
  CommandLogWriter,
  CommandStart,
} from "../../core/model/run/command-log.ts";
import { isObject, tryParseJsonBytes } from "../../core/model/untrusted-json.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import { errnoOf } from "../system/errno.ts";
import { systemProcesses } from "../system/processes.ts";
import { makeState, mkdirOnce, openState, restrictStateDirectory } from "./state-base.ts";
import { entryPath } from "./state-entries.ts";
import { writeFully } from "./temporary-file.ts";

const directory = "output";
const logName = /^\d+-\d+\.jsonl$/;
const keptLogs = 10;

/** Creates a log and deletes the oldest ones. Unlike a journal, it is not synced, and its file stays open until the process exits. */
export function createCommandLog(stateDirectory: string, start: CommandStart): CommandLogWriter {
  const file = ignoreFailure(() => createFile(stateDirectory, `${start.at}-${start.actor.pid}.jsonl`));
  const write: CommandLogWriter = (entry) => {
    if (file !== null) ignoreFailure(() => writeFully(file, Buffer.from(`${JSON.stringify(entry)}\n`)));
  };
  write(start);
  return write;
}

function createFile(path: string, name: string): number {
  const state = { path, sync: fsyncSync };
  const base = openState(state) ?? makeState(state);
  try {
    restrictStateDirectory(path, base);
    mkdirOnce(entryPath(base, directory));
    for (const old of selectLogs(readdirSync(entryPath(base, directory))).slice(0, 1 - keptLogs))
      rmSync(entryPath(base, old), { force: true });
    return openSync(entryPath(base, `${directory}/${name}`), "ax", 0o600);
  } finally {
    closeSync(base);
  }
}

/** The journal is in the same directory, so the run itself reports a full disk or an unsafe directory. */
function ignoreFailure<T>(action: () => T): T | null {
  try {
    return action();
  } catch (error) {
    if (isAppError(error) || errnoOf(error) !== null) return null;
    throw error;
  }
}

/** Returns the paths of the logs in a state directory, oldest first. */
export async function listCommandLogs(state: StateDirectory): Promise<readonly string[]> {
  return selectLogs(await state.list(directory));
}

function selectLogs(names: readonly string[]): readonly string[] {
  return names
    .filter((name) => logName.test(name))
    .map((name) => `${directory}/${name}`)
    .toSorted();
}

/** Reads a log. Returns null if it is absent or empty, or if its process cannot be checked from this machine. */
export async function readCommandLog(state: StateDirectory, file: string): Promise<CommandLog | null> {
  let entries = await readEntries(state, file);
  const [start] = entries;
  if (start?.type !== "start") return null;
  const life = entries.at(-1)?.type === "end" ? "ended" : systemProcesses().isAlive(start.actor);
  if (life === "unknown") return null;
  // The process may have finished the log between the read and the check.
  if (life === "dead") entries = await readEntries(state, file);
  return {
    start,
    entries,
    run: entries.findLast((entry) => entry.type === "run")?.run ?? null,
    end: entries.find((entry) => entry.type === "end") ?? null,
    isRunning: life === "alive",
  };
}

/** Skips incomplete lines. */
async function readEntries(state: StateDirectory, file: string): Promise<readonly CommandLogEntry[]> {
  const lines = Buffer.from((await state.read(file)) ?? [])
    .toString()
    .split("\n");
  return lines.map((line) => tryParseJsonBytes(Buffer.from(line))).filter(isEntry);
}

/** Checks only the basic shape, because no other user can write to a state directory. */
function isEntry(value: unknown): value is CommandLogEntry {
  return isObject(value) && typeof value["type"] === "string";
}
