// Step kind `update-object`: replaces the outdated certificates and keys in an API object.
//
//   read ─▶ as planned? ─▶ back up ─▶ intent ─▶ write if the resourceVersion still holds ─▶ read back ─▶ proof
import { compareObject, hashFields, type ObjectState } from "../../../core/codec/object-field.ts";
import {
  type ApiObject,
  type Field,
  type FieldRef,
  formatObjectName,
} from "../../../core/model/api-object.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import {
  arrayOrEmpty,
  tryParseJsonBytes,
  objectOrEmpty,
  stringOrEmpty,
} from "../../../core/model/untrusted-json.ts";
import type { Reason, ReasonOrText } from "../../../core/model/reason.ts";
import type { UpdateObjectStep } from "../../../core/model/stage.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import type { PrivateKey } from "../../../core/pki/keys.ts";
import { matchObject, type CopySources, updateFields } from "../../../core/plan/copies/match.ts";
import { isOpen } from "../../journal/derive-run.ts";
import { runDirectory } from "../../journal/journal.ts";
import { checkSignal, type RunContext, currentRunView } from "../../run/run-context.ts";
import { isApiLost } from "../../stages/gate.ts";
import { readSourceKey, readSources } from "../../stages/sources.ts";
import { currentStage } from "../../stages/stage-context.ts";
import { readBackupFile } from "../../rollback/undo-swaps.ts";
import { updateCopies } from "../../journal/update-copies.ts";
import type { PreparedUndo, StepHandler } from "../step-handler.ts";

export const updateObject: StepHandler<UpdateObjectStep> = {
  changesLive: true,
  apply: updateAll,
  recover: updateAll,
  prepareUndo,
};

/** The limit on write conflicts. Each conflict means that another client changed an unrelated field of the object. */
const maxAttempts = 10;
const changedByOthers: Reason = "another writer changed it during the run";

/** Returns the name of the object in journals and JSON output. */
function addressOf(context: RunContext, { object }: UpdateObjectStep): string {
  return `api:${currentStage(context).definition.place.id}:/${formatObjectName(object)}`;
}

async function updateAll(context: RunContext, steps: readonly UpdateObjectStep[]): Promise<void> {
  const { ports, journal, emit: tell } = context;
  const sources = await readSources(ports.store, currentStage(context).definition.rule, ports.clock.now());
  for (const step of steps) {
    if (currentRunView(context).steps.get(step.id)?.proof != null) continue;
    checkSignal(context);
    const reason = await update(context, step, sources);
    if (reason !== null) await journal.append({ type: "left", step: step.id, reason: String(reason) });
    tell({ type: "object-updated", object: step.object, reason });
  }
}

/** Returns why the object was not updated, or null. A failed write may have been applied, so only a read decides. */
async function update(
  context: RunContext,
  step: UpdateObjectStep,
  sources: CopySources,
): Promise<ReasonOrText | null> {
  const { api } = currentStage(context);
  let failure: ReasonOrText | null = null;
  for (let attempts = 0; attempts <= maxAttempts; attempts++) {
    const object = await api.read(step.object);
    const state = compare(context, step, object);
    if (state.is === "updated") {
      const entry = { step: step.id, sha256: state.sha256 };
      await context.journal.append({ type: "effect", ...entry }, { type: "proof", ...entry });
      return null;
    }
    if (state.is === "other" || object === null) return changedByOthers;
    if (failure !== null) return failure;
    failure = await write(context, step, { object, sources }).catch((error: unknown) => {
      const isOfObject = isAppError(error, "api-refused") || isAppError(error, "step-failed");
      if (!isOfObject || isApiLost(error)) throw error;
      return toFailureReason(error);
    });
  }
  return changedByOthers;
}

/** Backs up and writes an object. Returns the reason instead if the fields to update are no longer the planned ones. */
async function write(
  context: RunContext,
  step: UpdateObjectStep,
  { object, sources }: { readonly object: ApiObject; readonly sources: CopySources },
): Promise<Reason | null> {
  const { ports, lock } = context;
  const fields = await compose(context, object, sources);
  const pointers = (all: readonly FieldRef[]): string => JSON.stringify(all.map(({ pointer }) => pointer));
  if (pointers(fields) !== pointers(step.fields)) return changedByOthers;
  await backUp(context, step, { object, sha256: hashFields(step.fields, fields) });
  await ports.failpoints.hit("object.before-write");
  await lock.fence();
  if (await currentStage(context).api.write(object, fields)) await ports.failpoints.hit("object.after-write");
  return null;
}

function compare(context: RunContext, step: UpdateObjectStep, object: ApiObject | null): ObjectState {
  return compareObject(step, object, currentRunView(context).staged.get(addressOf(context, step))?.sha256);
}

