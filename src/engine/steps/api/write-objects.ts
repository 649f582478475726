// The journalled writer of API objects. `writeObjects` starts at the backup, for a caller that reads and compares by itself.
//
//   read ─▶ as expected? ─▶ back up ─▶ intent ─▶ fence ─▶ write if the resourceVersion still holds ─▶ read back ─▶ effect
import {
  type FieldChange,
  type FieldValues,
  hashValues,
  toFieldPatch,
  toParentPatch,
} from "../../../core/codec/json-fields.ts";
import { type AppError, isAppError } from "../../../core/model/errors.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { currentRunView, type RunContext } from "../../run/run-context.ts";
import { isApiLost } from "../../stages/gate.ts";
import { currentApi } from "./current-api.ts";
import { findIntended, type IntendedWrite, recordIntents, type WriteIdentity } from "./object-backups.ts";

/** The limit on write conflicts. Each conflict means that another client changed an unrelated field of the object. */
export const maxAttempts = 10;

export interface ObjectEdit extends WriteIdentity {
  /** The version in which the old values were read. */
  readonly resourceVersion: string;
  readonly fields: readonly FieldChange[];
  /** JSON patch `test` operations that the backup starts with. They protect an operator who applies it manually. */
  readonly tests?: readonly Json[];
}

export type WriteResult<Failure = AppError<"api-refused">> =
  /** `sha256` is the hash of the new values. */
  | { readonly outcome: "written"; readonly sha256: string }
  /** Another client has changed or deleted the object. */
  | { readonly outcome: "conflict" }
  /** After a 5xx status, the write may have been applied nevertheless. */
  | { readonly outcome: "denied"; readonly error: Failure };

/**
 * Backs up and journals all edits at once, writes each one, and journals the effects. Returns one result for each edit. An edit
 * may be repeated under its step ID, and gets another backup if its old values differ.
 * @throws AppError `lock-lost`, a lost connection, and the errors of the state directory
 */
export async function writeObjects(
  context: RunContext,
  edits: readonly ObjectEdit[],
): Promise<readonly WriteResult[]> {
  await recordIntents(context, edits.map(toIntent));
  const results: WriteResult[] = [];
  for (const edit of edits) results.push(await attempt(context, edit));
  await context.journal.append(
    ...edits.flatMap(({ step }, index) => {
      const result = results[index];
      return result?.outcome === "written" ? [{ type: "effect", step, sha256: result.sha256 } as const] : [];
    }),
  );
  return results;
}

function toIntent({ fields, tests = [], ...identity }: ObjectEdit): IntendedWrite {
  const reversed = fields.map((field) => ({ ...field, old: field.new, new: field.old }));
  return {
    ...identity,
    undo: [...tests, ...toFieldPatch(reversed)],
    expect: hashValues(fields.map((field) => field.old)),
    sha256: hashValues(fields.map((field) => field.new)),
  };
}

function isDenial(error: unknown): error is AppError<"api-refused"> {
  return isAppError(error, "api-refused") && !isApiLost(error);
}

async function attempt(context: RunContext, edit: ObjectEdit): Promise<WriteResult> {
  const { failpoints } = context.ports;
  await failpoints.hit("object.before-write");
  try {
    if (!(await patchFields(context, edit))) return { outcome: "conflict" };
  } catch (error) {
    if (isDenial(error)) return { outcome: "denied", error };
    throw error;
  }
  await failpoints.hit("object.after-write");
  return { outcome: "written", sha256: hashValues(edit.fields.map((field) => field.new)) };
}

/** Fences and writes an edit whose intent is in the journal. Returns false if the object has another version. */
export async function patchFields(
  context: RunContext,
  { object, resourceVersion, fields }: ObjectEdit,
): Promise<boolean> {
  const api = currentApi(context);
  const added = fields.flatMap((field) => (field.old === null && field.new !== null ? [field.pointer] : []));
  const parents = added.length === 0 ? [] : toParentPatch((await api.readJson(object)) ?? {}, added);
  await context.lock.fence();
  context.memory.liveTouched = true;
  return api.write(object, resourceVersion, [...parents, ...toFieldPatch(fields)]);
}

/** Fences and writes a patch of a failure policy. An unreachable node must not leave a webhook suspended. */
export async function patchEvenIfNodesAreLost(
  context: RunContext,
  { object, resourceVersion }: Pick<ObjectEdit, "object" | "resourceVersion">,
  patch: readonly Json[],
): Promise<boolean> {
  await context.lock.fence(undefined, { allowUnreachable: true });
  return currentApi(context).write(object, resourceVersion, patch);
}

export interface FoundFields {
  readonly resourceVersion: string;
  /** False if the object was recreated, or the pointers now refer to other entries. */
  readonly isPlanned: boolean;
  readonly values: FieldValues;
}

/** The fields that a planned step edits. Each stored step kind maps to this. */
export interface EditTarget<Found extends FoundFields = FoundFields>
  extends WriteIdentity, Pick<ObjectEdit, "tests"> {
  readonly pointers: readonly string[];
  /** Returns null if the object does not exist. */
  read(): Promise<Found | null>;
}

export function toEdit(target: EditTarget, found: FoundFields, wanted: FieldValues): ObjectEdit {
  const fields = target.pointers.map((pointer, index) => ({
    pointer,
    old: found.values[index] ?? null,
    new: wanted[index] ?? null,
  }));
  return { ...target, resourceVersion: found.resourceVersion, fields };
}

/**
 * Gives a target the values that `compose` returns, and retries if other fields change meanwhile. `compose` returns null if the
 * current values are not the expected ones, and denies the edit by throwing `step-failed`. A failed write may have been applied,
 * and admission may alter a successful one, so only a read decides.
 */
export async function editFields<Found extends FoundFields>(
  context: RunContext,
  target: EditTarget<Found>,
  compose: (found: Found) => Promise<FieldValues | null>,
): Promise<WriteResult<AppError>> {
  const { step } = target;
  const finish = async (sha256: string): Promise<WriteResult> => {
    await context.journal.append({ type: "effect", step, sha256 });
    return { outcome: "written", sha256 };
  };
  let last: WriteResult<AppError> | null = null;
  for (let attempts = 0; attempts <= maxAttempts; attempts++) {
    const found = await target.read();
    if (found === null || !found.isPlanned) break;
    const sha256 = hashValues(found.values);
    if (sha256 === findIntended(currentRunView(context), step)?.sha256) return finish(sha256);
    if (last?.outcome === "denied") return last;
    try {
      const wanted = await compose(found);
      if (wanted === null) break;
      if (hashValues(wanted) === sha256) return await finish(sha256);
      const edit = toEdit(target, found, wanted);
      await recordIntents(context, [toIntent(edit)]);
      last = await attempt(context, edit);
    } catch (error) {
      if (isDenial(error) || isAppError(error, "step-failed")) return { outcome: "denied", error };
      throw error;
    }
  }
  return { outcome: "conflict" };
}
