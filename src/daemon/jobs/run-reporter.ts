// Copies the output of the runs on this machine to the database, with a heartbeat, and passes on requests to stop.
import { sleep } from "../clock.ts";
import { errorFields } from "../log.ts";
import { findActiveRun, type RunRecord, updateLatestRun } from "../model/records.ts";
import type { RunLine, RunOrder } from "../model/run.ts";
import { isAwaitingOutput, recordOutput } from "../policy/runs.ts";
import { appendRunLines } from "../store/runs.ts";
import { countNodesDone } from "../views/run-table.ts";
import { type JobContext, writeWithRetry } from "./context.ts";

export const heartbeatMs = 5_000;
const batchMs = 250;

export interface RunReporter {
  /** Starts to report a run. `lines` is the whole output of a run whose process could not be started. */
  readonly attach: (order: RunOrder, lines?: readonly RunLine[]) => void;
  /** Attaches the unfinished runs that an earlier daemon started on this machine. */
  readonly attachExisting: () => void;
  /** Resolves when the attached runs have ended and their results are stored. */
  readonly waitForRuns: () => Promise<void>;
  readonly close: () => Promise<void>;
}

export function createRunReporter(context: JobContext): RunReporter {
  const { store, commands, log } = context;
  const closing = new AbortController();
  const attached = new Map<string, Promise<void>>();
  const attach: RunReporter["attach"] = (order, lines) => {
    if (attached.has(order.key) || closing.signal.aborted) return;
    const reporting = reportRun(context, { order, lines }, closing.signal)
      .catch((error: unknown) => {
        if (!closing.signal.aborted)
          log("error", "run-not-reported", { run: order.key, ...errorFields(error) });
      })
      .finally(() => attached.delete(order.key));
    attached.set(order.key, reporting);
  };
  return {
    attach,
    attachExisting: () => {
      for (const record of store.list()) {
        const order = record.runs[0]?.order;
        if (order !== undefined && isAwaitingOutput(record, order.key) && commands.hasRun(order.key))
          attach(order);
      }
    },
    waitForRuns: async () => {
      while (attached.size > 0) await Promise.all(attached.values());
    },
    close: async () => {
      closing.abort();
      await Promise.all(attached.values());
    },
  };
}

async function reportRun(
  context: JobContext,
  { order, lines: fixed }: { readonly order: RunOrder; readonly lines: readonly RunLine[] | undefined },
  signal: AbortSignal,
): Promise<void> {
  const { store, commands, clock } = context;
  const lines = [...(fixed ?? [])];
  const unfollow = fixed === undefined ? commands.follow(order, (line) => lines.push(line)) : () => {};
  let [reported, quietMs] = [-1, 0];
  let process: RunRecord["process"] = null;
  try {
    for (;;) {
      if (lines.length > reported || quietMs >= heartbeatMs) {
        [reported, quietMs] = [lines.length, 0];
        process ??= commands.findProcess(order.key);
        if (!(await storeOutput(context, { order, process, lines: [...lines] }, signal))) return;
      }
      const record = store.get(order.cluster);
      if (record !== undefined && findActiveRun(record)?.isStopRequested) commands.stop(order.key);
      await sleep(clock, batchMs, signal);
      quietMs += batchMs;
    }
  } finally {
    unfollow();
  }
}

/** Stores the new lines and the heartbeat. Returns false if the run has ended, or another run has taken its place. */
function storeOutput(
  context: JobContext,
  { order, process, lines }: Pick<RunRecord, "order" | "process"> & { readonly lines: readonly RunLine[] },
  signal: AbortSignal,
): Promise<boolean> {
  return writeWithRetry(context, signal, async ({ get, put, sql, now }) => {
    const record = get(order.cluster);
    const run = record?.runs[0];
    if (record === undefined || run === undefined || !isAwaitingOutput(record, order.key)) return false;
    // After a restart, the output file has not been read up to the stored lines yet.
    if (lines.length < run.progress.lines) return true;
    await appendRunLines(sql, order.key, { lines, from: run.progress.lines });
    const plan = record.plan?.run === order.key ? record.plan.summary : null;
    const resumed = order.what === "resume" ? (record.runs[1]?.progress.nodesDone ?? 0) : 0;
    const nodesDone = Math.max(resumed, plan === null ? 0 : countNodesDone(plan, lines));
    const identified = updateLatestRun(record, { process: process ?? run.process });
    return findActiveRun(await put(recordOutput(identified, { lines, nodesDone, now }))) !== null;
  });
}
