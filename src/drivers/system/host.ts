// The interface to a machine whose file system drivers cannot access directly. It offers a shell and streams.
import type { Duplex } from "node:stream";

export interface ShellOptions {
  /** Names the script and its object in the debug log and in notices about a long wait. */
  readonly label?: string;
  /** Standard input of the script; default empty. Secrets go here, never into the script. */
  readonly input?: Uint8Array;
  /** Timeout of the script. Default 30 s. */
  readonly timeoutMs?: number;
  /** Maximum size of standard output. Default 16 MiB. */
  readonly limitBytes?: number;
  readonly signal?: AbortSignal | undefined;
  /** Marks a short script that changes nothing. It may share a round trip with other queries, and may be repeated (ADR 0046). */
  readonly isQuery?: boolean;
}

export interface ShellResult {
  readonly code: number;
  readonly stdout: Uint8Array;
  /** The first 4 KiB of standard error. */
  readonly stderr: string;
}

/** The destination of a stream, as seen from the host. */
export type StreamTarget =
  | { readonly kind: "tcp"; readonly host: string; readonly port: number }
  | { readonly kind: "unix"; readonly path: string };

/**
 * A machine that runs shell scripts and opens streams. Contract:
 * (1) `sh` runs a POSIX sh script as the user who may change the node, in the C locale, with umask 077 and in `/`. A non-zero
 * exit code is a result, not an error.
 * (2) A script starts only after all of its text and input have arrived. If the connection is lost before that, nothing runs.
 * (3) A connection that is lost later rejects with `host-lost`. The script may or may not have finished, so scripts must be safe
 * to repeat.
 * (4) Calls may overlap. The implementation decides how many run at once.
 * (5) Every wait has a timeout. A timeout or too much output rejects with `command-failed`, and the next call works.
 * (6) No error contains input or output other than the first line of standard error.
 * (7) `connect` resolves with a connected stream or rejects with `endpoint-unreachable`.
 */
export interface Host {
  /** The operator's name for the host, for messages. */
  readonly name: string;
  sh(script: string, options?: ShellOptions): Promise<ShellResult>;
  connect(target: StreamTarget, signal?: AbortSignal): Promise<Duplex>;
  /**
   * Returns the total time that `connect` has spent starting relays so far. That takes many round trips and has its own deadlines,
   * so it must not count as a server's response time.
   */
  readonly getSetupMs?: () => number;
  close(): Promise<void>;
}
