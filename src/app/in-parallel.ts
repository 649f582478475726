// Runs asynchronous actions with limited concurrency.
import { mapInParallel } from "../engine/run/batches.ts";

/** The maximum number of nodes that are contacted concurrently. */
export const maxConcurrentNodes = 32;

/** Maps `items` with at most `limit` concurrent actions and keeps their order. Rejects with the first error. */
export async function inParallel<T, R>(
  items: readonly T[],
  limit: number,
  action: (item: T) => Promise<R>,
): Promise<readonly R[]> {
  const results = new Map<number, R>();
  const waiting = items.entries();
  const work = async (): Promise<void> => {
    for (const [index, item] of waiting) results.set(index, await action(item));
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, work));
  return [...results].sort(([a], [b]) => a - b).map(([, result]) => result);
}

/** Waits for all `tasks`, and rejects with the first error in their order, so that timing does not decide which one is reported. */
export async function allInOrder<T extends readonly unknown[] | []>(
  tasks: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await mapInParallel<unknown, unknown>(tasks, async (task) => task);
  return Promise.all(tasks);
}
