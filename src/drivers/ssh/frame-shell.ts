// A long-lived shell that runs frames (a script and its input) one at a time, with a timeout and an output limit. See
// open-frame-shell.ts for how it is started.
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import type { ShellResult } from "../system/host.ts";
import { awaitWithTimeout } from "./await-with-timeout.ts";
import { encodeFrame } from "./frame-loop.ts";
import type { createMarkerReader } from "./marker-reader.ts";

export interface FrameOptions {
  readonly input: Uint8Array;
  readonly timeoutMs: number;
  readonly limitBytes: number;
  readonly signal: AbortSignal | undefined;
}

export type FrameOutcome =
  | { readonly kind: "done"; readonly result: ShellResult }
  /** The shell exited or the connection was lost. */
  | { readonly kind: "lost"; readonly words: string }
  | { readonly kind: "late" | "too-much" | "aborted" };

export type ProgramStreams = Pick<ChildProcessWithoutNullStreams, "stdin" | "stdout">;

export type ExecOutcome =
  | (ProgramStreams & { readonly kind: "started" })
  | { readonly kind: "failed"; readonly stderr: string };

export interface FrameShell {
  readonly markerToken: string;
  /** The process ID of the loop on the host. `group` is its process group, or 0 if unknown. */
  readonly pid: number;
  readonly group: number;
  isAlive(): boolean;
  /**
   * Sends a script immediately. It runs, and its timeout starts, after the earlier ones. Unless the outcome is `done`, the shell must
   * not be used again.
   */
  run(script: string, options: FrameOptions): Promise<FrameOutcome>;
  /**
   * Replaces the shell with a program, which gets a marker as its last argument. The program must print the marker as a line, and
   * then wait for input.
   */
  exec(command: string, timeoutMs: number): Promise<ExecOutcome>;
  /** Closes the shell's input. Returns true if the shell exited within `graceMs`. */
  end(graceMs: number): Promise<boolean>;
  /** Kills the local process immediately and destroys its streams. */
  drop(): void;
}

/** The maximum number of bytes kept from a shell's stderr. */
export const stderrLimit = 4096;

/** A local shell or ssh process, with readers for its stdout and stderr. */
export interface ShellStreams {
  readonly markerToken: string;
  readonly child: ChildProcessWithoutNullStreams;
  readonly ended: Promise<number | null>;
  readonly out: ReturnType<typeof createMarkerReader>;
  readonly err: ReturnType<typeof createMarkerReader>;
}

/** The details that the shell loop (which reads and runs scripts on a host) reports when it starts. */
export interface LoopReady {
  readonly pid: number;
  readonly group: number;
  readonly byLength: boolean;
}

export function createFrameShell(
  { markerToken: word, child, out, err, ended }: ShellStreams,
  ready: LoopReady,
): FrameShell {
  let [count, isOver] = [0, false];
  /** The outcome of the last script that was sent, until it has ended. */
  let last: Promise<FrameOutcome> | null = null;
  void ended.then(() => {
    isOver = true;
  });
  setKeepsProcessAlive(child, false);

  async function response(number: number, output: Output): Promise<FrameOutcome> {
    const [rest, errRest] = await Promise.all([
      out.until(`\n${word}-${number} `, { sink: output.out, isLine: true, isQueued: true }),
      err.until(`\n${word}-${number}\n`, { sink: output.err, isQueued: true }),
    ]);
    if (rest === null || errRest === null) {
      await ended;
      return { kind: "lost", words: output.words() };
    }
    return { kind: "done", result: output.result(Number(rest)) };
  }

  async function run(script: string, options: FrameOptions): Promise<FrameOutcome> {
    const number = ++count;
    const early = watch(options, last);
    const output = collect(options.limitBytes, () => early.end({ kind: "too-much" }));
    setKeepsProcessAlive(child, true);
    const outcome = (last = Promise.race([response(number, output), early.ended]));
    try {
      child.stdin.write(encodeFrame(word, { number, script, input: options.input }, ready.byLength));
      return await outcome;
    } finally {
      early.stop();
      if (last === outcome) last = null;
      setKeepsProcessAlive(child, last !== null);
    }
  }

  async function exec(command: string, timeoutMs: number): Promise<ExecOutcome> {
    const output = collect(0, () => undefined);
    const stderrClosed = err.until(`${word}-never`, { sink: output.err });
    const started = out.until(`${word}-exec\n`).then((rest) => rest ?? stderrClosed);
    const frame = { number: ++count, script: `exec ${command} ${word}-exec`, input: "session" } as const;
    child.stdin.write(encodeFrame(word, frame, ready.byLength));
    return (await awaitWithTimeout(started, timeoutMs, null)) === null
      ? { kind: "failed", stderr: output.words() }
      : { kind: "started", stdin: child.stdin, stdout: child.stdout };
  }

  async function end(graceMs: number): Promise<boolean> {
    setKeepsProcessAlive(child, true);
    child.stdin.end();
    return (await awaitWithTimeout(ended, graceMs, "late")) !== "late";
  }

  return {
    markerToken: word,
    pid: ready.pid,
    group: ready.group,
    isAlive: () => !isOver,
    run,
    exec,
    end,
    drop: () => {
      isOver = true;
      child.kill("SIGKILL");
      for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
    },
  };
}

/** References or unreferences the process and its streams, so that an idle shell does not keep Node.js running. */
function setKeepsProcessAlive(child: ChildProcessWithoutNullStreams, isHeld: boolean): void {
  const verb = isHeld ? "ref" : "unref";
  child[verb]();
  for (const stream of [child.stdin, child.stdout, child.stderr]) {
    (stream as { ref?: () => void; unref?: () => void })[verb]?.();
  }
}

function watch(
  { timeoutMs, signal }: FrameOptions,
  previous: Promise<unknown> | null,
): {
  readonly ended: Promise<FrameOutcome>;
  end(frameOutcome: FrameOutcome): void;
  stop(): void;
} {
  let end: (frameOutcome: FrameOutcome) => void = () => undefined;
  const ended = new Promise<FrameOutcome>((resolve) => {
    end = resolve;
  });
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;
  void Promise.resolve(previous).then(() => {
    if (!isStopped) timer = setTimeout(() => end({ kind: "late" }), timeoutMs);
  });
  const onAbort = (): void => end({ kind: "aborted" });
  signal?.addEventListener("abort", onAbort, { once: true });
  if (signal?.aborted) onAbort();
  return {
    ended,
    end: (frameOutcome) => end(frameOutcome),
    stop: () => {
      isStopped = true;
      clearTimeout(timer);
      signal?.removeEventListener("abort", onAbort);
    },
  };
}

interface Output {
  readonly out: (piece: Buffer) => void;
  readonly err: (piece: Buffer) => void;
  words(): string;
  result(code: number): ShellResult;
}

function collect(limitBytes: number, onTooMuch: () => void): Output {
  const pieces: Buffer[] = [];
  let [size, stderr] = [0, Buffer.alloc(0)];
  return {
    out: (piece) => {
      size += piece.length;
      if (size > limitBytes) {
        pieces.length = 0;
        onTooMuch();
      } else pieces.push(piece);
    },
    err: (piece) => {
      if (stderr.length < stderrLimit) stderr = Buffer.concat([stderr, piece]).subarray(0, stderrLimit);
    },
    words: () => stderr.toString("utf8"),
    result: (code) => ({ code, stdout: Buffer.concat(pieces), stderr: stderr.toString("utf8") }),
  };
}
