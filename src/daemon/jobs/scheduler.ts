// Sends a job for everything that is due according to the stored records, and stores the changes that only time causes.
// Every replica runs a scheduler. The queues and the write lock make their duplicate work harmless.
import { createHash } from "node:crypto";
import { logFailure } from "../log-failure.ts";
import { type ClusterRecord, findOpenPlan } from "../model/records.ts";
import { earliest } from "../policy/findings.ts";
import { findPendingOperation } from "../policy/operations.ts";
import { scanDueAt } from "../policy/scans.ts";
import { runDueAt } from "../policy/start.ts";
import { computeHolds } from "../policy/waves.ts";
import type { JobContext } from "./context.ts";
import { createDispatcher, type Dispatcher } from "./dispatcher.ts";
import { handlePlanJob, handleOperationJob } from "./plan-job.ts";
import type { JobEngine, QueueOptions } from "./queue.ts";
import { handleRunJob, handleWatchJob, silentRunAt } from "./run-job.ts";
import type { RunReporter } from "./run-reporter.ts";
import { chooseScanQueue, handleScanJob, type ScanQueue } from "./scan-job.ts";

export interface Scheduler {
  readonly close: () => Promise<void>;
}

interface Work {
  readonly dispatcher: Dispatcher;
  readonly dueAt: (record: ClusterRecord) => number | null;
  /** True if the work concerns the clusters of other sites instead of this replica's. */
  readonly isForOtherSites?: boolean;
}

const concurrentPlans = 2;
/** The runs that one replica starts or watches at a time. */
const concurrentRuns = 16;
const retryMs = 2_000;
/** The longest pause, which limits the effect of a change of the system clock. */
const maxIdleMs = 60_000;
/** The number of records that one transaction reviews, so that other writes do not wait for long. */
const reviewBatch = 200;

export function startScheduler(
  context: JobContext & { readonly reporter: RunReporter },
  engine: JobEngine,
): Scheduler {
  const { store, files, clock } = context;
  const work = listWork(context, engine);
  let cancelTimer = (): void => {};
  let running: Promise<void> | null = null;
  let [wakeAt, isClosed, isDirty] = [Infinity, false, false];

  const wake = (at: number): void => {
    if (isClosed || at >= wakeAt) return;
    cancelTimer();
    wakeAt = at;
    cancelTimer = clock.after(at - clock.now(), () => {
      wakeAt = Infinity;
      if (running === null) running = tick();
      else isDirty = true;
    });
  };

  // A pass takes time in proportion to the fleet, so a large fleet collects changes and due jobs for longer.
  const earliestPassAt = (): number => clock.now() + Math.floor(store.list().length / 20);

  const tick = async (): Promise<void> => {
    const nextAt = await schedule().catch((error: unknown) => {
      logFailure(context, "scheduler-failed", { error });
      return clock.now() + retryMs;
    });
    running = null;
    const dueAt = isDirty ? clock.now() : Math.min(nextAt ?? Infinity, clock.now() + maxIdleMs);
    wake(Math.max(dueAt, earliestPassAt()));
    isDirty = false;
  };

  /** Returns when to schedule again. */
  const schedule = async (): Promise<number | null> => {
    // Until an outage is over, the results of jobs could not be stored.
    if (store.database.outage() !== null) await store.refresh();
    await reviewRecords(context);
    const records = store.list();
    const own = records.filter(({ site }) => site === files.site);
    const others = records.filter(({ site }) => site !== files.site);
    const times = await Promise.all(
      work.map(({ dispatcher, dueAt, isForOtherSites = false }) =>
        dispatcher.dispatch(isForOtherSites ? others : own, dueAt),
      ),
    );
    return earliest([...times, ...records.map(({ reviewAt }) => reviewAt)]);
  };

  const unwatch = store.watch(() => wake(earliestPassAt()));
  wake(clock.now());
  return {
    close: async () => {
      isClosed = true;
      unwatch();
      cancelTimer();
      await running;
    },
  };
}

function listWork(
  context: JobContext & { readonly reporter: RunReporter },
  engine: JobEngine,
): readonly Work[] {
  const { files, settings } = context;
  const suffix = createHash("sha256").update(files.site).digest("hex").slice(0, 12);
  const open = (name: string, options: QueueOptions): Dispatcher =>
    createDispatcher(context, engine, { name: `${name}-${suffix}`, ...options });
  const scans = (queue: ScanQueue, concurrency: number): Work => ({
    dispatcher: open(queue, {
      concurrency,
      handle: (id, signal) => handleScanJob(context, { id, queue, concurrency }, signal),
    }),
    dueAt: (record) => (chooseScanQueue(record) === queue ? scanDueAt(record) : null),
  });
  return [
    scans("scan", settings.scanConcurrency),
    scans("scan-requested", Math.ceil(settings.scanConcurrency / 2)),
    scans("scan-slow", settings.scanConcurrency),
    {
      dispatcher: open("plan", {
        concurrency: concurrentPlans,
        handle: (id, signal) => handlePlanJob(context, id, signal),
      }),
      dueAt: ({ planning }) => planning.dueAt,
    },
    {
      dispatcher: open("operation", {
        concurrency: concurrentPlans,
        handle: (id, signal) => handleOperationJob(context, id, signal),
      }),
      dueAt: (record) => findPendingOperation(record, context.clock.now())?.at ?? null,
    },
    {
      dispatcher: open("run", {
        concurrency: concurrentRuns,
        handle: (id, signal) => handleRunJob(context, id, signal),
      }),
      dueAt: (record) => runDueAt(record, context.clock.now()),
    },
    {
      dispatcher: open("watch", {
        concurrency: 2,
        handle: (id, signal) => handleWatchJob(context, id, signal),
      }),
      dueAt: silentRunAt,
      isForOtherSites: true,
    },
  ];
}

/** Stores the records whose review time has come, and those whose automatic run is newly held or released. */
async function reviewRecords({ store, clock, settings }: JobContext): Promise<void> {
  const listDue = (records: readonly ClusterRecord[], now: number): readonly ClusterRecord[] =>
    records.filter(({ reviewAt }) => reviewAt !== null && reviewAt <= now).slice(0, reviewBatch);
  const listHeld = (records: readonly ClusterRecord[], now: number): readonly ClusterRecord[] => {
    const holds = computeHolds(records, { now, settings });
    return records.flatMap((record) => {
      const [plan, hold] = [findOpenPlan(record), holds.get(record.file.id) ?? null];
      const isSame =
        plan === null || plan.hold === hold || JSON.stringify(plan.hold) === JSON.stringify(hold);
      return isSame ? [] : [{ ...record, plan: { ...plan, hold } }];
    });
  };
  for (const select of [listDue, listHeld])
    if (select(store.list(), clock.now()).length > 0)
      await store.write(async ({ list, put, now }) => {
        for (const record of select(list(), now).slice(0, reviewBatch)) await put(record);
      });
}
