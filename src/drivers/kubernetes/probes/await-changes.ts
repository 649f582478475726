// Lets a probe wait for a condition with watches, instead of reading its objects again and again.
import { refusalStatus, type WatchEvent } from "../client/client.ts";
import { parseAnyObject } from "../resources/any-object.ts";
import type { Probe } from "./probe.ts";

/** Starts a watch, and resolves or rejects when it ends. */
export type Watch = (onEvent: (event: WatchEvent) => void) => Promise<void>;

/** The events within this time share one evaluation of the condition, which may visit thousands of objects. */
const debounceMs = 50;

/**
 * Prepares a watch of the changes from now on. Call it before reading the objects, so that no change is missed.
 * @param name restricts the watch to one object
 */
export async function prepareWatch(
  { client, options }: Probe,
  path: string,
  name: string | null = null,
): Promise<Watch> {
  const page = await client.get(`${path}?limit=1`, options).catch((error: unknown) => {
    // The user may be allowed to read only single objects.
    if (refusalStatus(error) === null) throw error;
  });
  const { resourceVersion } = parseAnyObject(page).metadata;
  const selector = name === null ? {} : { fieldSelector: `metadata.name=${name}` };
  return async (onEvent) => {
    // Without a version, the server would begin with the contents of its cache, which may be outdated.
    if (resourceVersion === "") return;
    for await (const event of client.watch(path, { ...options, ...selector, resourceVersion }))
      onEvent(event);
  };
}

/**
 * Passes the events of each watch to its handler until `isDone` returns true, the time is up, or a watch ends. A failed watch is
 * not an error, because the caller's next read reports the cause. The watches end with their probe.
 */
export async function awaitChanges(
  watches: readonly (readonly [Watch, (event: WatchEvent) => void])[],
  isDone: () => boolean,
  timeoutMs: number,
): Promise<void> {
  if (isDone() || timeoutMs <= 0) return;
  let deadline: NodeJS.Timeout | undefined;
  let check: NodeJS.Timeout | undefined;
  await new Promise<unknown>((resolve) => {
    deadline = setTimeout(resolve, timeoutMs);
    const evaluate = (): void => {
      check = undefined;
      if (isDone()) resolve(null);
    };
    for (const [watch, handle] of watches)
      watch((event) => {
        handle(event);
        check ??= setTimeout(evaluate, debounceMs);
      }).then(resolve, resolve);
  });
  clearTimeout(deadline);
  clearTimeout(check);
}
