// Processes the items of a batch in parallel.

/** Runs `action` on all items in parallel and waits until all have settled. Rejects with the first failure in item order. */
export async function mapInParallel<T, R>(
  items: readonly T[],
  action: (item: T) => Promise<R>,
): Promise<readonly R[]> {
  const outcomes = await Promise.allSettled(items.map(async (item) => action(item)));
  return outcomes.map((end) => {
    if (end.status === "rejected") throw end.reason;
    return end.value;
  });
}
