// Starts the run of one cluster, and watches it until it ends.
//
// The run is a separate process that outlives its replica. That replica reports the output and a heartbeat (run-reporter.ts).
// If the replica dies, the job moves to another one, which waits for the heartbeat and otherwise follows the journal.
import { isAppError } from "../../core/model/errors.ts";
import { sleep } from "../clock.ts";
import type { Journal } from "../commands/commands.ts";
import { toErrorLine } from "../commands/run-output.ts";
import { planId } from "../model/plan-id.ts";
import { type ClusterRecord, findActiveRun, type RunRecord } from "../model/records.ts";
import { createRunId, type RunLine, findTraits } from "../model/run.ts";
import { isStillWorking } from "../policy/journals.ts";
import { findNameConflict } from "../policy/planning.ts";
import { revokeApprovals } from "../policy/revocation.ts";
import { findQueuedRun, recordLostRun } from "../policy/runs.ts";
import { claimRun, runDueAt } from "../policy/start.ts";
import { loadPlanDocument } from "../store/plans.ts";
import type { JobContext } from "./context.ts";
import { heartbeatMs, type RunReporter } from "./run-reporter.ts";

/** A run is lost after this many missed heartbeats. That leaves its replica time to restart. */
const maxMissedHeartbeats = 5;
const siteSilenceMs = 60_000;
/** How long a staged operation may hold no lock while it plans its next stage. */
const maxStageGapMs = 60_000;

export async function handleRunJob(
  context: JobContext & { readonly reporter: RunReporter },
  id: string,
  signal: AbortSignal,
): Promise<void> {
  const { store, clock } = context;
  await store.refresh();
  for (;;) {
    const record = store.get(id);
    if (record === undefined || (runDueAt(record, clock.now()) ?? Infinity) > clock.now()) return;
    const active = findActiveRun(record);
    if (active !== null && findQueuedRun(record) === null) await watchRun(context, active, signal);
    else if (!(await startRun(context, id))) return;
  }
}

/** Returns when a run's heartbeat is so old that all replicas of its site may be dead. */
export function silentRunAt(record: ClusterRecord): number | null {
  const heartbeatAt = findActiveRun(record)?.heartbeatAt ?? null;
  return heartbeatAt === null ? null : heartbeatAt + siteSilenceMs;
}

/** Watches a run of another site, which would otherwise block the automatic renewals of all sites forever. */
export async function handleWatchJob(context: JobContext, id: string, signal: AbortSignal): Promise<void> {
  const record = context.store.get(id);
  const run = record !== undefined && silentRunAt(record) !== null ? findActiveRun(record) : null;
  if (run !== null) await watchRun(context, run, signal);
}

/** Claims and starts the run that is due. Returns false if there is none. */
async function startRun(
  context: JobContext & { readonly reporter: RunReporter },
  id: string,
): Promise<boolean> {
  const { store, files, commands, clock, random, reporter } = context;
  if (!(await files.reload())) return false;
  const claimed = await store.write(async (transaction) => {
    const { get, list, put, sql, now } = transaction;
    const before = get(id);
    if (before === undefined || !files.serves(before)) return null;
    const earlier = findQueuedRun(before)?.order.sameReplicaAs;
    if (earlier !== undefined && !commands.hasRun(earlier)) return null;
    const next = claimRun(
      revokeApprovals(before, context.hasRole),
      { clusters: list(), id: createRunId(now, random()) },
      transaction,
    );
    if (next === before) return null;
    const record = await put(next);
    const run = findActiveRun(record);
    if (run === null) return null;
    const { what, plan: digest } = run.order;
    const document =
      what === "apply" && digest !== null
        ? await loadPlanDocument(sql, planId({ cluster: id, digest }))
        : null;
    return {
      order: run.order,
      document,
      conflict: what === "rollback" ? null : findNameConflict(record, list()),
    };
  });
  if (claimed === null) return false;
  const { order, document, conflict } = claimed;
  try {
    if (conflict !== null) throw conflict;
    await commands.start(order, document);
    reporter.attach(order);
  } catch (error) {
    if (!isAppError(error)) throw error;
    const at = clock.now();
    const lines: readonly RunLine[] = [
      toErrorLine(error, { at, targetArgs: ["-f", order.path] }),
      { at, gone: true },
    ];
    reporter.attach(order, lines);
  }
  return true;
}

/** Returns when the run has ended, or has been recorded as lost. */
async function watchRun(
  context: JobContext,
  { order, heartbeatAt }: RunRecord,
  signal: AbortSignal,
): Promise<void> {
  const { store, clock } = context;
  const findRun = (record = store.get(order.cluster)): RunRecord | null => {
    const run = record === undefined ? null : findActiveRun(record);
    return run?.order.key === order.key ? run : null;
  };
  let [lastSeen, missed, workingAt] = [heartbeatAt, 0, 0];
  while (findRun() !== null) {
    await sleep(clock, heartbeatMs, signal);
    // Only intervals in which the database worked count, because the other replica cannot report without it.
    const isAvailable = await store.refresh().then(
      () => store.database.outage() === null,
      () => false,
    );
    const seen = findRun()?.heartbeatAt ?? null;
    missed = isAvailable && seen === lastSeen ? missed + 1 : 0;
    lastSeen = seen;
    const current = store.get(order.cluster);
    if (missed < maxMissedHeartbeats || current === undefined) continue;
    const { isWorking, journals } = await inspectSilentRun(context, current, signal);
    if (isWorking || missed === maxMissedHeartbeats) workingAt = clock.now();
    const mayContinue =
      isWorking || (findTraits(order)?.goal !== undefined && clock.now() < workingAt + maxStageGapMs);
    if (mayContinue && !findRun()?.isStopRequested) continue;
    await store.write(async ({ get, put, now }) => {
      const record = get(order.cluster);
      if (record !== undefined && findRun(record)?.heartbeatAt === seen)
        await put(recordLostRun(record, now, journals));
    });
  }
}

/** Reads the state of a run from its cluster. A replica of another site cannot. */
async function inspectSilentRun(
  { files, commands }: JobContext,
  record: ClusterRecord,
  signal: AbortSignal,
): Promise<{ readonly isWorking: boolean; readonly journals: readonly Journal[] | null }> {
  const outcome = files.serves(record) ? await commands.scan(record.file, signal).catch(() => null) : null;
  const scan = outcome !== null && "scan" in outcome ? outcome.scan : null;
  const isWorking = scan !== null && isStillWorking(record, scan);
  const journals =
    scan !== null && !isWorking ? await commands.listJournals(record.file, signal).catch(() => null) : null;
  signal.throwIfAborted();
  return { isWorking, journals };
}
