// Prints what the process is waiting for whenever it has been silent for a few seconds.
import { getDeadlineMs, subscribeToActivities } from "../../app/target/activities.ts";
import { describeActivities, formatWaitNotice } from "../../report/text/runs/activity-text.ts";
import type { Io } from "./io.ts";
import { listAwaited, recordActivity } from "./pending-activities.ts";
import { isStatusLinePaused } from "./status-line.ts";

/** Prints a notice and returns true, or leaves that to the default. `awaited` is empty if no activity is pending. */
type NoticePrinter = (awaited: string) => boolean;

const checkEveryMs = 500;
/** The pause between the notices of one wait, as a multiple of the time until the first. */
const repeatFactor = 3;

let isStarted = false;
let printer: NoticePrinter | null = null;

/** Lets the progress display of a run print the notices, until this is called with null. */
export function setNoticePrinter(print: NoticePrinter | null): void {
  printer = print;
}

/** Starts the notices for the rest of the process. */
export function startWaitNotices(io: Io): void {
  const { session, lang } = io;
  // `collect` runs other commands in its process.
  if (session === undefined || isStarted) return;
  isStarted = true;
  subscribeToActivities(recordActivity);
  const firstMs = getDeadlineMs("waitNotice");
  let [waitingSince, noticedAt] = [0, -1];
  setInterval(() => {
    if (session.isPrompting() || isStatusLinePaused()) return;
    const isRepeat = session.lastOutputAt() === noticedAt;
    if (performance.now() - session.lastOutputAt() < firstMs * (isRepeat ? repeatFactor : 1)) return;
    if (!isRepeat) waitingSince = session.lastOutputAt();
    const awaited = describeActivities(listAwaited(), lang);
    if (printer?.(awaited) !== true) {
      if (awaited === "") return;
      io.err(formatWaitNotice(awaited, performance.now() - waitingSince, lang));
    }
    noticedAt = session.lastOutputAt();
  }, checkEveryMs).unref();
}
