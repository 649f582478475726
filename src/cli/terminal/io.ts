// The interface through which commands print and prompt, so that tests can replace the terminal.
import type { CommandLogWriter } from "../../core/model/run/command-log.ts";
import type { Language } from "../../report/language.ts";

/** Starts every text that redraws the status line. */
export const eraseLine = "\r\u001b[K";

/** The tie between a process and its terminal. */
export interface Session {
  /** Called after a confirmation. From then on, the command continues if its terminal is closed or stops accepting output. */
  surviveHangup(): void;
  /** Sets the log for the output since the confirmation. It is opened when a run starts or the terminal is lost. */
  saveOutput(open: () => CommandLogWriter): void;
  recordRun(run: string): void;
  isPrompting(): boolean;
  /** Returns the time of the latest output or answer, on the clock of `performance.now()`. */
  lastOutputAt(): number;
}

export interface Io {
  /** Absent if the command does not own the process. */
  readonly session?: Session;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly lang: Language;
  /** The command-line arguments, without the program name. */
  readonly args: readonly string[];
  /** Writes a result to stdout. All other output goes to stderr through `err`. */
  out(text: string): void;
  err(text: string): void;
  /**
   * Returns the error code, such as `ENOSPC`, if a write to stdout has failed, otherwise null. `out` never throws, so that a run
   * can finish and be recorded in its journal.
   */
  unwritten(): string | null;
  /** True if the operator can be prompted on a terminal. */
  readonly isInteractive: boolean;
  readonly hasColor: boolean;
  readonly width: number | null;
  /** Prompts for one line of input. Returns an empty string at the end of input. */
  prompt(question: string): Promise<string>;
  /** Prompts for one line without echo. Without a terminal, it reads the next line of standard input. */
  askSecret(question: string, kind: "ssh" | "sudo"): Promise<string>;
  readInput(): Promise<Uint8Array>;
  /** Streams standard input, which may be larger than memory. Stops early if `signal` is aborted. */
  input(): AsyncIterable<Uint8Array>;
  /** Aborted by the first SIGINT or SIGTERM, with the signal's name as the reason. */
  readonly signal: AbortSignal;
  readonly now: () => number;
  /** False if `now` is simulated. The machine's files and other clocks are then not compared with it. */
  readonly isMachineClock: boolean;
}
