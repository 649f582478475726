// Starts the daemon: connects the store, the background jobs and the operations that the HTTP server offers.
import { dayMs } from "../core/model/duration.ts";
import type { Language } from "../report/language.ts";
import { serveMessages } from "../report/text/checks/cluster-status-text.ts";
import { renderError } from "../report/text/error-text.ts";
import { describeChanges, logEndedRuns } from "./changes.ts";
import { type Clock, repeat } from "./clock.ts";
import type { Commands } from "./commands/commands.ts";
import { createFileWatcher } from "./jobs/file-watcher.ts";
import type { JobEngine } from "./jobs/queue.ts";
import { createRunReporter } from "./jobs/run-reporter.ts";
import { startScheduler } from "./jobs/scheduler.ts";
import { logFailure } from "./log-failure.ts";
import type { Log } from "./log.ts";
import { createMetrics } from "./metrics/metrics.ts";
import type { ClusterSource } from "./model/cluster-file.ts";
import type { ClusterRecord } from "./model/records.ts";
import type { DaemonSettings } from "./model/settings.ts";
import type { NotifyConfig } from "./notify/config.ts";
import { startNotifier } from "./notify/notifier.ts";
import { revokeApprovals, type RoleCheck } from "./policy/revocation.ts";
import { createQueries } from "./queries.ts";
import { createRequests } from "./requests.ts";
import type { Service } from "./service.ts";
import { openDatabase } from "./store/database.ts";
import { createFleetStore, type FleetStore } from "./store/fleet-store.ts";
import { importV1State } from "./store/import-v1.ts";
import { isSchemaMismatch } from "./store/migrations.ts";
import { readFilesMs } from "./store/replicas.ts";
import { deleteOldRows } from "./store/retention.ts";
import { storeRevocations } from "./store/revocations.ts";
import type { OpenSql } from "./store/sql.ts";

export interface DaemonOptions {
  readonly source: ClusterSource;
  readonly commands: Commands;
  readonly openSql: OpenSql;
  readonly engine: JobEngine;
  /** A name that survives a restart, if other replicas may write to the database; otherwise null. */
  readonly replica: string | null;
  /** The directory to import the state of release 0.1 from; null for none. */
  readonly stateDirectory: string | null;
  readonly settings: DaemonSettings;
  readonly hasRole: RoleCheck;
  /** The receivers to which this replica delivers notifications. */
  readonly notify?: NotifyConfig | undefined;
  readonly clock: Clock;
  /** Returns a number from 0 to 1. */
  readonly random: () => number;
  readonly log: Log;
}

export interface Daemon extends Service {
  readonly store: FleetStore;
  /** Stops all jobs, so that no run starts, and waits until the runs on this machine have ended. Call `close` afterwards. */
  readonly drain: () => Promise<void>;
  /** Aborts scans and plans, and closes the database. Runs continue in their own processes. */
  readonly close: () => Promise<void>;
}

const refreshMs = 1_000;
const cleanUpMs = dayMs;

/** Starts the daemon, also if the database is unavailable. */
export async function startDaemon(options: DaemonOptions): Promise<Daemon> {
  const {
    source,
    commands,
    engine,
    stateDirectory: directory,
    settings,
    hasRole,
    clock,
    random,
    log,
  } = options;
  const closing = new AbortController();
  const database = openDatabase({ open: options.openSql, clock, log });
  const store = createFleetStore(database, { clock, settings });
  const files = createFileWatcher({
    source,
    replica: options.replica,
    store,
    settings,
    clock,
    log,
    prepare: async (found, site) =>
      directory === null ? undefined : importV1State(store, { directory, files: found, site }),
  });
  const context = { store, files, commands, clock, settings, hasRole, random, log };
  const reporter = createRunReporter(context);
  const metrics = createMetrics({ store, clock, listOtherSamples: () => notifier?.listSamples() ?? [] });
  store.watch((change) => logEndedRuns(change, log));

  const background = (task: string, action: () => Promise<unknown>) => async (): Promise<void> => {
    try {
      await action();
    } catch (error) {
      logFailure(context, "task-failed", { task, error });
    }
  };
  let cleanUpAt = 0;
  const cleanUp = background("clean-up", async () => {
    cleanUpAt = clock.now() + cleanUpMs;
    await database.write((sql) => deleteOldRows(sql, clock.now()));
    commands.deleteRunsExcept(
      new Set(store.list().flatMap(({ runs }) => runs.map(({ order }) => order.key))),
    );
  });
  const readFiles = background("read-cluster-files", async () => {
    const isRead = await files.reload();
    reporter.attachExisting();
    if (database.outage() !== null) await store.refresh();
    if (store.list().some((record) => revokeApprovals(record, hasRole) !== record))
      await store.write((transaction) => storeRevocations(transaction, hasRole));
    // The first successful read loads and imports the records. Before that, the files of every run would look unused.
    if (isRead && clock.now() >= cleanUpAt) await cleanUp();
  });
  await readFiles();
  const notifier = options.notify && startNotifier(context, engine, options.notify);
  const scheduler = startScheduler({ ...context, reporter }, engine);
  const stoppers = [
    repeat(clock, readFilesMs, readFiles),
    ...(options.replica !== null ? [repeat(clock, refreshMs, background("refresh", store.refresh))] : []),
  ];
  let stoppingJobs: Promise<void> | undefined;
  const stopJobs = (): Promise<void> => {
    closing.abort();
    return (stoppingJobs ??= Promise.all([scheduler.close(), notifier?.close()]).then(() => engine.close()));
  };

  const listFileErrors = (lang: Language): readonly string[] => {
    const error = files.error();
    return error === null ? [] : [renderError(error, lang).error];
  };
  // Other outages affect all replicas, which stay ready so that users can see the problem.
  const listUnreadyReasons = (lang: Language): readonly string[] => {
    const outage = database.outage();
    return outage !== null && isSchemaMismatch(outage)
      ? [renderError(outage, lang).error]
      : listFileErrors(lang);
  };
  const listProblems = (visible: readonly ClusterRecord[], lang: Language): readonly string[] => {
    const [outage, conflicts] = [
      database.outage(),
      visible.filter(files.hasConflict).map(({ file }) => file.id),
    ];
    const messages = serveMessages(lang).problems;
    return [
      ...(outage === null ? [] : [messages.database(renderError(outage, lang).error)]),
      ...listFileErrors(lang),
      ...(conflicts.length === 0 ? [] : [messages.conflicts(conflicts)]),
    ];
  };
  return {
    ...createQueries({ store, clock, commands, directory: source.directory, listProblems }),
    ...createRequests({ store, clock, random, hasRole, signal: closing.signal }),
    store,
    metrics,
    listUnreadyReasons,
    follow: (listener) =>
      store.watch((change) => {
        for (const { cluster, ...described } of describeChanges(change)) listener(described, cluster);
      }),
    drain: () => stopJobs().then(reporter.waitForRuns),
    close: async () => {
      await Promise.all([...stoppers.map((stop) => stop()), stopJobs()]);
      commands.close?.();
      await reporter.close();
      await database.close();
    },
  };
}
