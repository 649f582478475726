// The saved output of a command that changes a cluster. One command can execute several runs, as a rotation does.
import type { RunId } from "./run-state.ts";
import type { Actor } from "./run.ts";

export type OutputStream = "out" | "err";

export interface CommandStart {
  readonly type: "start";
  /** ms since the epoch. */
  readonly at: number;
  readonly actor: Actor;
  readonly cluster: string | null;
  /** The arguments that select the command's target. The path of a cluster file is absolute. */
  readonly targetArgs: readonly string[];
  /** The working directory, to which the paths in the output are relative. */
  readonly directory: string;
}

export interface CommandEnd {
  readonly type: "end";
  readonly at: number;
  readonly exitCode: number;
  /** True if the output is known not to have reached the operator. */
  readonly isUnseen: boolean;
}

export type CommandLogEntry =
  | CommandStart
  | { readonly type: "run"; readonly run: RunId }
  | { readonly type: "text"; readonly stream: OutputStream; readonly text: string }
  | CommandEnd;

/** Appends an entry. Never throws, because a run must not fail for lack of its log. */
export type CommandLogWriter = (entry: CommandLogEntry) => void;

export interface CommandLog {
  readonly start: CommandStart;
  readonly entries: readonly CommandLogEntry[];
  /** The latest run, or null if none has started. */
  readonly run: RunId | null;
  /** Null if the command is running or was killed. */
  readonly end: CommandEnd | null;
  readonly isRunning: boolean;
}