async function compose(
  context: RunContext,
  object: ApiObject,
  sources: CopySources,
): Promise<readonly Field[]> {
  const matches = matchObject(object, sources);
  const keys = new Map<string, PrivateKey>();
  for (const { source, key } of matches) {
    if (typeof key === "object")
      keys.set(
        source.id,
        await readSourceKey(context.ports.store, currentStage(context).definition.rule, source),
      );
  }
  return updateFields(object, matches, keys);
}

/**
 * Saves the object's old values as a JSON patch for `kubectl patch --type json --patch-file`. The patch contains private keys, so
 * it stays on a node.
 */
async function backUp(
  context: RunContext,
  step: UpdateObjectStep,
  { object, sha256 }: { readonly object: ApiObject; readonly sha256: string },
): Promise<void> {
  const { ports, journal, run } = context;
  const address = addressOf(context, step);
  if (currentRunView(context).staged.get(address)?.sha256 === sha256) return;
  const { node, place } = currentStage(context).definition;
  const patch = object.fields
    .filter((field) => step.fields.some(({ pointer }) => pointer === field.pointer))
    .map(({ pointer, value }) => ({ op: "replace", path: pointer, value }));
  const bytes = new TextEncoder().encode(`${JSON.stringify(patch, null, 2)}\n`);
  const file = `before/${node}/${place.id}-api/${formatObjectName(step.object)}/patch.json`;
  await ports.state.replace(`${runDirectory(run)}/${file}`, bytes);
  const staged = { object: address, temporary: "", expect: step.sha256, sha256, unchanged: false };
  await journal.append(
    {
      type: "before-image",
      step: step.id,
      image: { object: address, file, sha256: sha256Hex(bytes), link: null },
    },
    { type: "staged", step: step.id, staged },
    { type: "intent", step: step.id },
  );
  await updateCopies(context);
}

/**
 * Prepares to restore the updated objects. Refuses if another client changed an object after this run updated it. Skips objects
 * that were deleted, or that another client changed before the run could update them.
 */
async function prepareUndo(context: RunContext, steps: readonly UpdateObjectStep[]): Promise<PreparedUndo> {
  const view = currentRunView(context);
  const { state } = view;
  const begun = steps.filter(
    ({ id }) => view.steps.get(id)?.intent === true && view.steps.get(id)?.undone !== true,
  );
  const [restored, leftAlone, changed]: [string[], string[], string[]] = [[], [], []];
  for (const step of begun) {
    const object = await currentStage(context).api.read(step.object);
    const { is } = compare(context, step, object);
    const isRefused = object !== null && view.steps.get(step.id)?.proof != null && state !== "rolling-back";
    if (is !== "original")
      (is === "updated" ? restored : isRefused ? changed : leftAlone).push(addressOf(context, step));
    if (is === "updated") await readBackup(context, step);
  }
  if (changed.length > 0)
    throw new AppError("rollback-refused", {
      run: context.run,
      changed,
      ...(isOpen(view) && { isOpen: true }),
    });
  const run = async (): Promise<void> => {
    for (const step of begun.toReversed()) await restore(context, step);
  };
  return { restored, leftAlone, run, discard: async () => {} };
}

async function readBackup(context: RunContext, step: UpdateObjectStep): Promise<readonly Field[]> {
  const image = currentRunView(context).images.get(addressOf(context, step));
  const patch =
    image === undefined
      ? []
      : arrayOrEmpty(tryParseJsonBytes(await readBackupFile(context, image))).map(objectOrEmpty);
  return step.fields.map((field) => ({
    ...field,
    value: stringOrEmpty(patch.find(({ path }) => path === field.pointer)?.["value"]),
  }));
}

async function restore(context: RunContext, step: UpdateObjectStep): Promise<void> {
  const { ports, journal, lock, emit: tell } = context;
  const { api } = currentStage(context);
  const address = addressOf(context, step);
  await journal.append({ type: "undo-intent", step: step.id });
  for (let attempts = 0; ; attempts++) {
    const object = await api.read(step.object);
    const { is, sha256 } = compare(context, step, object);
    if (is !== "updated" || object === null) {
      await journal.append({ type: "undone", step: step.id, sha256 });
      if (attempts > 0) tell({ type: "object-restored", object: step.object });
      return;
    }
    if (attempts === maxAttempts)
      throw new AppError("store-conflict", { address, expected: step.sha256, found: sha256 });
    await lock.fence();
    if (await api.write(object, await readBackup(context, step)))
      await ports.failpoints.hit("object.after-restore");
  }
}
