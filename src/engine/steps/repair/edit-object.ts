// Step kind `edit-object`, for certificates and keys: replaces fields of an object, and restores them.
//
//   read ─▶ as the run left it? ─▶ back up ─▶ intent ─▶ write if the resourceVersion still holds ─▶ read back ─▶ effect
import { formatObjectName, isSameObject } from "../../../core/model/api-object.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { EditObjectStep, FieldEdit } from "../../../core/model/repair.ts";
import {
  compareWithGuard,
  composeValue,
  type FieldValues,
  formatApiAddress,
  hashValue,
  hashValues,
  readValues,
  toPatch,
} from "../../../core/plan/repair/object-values.ts";
import { currentRunView, type RunContext } from "../../run/run-context.ts";
import { backUp, backupAddress, readBackup } from "./backups.ts";
import { readIssued } from "./issued-files.ts";
import {
  findRecord,
  isBegun,
  listEdits,
  maxAttempts,
  repairApi,
  report,
  stepFailed,
} from "./repair-context.ts";

export function changedByOthers(step: EditObjectStep): Error {
  return stepFailed(
    step,
    makeReason("another client changed {} during the run", formatObjectName(step.object)),
  );
}

function listValueEdits({ plan }: RunContext): readonly EditObjectStep[] {
  return listEdits(plan, "add-ca", "write-secret", "remove-ca");
}

function compose(context: RunContext, edit: FieldEdit): Promise<string> {
  return composeValue(edit, ({ step, output }) => readIssued(context, step, output));
}

/** A failed write may have been applied, so only a read decides whether the step is done. */
export async function editObject(context: RunContext, step: EditObjectStep): Promise<void> {
  const { ports, journal, lock } = context;
  const api = repairApi(context);
  const wanted = await Promise.all(step.edits.map((edit) => compose(context, edit)));
  const sha256 = hashValues(wanted);
  const expected = await Promise.all(step.edits.map((edit) => expectedHash(context, step, edit)));
  for (let attempt = 0; attempt <= maxAttempts; attempt++) {
    const object = await api.read(step.object);
    const values = readValues(step, object);
    if (object === null || values === null) break;
    if (hashValues(values) === sha256) {
      await journal.append({ type: "effect", step: step.id, sha256 });
      return report(context, { what: "edited", purpose: step.purpose, object: step.object });
    }
    if (values.some((value, index) => hashValue(value) !== expected[index])) break;
    if (step.purpose === "write-secret") await requireWritten(context, "add-ca");
    if (step.purpose === "remove-ca") await requireSecrets(context, step);
    if (!isBegun(context, step))
      await backUp(context, step, { undo: toPatch(step, values), expect: hashValues(values), sha256 });
    await ports.failpoints.hit("repair.before-write");
    await lock.fence();
    context.memory.liveTouched = true;
    if (await api.write(step.object, object, toPatch(step, wanted)))
      await ports.failpoints.hit("repair.after-write");
  }
  throw changedByOthers(step);
}

/** Checks that the finished steps with these purposes are still in effect. A tool such as Argo CD may have reverted them. */
export async function requireWritten(
  context: RunContext,
  ...purposes: readonly ("add-ca" | "write-secret")[]
): Promise<void> {
  for (const step of listEdits(context.plan, ...purposes)) {
    const effect = findRecord(context, step)?.effect ?? null;
    if (effect === null) continue;
    const values = readValues(step, await repairApi(context).read(step.object));
    if (values === null || hashValues(values) !== effect) throw changedByOthers(step);
  }
}

/** Checks that every Secret has the certificate that the final `caBundle` is planned for, even if the run does not write it. */
async function requireSecrets(context: RunContext, step: EditObjectStep): Promise<void> {
  await requireWritten(context, "write-secret");
  const writes = listEdits(context.plan, "write-secret");
  for (const guard of context.plan.repair?.guards ?? []) {
    if (
      guard.object.resource !== "secrets" ||
      writes.some(({ object }) => isSameObject(object, guard.object))
    )
      continue;
    if (compareWithGuard(guard, await repairApi(context).read(guard.object)).length > 0)
      throw changedByOthers({ ...step, object: guard.object });
  }
}

/** Returns the hash that a field has before a step: that of the previous step's value, or else that of its guard. */
async function expectedHash(
  context: RunContext,
  step: EditObjectStep,
  { pointer }: FieldEdit,
): Promise<string | null> {
  const all = listValueEdits(context);
  const previous = all
    .slice(0, all.indexOf(step))
    .flatMap(({ object, edits }) => (isSameObject(object, step.object) ? edits : []))
    .findLast((edit) => edit.pointer === pointer);
  if (previous !== undefined) return hashValue(await compose(context, previous));
  const guard = context.plan.repair?.guards.find(({ object }) => isSameObject(object, step.object));
  return guard?.fields.find((field) => field.pointer === pointer)?.sha256 ?? null;
}

type EditState = "written" | "original" | "changed";

function compare(context: RunContext, step: EditObjectStep, values: FieldValues | null): EditState {
  const staged = currentRunView(context).staged.get(backupAddress(context.plan, step));
  const found = values === null ? null : hashValues(values);
  return found === staged?.sha256 ? "written" : found === staged?.expect ? "original" : "changed";
}

/**
 * Simulates the rollback of all edits, last first. Returns the addresses of the objects that it would restore, and of those that
 * another client has changed or deleted.
 * @throws AppError `store-mismatch` for a damaged backup
 */
export async function forecastRestores(
  context: RunContext,
): Promise<{ readonly restored: readonly string[]; readonly changed: readonly string[] }> {
  const [restored, changed] = [new Set<string>(), new Set<string>()];
  const simulated = new Map<string, string | null>();
  for (const step of listValueEdits(context).toReversed()) {
    if (!isBegun(context, step)) continue;
    const address = formatApiAddress(step.object);
    const fields = step.edits.map(({ pointer }) => address + pointer);
    const values = readValues(step, await repairApi(context).read(step.object))?.map((value, index) => {
      const earlier = simulated.get(fields[index] ?? "");
      return earlier === undefined ? value : earlier;
    });
    const state = compare(context, step, values ?? null);
    if (state === "changed") changed.add(address);
    if (state !== "written") continue;
    restored.add(address);
    const old = await readBackup(context, currentRunView(context), step);
    for (const [index, field] of fields.entries()) simulated.set(field, old?.[index] ?? null);
  }
  return { restored: [...restored], changed: [...changed] };
}

/** Restores the values from before a step. */
export async function restoreObject(context: RunContext, step: EditObjectStep): Promise<void> {
  const { ports, journal, lock } = context;
  const api = repairApi(context);
  const old = (await readBackup(context, currentRunView(context), step)) ?? [];
  await journal.append({ type: "undo-intent", step: step.id });
  for (let attempt = 0; attempt <= maxAttempts; attempt++) {
    const object = await api.read(step.object);
    const state = compare(context, step, readValues(step, object));
    if (state === "changed" || object === null) break;
    if (state === "original") {
      await journal.append({ type: "undone", step: step.id, sha256: hashValues(old) });
      if (attempt > 0) report(context, { what: "restored", purpose: step.purpose, object: step.object });
      return;
    }
    await lock.fence();
    if (await api.write(step.object, object, toPatch(step, old)))
      await ports.failpoints.hit("repair.after-restore");
  }
  throw changedByOthers(step);
}
