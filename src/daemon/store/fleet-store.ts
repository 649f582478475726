// Keeps the records of all clusters in the database, and a copy of them in memory for reading.
//
// A write locks the row of the revision table, loads what other replicas have changed, applies its change, and stores the
// record together with its history entries and notifications. Writes therefore take effect one after another on all replicas,
// and each one sees the current state of the whole fleet. The copy in memory changes only after a commit.
import type { Clock } from "../clock.ts";
import type { HistoryEvent, Notification } from "../model/events.ts";
import type { ClusterRecord } from "../model/records.ts";
import type { DaemonSettings, TransitionContext } from "../model/settings.ts";
import { type Reconciled, reconcile } from "../policy/reconcile.ts";
import { assess } from "../policy/status.ts";
import { listHistoryEvents, listNotifications } from "../views/events.ts";
import { loadChangedClusters, saveCluster } from "./clusters.ts";
import type { Database } from "./database.ts";
import { insertHistory } from "./history.ts";
import { revisionTable } from "./migrations.ts";
import type { Sql } from "./sql.ts";

export interface FleetTransaction extends TransitionContext {
  readonly sql: Sql;
  readonly get: (id: string) => ClusterRecord | undefined;
  /** Returns all records. The array is reused until the next `put`. */
  readonly list: () => readonly ClusterRecord[];
  /** Reconciles and stores a record, with the history entries and notifications for the change. Returns the stored record. */
  readonly put: (record: ClusterRecord) => Promise<ClusterRecord>;
  readonly addHistory: (event: HistoryEvent) => Promise<void>;
}

/** What has been committed, by this replica or by another one. */
export interface FleetChange {
  readonly records: readonly { readonly before: ClusterRecord | undefined; readonly record: ClusterRecord }[];
  /** The ids of the newest history entry and the newest notification, if there are new ones. */
  readonly historyId: number | null;
  readonly notificationId: number | null;
}

export interface FleetStore {
  readonly database: Database;
  /** False until the first successful `refresh` or `write`. */
  readonly isLoaded: () => boolean;
  readonly get: (id: string) => ClusterRecord | undefined;
  /** Returns all records, including those of removed clusters. */
  readonly list: () => readonly ClusterRecord[];
  /** Returns a record with its assessment for the current time. It needs no database. */
  readonly assess: (record: ClusterRecord) => Reconciled;
  /** @throws AppError `database-unavailable`, or the error of `action`; nothing is stored then */
  readonly write: <T>(action: (transaction: FleetTransaction) => Promise<T>) => Promise<T>;
  /** Loads the changes of other replicas. During an outage it uses an empty write, because only a write ends an outage. */
  readonly refresh: () => Promise<void>;
  /** Calls `listener` after every change, until the returned function is called. */
  readonly watch: (listener: (change: FleetChange) => void) => () => void;
}

interface Revision {
  number: number;
  historyId: number;
  notificationId: number;
}

/** The changes of one transaction, which are applied to the copy in memory after the commit. */
interface Pending {
  readonly revision: Revision;
  readonly records: Map<string, ClusterRecord>;
  /** True if all records were loaded, because the database may have been restored from a backup. */
  readonly isReset: boolean;
}

