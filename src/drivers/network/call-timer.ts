// Timeouts for a call to a server, either for the whole call or for each wait for data.

export interface CallTimer {
  /** Aborted on timeout, with the failure as its reason. */
  readonly signal: AbortSignal;
  /** Yields the chunks. Time spent by the reader does not count towards the idle timeout. */
  watch<T>(chunks: AsyncIterator<T>): AsyncGenerator<T>;
  stop(): void;
}

export interface CallTimes {
  /** Timeout for the whole call; null to apply only `idleMs`. */
  readonly deadlineMs: number | null;
  readonly idleMs: number;
  /** Time that does not count; see `Host.getSetupMs`. */
  readonly getSetupMs?: (() => number) | undefined;
}

/**
 * Starts the timeout of a call to a server. When the timeout expires, the timer's signal is aborted with the error that `failure`
 * returns.
 */
export function startCallTimer(
  { deadlineMs, idleMs, getSetupMs = () => 0 }: CallTimes,
  failure: () => Error,
): CallTimer {
  const abort = new AbortController();
  let timer: NodeJS.Timeout | null = null;
  const stop = () => {
    if (timer) clearTimeout(timer);
  };
  const start = (ms: number) => {
    stop();
    const setupMsBefore = getSetupMs();
    const expire = (): void => {
      const setupMs = getSetupMs() - setupMsBefore;
      if (setupMs > 0) start(setupMs);
      else abort.abort(failure());
    };
    // Beyond 2^31 - 1 ms Node's timers fire at once.
    timer = setTimeout(expire, Math.min(ms, 2 ** 31 - 1));
  };
  async function* watch<T>(chunks: AsyncIterator<T>): AsyncGenerator<T> {
    for (;;) {
      if (deadlineMs === null) start(idleMs);
      const next = await chunks.next();
      if (deadlineMs === null) stop();
      if (next.done) return;
      yield next.value;
    }
  }
  start(deadlineMs ?? idleMs);
  return { signal: abort.signal, watch, stop };
}
