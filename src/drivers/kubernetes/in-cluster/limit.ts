// Limits the number of tasks that run at the same time.

export type Limit = <T>(task: () => Promise<T>) => Promise<T>;

/** Returns a function that runs at most `concurrency` tasks at a time, in the order of the calls. */
export function createLimit(concurrency: number): Limit {
  const waiting: (() => void)[] = [];
  let running = 0;
  return async (task) => {
    if (running < concurrency) running++;
    else await new Promise<void>((resolve) => void waiting.push(resolve));
    try {
      return await task();
    } finally {
      const next = waiting.shift();
      if (next === undefined) running--;
      else next();
    }
  };
}