export function createFleetStore(
  database: Database,
  { clock, settings }: { clock: Clock; settings: DaemonSettings },
): FleetStore {
  const records = new Map<string, ClusterRecord>();
  const assessments = new WeakMap<ClusterRecord, { readonly value: Reconciled; readonly at: number }>();
  const listeners = new Set<(change: FleetChange) => void>();
  let applied: Revision | null = null;
  let connection = 0;

  const loadChanges = async (sql: Sql): Promise<Pending> => {
    const [row] = await sql.all(`SELECT * FROM ${revisionTable}`);
    const revision = {
      number: Number(row?.["number"]),
      historyId: Number(row?.["history_id"]),
      notificationId: Number(row?.["notification_id"]),
    };
    // Other replicas may already have advanced a restored database beyond the revision in memory.
    const isReset = revision.number < (applied?.number ?? 0) || connection !== database.countConnections();
    const known = isReset ? 0 : (applied?.number ?? 0);
    const changed = revision.number === known ? [] : await loadChangedClusters(sql, known, records);
    return { revision, isReset, records: new Map(changed.map((record) => [record.file.id, record])) };
  };

  const apply = ({ revision, isReset, records: changed }: Pending): void => {
    const change: FleetChange = {
      records: [...changed.values()].map((record) => ({ before: records.get(record.file.id), record })),
      historyId: revision.historyId === applied?.historyId ? null : revision.historyId,
      notificationId: revision.notificationId === applied?.notificationId ? null : revision.notificationId,
    };
    applied = revision;
    connection = database.countConnections();
    if (isReset) records.clear();
    for (const [id, record] of changed) records.set(id, record);
    if (changed.size === 0 && change.historyId === null && change.notificationId === null) return;
    for (const listener of listeners) listener(change);
  };

  const write: FleetStore["write"] = async (action) => {
    const { result } = await database.write(
      async (sql) => {
        if (sql.dialect === "postgresql") await sql.all(`SELECT number FROM ${revisionTable} FOR UPDATE`);
        const pending = await loadChanges(sql);
        const { revision } = pending;
        revision.number += 1;
        const committed = pending.isReset ? new Map<string, ClusterRecord>() : records;
        const value = await action(
          createTransaction(sql, { pending, committed }, { now: clock.now(), settings }),
        );
        const values = [revision.number, revision.historyId, revision.notificationId];
        await sql.all(`UPDATE ${revisionTable} SET number = ?, history_id = ?, notification_id = ?`, values);
        return { result: value, pending };
      },
      ({ pending }) => apply(pending),
    );
    return result;
  };

  return {
    database,
    isLoaded: () => applied !== null,
    get: (id) => records.get(id),
    list: () => [...records.values()],
    assess: (record) => {
      const now = clock.now();
      const cached = assessments.get(record);
      if (cached && cached.at <= now && now < (cached.value.assessment.changesAt ?? Infinity))
        return cached.value;
      const value = { record, assessment: assess(record, { now, settings }) };
      assessments.set(record, { value, at: now });
      return value;
    },
    write,
    refresh: async () => {
      if (database.outage() === null) await database.read(loadChanges, apply);
      else await write(async () => {});
    },
    watch: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

function createTransaction(
  sql: Sql,
  { pending, committed }: { pending: Pending; committed: ReadonlyMap<string, ClusterRecord> },
  context: TransitionContext,
): FleetTransaction {
  const { revision, records } = pending;
  const { now } = context;
  const get = (id: string): ClusterRecord | undefined => records.get(id) ?? committed.get(id);
  let listed: readonly ClusterRecord[] | null = null;
  const addHistory = async (event: HistoryEvent): Promise<void> => {
    // Ids follow the time, as those of release 0.1 did.
    revision.historyId = Math.max(revision.historyId + 1, now * 1000);
    await insertHistory(sql, { ...event, id: revision.historyId, at: now });
  };
  const addNotification = async (notification: Notification): Promise<void> => {
    revision.notificationId += 1;
    const values = [revision.notificationId, now, notification.cluster, JSON.stringify(notification)];
    await sql.all("INSERT INTO notifications (id, at, cluster, body) VALUES (?, ?, ?, ?)", values);
  };
  return {
    ...context,
    sql,
    get,
    list: () =>
      (listed ??= [...(records.size === 0 ? committed : new Map([...committed, ...records])).values()]),
    addHistory,
    put: async (changed) => {
      const before = get(changed.file.id);
      const { record, assessment } = reconcile(changed, context);
      await saveCluster(sql, { before, record, revision: revision.number });
      records.set(record.file.id, record);
      listed = null;
      const change = { before: before ?? changed, record, assessment, now };
      for (const event of listHistoryEvents(change)) await addHistory(event);
      for (const notification of listNotifications(change)) await addNotification(notification);
      return record;
    },
  };
}
