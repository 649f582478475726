// Logs the failures of background work.
import { errorFields, type Log } from "./log.ts";
import type { FleetStore } from "./store/fleet-store.ts";

/** Logs an error, unless the database is down: the database logs its own outage once. */
export function logFailure(
  { store, log }: { readonly store: FleetStore; readonly log: Log },
  event: string,
  { error, ...fields }: { readonly error: unknown; readonly [field: string]: unknown },
): void {
  if (store.database.outage() === null) log("error", event, { ...fields, ...errorFields(error) });
}
