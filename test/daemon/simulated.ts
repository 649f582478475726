// Starts a daemon with simulated clusters, SQLite and a manual clock.
import { onTestFinished } from "vitest";
import { defaultRenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { type Daemon, type DaemonOptions, startDaemon } from "../../src/daemon/daemon.ts";
import { createLocalEngine } from "../../src/daemon/jobs/local-engine.ts";
import type { ClusterFile, ClusterSource } from "../../src/daemon/model/cluster-file.ts";
import type { ClusterRecord } from "../../src/daemon/model/records.ts";
import { type DaemonSettings, defaultSettings } from "../../src/daemon/model/settings.ts";
import { createRecord } from "../../src/daemon/policy/files.ts";
import { simulate } from "../../src/daemon/simulation/clusters.ts";
import type { OpenSql, Sql } from "../../src/daemon/store/sql.ts";
import { type ManualClock, manualClock } from "./manual-clock.ts";
import { type SharedDatabase, shareSqlite } from "./shared-database.ts";

export { type ManualClock, manualClock };

/** A Tuesday, 03:00 UTC. */
export const start = Date.UTC(2031, 2, 4, 3);
export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
export const dayMs = 24 * hourMs;

export type SimulatedDefaults = Pick<DaemonOptions, "source" | "commands"> & { readonly clock: ManualClock };

export type SimulatedOverrides = Partial<Omit<DaemonOptions, "settings" | "clock">> & {
  readonly settings?: Partial<DaemonSettings>;
  /** The SQLite file. The default is a database in memory, which also survives `restart`. */
  readonly databasePath?: string;
  /** Replaces SQLite. */
  readonly database?: SharedDatabase;
};

export interface Simulated {
  readonly service: Daemon;
  readonly clock: ManualClock;
  /** The log entries of this daemon and of its predecessors. */
  readonly logs: readonly Readonly<Record<string, unknown>>[];
  /** Queries the database directly, also during an outage. */
  readonly query: Sql["all"];
  /** Makes every statement of the daemon fail, or work again. */
  readonly setDatabaseDown: (isDown: boolean) => void;
  /**
   * Kills the daemon, which can write nothing more, and starts another one with the same database, clusters and clock.
   * Simulated runs continue. `downMs` is the time without a daemon.
   */
  readonly restart: (options?: SimulatedOverrides & { readonly downMs?: number }) => Promise<Simulated>;
  readonly kill: () => Promise<void>;
  /** Starts another daemon with the same database, clusters and clock. */
  readonly startReplica: (options: SimulatedOverrides) => Promise<Simulated>;
  /** Stops the daemon and closes the database. */
  readonly close: () => Promise<void>;
}

interface Environment {
  readonly defaults: SimulatedDefaults;
  readonly database: SharedDatabase;
  readonly logs: Record<string, unknown>[];
  readonly random: () => number;
  isDown: boolean;
}

/** Starts a daemon with `count` simulated clusters, and lets a second pass, in which they are scanned and planned. It stops with the test. */
export async function simulated(
  count = 12,
  override: (defaults: SimulatedDefaults) => SimulatedOverrides = () => ({}),
): Promise<Simulated> {
  const clock = manualClock(start, () => database.settle());
  const defaults = { ...simulate({ count, seed: "test", clock, scanMs: 0, stepMs: 100 }), clock };
  const overrides = override(defaults);
  const database: SharedDatabase =
    overrides.database ?? (await shareSqlite(overrides.databasePath ?? ":memory:"));
  // Nearly constant, so that scans have no jitter and runs that start together still get different ids.
  let draws = 0;
  const random = (): number => 0.5 + (draws++ % 4096) / 2 ** 24;
  return launch({ defaults, database, logs: [], random, isDown: false }, overrides);
}

async function launch(environment: Environment, overrides: SimulatedOverrides): Promise<Simulated> {
  const { defaults, database, logs, random } = environment;
  const { clock } = defaults;
  let isKilled = false;
  const openSql: OpenSql = async () => {
    const connection = await database.open();
    const all: Sql["all"] = async (text, values) => {
      if ((isKilled || environment.isDown) && text !== "ROLLBACK") throw new Error("connection refused");
      return connection.all(text, values);
    };
    return { ...connection, all };
  };
  const service = await startDaemon({
    hasRole: () => true,
    ...defaults,
    openSql,
    engine: createLocalEngine(),
    replica: null,
    stateDirectory: null,
    random,
    log: (level, event, fields) => {
      if (!isKilled) logs.push({ level, event, ...fields });
    },
    ...overrides,
    settings: { ...defaultSettings, ...overrides.settings },
  });
  onTestFinished(service.close);
  await clock.pass(1000);
  const kill = (): Promise<void> => {
    isKilled = true;
    return service.close();
  };
  return {
    service,
    clock,
    logs,
    query: database.query,
    kill,
    startReplica: (changed) => launch(environment, { ...overrides, ...changed }),
    setDatabaseDown: (isDown) => void (environment.isDown = isDown),
    restart: async ({ downMs = 0, ...changed } = {}) => {
      await kill();
      await clock.pass(downMs);
      return launch(environment, { ...overrides, ...changed });
    },
    close: async () => {
      await service.close();
      await database.close();
    },
  };
}

/** Returns a valid cluster file with the default policy. */
export function createFile(fields: Partial<ClusterFile> = {}): ClusterFile {
  const { id = "lab", path = `${id}.yaml` } = fields;
  const defaults = { labels: {}, policy: defaultRenewalPolicy, target: id, isLive: true, error: null };
  return { id, path, targetArgs: ["-f", path], ...defaults, ...fields };
}

/** Returns the record of a cluster that has not been scanned, with the given fields replaced. */
export function recordWith(fields: Partial<ClusterRecord> = {}): ClusterRecord {
  return { ...createRecord(createFile(), "", start), ...fields };
}

/** Limits a source to some of its clusters. */
export function onlyClusters(source: ClusterSource, ids: readonly string[]): ClusterSource {
  return { ...source, list: async () => (await source.list()).filter(({ id }) => ids.includes(id)) };
}
