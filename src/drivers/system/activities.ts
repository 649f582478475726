// Publishes the start and the end of everything that this process waits for.
import { channel } from "node:diagnostics_channel";
import type { Activity, ActivityEvent, Progress } from "../../core/model/activity.ts";
import { isAppError } from "../../core/model/errors.ts";

const events = channel("perennial:activity");

/** Returns a function that ends the subscription. */
export function subscribeToActivities(listener: (event: ActivityEvent) => void): () => void {
  const onMessage = (message: unknown): void => listener(message as ActivityEvent);
  events.subscribe(onMessage);
  return () => events.unsubscribe(onMessage);
}

/** Publishes the start of an activity, and returns a function that publishes its end. */
export function startActivity({ ...activity }: Activity): (outcome: string) => void {
  const startedAt = performance.now();
  const publish = (event: ActivityEvent): void => events.publish(event);
  publish({ type: "start", activity });
  return (outcome) => publish({ type: "end", activity, durationMs: performance.now() - startedAt, outcome });
}

/** Runs `work` as an activity. */
export async function track<T>(
  activity: Activity,
  work: () => Promise<T>,
  toOutcome: (result: T) => string = () => "done",
): Promise<T> {
  const end = startActivity(activity);
  try {
    const result = await work();
    end(toOutcome(result));
    return result;
  } catch (error) {
    end(toFailureOutcome(error));
    throw error;
  }
}

/** Runs `work` as an activity whose progress it reports. */
export function trackProgress<T>(
  activity: Activity,
  work: (report: (progress: Progress) => void) => Promise<T>,
): Promise<T> {
  let latest: Progress = { done: 0, total: 0 };
  return track({ ...activity, getProgress: () => latest }, () =>
    work((progress) => void (latest = progress)),
  );
}

/** Returns a function that runs tasks. Tasks that overlap are one activity, whose progress counts them. */
export function createTaskCounter(activity: Activity): <T>(task: () => Promise<T>) => Promise<T> {
  let [done, total] = [0, 0];
  let end: ((outcome: string) => void) | undefined;
  return async (task) => {
    if (total++ === 0) end = startActivity({ ...activity, getProgress: () => ({ done, total }) });
    try {
      return await task();
    } finally {
      if (++done === total) {
        end?.("ended");
        [done, total] = [0, 0];
      }
    }
  };
}

/** Returns only the error's code, because a message may quote a secret. */
export function toFailureOutcome(error: unknown): string {
  if (isAppError(error, "endpoint-unreachable")) return `${error.code}/${error.params.reason}`;
  if (!(error instanceof Error)) return "interrupted";
  return "code" in error && typeof error.code === "string" && error.code !== "" ? error.code : error.name;
}
