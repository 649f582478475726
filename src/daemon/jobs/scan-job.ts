// Scans one cluster and stores the result.
import type { ScanOutcome } from "../commands/commands.ts";
import { localizeError } from "../model/localized-text.ts";
import type { ClusterRecord } from "../model/records.ts";
import { needsJournals } from "../policy/journals.ts";
import { recordScan, scanDueAt } from "../policy/scans.ts";
import { type JobContext, writeWithRetry } from "./context.ts";

/** A scan that takes longer than this moves to the queue of slow clusters if other clusters are waiting. */
export const slowScanMs = 30_000;

export type ScanQueue = "scan" | "scan-requested" | "scan-slow";

/** Returns the queue for the cluster's next scan. */
export function chooseScanQueue({ scanning }: ClusterRecord): ScanQueue {
  if (scanning.isSlow) return "scan-slow";
  return scanning.isRequested ? "scan-requested" : "scan";
}

/** Returns the clusters whose scan is due and has not finished. */
export function listDueScans(clusters: readonly ClusterRecord[], now: number): readonly ClusterRecord[] {
  return clusters.filter((record) => (scanDueAt(record) ?? Infinity) <= now);
}

/** Scans the cluster for as long as it is due in this queue. */
export async function handleScanJob(
  context: JobContext,
  {
    id,
    queue,
    concurrency,
  }: { readonly id: string; readonly queue: ScanQueue; readonly concurrency: number },
  signal: AbortSignal,
): Promise<void> {
  const { store, files, clock } = context;
  const hasBacklog = (): boolean =>
    queue !== "scan-slow" &&
    listDueScans(store.list(), clock.now()).filter(
      (one) => one.site === files.site && chooseScanQueue(one) === queue,
    ).length > concurrency;
  await store.refresh();
  for (;;) {
    const record = store.get(id);
    if (record === undefined || !files.serves(record) || chooseScanQueue(record) !== queue) return;
    if ((scanDueAt(record) ?? Infinity) > clock.now()) return;
    await scanOnce(context, record, { signal, hasBacklog });
  }
}

async function scanOnce(
  context: JobContext,
  before: ClusterRecord,
  { signal, hasBacklog }: { readonly signal: AbortSignal; readonly hasBacklog: () => boolean },
): Promise<void> {
  const { commands, clock, random, log } = context;
  const {
    file,
    scanning: { requests },
  } = before;
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  const startedAt = clock.now();
  const yieldIfNeeded = (): void => {
    if (hasBacklog()) abort();
    else cancelTimer = clock.after(slowScanMs, yieldIfNeeded);
  };
  let cancelTimer = clock.after(slowScanMs, yieldIfNeeded);
  signal.throwIfAborted();
  signal.addEventListener("abort", abort);
  // They are read first, so that the scan shows the effect of a run that has ended.
  const journals = needsJournals(before)
    ? await commands.listJournals(file, controller.signal).catch(() => null)
    : null;
  const outcome = await commands
    .scan(file, controller.signal)
    .catch((error: unknown): ScanOutcome => ({ failure: localizeError(error, file.path) }));
  cancelTimer();
  signal.removeEventListener("abort", abort);
  signal.throwIfAborted();
  const hasYielded = controller.signal.aborted;
  if (!hasYielded && "failure" in outcome)
    log("warn", "not-read", { cluster: file.id, error: outcome.failure.en });
  const report = {
    outcome,
    journals,
    requests,
    isSlow: clock.now() - startedAt >= slowScanMs,
    random: random(),
  };
  await writeWithRetry(context, signal, async (transaction) => {
    const record = transaction.get(file.id);
    if (record === undefined) return;
    const next = hasYielded
      ? { ...record, scanning: { ...record.scanning, isSlow: true } }
      : recordScan(record, report, transaction);
    if (next !== record) await transaction.put(next);
  });
}
