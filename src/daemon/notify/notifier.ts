// Fills the outboxes when clusters change, and sends a delivery job to the queue of each receiver that has messages due.
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { dayMs } from "../../core/model/duration.ts";
import type { MetricName, Sample } from "../../report/metrics/metric-text.ts";
import type { JobContext } from "../jobs/context.ts";
import type { JobEngine } from "../jobs/queue.ts";
import { logFailure } from "../log-failure.ts";
import type { FleetChange } from "../store/fleet-store.ts";
import { summarizeOutbox } from "../store/outbox.ts";
import { loadReceiver } from "../store/receivers.ts";
import type { Sql } from "../store/sql.ts";
import type { NotifyConfig } from "./config.ts";
import { deliverOutbox, isWaiting } from "./deliver.ts";
import { enqueueMessages } from "./enqueue.ts";

export interface Notifier {
  /** Returns the metrics as of the last read of the database. */
  readonly listSamples: () => readonly (readonly [MetricName, readonly Sample[]])[];
  /** Stops sending jobs. Closing the job engine ends the active ones. */
  readonly close: () => Promise<void>;
}

interface OutboxStatus {
  readonly name: string;
  readonly pending: number;
  /** When the next request is due; Infinity if the outbox is empty. */
  readonly dueAt: number;
  readonly totalFailures: number;
  readonly totalDropped: number;
}

/** The pause before a due job is sent again, or the database is tried again. */
const retryMs = 1_000;
/** The longest pause, after which the work of other replicas is noticed. */
const maxIdleMs = 30_000;
/** How often the receivers are saved without a change, which shows that they are still configured. */
const keepAliveMs = dayMs;

export function startNotifier(
  context: Pick<JobContext, "store" | "files" | "clock" | "log">,
  engine: JobEngine,
  { receivers, page }: NotifyConfig,
): Notifier {
  const { store, files, clock } = context;
  let statuses: readonly OutboxStatus[] = [];
  let [enqueueAt, isStart] = [0, true];
  const report = (error: unknown): void => logFailure(context, "task-failed", { task: "notify", error });

  const queues = receivers.map((receiver) => ({
    name: receiver.name,
    queue: engine.open(`notify-${createHash("sha256").update(receiver.name).digest("hex").slice(0, 16)}`, {
      concurrency: 1,
      handle: (_key, signal) => deliverOutbox({ ...context, page }, receiver, signal).then(loop.wake, report),
    }),
  }));

  const enqueue = async (): Promise<void> => {
    enqueueAt = clock.now() + keepAliveMs;
    try {
      const options = { receivers, site: files.site, isStart };
      if (await store.write((transaction) => enqueueMessages(transaction, options))) enqueueAt = 0;
      isStart = false;
    } catch (error) {
      enqueueAt = 0;
      throw error;
    }
  };

  /** Returns the time until the next pass. */
  const schedule = async (): Promise<number> => {
    if (enqueueAt <= clock.now()) await enqueue();
    const now = clock.now();
    statuses = await store.database.read(async (sql) => {
      const read: OutboxStatus[] = [];
      for (const { name } of receivers) read.push(await readStatus(sql, name, now));
      return read;
    });
    // An empty list starts this replica's worker for the queue.
    for (const { name, queue } of queues)
      await queue.send(
        statuses.some((status) => status.name === name && status.dueAt <= now) ? ["outbox"] : [],
      );
    const pauses = statuses.map(({ dueAt }) => (dueAt <= now ? retryMs : dueAt - now));
    return Math.min(...pauses, enqueueAt - now, maxIdleMs);
  };

  const loop = startLoop(context, () =>
    schedule().catch((error: unknown) => {
      report(error);
      return retryMs;
    }),
  );
  const unwatch = store.watch((change) => {
    if (!affectsRouting(change)) return;
    enqueueAt = 0;
    loop.wake();
  });
  return {
    listSamples: () => listSamples(statuses),
    close: () => {
      unwatch();
      return loop.close();
    },
  };
}

/** Calls `pass` now, and again after the number of ms that it returns, or when `wake` is called. Passes never overlap. */
function startLoop(
  { clock }: Pick<JobContext, "clock">,
  pass: () => Promise<number>,
): { readonly wake: () => void; readonly close: () => Promise<void> } {
  let cancelTimer = (): void => {};
  let running: Promise<void> | null = null;
  let [isClosed, isWoken] = [false, false];
  const run = async (): Promise<void> => {
    isWoken = false;
    const pauseMs = await pass();
    running = null;
    setTimer(pauseMs);
  };
  const setTimer = (ms: number): void => {
    cancelTimer();
    if (!isClosed) cancelTimer = clock.after(isWoken ? 0 : ms, () => void (running = run()));
  };
  running = run();
  return {
    wake: () => {
      if (isWoken) return;
      isWoken = true;
      if (running === null) setTimer(0);
    },
    close: async () => {
      isClosed = true;
      cancelTimer();
      await running;
    },
  };
}

/** Checks for a new notification, or a change that may make an existing problem new to a receiver. */
function affectsRouting({ notificationId, records }: FleetChange): boolean {
  return (
    notificationId !== null ||
    records.some(
      ({ before, record }) =>
        record.notified.severity !== null &&
        (before?.status.value !== record.status.value ||
          !isDeepStrictEqual(before.file.labels, record.file.labels)),
    )
  );
}

async function readStatus(sql: Sql, name: string, now: number): Promise<OutboxStatus> {
  const { sendAt = 0, totalFailures = 0, totalDropped = 0 } = (await loadReceiver(sql, name)) ?? {};
  const { pending, retryAt } = await summarizeOutbox(sql, name);
  const dueAt = pending === 0 ? Infinity : Math.max(isWaiting(sendAt, now) ? sendAt : 0, retryAt);
  return { name, pending, dueAt, totalFailures, totalDropped };
}

function listSamples(statuses: readonly OutboxStatus[]): ReturnType<Notifier["listSamples"]> {
  const select = (field: "pending" | "totalFailures" | "totalDropped"): readonly Sample[] =>
    statuses.map((status) => [{ receiver: status.name }, status[field]]);
  return [
    ["perennial_notifications_pending", select("pending")],
    ["perennial_notification_failures_total", select("totalFailures")],
    ["perennial_notifications_dropped_total", select("totalDropped")],
  ];
}
