// Caches the results of pure functions.

/** Computes a result once for each object, and keeps it as long as that object. The object must never change. */
export function memoize<Key extends object, Result extends object | string>(
  compute: (key: Key) => Result,
): (key: Key) => Result {
  const results = new WeakMap<Key, Result>();
  return (key) => {
    const result = results.get(key) ?? compute(key);
    results.set(key, result);
    return result;
  };
}

/** Returns the value of `key` in `cache`, and computes it on first use. */
export function getOrCompute<Key, Value>(
  cache: Map<Key, Value>,
  key: Key,
  compute: (key: Key) => Value,
): Value {
  const value = cache.get(key) ?? compute(key);
  cache.set(key, value);
  return value;
}
