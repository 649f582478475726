// Helpers for processing items in batches and in parallel.

/** Splits `items` into consecutive batches of at most `size`. */
export function splitIntoBatches<T>(items: readonly T[], size = 1): readonly (readonly T[])[] {
  const count = Math.ceil(items.length / size);
  return Array.from({ length: count }, (_, index) => items.slice(index * size, (index + 1) * size));
}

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
