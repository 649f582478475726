// The one way to wait for a condition, modelled on `wait.PollUntilContextTimeout` in Kubernetes.
import type { Timer } from "./live.ts";

export interface PollProgress {
  /** The number of the read, starting at 1. */
  readonly attempt: number;
  /** The time since the first read began. */
  readonly waitedMs: number;
}

/** A time in milliseconds, or a function that computes it after each read. */
export type PollDuration<T> = number | ((last: T, progress: PollProgress) => number);

export interface PollOptions<T> {
  readonly timer: Timer;
  /** Omit this if the work after the wait must also happen in a cancelled run. */
  readonly signal?: AbortSignal | undefined;
  /** Compared with `waitedMs` after each read. A read in progress is not interrupted. */
  readonly timeoutMs: PollDuration<T>;
  /** The pause between the end of one read and the start of the next. */
  readonly intervalMs: PollDuration<T>;
  readonly until: (last: T, progress: PollProgress) => boolean;
}

export interface PollResult<T> {
  readonly last: T;
  readonly isTimedOut: boolean;
}

/**
 * Calls `read`, at least once, until `until` accepts its result or the time runs out. An accepted result is returned even after a
 * cancellation, so that the caller can record it. A cancellation is never reported as a timeout.
 * @throws the signal's reason, as every port does, and the errors of `read`
 */
export async function poll<T>(
  read: (progress: PollProgress) => Promise<T>,
  { timer, signal, timeoutMs, intervalMs, until }: PollOptions<NoInfer<T>>,
): Promise<PollResult<T>> {
  const start = timer.elapsedMs();
  for (let attempt = 1; ; attempt++) {
    const last = await read({ attempt, waitedMs: timer.elapsedMs() - start });
    const progress = { attempt, waitedMs: timer.elapsedMs() - start };
    if (until(last, progress)) return { last, isTimedOut: false };
    signal?.throwIfAborted();
    const toMs = (time: PollDuration<T>): number => (typeof time === "number" ? time : time(last, progress));
    if (progress.waitedMs >= toMs(timeoutMs)) return { last, isTimedOut: true };
    await timer.sleep(toMs(intervalMs), signal);
    signal?.throwIfAborted();
  }
}
