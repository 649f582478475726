// Step kind `edit-object`, for certificates and keys: replaces fields of an object, and restores them.
import { hashValues } from "../../../core/codec/json-fields.ts";
import { formatObjectName, isSameObject } from "../../../core/model/cluster/api-object.ts";
import type { EditObjectStep, FieldEdit } from "../../../core/model/plan/repair.ts";
import { makeReason } from "../../../core/model/reason.ts";
import {
  compareWithGuard,
  composeValue,
  hashValue,
  readValues,
  toOrderTests,
} from "../../../core/plan/repair/object-values.ts";
import type { RunContext } from "../../run/run-context.ts";
import { forecastRestores, listAddresses, refuseChanged, restoreFields } from "../api/restore-objects.ts";
import { editFields, type EditTarget } from "../api/write-objects.ts";
import { identifyWrite } from "./backups.ts";
import { readIssued } from "./issued-files.ts";
import { findRecord, listEdits, report, stepFailed, readObject, readVersion } from "./repair-context.ts";

export function changedByOthers(step: Pick<EditObjectStep, "id" | "object">): Error {
  return stepFailed(step, makeReason("object-changed", { name: formatObjectName(step.object) }));
}

export function listValueEdits({ plan }: RunContext): readonly EditObjectStep[] {
  return listEdits(plan, "add-ca", "write-secret", "remove-ca");
}

function compose(context: RunContext, edit: FieldEdit): Promise<string> {
  return composeValue(edit, ({ step, output }) => readIssued(context, step, output));
}

function toTarget(context: RunContext, step: EditObjectStep): EditTarget {
  return {
    ...identifyWrite(context.plan, step),
    pointers: step.edits.map(({ pointer }) => pointer),
    tests: toOrderTests(step),
    async read() {
      const object = await readObject(context, step.object);
      const values = readValues(step, object);
      return (
        object && { resourceVersion: readVersion(object), isPlanned: values !== null, values: values ?? [] }
      );
    },
  };
}

export async function editValues(context: RunContext, step: EditObjectStep): Promise<void> {
  const wanted = await Promise.all(step.edits.map((edit) => compose(context, edit)));
  const expected = await Promise.all(step.edits.map((edit) => expectedHash(context, step, edit)));
  const result = await editFields(context, toTarget(context, step), async ({ values }) => {
    if (hashValues(values) === hashValues(wanted)) return wanted;
    if (values.some((value, index) => hashValue(value) !== expected[index])) return null;
    if (step.purpose === "write-secret") await requireWritten(context, "add-ca");
    if (step.purpose === "remove-ca") await requireSecrets(context, step);
    return wanted;
  });
  if (result.outcome !== "written") throw result.outcome === "denied" ? result.error : changedByOthers(step);
  report(context, { what: "edited", purpose: step.purpose, object: step.object });
}

/** Checks that the finished steps with these purposes are still in effect. A tool such as Argo CD may have reverted them. */
export async function requireWritten(
  context: RunContext,
  ...purposes: readonly ("add-ca" | "write-secret")[]
): Promise<void> {
  for (const step of listEdits(context.plan, ...purposes)) {
    const effect = findRecord(context, step)?.effect ?? null;
    if (effect === null) continue;
    const values = readValues(step, await readObject(context, step.object));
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
    if (compareWithGuard(guard, await readObject(context, guard.object)).length > 0)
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

/**
 * Returns the addresses of the objects that a rollback would restore.
 * @throws AppError `rollback-refused` if another client has changed or deleted one, `store-mismatch` for a damaged backup
 */
export async function checkRestores(context: RunContext): Promise<readonly string[]> {
  const targets = listValueEdits(context).map((step) => toTarget(context, step));
  const forecasts = await forecastRestores(context, targets);
  await refuseChanged(context, listAddresses(forecasts, "changed", "deleted"));
  return listAddresses(forecasts, "written");
}

/** Restores the values from before a step. */
export async function restoreValues(context: RunContext, step: EditObjectStep): Promise<void> {
  const outcome = await restoreFields(context, toTarget(context, step));
  if (outcome === "conflict") throw changedByOthers(step);
  if (outcome === "restored")
    report(context, { what: "restored", purpose: step.purpose, object: step.object });
}
