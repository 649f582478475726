// Step kind `edit-config`: applies a `SettingsEdit` to a ConfigMap.
import { readPointer } from "../../../core/codec/json-fields.ts";
import { editSettings } from "../../../core/formats/settings-edit.ts";
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import type { EditConfigStep } from "../../../core/model/plan/reconfiguration.ts";
import { allSteps } from "../../../core/plan/common/steps.ts";
import type { RunContext } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { isBegun } from "../api/object-backups.ts";
import { forecastRestores, listAddresses, refuseChanged, restoreFields } from "../api/restore-objects.ts";
import { type EditTarget, editFields } from "../api/write-objects.ts";
import { changedByOthers } from "../repair/edit-values.ts";
import { readVersion } from "../repair/repair-context.ts";
import { type PreparedUndo, nothingToUndo } from "../step-handler.ts";
import { defineReconfigurationStep, forEachStep, runConnected } from "./define-step.ts";

export const editConfigHandler = defineReconfigurationStep<EditConfigStep>(
  (context, step) => runConnected(context, step, (connected) => editConfig(connected, step)),
  {
    prepareUndo,
    // Other nodes may already use a new address, and the old one may be gone.
    vetoesRollback: ({ plan }) =>
      allSteps(plan).some((step) => step.kind === "edit-config" && "moves" in step.edit),
  },
);

function toTarget(context: RunContext, { id, object, keys }: EditConfigStep): EditTarget {
  const pointers = keys.map((key) => `/data/${key}`);
  return {
    step: id,
    object,
    pointers,
    async read() {
      const found = await currentApi(context).readJson(object);
      return (
        found && {
          resourceVersion: readVersion(found),
          isPlanned: true,
          values: pointers.map((pointer) => readPointer(found, pointer)),
        }
      );
    },
  };
}

async function editConfig(context: RunContext, step: EditConfigStep): Promise<void> {
  const target = toTarget(context, step);
  if ((await target.read()) === null) return;
  const result = await editFields(context, target, async ({ values }) =>
    values.map((text) => text && editSettings(text, step.edit)),
  );
  if (result.outcome !== "written") throw result.outcome === "denied" ? result.error : changedByOthers(step);
  if (isBegun(context, step))
    context.emit({ type: "reconfigured", what: "object", name: formatObjectName(step.object) });
}

async function prepareUndo(context: RunContext, steps: readonly EditConfigStep[]): Promise<PreparedUndo> {
  const begun = steps.filter((step) => isBegun(context, step));
  if (begun[0] === undefined) return nothingToUndo();
  const forecasts = await runConnected(context, begun[0], (connected) =>
    forecastRestores(
      connected,
      begun.map((step) => toTarget(connected, step)),
    ),
  );
  await refuseChanged(context, listAddresses(forecasts, "changed", "deleted"));
  return {
    ...(await nothingToUndo()),
    restored: listAddresses(forecasts, "written"),
    run: forEachStep(context, begun, restoreConfig),
  };
}

async function restoreConfig(context: RunContext, step: EditConfigStep): Promise<void> {
  const outcome = await runConnected(context, step, (connected) =>
    restoreFields(connected, toTarget(connected, step)),
  );
  if (outcome === "conflict") throw changedByOthers(step);
  if (outcome === "restored") context.emit({ type: "object-restored", object: step.object });
}
