// Step kind `stage`: composes an object's new bytes from the guarded old ones and writes them next to the target.
//
// Inputs: the objects read for the guards, and the issued certificates.
// Outputs: a temporary file and a journal entry for each written object.
import { composeObject } from "../../../core/codec/content.ts";
import { editSettingsFile } from "../../../core/formats/settings-edit.ts";
import { splitIntoBatches } from "../../../core/model/batches.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { StageStep } from "../../../core/model/plan/plan.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { plannedAttributes } from "../../../core/model/run/file-record.ts";
import type { StagedFile } from "../../../core/model/run/run.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import {
  allSteps,
  installSteps,
  liveSources,
  listInstallSources,
  swapSteps,
} from "../../../core/plan/common/steps.ts";
import type { StageOptions } from "../../ports/store.ts";
import { mapInParallel } from "../../run/batches.ts";
import { listVerifiedDeferred } from "../../run/deferred.ts";
import { readGuards } from "../../run/guards.ts";
import { checkSignal, currentRunView, type RunContext } from "../../run/run-context.ts";
import { sweepOlder } from "../../run/sweep.ts";
import type { PreparedUndo, StepHandler } from "../step-handler.ts";
import { revisionOf } from "./revision.ts";

export const stage: StepHandler<StageStep> = {
  changesLive: false,
  apply: stageAll,
  recover: adoptAll,
  prepareUndo: prepareDiscard,
};

/**
 * Stages objects in batches of the size that the store allows. Their content is built in plan order, because one object may embed
 * another.
 */
async function stageAll(context: RunContext, steps: readonly StageStep[]): Promise<void> {
  const { ports, emit: tell, memory } = context;
  for (const batch of splitIntoBatches(steps, ports.store.together)) {
    checkSignal(context);
    for (const _ of batch) await ports.failpoints.hit("run.before-stage");
    const composed = batch.map((step) => ({ step, ...compose(context, step) }));
    const done = await mapInParallel(composed, async (each) => {
      const staged = await stageObject(context, each);
      memory.staged.set(each.step.object, staged);
      return { step: each.step, staged };
    });
    for (const _ of batch) await ports.failpoints.hit("run.after-stage");
    await journalStaged(context, done);
    for (const { step, staged } of done)
      tell({ type: "step-done", phase: "stage", step, changed: !staged.unchanged });
  }
}

interface StagedStep {
  readonly step: StageStep;
  readonly staged: StagedFile;
}

/** Journals the staged files. If the lock was lost, removes them: files that the journal does not list would stay forever. */
async function journalStaged(context: RunContext, done: readonly StagedStep[]): Promise<void> {
  try {
    await context.journal.append(
      ...done.map(({ step, staged }) => ({ type: "staged", step: step.id, staged }) as const),
    );
  } catch (error) {
    if (isAppError(error, "lock-lost"))
      await discardEach(
        context,
        done.map(({ staged }) => staged),
      );
    throw error;
  }
}

interface Composed {
  readonly step: StageStep;
  readonly bytes: Uint8Array;
  readonly attributes: StageOptions["attributes"];
  readonly expect: string;
}

function compose(context: RunContext, step: StageStep): Omit<Composed, "step"> {
  const { ports, found, memory } = context;
  const old = found.get(step.object);
  if (!old) throw new AppError("step-failed", { step: step.id, reason: makeReason("object-not-read") });
  const oldBytes = old.state === "present" ? old.bytes : new Uint8Array();
  const composed = composeObject({
    old: oldBytes,
    content: step.content,
    supplied: context.supplied.get(step.object),
    issued: memory.material,
    read: (address) => bytesAt(context, step, address),
  });
  const bytes = step.edit ? editSettingsFile(composed, step.edit) : composed;
  if (composed !== bytes && composed !== oldBytes) composed.fill(0);
  memory.composed.set(step.object, bytes);
  const attributes = plannedAttributes(step, equalBytes(bytes, oldBytes) ? null : ports.clock.now());
  return { bytes, attributes, expect: revisionOf(old) };
}

function stageObject(
  { ports, run, lock, signal }: RunContext,
  { step, bytes, attributes, expect }: Composed,
): Promise<StagedFile> {
  const options = { expect, attributes, run, token: lock.token };
  return ports.store.stage(
    parseAddress(step.object),
    bytes,
    signal === undefined ? options : { ...options, signal },
  );
}

/** Returns an object's bytes, preferring this run's new content, so that kubeconfigs embed a renewed CA. */
function bytesAt({ found, memory }: RunContext, step: StageStep, address: string): Uint8Array {
  const composed = memory.composed.get(address);
  if (composed) return composed;
  const other = found.get(address);
  if (other?.state === "present") return other.bytes;
  throw new AppError("step-failed", {
    step: step.id,
    reason: makeReason("does-not-exist", { name: address }),
  });
}

