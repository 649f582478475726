// A pool of shells. Overlapping queries share one shell, and any other script has a shell to itself. When all are busy, scripts
// wait in order of arrival.
import type { FrameOutcome, FrameOptions, FrameShell } from "./frame-shell.ts";

export interface PoolOptions {
  /** The maximum number of shells. */
  readonly size: number;
  /** Opens a shell. Never called concurrently. Its errors are passed to the caller of `run`. */
  readonly open: () => Promise<FrameShell>;
  /** Checks whether an error only means that the host allows no more shells. The pool then shrinks permanently. */
  readonly isFull: (error: unknown) => boolean;
  /** Kills a shell and its running script on the host. Returns true if that is confirmed. */
  readonly terminate: (shell: FrameShell) => Promise<boolean>;
}

export type PoolOutcome = FrameOutcome & { readonly isTerminated?: boolean };

export interface ShellPool {
  run(script: string, options: FrameOptions): Promise<PoolOutcome>;
  /** Sends a script that changes nothing behind the other pending queries, without waiting for their responses. */
  query(script: string, options: Omit<FrameOptions, "signal">): Promise<PoolOutcome>;
  /** Opens a shell unless one is idle. */
  prepare(): Promise<void>;
  /** Closes all shells. Running scripts lose their shell. */
  close(): Promise<void>;
}

interface Pipeline {
  readonly shell: Promise<FrameShell>;
  pending: number;
  /** Set once a query has exceeded a limit, which ends the shell. */
  termination?: Promise<boolean>;
}

const graceMs = 1000;

export function createShellPool({ size, open, isFull, terminate }: PoolOptions): ShellPool {
  const idle: FrameShell[] = [];
  const all = new Set<FrameShell>();
  const waiting: (() => void)[] = [];
  let free = size;
  let isClosed = false;
  let pipeline: Pipeline | null = null;
  let opening: Promise<unknown> = Promise.resolve();
  /** The latest failure to open a shell while the pool had none. */
  let failure: { readonly error: unknown } | null = null;

  async function permit(): Promise<void> {
    if (free > 0) {
      free -= 1;
      return;
    }
    await new Promise<void>((resolve) => waiting.push(resolve));
  }

  function releasePermit(): void {
    const next = waiting.shift();
    if (next) next();
    else free += 1;
  }

  function forget(shell: FrameShell): void {
    all.delete(shell);
    shell.drop();
  }

  function findIdle(): FrameShell | null {
    for (let shell = idle.pop(); shell; shell = idle.pop()) {
      if (shell.isAlive()) return shell;
      forget(shell);
    }
    return null;
  }

  /** Scripts that waited for a failed attempt share its error. Otherwise each would wait for a whole login in turn. */
  async function openOne(failureAtArrival: typeof failure): Promise<FrameShell> {
    const attempt = async (): Promise<FrameShell> => {
      if (failure !== failureAtArrival) throw failure?.error;
      try {
        return await open();
      } catch (error) {
        if (all.size === 0) failure = { error };
        throw error;
      }
    };
    const opened = opening.then(() => findIdle() ?? attempt());
    opening = opened.catch(() => undefined);
    const shell = await opened;
    all.add(shell);
    return shell;
  }

  /** Waits for a permit, then returns an idle or new shell. */
  async function take(): Promise<FrameShell> {
    const failureAtArrival = failure;
    await permit();
    try {
      return findIdle() ?? (await openOne(failureAtArrival));
    } catch (error) {
      // Keep the permit, which shrinks the pool to the host's limit.
      if (all.size > 0 && isFull(error)) return take();
      releasePermit();
      throw error;
    }
  }

  async function run(script: string, options: FrameOptions): Promise<PoolOutcome> {
    options.signal?.throwIfAborted();
    const shell = await take();
    try {
      options.signal?.throwIfAborted();
      const end = await shell.run(script, options);
      if (end.kind === "done") return end;
      const isTerminated = end.kind === "lost" ? false : await terminate(shell);
      forget(shell);
      return { ...end, isTerminated };
    } finally {
      release(shell);
    }
  }

  function release(shell: FrameShell): void {
    if (all.has(shell)) idle.push(shell);
    releasePermit();
  }

  async function query(script: string, options: Omit<FrameOptions, "signal">): Promise<PoolOutcome> {
    // A steady flow of queries must not keep the shell from a script that waits for it.
    if (pipeline === null || waiting.length > 0) pipeline = { shell: take(), pending: 0 };
    return (await runInPipeline(pipeline, script, options)) ?? query(script, options);
  }

  /** Returns null if the shell was terminated because of another query. */
  async function runInPipeline(
    own: Pipeline,
    script: string,
    options: Omit<FrameOptions, "signal">,
  ): Promise<PoolOutcome | null> {
    const retire = (): void => {
      if (pipeline === own) pipeline = null;
    };
    own.pending += 1;
    let shell: FrameShell | undefined;
    try {
      shell = await own.shell;
      const end = await shell.run(script, { ...options, signal: undefined });
      if (end.kind === "done") return end;
      retire();
      if (own.termination) return (await own.termination) && !isClosed ? null : { kind: "lost", words: "" };
      const isTerminated = end.kind !== "lost" && (await (own.termination = terminate(shell)));
      forget(shell);
      return { ...end, isTerminated };
    } finally {
      if (--own.pending === 0) {
        retire();
        if (shell) release(shell);
      }
    }
  }

  async function close(): Promise<void> {
    isClosed = true;
    await opening;
    const shells = [...all];
    await Promise.all(shells.map(async (shell) => shell.end(graceMs)));
    for (const shell of shells) forget(shell);
    idle.length = 0;
  }

  return { run, query, prepare: async () => release(await take()), close };
}
