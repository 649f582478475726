// The one way to wait for a condition, modelled on `wait.PollUntilContextTimeout` in Kubernetes.
import type { Activity } from "../../core/model/activity.ts";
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
  /** What the operator is shown during a long wait. Omit it if a run event already names what is awaited. */
  readonly waitingFor?: Activity | ((last: T) => Activity | undefined);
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
  { timer, waitingFor, signal, timeoutMs, intervalMs, until }: PollOptions<NoInfer<T>>,
): Promise<PollResult<T>> {
  const start = timer.elapsedMs();
  const show = createActivitySlot(timer);
  if (typeof waitingFor !== "function") show(waitingFor);
  try {
    for (let attempt = 1; ; attempt++) {
      const last = await read({ attempt, waitedMs: timer.elapsedMs() - start });
      const progress = { attempt, waitedMs: timer.elapsedMs() - start };
      if (until(last, progress)) return { last, isTimedOut: false };
      signal?.throwIfAborted();
      const toMs = (time: PollDuration<T>): number =>
        typeof time === "number" ? time : time(last, progress);
      if (progress.waitedMs >= toMs(timeoutMs)) return { last, isTimedOut: true };
      if (typeof waitingFor === "function") show(waitingFor(last));
      await timer.sleep(toMs(intervalMs), signal);
      signal?.throwIfAborted();
    }
  } finally {
    show(undefined);
  }
}

/** Returns a function that sets the activity which is shown to the operator, and ends the previous one unless it is the same. */
export function createActivitySlot(timer: Timer): (activity: Activity | undefined) => void {
  let shown: Activity | undefined;
  let end: ((outcome: string) => void) | undefined;
  return (activity) => {
    if (activity?.kind === shown?.kind && activity?.subject === shown?.subject) return;
    end?.("ended");
    end = activity && timer.startActivity?.(activity);
    shown = activity;
  };
}

/** Waits for a fixed time, for something that cannot be observed, and shows the operator what that is. */
export async function sleepFor(
  waitingFor: Activity,
  timer: Timer,
  ms: number,
  signal?: AbortSignal,
): Promise<void> {
  const endWait = timer.startActivity?.(waitingFor);
  await timer.sleep(ms, signal);
  endWait?.("ended");
}
