// Step kind `back-up`: saves a backup of an object in the run's directory.
//
// Input: the objects read for the guards.
// Output: runs/ID/before/NODE/PATH with the object's attributes, and a journal entry.
import { splitIntoBatches } from "../../../core/model/batches.ts";
import { AppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { BackUpStep } from "../../../core/model/plan/plan.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { absentRecord, toBackupMetadata, ownerOnly } from "../../../core/model/run/file-record.ts";
import type { ObjectBackup } from "../../../core/model/run/run.ts";
import { runDirectory } from "../../journal/journal.ts";
import type { Observation } from "../../ports/store.ts";
import { mapInParallel } from "../../run/batches.ts";
import { checkSignal, type RunContext } from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";

export const backUp: StepHandler<BackUpStep> = {
  changesLive: false,
  apply: keepAll,
  recover: async () => {},
  // Backups are kept after a rollback, as evidence of what was restored.
  prepareUndo: nothingToUndo,
};

/** Saves backups in batches of the size that the state directory allows, with one journal write per batch. */
async function keepAll(context: RunContext, steps: readonly BackUpStep[]): Promise<void> {
  const { ports, journal, emit: tell } = context;
  for (const batch of splitIntoBatches(steps, ports.state.together)) {
    checkSignal(context);
    for (const _ of batch) await ports.failpoints.hit("run.before-back-up");
    const kept = await mapInParallel(batch, async (step) => ({
      step,
      image: await keepImage(context, step),
    }));
    for (const _ of batch) await ports.failpoints.hit("run.after-before-image");
    await journal.append(
      ...kept.map(({ step, image }) => ({ type: "before-image", step: step.id, image }) as const),
    );
    for (const { step, image } of kept)
      tell({ type: "step-done", phase: "back-up", step, changed: image.file !== null });
  }
  await ports.failpoints.hit("run.after-back-up");
}

async function keepImage({ ports, run, found }: RunContext, step: BackUpStep): Promise<ObjectBackup> {
  const observation = found.get(step.object);
  if (!observation)
    throw new AppError("step-failed", { step: step.id, reason: makeReason("object-not-read") });
  const image = imageOf(step.object, observation);
  if (observation.state === "present" && image.file !== null) {
    const { folders, attributes = ownerOnly } = observation;
    const wanted = folders ? { ...attributes, folders } : attributes;
    await ports.state.keep(`${runDirectory(run)}/${image.file}`, observation.bytes, wanted);
  }
  return image;
}

function imageOf(object: string, observation: Observation): ObjectBackup {
  if (observation.state === "absent")
    return { object, file: null, sha256: "absent", link: null, ...absentRecord };
  const { sha256, link, attributes } = observation;
  return { object, file: imageFile(object), sha256, link, ...toBackupMetadata(attributes) };
}

/** Returns the backup's path, such as `before/NODE/etc/kubernetes/...`. Special characters in NODE are percent-encoded. */
function imageFile(object: string): string {
  const { node, path } = parseAddress(object);
  const directory = encodeURIComponent(node).replace(/^\.+$/, (dots) => dots.replaceAll(".", "%2e"));
  return `before/${directory}${path}`;
}
