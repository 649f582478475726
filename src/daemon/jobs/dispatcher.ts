// Sends the due jobs of one queue. A job is sent again, with growing pauses, for as long as it stays due.
import { logFailure } from "../log-failure.ts";
import type { ClusterRecord } from "../model/records.ts";
import { earliest } from "../policy/findings.ts";
import type { JobContext } from "./context.ts";
import type { JobEngine, QueueOptions } from "./queue.ts";

export interface Dispatcher {
  /** Sends the jobs that are due, earliest first. Returns when the next job has to be sent. */
  readonly dispatch: (
    records: readonly ClusterRecord[],
    dueAt: (record: ClusterRecord) => number | null,
  ) => Promise<number | null>;
}

interface Sent {
  /** The record for which the job was sent. If it changes, the job is sent again immediately. */
  readonly record: ClusterRecord;
  readonly resendAt: number;
  readonly pauseMs: number;
}

const firstPauseMs = 1_000;
const maxPauseMs = 60_000;

export function createDispatcher(
  context: Pick<JobContext, "store" | "clock" | "log">,
  engine: JobEngine,
  { name, concurrency, handle }: QueueOptions & { readonly name: string },
): Dispatcher {
  let sent = new Map<string, Sent>();
  const queue = engine.open(name, {
    concurrency,
    // A failed job is still due, so it is sent again.
    handle: (key, signal) =>
      handle(key, signal).catch((error: unknown) => {
        if (!signal.aborted) logFailure(context, "job-failed", { queue: name, cluster: key, error });
      }),
  });
  return {
    dispatch: async (records, getDueAt) => {
      const now = context.clock.now();
      const next: typeof sent = new Map();
      const keys: { readonly id: string; readonly dueAt: number }[] = [];
      const times: number[] = [];
      for (const record of records) {
        const { id } = record.file;
        const dueAt = getDueAt(record);
        if (dueAt === null) continue;
        if (dueAt > now) {
          times.push(dueAt);
          continue;
        }
        const previous = sent.get(id)?.record === record ? sent.get(id) : undefined;
        const isWaiting =
          previous !== undefined && now < previous.resendAt && previous.resendAt - now <= maxPauseMs;
        const pauseMs = previous === undefined ? firstPauseMs : Math.min(previous.pauseMs * 2, maxPauseMs);
        const entry = isWaiting ? previous : { record, pauseMs, resendAt: now + pauseMs };
        if (!isWaiting) keys.push({ id, dueAt });
        next.set(id, entry);
        times.push(entry.resendAt);
      }
      await queue.send(keys.toSorted((a, b) => a.dueAt - b.dueAt).map(({ id }) => id));
      sent = next;
      return earliest(times);
    },
  };
}
