// Restores the fields of API objects from their backups. A value that another client has written is never overwritten.
import { hashValues } from "../../../core/codec/json-fields.ts";
import { AppError } from "../../../core/model/errors.ts";
import { isOpen } from "../../journal/derive-run.ts";
import { findLaterRuns } from "../../journal/later-runs.ts";
import { currentRunView, type RunContext } from "../../run/run-context.ts";
import { objectAddress } from "./current-api.ts";
import { findIntended, isBegun, readOldValues } from "./object-backups.ts";
import { type EditTarget, type FoundFields, maxAttempts, patchFields, toEdit } from "./write-objects.ts";

type EditState = "written" | "original" | "changed" | "deleted";

export interface RestoreForecast {
  readonly target: EditTarget;
  readonly address: string;
  readonly state: EditState;
}

function compare(context: RunContext, { step }: EditTarget, found: FoundFields | null): EditState {
  if (found === null) return "deleted";
  const intended = findIntended(currentRunView(context), step);
  const sha256 = found.isPlanned ? hashValues(found.values) : null;
  return sha256 === intended?.expect ? "original" : sha256 === intended?.sha256 ? "written" : "changed";
}

/**
 * Simulates the rollback of the edits that have begun, last first. Returns the state in which it would find each one.
 * @throws AppError `store-mismatch` for a damaged backup
 */
export async function forecastRestores(
  context: RunContext,
  targets: readonly EditTarget[],
): Promise<readonly RestoreForecast[]> {
  const forecasts: RestoreForecast[] = [];
  const simulated = new Map<string, string | null>();
  for (const target of targets.filter(({ step }) => isBegun(context, { id: step })).toReversed()) {
    const address = objectAddress(context, target.object);
    const fields = target.pointers.map((pointer) => address + pointer);
    const found = await target.read();
    const values = fields.map(
      (field, index) => (simulated.has(field) ? simulated.get(field) : found?.values[index]) ?? null,
    );
    const state = compare(context, target, found && { ...found, values });
    forecasts.push({ target, address, state });
    if (state !== "written") continue;
    const old = await readOldValues(context, currentRunView(context), target);
    for (const [index, field] of fields.entries()) simulated.set(field, old[index] ?? null);
  }
  return forecasts;
}

/** Returns the address of each object that is in one of these states. */
export function listAddresses(
  forecasts: readonly RestoreForecast[],
  ...states: readonly EditState[]
): readonly string[] {
  return [...new Set(forecasts.flatMap(({ address, state }) => (states.includes(state) ? [address] : [])))];
}

/** @throws AppError `rollback-refused` unless `changed` is empty */
export async function refuseChanged(context: RunContext, changed: readonly string[]): Promise<void> {
  if (changed.length === 0) return;
  const view = currentRunView(context);
  const later = await findLaterRuns(context.ports.state, view, changed);
  throw new AppError("rollback-refused", {
    run: context.run,
    changed,
    ...(later.length > 0 && { later }),
    ...(isOpen(view) && { isOpen: true }),
  });
}

/**
 * Restores the values from before an edit, and journals that it is undone. If another client has changed or deleted them, returns
 * `conflict` and leaves the edit open.
 * @throws AppError `store-conflict` if the object keeps changing
 */
export async function restoreFields(
  context: RunContext,
  target: EditTarget,
): Promise<"restored" | "original" | "conflict"> {
  const [{ ports, journal }, { step }] = [context, target];
  await journal.append({ type: "undo-intent", step });
  for (let attempts = 0; ; attempts++) {
    const found = await target.read();
    const state = compare(context, target, found);
    if (found === null || state === "changed") return "conflict";
    const sha256 = hashValues(found.values);
    if (state === "original") {
      await journal.append({ type: "undone", step, sha256 });
      return attempts > 0 ? "restored" : "original";
    }
    const old = await readOldValues(context, currentRunView(context), target);
    if (attempts === maxAttempts) {
      const address = objectAddress(context, target.object);
      throw new AppError("store-conflict", { address, expected: hashValues(old), found: sha256 });
    }
    if (await patchFields(context, toEdit(target, found, old)))
      await ports.failpoints.hit("object.after-restore");
  }
}
