// Step kind `update-object`: replaces the outdated certificates and keys in an API object.
import { hashValues } from "../../../core/codec/json-fields.ts";
import { readPlannedFields } from "../../../core/codec/object-field.ts";
import type { ApiObject, Field } from "../../../core/model/cluster/api-object.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import type { UpdateObjectStep } from "../../../core/model/plan/stage.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import type { PrivateKey } from "../../../core/pki/keys.ts";
import { matchObject, type CopySources, updateFields } from "../../../core/plan/copies/match.ts";
import { findReissueRule } from "../../../core/plan/copies/named-secret.ts";
import { checkSignal, type RunContext, currentRunView } from "../../run/run-context.ts";
import { reissueSecret } from "../../stages/reissue-secret.ts";
import { readSourceKey, readSources } from "../../stages/sources.ts";
import { currentCopyRule } from "../../stages/stage-context.ts";
import type { PreparedUndo, StepHandler } from "../step-handler.ts";
import { currentApi } from "./current-api.ts";
import { forecastRestores, listAddresses, refuseChanged, restoreFields } from "./restore-objects.ts";
import { editFields, type EditTarget, type FoundFields } from "./write-objects.ts";

export const updateObject: StepHandler<UpdateObjectStep> = {
  changesLive: true,
  apply: updateAll,
  recover: updateAll,
  prepareUndo,
};

function toTarget(context: RunContext, step: UpdateObjectStep): EditTarget<ApiObject & FoundFields> {
  const pointers = step.fields.map(({ pointer }) => pointer);
  return {
    step: step.id,
    object: step.object,
    pointers,
    async read() {
      const object = await currentApi(context).read(step.object);
      return object && { ...object, ...readPlannedFields(step, object) };
    },
  };
}

async function updateAll(context: RunContext, steps: readonly UpdateObjectStep[]): Promise<void> {
  const { ports, journal, emit: tell } = context;
  const sources = await readSources(ports.store, currentCopyRule(context), ports.clock.now());
  for (const step of steps) {
    if (currentRunView(context).steps.get(step.id)?.proof != null) continue;
    checkSignal(context);
    const reason = await update(context, step, sources);
    if (reason !== null) await journal.append({ type: "left", step: step.id, reason: String(reason) });
    tell({ type: "object-updated", object: step.object, reason });
  }
}

/** Returns why the object was not updated, or null. */
async function update(
  context: RunContext,
  step: UpdateObjectStep,
  sources: CopySources,
): Promise<Reason | null> {
  const target = toTarget(context, step);
  const result = await editFields(context, target, async (found) => {
    if (hashValues(found.values) !== step.sha256) return null;
    const fields = await compose(context, found, sources);
    const arePlanned =
      JSON.stringify(fields.map(({ pointer }) => pointer)) === JSON.stringify(target.pointers);
    return arePlanned ? fields.map(({ value }) => value) : null;
  });
  if (result.outcome === "conflict") return makeReason("changed-during-run");
  if (result.outcome === "denied") return toFailureReason(result.error);
  await context.journal.append({ type: "proof", step: step.id, sha256: result.sha256 });
  return null;
}

async function compose(
  context: RunContext,
  object: ApiObject,
  sources: CopySources,
): Promise<readonly Field[]> {
  const reissue = findReissueRule(currentCopyRule(context), object);
  if (reissue !== undefined) return reissueSecret(context.ports, object, reissue, sources);
  const matches = matchObject(object, sources);
  const keys = new Map<string, PrivateKey>();
  for (const { source, key } of matches) {
    if (typeof key === "object")
      keys.set(source.id, await readSourceKey(context.ports.store, currentCopyRule(context), source));
  }
  return updateFields(object, matches, keys);
}

/**
 * Prepares to restore the updated objects. Refuses if another client changed an object after this run updated it. Skips objects
 * that were deleted, or that another client changed before the run could update them.
 */
async function prepareUndo(context: RunContext, steps: readonly UpdateObjectStep[]): Promise<PreparedUndo> {
  const view = currentRunView(context);
  const forecasts = await forecastRestores(
    context,
    steps.map((step) => toTarget(context, step)),
  );
  const inPlanOrder = forecasts.toReversed();
  const updated = inPlanOrder.filter(({ target }) => view.steps.get(target.step)?.effect != null);
  if (view.state !== "rolling-back") await refuseChanged(context, listAddresses(updated, "changed"));
  return {
    restored: listAddresses(inPlanOrder, "written"),
    leftAlone: listAddresses(inPlanOrder, "changed", "deleted"),
    async run() {
      for (const { target } of forecasts) {
        const outcome = await restoreFields(context, target);
        if (outcome === "restored") context.emit({ type: "object-restored", object: target.object });
        if (outcome === "conflict")
          await context.journal.append({ type: "undone", step: target.step, sha256: "left-alone" });
      }
    },
    discard: async () => {},
  };
}
