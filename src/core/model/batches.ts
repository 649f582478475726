// Splits lists into batches.

/** Splits `items` into consecutive batches of at most `size`. */
export function splitIntoBatches<T>(items: readonly T[], size = 1): readonly (readonly T[])[] {
  const count = Math.ceil(items.length / size);
  return Array.from({ length: count }, (_, index) => items.slice(index * size, (index + 1) * size));
}
