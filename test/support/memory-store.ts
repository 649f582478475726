// A fleet store for tests that need no daemon.
import { machineClock } from "../../src/daemon/clock.ts";
import type { Log } from "../../src/daemon/log.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { openDatabase } from "../../src/daemon/store/database.ts";
import { createFleetStore, type FleetStore } from "../../src/daemon/store/fleet-store.ts";
import { openSqlite } from "../../src/daemon/store/sqlite.ts";

/** Returns an empty store on a SQLite database in memory. */
export function createMemoryStore(log: Log): FleetStore {
  const database = openDatabase({ open: openSqlite(":memory:"), clock: machineClock, log });
  return createFleetStore(database, { clock: machineClock, settings: defaultSettings });
}
