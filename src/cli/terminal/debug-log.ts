// `--debug`: prints the start and the end of every activity on stderr. A start without an end shows where a command hangs.
import { subscribeToActivities } from "../../app/target/activities.ts";
import type { Activity } from "../../core/model/activity.ts";
import { formatDebugLine } from "../../report/text/runs/activity-text.ts";
import type { Io } from "./io.ts";
import { pauseStatusLine } from "./status-line.ts";

/** Returns a function that stops the log. */
export function startDebugLog(io: Io): () => void {
  const startedAt = performance.now();
  const ids = new WeakMap<Activity, number>();
  let count = 0;
  let unprinted = "";
  const flush = (): void => {
    const resumeStatusLine = pauseStatusLine();
    io.err(unprinted);
    unprinted = "";
    resumeStatusLine();
  };
  const unsubscribe = subscribeToActivities((event) => {
    if (event.type === "start") ids.set(event.activity, ++count);
    unprinted += formatDebugLine(event, ids.get(event.activity) ?? 0, performance.now() - startedAt);
    if (io.session?.isPrompting() !== true) flush();
  });
  return () => {
    unsubscribe();
    flush();
  };
}
