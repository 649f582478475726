// Rolls back swaps and removals: restores each object's bytes, mode, owner, time, labels and existence from its backup.
//
// - An object that matches its backup is skipped.
// - An object that is as the run left it is restored.
// - An object that another writer changed is never overwritten. A requested rollback refuses. An automatic rollback skips the
//   object, unless the journal says that the run had changed it.
//
// All old bytes are staged before the first live change, so that a full disk fails the rollback before it starts.
import { splitIntoBatches } from "../../core/model/batches.ts";
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { RemoveStep, SwapStep } from "../../core/model/plan/plan.ts";
import { foreignText } from "../../core/model/reason.ts";
import { matchesBackupMetadata, fromBackupMetadata } from "../../core/model/run/file-record.ts";
import type { ObjectBackup, StagedFile } from "../../core/model/run/run.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import { swapGroups } from "../../core/plan/common/steps.ts";
import { isOpen, type RunView } from "../journal/derive-run.ts";
import { runDirectory } from "../journal/journal.ts";
import { findLaterRuns } from "../journal/later-runs.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import type { Observation } from "../ports/store.ts";
import { mapInParallel } from "../run/batches.ts";
import { currentRunView, type RunContext } from "../run/run-context.ts";
import { isOwnLink, linkSwapped } from "../steps/files/linked-name.ts";
import { revisionOf } from "../steps/files/revision.ts";
import { discardEach } from "../steps/files/stage.ts";
import { recordPodsBeforeChange } from "../steps/processes/changed-manifest.ts";
import type { PreparedUndo, UndoCause } from "../steps/step-handler.ts";

type FileStep = SwapStep | RemoveStep;

interface Undo {
  readonly step: FileStep;
  readonly image: ObjectBackup;
  /** Revision of the live bytes that are replaced. */
  readonly live: string;
  /** True if the object is a symlink that the run created. */
  readonly isLinked: boolean;
}

interface UndoPlan {
  /** In the order of undoing: the last group first. */
  readonly groups: readonly (readonly Undo[])[];
  /** Objects that others changed and the run never did. */
  readonly leftAlone: readonly string[];
}

/**
 * Checks every object that the run may have changed. Writes nothing.
 * @throws AppError `rollback-refused` with the objects that have changed since the run
 */
async function planUndo(
  context: RunContext,
  stepGroups: readonly (readonly FileStep[])[],
  cause: UndoCause,
): Promise<UndoPlan> {
  const view = currentRunView(context);
  const assessments = await Promise.all(
    stepGroups.map((group) => Promise.all(group.map((step) => assessUndo(context, view, step)))),
  );
  // If the run wrote one half of a pair, treat the other as started too: restoring only one would leave a mismatched pair.
  const foreign = assessments.flatMap((group) => {
    const isBegun = group.some(({ verdict }) => verdict === "ours");
    return group.filter(({ verdict }) => verdict === "foreign" || (verdict === "changed" && isBegun));
  });
  const mustRefuse = foreign.filter(({ step }) => cause === "operator" || hasEffect(view, step));
  if (mustRefuse.length > 0) {
    const changed = mustRefuse.map(({ step }) => step.object);
    const later = await findLaterRuns(context.ports.state, view, changed);
    throw new AppError("rollback-refused", {
      run: context.run,
      changed,
      ...(later.length > 0 ? { later } : {}),
      ...(isOpen(view) && { isOpen: true }),
    });
  }
  const groups = assessments.map((group) => group.flatMap(({ undo }) => undo ?? []).reverse()).reverse();
  return {
    groups: groups.filter((group) => group.length > 0),
    leftAlone: foreign.map(({ step }) => step.object),
  };
}

interface UndoAssessment {
  readonly step: FileStep;
  /** `changed` means that another writer changed the object, and the adopted journal does not show whether the run reached it. */
  readonly verdict: "as-before" | "ours" | "foreign" | "changed";
  readonly undo: Undo | null;
}

async function assessUndo(
  { ports, run }: RunContext,
  view: RunView,
  step: FileStep,
): Promise<UndoAssessment> {
  const record = view.steps.get(step.id);
  const image = view.images.get(step.object);
  const written = step.kind === "remove" ? "absent" : view.staged.get(step.object)?.sha256;
  if (step.kind === "swap" && step.isKept === true) return { step, verdict: "as-before", undo: null };
  // An object that was already restored is finished. Later changes to it do not belong to this run.
  const isSettled = record?.intent !== true || record.undone;
  // An adopted journal may end before a deferred file was staged, although the run has replaced that file.
  const isUnrecorded = written === undefined && view.adopted && view.allStaged;
  if (!image || (written === undefined && !isUnrecorded) || (isSettled && !view.adopted))
    return { step, verdict: "as-before", undo: null };
  const observation = await ports.store.read(parseAddress(step.object), { labels: true });
  if (isAsBefore(observation, image)) return { step, verdict: "as-before", undo: null };
  const live = revisionOf(observation);
  if (isUnrecorded && live !== image.sha256) return { step, verdict: "foreign", undo: null };
  // The journal does not record this swap as started. It was started only if the object has the staged content.
  if (isSettled && live !== written)
    return { step, verdict: live === image.sha256 ? "as-before" : "changed", undo: null };
  const isOurs = live === written || live === image.sha256;
  const isLinked = step.kind === "swap" && isOwnLink({ run }, step, observation);
  if (!isOurs || !(isLinked || sameLink(observation, image))) return { step, verdict: "foreign", undo: null };
  return { step, verdict: "ours", undo: { step, image, live, isLinked } };
}

