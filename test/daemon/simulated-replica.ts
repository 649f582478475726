// Starts a daemon with simulated clusters on real PostgreSQL, in the test's process.
import { machineClock } from "../../src/daemon/clock.ts";
import { type Daemon, startDaemon } from "../../src/daemon/daemon.ts";
import { createPgBossEngine } from "../../src/daemon/jobs/pg-boss-engine.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import type { NotifyConfig } from "../../src/daemon/notify/config.ts";
import { simulate } from "../../src/daemon/simulation/clusters.ts";
import { openPostgresql } from "../../src/daemon/store/postgresql.ts";

const ignoreLog = (): void => {};

export function startSimulatedReplica(url: string, notify?: NotifyConfig): Promise<Daemon> {
  return startDaemon({
    hasRole: () => true,
    ...simulate({ count: 2, seed: "test", clock: machineClock, scanMs: 0, stepMs: 100 }),
    notify,
    openSql: openPostgresql(url),
    engine: createPgBossEngine(url, ignoreLog),
    replica: String(process.pid),
    stateDirectory: null,
    settings: defaultSettings,
    clock: machineClock,
    random: Math.random,
    log: ignoreLog,
  });
}
