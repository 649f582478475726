// Saves, finds and follows the output of the commands that this machine has run on a target. No node is contacted.
import { join } from "node:path";
import { isAppError, orError } from "../../core/model/errors.ts";
import type { CommandLog, CommandLogWriter, OutputStream } from "../../core/model/run/command-log.ts";
import type { Actor } from "../../core/model/run/run.ts";
import { clusterStateSubdirectory } from "../../core/model/run/state-paths.ts";
import { createCommandLog, listCommandLogs, readCommandLog } from "../../drivers/files/command-logs.ts";
import { openStateDirectory } from "../../drivers/files/state-directory.ts";
import { systemProcesses } from "../../drivers/system/processes.ts";
import { systemTimer } from "../../drivers/system/system-timer.ts";
import { poll } from "../../engine/ports/poll.ts";
import { findOtherCluster, type Target, userStateDirectory } from "./target.ts";

export interface FoundCommandLog extends CommandLog {
  readonly readAgain: () => Promise<CommandLog | null>;
}

const followEveryMs = 300;

export function startCommandLog(target: Target, targetArgs: readonly string[]): CommandLogWriter {
  return createCommandLog(getLogDirectory(target), {
    type: "start",
    at: Date.now(),
    actor: systemProcesses().self(),
    cluster: target.cluster?.name ?? null,
    targetArgs,
    directory: process.cwd(),
  });
}

/** A hosted control plane stores its runs in Secrets, so its logs need a directory on this machine. */
function getLogDirectory({ kind, stateDirectory, environment }: Target): string {
  if (kind !== "hosted") return stateDirectory;
  return join(
    userStateDirectory(environment),
    `hosted-${stateDirectory.replaceAll(/\W+/g, "-").slice(-200)}`,
  );
}

/**
 * Returns the log of the command that is running, or else of the latest one. Without a cluster file, this includes the user's
 * commands on any cluster, because an operator who logs in again may not repeat `-f`.
 * @throws AppError if there is no log and a directory is unreadable
 */
export async function findCommandLog(target: Target): Promise<FoundCommandLog | null> {
  const directories = [getLogDirectory(target), ...(await listOtherDirectories(target))];
  const results = await Promise.all(directories.map((path) => orError(readLogs(path))));
  const logs = results
    .flatMap((result) => (isAppError(result) ? [] : result))
    .toSorted((a, b) => b.start.at - a.start.at);
  if (logs.length === 0 && isAppError(results[0])) throw results[0];
  return logs.find(({ isRunning }) => isRunning) ?? logs[0] ?? null;
}

/** Checks whether `runs follow` would print the output of this process. The runs of the daemon and of other users have no log here. */
export async function canFollow(
  target: Target,
  { host, pid }: Pick<Actor, "host" | "pid">,
): Promise<boolean> {
  const log = await orError(findCommandLog(target));
  if (log === null || isAppError(log)) return false;
  return log.isRunning && log.start.actor.host === host && log.start.actor.pid === pid;
}

async function listOtherDirectories(target: Target): Promise<readonly string[]> {
  if (target.kind !== "node") return [];
  const other = findOtherCluster(target);
  const parents = [
    join(target.stateDirectory, clusterStateSubdirectory("")),
    ...(target.places[0]?.root === "/" ? [userStateDirectory(target.environment)] : []),
  ];
  const list = async (parent: string): Promise<readonly string[]> =>
    (await openStateDirectory(parent).list("")).map((name) => join(parent, name));
  const results = await Promise.all(parents.map((parent) => orError(list(parent))));
  return [
    ...(other ? [other.stateDirectory] : []),
    ...results.flatMap((result) => (isAppError(result) ? [] : result)),
  ];
}

async function readLogs(path: string): Promise<readonly FoundCommandLog[]> {
  const state = openStateDirectory(path);
  const logs = await Promise.all(
    (await listCommandLogs(state)).map(async (file) => {
      const readAgain = (): Promise<CommandLog | null> => readCommandLog(state, file);
      const log = await readAgain();
      return log && { ...log, readAgain };
    }),
  );
  return logs.filter((log) => log !== null);
}

/** Prints a command's output from the beginning until its process ends, and returns the final log. @throws the signal's reason */
export async function followCommandLog(
  { readAgain }: FoundCommandLog,
  print: (stream: OutputStream, text: string) => void,
  signal: AbortSignal,
): Promise<CommandLog | null> {
  let printed = 0;
  const printNewText = async (): Promise<CommandLog | null> => {
    const log = await readAgain();
    const added = log?.entries.slice(printed) ?? [];
    for (const entry of added) if (entry.type === "text") print(entry.stream, entry.text);
    printed += added.length;
    return log;
  };
  const { last } = await poll(printNewText, {
    timer: systemTimer,
    signal,
    // The followed command has its own deadlines.
    timeoutMs: Infinity,
    intervalMs: followEveryMs,
    until: (log) => log?.isRunning !== true,
  });
  return last;
}
