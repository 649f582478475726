// Runs asynchronous actions with limited concurrency.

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
