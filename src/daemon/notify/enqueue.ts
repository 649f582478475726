// Turns new notifications into messages in each receiver's outbox. It runs under the store's write lock, and stores the
// messages together with the receiver's position, so each notification is routed once, whichever replica does it.
import { matchesSelector } from "../../core/model/cluster/labels.ts";
import { dayMs } from "../../core/model/duration.ts";
import type { Notification } from "../model/events.ts";
import { localize } from "../model/localized-text.ts";
import type { ClusterRecord } from "../model/records.ts";
import { assess } from "../policy/status.ts";
import type { FleetTransaction } from "../store/fleet-store.ts";
import { revisionTable } from "../store/migrations.ts";
import { addToOutbox } from "../store/outbox.ts";
import {
  deleteReceiversUnseenSince,
  loadOpenAlerts,
  loadReceiver,
  type ReceiverState,
  saveOpenAlert,
  saveReceiver,
  takeImportedAlerts,
} from "../store/receivers.ts";
import { jsonColumn, type Sql } from "../store/sql.ts";
import { toClusterRow } from "../views/overview.ts";
import type { Receiver } from "./config.ts";
import { acceptsSeverity, type OpenAlert, route } from "./routing.ts";

/** The number of notifications that one transaction routes for a receiver, so that other writes do not wait for long. */
const batchSize = 200;
/** A receiver that no replica is configured with is forgotten after this time. */
const retentionMs = 30 * dayMs;

export interface EnqueueOptions {
  readonly receivers: readonly Receiver[];
  readonly site: string;
  /** True for the first call after a start, which ends the back-off: the configuration may have been corrected. */
  readonly isStart: boolean;
}

/** Returns true if there may be more to route. */
export async function enqueueMessages(
  transaction: FleetTransaction,
  { receivers, site, isStart }: EnqueueOptions,
): Promise<boolean> {
  const { sql, now } = transaction;
  const imported = await takeImportedAlerts(sql, site);
  let hasMore = false;
  for (const receiver of receivers) {
    const { name, kind } = receiver;
    // Release 0.1 did not support Slack, so such a receiver has not been sent these alerts.
    for (const [cluster, alert] of kind === "slack" ? [] : imported)
      await saveOpenAlert(sql, { receiver: name, cluster }, alert);
    const state = (await loadReceiver(sql, name)) ?? (await createState(sql));
    const sendAt = isStart && state.failures > 0 ? now : state.sendAt;
    if (await enqueueForReceiver(transaction, receiver, { ...state, sendAt })) hasMore = true;
  }
  await deleteReceiversUnseenSince(sql, now - retentionMs);
  return hasMore;
}

/** Returns the state of a new receiver, which skips all past notifications. */
async function createState(sql: Sql): Promise<ReceiverState> {
  const [row] = await sql.all(`SELECT notification_id FROM ${revisionTable}`);
  const notificationId = Number(row?.["notification_id"]);
  return { notificationId, messageId: 0, sendAt: 0, failures: 0, totalFailures: 0, totalDropped: 0 };
}

async function enqueueForReceiver(
  transaction: FleetTransaction,
  receiver: Receiver,
  state: ReceiverState,
): Promise<boolean> {
  const { sql, now } = transaction;
  const alerts = await loadOpenAlerts(sql, receiver.name);
  let { notificationId, messageId } = state;
  let count = 0;
  const enqueue = async (notification: Notification): Promise<void> => {
    const { cluster } = notification;
    const { messages, open } = route(receiver, notification, alerts.get(cluster) ?? null);
    count += 1;
    if (messages.length === 0) return;
    for (const message of messages) {
      messageId += 1;
      await addToOutbox(sql, receiver.name, { id: messageId, createdAt: now, message });
    }
    await saveOpenAlert(sql, { receiver: receiver.name, cluster }, open);
    if (open === null) alerts.delete(cluster);
    else alerts.set(cluster, open);
  };
  const values = [notificationId, batchSize];
  for (const row of await sql.all(
    "SELECT id, body FROM notifications WHERE id > ? ORDER BY id LIMIT ?",
    values,
  )) {
    await enqueue(jsonColumn<Notification>(row, "body"));
    notificationId = Number(row["id"]);
  }
  for (const record of transaction.list()) {
    if (count >= batchSize) break;
    if (!isOutOfDate(receiver, record, alerts.get(record.file.id))) continue;
    const notification = describeCurrentStatus(record, transaction);
    if (notification !== null) await enqueue(notification);
  }
  await saveReceiver(transaction, receiver.name, { ...state, notificationId, messageId });
  return count >= batchSize;
}

/** Checks whether a receiver lacks a cluster's current status, because it is new, or its route or the cluster's labels changed. */
function isOutOfDate(
  receiver: Receiver,
  { file, notified }: ClusterRecord,
  open: OpenAlert | undefined,
): boolean {
  const { status, severity } = notified;
  if (severity === null || !acceptsSeverity(receiver, severity)) return open !== undefined;
  return (
    matchesSelector(receiver.selector, file.labels) && (open?.status !== status || open.severity !== severity)
  );
}

/** Returns null while the cluster has a status that is not notified, such as `running`. */
function describeCurrentStatus(record: ClusterRecord, transaction: FleetTransaction): Notification | null {
  const { file, notified, isRemoved } = record;
  const assessment = assess(record, transaction);
  if (!isRemoved && assessment.status !== notified.status) return null;
  return {
    kind: isRemoved ? "removed" : "status",
    cluster: file.id,
    labels: file.labels,
    at: transaction.now,
    row: localize((lang) => toClusterRow({ record, assessment }, transaction.now, lang)),
    severity: notified.severity,
    previous: notified,
  };
}
