// Batches the calls made in one turn of the event loop, so that parallel calls share one round trip.

/**
 * Returns a function whose calls are batched per turn of the event loop. `run` receives their arguments and must return results
 * in the same order. If it fails, every call in the batch fails.
 */
export function batchCalls<T, R>(
  run: (asked: readonly T[]) => Promise<readonly R[]>,
): (one: T) => Promise<R> {
  let waiting: T[] = [];
  let answers: Promise<readonly R[]> | null = null;
  return async (one) => {
    const place = waiting.push(one) - 1;
    answers ??= new Promise((resolve, reject) => {
      setImmediate(() => {
        const asked = waiting;
        waiting = [];
        answers = null;
        run(asked).then(resolve, reject);
      });
    });
    const answer = (await answers)[place];
    if (answer === undefined) throw new TypeError("a call without an answer");
    return answer;
  };
}
