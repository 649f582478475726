// A wait for a workload sleeps until a watch reports a change, and polls if it cannot watch.
import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { expect, it } from "vitest";
import { watchWorkload } from "../../../src/drivers/kubernetes/restart/workload-restart.ts";
import { systemTimer } from "../../../src/drivers/system/system-timer.ts";

function start() {
  const events = new PassThrough({ objectMode: true });
  const abort = new AbortController();
  const watch = watchWorkload({
    client: { watch: () => events },
    timer: systemTimer,
    state: { workload: { kind: "pod", namespace: "prod", name: "db", hasEmptyDir: false }, controller: null },
    signal: abort.signal,
  });
  return { events, watch, abort };
}

const isResolved = (wait: Promise<void>): Promise<boolean> =>
  Promise.race([wait.then(() => true), turn(false)]);

it("waits for an event, and remembers one that arrives between two waits", async () => {
  const { events, watch } = start();
  const wait = watch.changed();
  expect(await isResolved(wait)).toBe(false);
  events.write({});
  expect(await isResolved(wait)).toBe(true);
  events.write({});
  await turn();
  expect(await isResolved(watch.changed())).toBe(true);
  expect(await isResolved(watch.changed())).toBe(false);
  watch.close();
});

it.each(["refused", "ended", "interrupted"])("no longer waits once the watch is %s", async (how) => {
  const { events, watch, abort } = start();
  const wait = watch.changed();
  if (how === "refused") events.destroy(new Error("forbidden"));
  else if (how === "ended") events.end();
  else abort.abort();
  expect([await isResolved(wait), await isResolved(watch.changed())]).toEqual([true, true]);
});
