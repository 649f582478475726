// The daemon's source of time, which tests replace.
import { dayMs } from "../core/model/duration.ts";

export interface Clock {
  /** Returns the time in ms since the epoch. */
  readonly now: () => number;
  /** Calls `action` once after `ms`. The returned function cancels the timer. */
  readonly after: (ms: number, action: () => void) => () => void;
}

/** Timers of Node.js overflow after 24 days. A caller with a longer delay has to check the time when the timer fires. */
const maxDelayMs = dayMs;

export const machineClock: Clock = {
  now: Date.now,
  after: (ms, action) => {
    // A pending timer must not keep a stopping daemon alive.
    const timer = setTimeout(action, Math.min(Math.max(0, ms), maxDelayMs)).unref();
    return () => clearTimeout(timer);
  },
};

/** Waits for `ms` on the clock. @throws the signal's reason if it is aborted first */
export function sleep(clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const abort = (): void => {
      cancel();
      reject(signal.reason);
    };
    const cancel = clock.after(ms, () => {
      signal.removeEventListener("abort", abort);
      resolve();
    });
    signal.addEventListener("abort", abort, { once: true });
  });
}

/** Calls `action` repeatedly, with a pause of `ms` before each call. The returned function stops that and waits for the last call. */
export function repeat(clock: Clock, ms: number, action: () => Promise<void>): () => Promise<void> {
  let [isStopped, running] = [false, Promise.resolve()];
  const call = (): void => {
    running = action().finally(() => {
      if (!isStopped) cancel = clock.after(ms, call);
    });
  };
  let cancel = clock.after(ms, call);
  return async () => {
    isStopped = true;
    cancel();
    await running;
  };
}