/** Prepares to roll back file replacements (`swap` steps): checks the replaced files and stages their backups for restoring. */
export async function prepareUndoSwaps(
  context: RunContext,
  steps: readonly SwapStep[],
  cause: UndoCause,
): Promise<PreparedUndo> {
  return prepareRestore(context, await planUndo(context, swapGroups(context.plan, steps), cause));
}

/** Prepares to roll back `remove` steps: checks that the files were not recreated, and stages their backups for restoring. */
export async function prepareUndoRemovals(
  context: RunContext,
  steps: readonly RemoveStep[],
  cause: UndoCause,
): Promise<PreparedUndo> {
  const groups = steps.map((step) => [step]);
  return prepareRestore(context, await planUndo(context, groups, cause));
}

async function prepareRestore(context: RunContext, { groups, leftAlone }: UndoPlan): Promise<PreparedUndo> {
  const staged = await stageUndo(context, groups);
  return {
    restored: groups.flat().map(({ step }) => step.object),
    leftAlone,
    run: async () => {
      await recordPodsBeforeChange(
        context,
        groups.flat().map(({ step }) => step.object),
      );
      for (const group of groups) await undoGroup(context, group, staged);
    },
    discard: () => discardEach(context, [...staged.values()]),
  };
}

/** Stages the old bytes next to their targets. Leaves nothing behind on failure. */
async function stageUndo(
  context: RunContext,
  groups: UndoPlan["groups"],
): Promise<ReadonlyMap<string, StagedFile>> {
  const staged = new Map<string, StagedFile>();
  try {
    for (const batch of splitIntoBatches(groups.flat(), context.ports.store.together))
      await mapInParallel(batch, async ({ step, image, live }) => {
        if (image.file !== null) staged.set(step.object, await stageImage(context, image, live));
      });
    return staged;
  } catch (error) {
    await discardEach(context, [...staged.values()]);
    throw error;
  }
}

async function stageImage(context: RunContext, image: ObjectBackup, expect: string): Promise<StagedFile> {
  const { ports, run, lock } = context;
  const bytes = await readBackupFile(context, image);
  const options = { expect, attributes: fromBackupMetadata(image), run, token: lock.token };
  const staged = await ports.store.stage(parseAddress(image.object), bytes, options);
  bytes.fill(0);
  return staged;
}

/** Reads and verifies a backup. @throws AppError `store-mismatch` if it is missing or its hash is wrong */
export async function readBackupFile(
  { ports, run }: Pick<RunContext, "run"> & { readonly ports: Pick<EnginePorts, "state"> },
  image: ObjectBackup,
): Promise<Uint8Array> {
  const file = `${runDirectory(run)}/${image.file ?? ""}`;
  const bytes = await ports.state.read(file);
  const found = bytes === null ? "absent" : sha256Hex(bytes);
  if (bytes !== null && found === image.sha256) return bytes;
  throw new AppError("store-mismatch", {
    address: `${ports.state.path}/${file}`,
    expected: foreignText(image.sha256),
    found,
  });
}

async function undoGroup(
  context: RunContext,
  group: readonly Undo[],
  staged: ReadonlyMap<string, StagedFile>,
): Promise<void> {
  const { journal, ports, emit: tell } = context;
  await journal.append(...group.map(({ step }) => ({ type: "undo-intent", step: step.id }) as const));
  await ports.failpoints.hit("rollback.after-undo-intent");
  for (const undo of group) {
    await restore(context, undo, staged.get(undo.step.object));
    await ports.failpoints.hit("rollback.after-undo");
  }
  await journal.append(
    ...group.map(({ step, image }) => ({ type: "undone", step: step.id, sha256: image.sha256 }) as const),
  );
  for (const { step } of group) tell({ type: "undone", step: step.id, object: step.object });
}

async function restore(
  context: RunContext,
  { step, live, isLinked }: Undo,
  staged: StagedFile | undefined,
): Promise<void> {
  const { ports, lock } = context;
  if (isLinked && step.kind === "swap") await linkSwapped(context, step, true);
  const { node } = parseAddress(step.object);
  const fence = (): Promise<void> => lock.fence(node);
  if (staged === undefined) return ports.store.remove(parseAddress(step.object), { expect: live, fence });
  if (!staged.unchanged) await ports.store.commit(staged, { fence });
}

function hasEffect(view: RunView, step: FileStep): boolean {
  return (view.steps.get(step.id)?.effect ?? null) !== null;
}

function isAsBefore(observation: Observation, image: ObjectBackup): boolean {
  if (observation.state === "absent") return image.file === null;
  return (
    observation.sha256 === image.sha256 &&
    sameLink(observation, image) &&
    matchesBackupMetadata(observation.attributes, image)
  );
}

function sameLink(observation: Observation, image: ObjectBackup): boolean {
  return observation.state === "absent" || image.file === null || observation.link === image.link;
}
