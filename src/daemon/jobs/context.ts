// What the handlers of jobs have in common.
import { isAppError } from "../../core/model/errors.ts";
import { type Clock, sleep } from "../clock.ts";
import type { Commands } from "../commands/commands.ts";
import type { Log } from "../log.ts";
import type { DaemonSettings } from "../model/settings.ts";
import type { RoleCheck } from "../policy/revocation.ts";
import type { FleetStore, FleetTransaction } from "../store/fleet-store.ts";
import type { FileWatcher } from "./file-watcher.ts";

export interface JobContext {
  readonly store: FleetStore;
  readonly files: FileWatcher;
  readonly commands: Commands;
  readonly clock: Clock;
  readonly settings: DaemonSettings;
  readonly hasRole: RoleCheck;
  /** Returns a number from 0 to 1. */
  readonly random: () => number;
  readonly log: Log;
}

const retryMs = 2_000;

/** Writes a result that must not be lost: waits while the database is unavailable. `action` may be called several times. */
export async function writeWithRetry<T>(
  { store, clock }: Pick<JobContext, "store" | "clock">,
  signal: AbortSignal,
  action: (transaction: FleetTransaction) => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await store.write(action);
    } catch (error) {
      if (!isAppError(error, "database-unavailable")) throw error;
    }
    await sleep(clock, retryMs, signal);
  }
}
