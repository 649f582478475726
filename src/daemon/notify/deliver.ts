// The job that delivers a receiver's outbox. A message is deleted only after the receiver has accepted it, so a crash in
// between sends it twice.
import { dayMs } from "../../core/model/duration.ts";
import { type JobContext, writeWithRetry } from "../jobs/context.ts";
import { toLegacyStatus } from "../model/legacy-status.ts";
import type { FleetTransaction } from "../store/fleet-store.ts";
import {
  deleteEntry,
  hasSuccessor,
  listDueEntries,
  type OutboxEntry,
  postponeEntry,
} from "../store/outbox.ts";
import { loadReceiver, saveReceiver } from "../store/receivers.ts";
import type { Receiver } from "./config.ts";
import { requestTimeoutMs } from "./post.ts";
import { type Failure, getPauseMs, sendMessages } from "./send.ts";

export interface DeliveryContext extends Pick<JobContext, "store" | "clock" | "log"> {
  readonly page: string;
}

interface Attempt {
  readonly receiver: Receiver;
  readonly entries: readonly OutboxEntry[];
  readonly failure: Failure | null;
}

interface Outcome {
  /** The time until the messages are sent again, if the attempt failed. */
  readonly retryMs: number;
  readonly dropped: readonly OutboxEntry[];
}

const maxBackOffMs = 3_600_000;
const backOffMs = [1_000, 5_000, 30_000, 120_000, 600_000];
const maxCombined = 100;
/** After this many rejections, a message is dropped if it delays a later one of its cluster, or is older than `maxRejectedMs`. */
const maxRejections = 5;
const maxRejectedMs = 7 * dayMs;

/** Sends requests until none is due. */
export async function deliverOutbox(
  context: DeliveryContext,
  receiver: Receiver,
  signal: AbortSignal,
): Promise<void> {
  const { store, clock, page } = context;
  while (!signal.aborted) {
    const due = await store.write((transaction) => claimEntries(transaction, receiver));
    const [first, ...others] = due.map(({ message }) => message);
    if (first === undefined) return;
    const { count, failure } = await sendMessages(receiver, [first, ...others], { page, now: clock.now() });
    const attempt = { receiver, entries: due.slice(0, count), failure };
    const outcome = await writeWithRetry(context, signal, (transaction) =>
      recordAttempt(transaction, attempt),
    );
    logAttempt(context, attempt, outcome);
  }
}

/** Returns the messages for the next request, and blocks other requests to the receiver until this one has timed out. */
async function claimEntries(
  transaction: FleetTransaction,
  { name, kind }: Receiver,
): Promise<readonly OutboxEntry[]> {
  const { sql, now } = transaction;
  const state = await loadReceiver(sql, name);
  if (state === null || isWaiting(state.sendAt, now)) return [];
  const due = await listDueEntries(sql, name, { now, limit: kind === "alertmanager" ? 1 : maxCombined });
  if (due.length > 0)
    await saveReceiver(transaction, name, { ...state, sendAt: now + requestTimeoutMs + 5_000 });
  // A message that was rejected is sent alone, so that it cannot cause the rejection of others.
  const rejected = due.findIndex(({ rejections }) => rejections > 0);
  return rejected === -1 ? due : due.slice(0, Math.max(rejected, 1));
}

/** Checks whether `sendAt` is still to come. A time beyond the longest pause means that the system clock was set back. */
export function isWaiting(sendAt: number, now: number): boolean {
  return now < sendAt && sendAt <= now + 2 * maxBackOffMs;
}

async function recordAttempt(transaction: FleetTransaction, attempt: Attempt): Promise<Outcome> {
  const { sql, now } = transaction;
  const { receiver, entries, failure } = attempt;
  const { name } = receiver;
  const state = await loadReceiver(sql, name);
  const pauseMs = Math.max(getPauseMs(receiver), Math.min(failure?.retryAfterMs ?? 0, maxBackOffMs));
  if (state === null) return { retryMs: 0, dropped: [] };
  if (failure === null) {
    for (const entry of entries) await deleteEntry(sql, name, entry);
    await saveReceiver(transaction, name, { ...state, sendAt: now + pauseMs, failures: 0 });
    return { retryMs: 0, dropped: [] };
  }
  const { isRejection } = failure;
  const outcome = isRejection
    ? await recordRejection(transaction, attempt)
    : { retryMs: getBackOffMs(state.failures), dropped: [] };
  const retryMs = Math.max(outcome.retryMs, pauseMs);
  await saveReceiver(transaction, name, {
    ...state,
    sendAt: now + (isRejection ? pauseMs : retryMs),
    failures: isRejection ? 0 : state.failures + 1,
    totalFailures: state.totalFailures + 1,
    totalDropped: state.totalDropped + outcome.dropped.length,
  });
  return { ...outcome, retryMs };
}

async function recordRejection(
  { sql, now }: FleetTransaction,
  { receiver, entries }: Attempt,
): Promise<Outcome> {
  const retryMs = getBackOffMs(entries[0]?.rejections ?? 0);
  const dropped: OutboxEntry[] = [];
  for (const entry of entries) {
    const isDropped =
      entry.rejections + 1 >= maxRejections &&
      (now - entry.createdAt >= maxRejectedMs || (await hasSuccessor(sql, receiver.name, entry)));
    if (isDropped) {
      await deleteEntry(sql, receiver.name, entry);
      dropped.push(entry);
    } else await postponeEntry(sql, receiver.name, { ...entry, retryAt: now + retryMs });
  }
  return { retryMs, dropped };
}

function getBackOffMs(earlierFailures: number): number {
  return backOffMs[earlierFailures] ?? maxBackOffMs;
}

function logAttempt(
  { log }: DeliveryContext,
  { receiver, entries, failure }: Attempt,
  outcome: Outcome,
): void {
  for (const entry of entries) {
    const { cluster, status } = entry.message;
    const fields = { receiver: receiver.kind, name: receiver.name, cluster };
    if (failure === null) log("info", "notified", { ...fields, standing: toLegacyStatus(status), status });
    else if (outcome.dropped.includes(entry))
      log("error", "notification-dropped", { ...fields, error: failure.error });
    else
      log("warn", "not-notified", {
        ...fields,
        error: failure.error,
        again_in_seconds: outcome.retryMs / 1_000,
      });
  }
}