/**
 * Adopts the staged files that are not live yet under the new lock token, and only then sweeps those of older tokens. Runs when
 * resuming after `all-staged`. Nothing live changes, so after a failure the operator can still resume or roll back.
 */
async function adoptAll(context: RunContext, steps: readonly StageStep[]): Promise<void> {
  await checkReadGuards(context);
  const known = currentRunView(context).staged;
  for (const step of [...steps, ...listVerifiedDeferred(context)]) {
    checkSignal(context);
    const staged = known.get(step.object);
    if (!staged)
      throw new AppError("step-failed", { step: step.id, reason: makeReason("staged-file-not-journalled") });
    if (!staged.unchanged && !isSwapped(context, step)) await adoptOne(context, step, staged);
  }
  await sweepOlder(context);
}

/** Returns true if the journal records the swap. There is then nothing to adopt, and `prove` checks the live object later. */
function isSwapped({ plan, ...context }: RunContext, { object }: StageStep): boolean {
  const step = swapSteps(plan).find((each) => each.object === object);
  return step !== undefined && (currentRunView(context).steps.get(step.id)?.effect ?? null) !== null;
}

async function adoptOne(context: RunContext, step: StageStep, staged: StagedFile): Promise<void> {
  if (await isLive(context, staged)) return;
  const adopted = await adoptUnlessLive(context, staged);
  if (adopted !== null) await context.journal.append({ type: "staged", step: step.id, staged: adopted });
}

/** Checks whether the staged bytes are live. @throws AppError `store-conflict` if the live bytes are neither new nor old */
async function isLive({ ports }: RunContext, { object, sha256, expect }: StagedFile): Promise<boolean> {
  const found = revisionOf(await ports.store.read(parseAddress(object)));
  if (found !== sha256 && found !== expect)
    throw new AppError("store-conflict", { address: object, expected: expect, found });
  return found === sha256;
}

/**
 * Adopts a staged file. Returns null if an earlier lock holder, which had already passed its lock check, has just committed the
 * file.
 */
async function adoptUnlessLive(context: RunContext, staged: StagedFile): Promise<StagedFile | null> {
  try {
    return await context.ports.store.adopt(staged, context.lock.token);
  } catch (error) {
    if (isAppError(error, "store-write-failed") && (await isLive(context, staged))) return null;
    throw error;
  }
}

/**
 * Checks that the objects that the run only reads are unchanged, ignoring modes. Externally signed certificates and pending keys
 * are no longer needed and may be gone. Once everything is verified, only the credentials for querying servers are checked.
 */
async function checkReadGuards(context: RunContext): Promise<void> {
  const { ports, plan, signal } = context;
  const used = new Set(installSteps(plan).flatMap(listInstallSources));
  const queryCredentials = new Set(allSteps(plan).flatMap(liveSources));
  const isDone = isVerified(context);
  const read = plan.guards.filter(
    ({ use, address }) =>
      use === "read" && (isDone ? queryCredentials.has(address) && !used.has(address) : !used.has(address)),
  );
  const { differences } = await readGuards(ports.store, read, signal);
  const relevant = differences.filter(({ what }) => what === "bytes" || what === "presence");
  if (relevant.length > 0) throw new AppError("plan-stale", { differences: relevant });
}

function isVerified({ plan, ...context }: RunContext): boolean {
  const { steps } = currentRunView(context);
  const proofs = allSteps(plan).filter(({ kind }) => kind === "prove");
  return proofs.length > 0 && proofs.every(({ id }) => (steps.get(id)?.proof ?? null) !== null);
}

/**
 * Removes all temporary files of the run, including those missing from the journal. A file that was renamed when the run was
 * resumed is removed under its newest name.
 */
export async function discardStaged(context: RunContext): Promise<void> {
  const all = new Map([...currentRunView(context).staged, ...context.memory.staged]);
  await discardEach(context, [...all.values()]);
}

/** Removes the temporary files of staged objects. */
export async function discardEach({ ports }: RunContext, all: readonly StagedFile[]): Promise<void> {
  // An edit of an API object is journalled without a temporary file.
  const written = all.filter(({ unchanged, temporary }) => !unchanged && temporary !== "");
  for (const batch of splitIntoBatches(written, ports.store.together))
    await mapInParallel(batch, (staged) => ports.store.discard(staged));
}

async function prepareDiscard(context: RunContext): Promise<PreparedUndo> {
  return { restored: [], leftAlone: [], run: () => discardStaged(context), discard: async () => {} };
}
