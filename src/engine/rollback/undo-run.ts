// Rolls back an open or succeeded run and ends it. Requested, automatic and resumed rollbacks all use this code.
//
// 1. Check the live objects and stage the old bytes.
// 2. Record `rollback-started`.
// 3. For each group, last first: record `undo-intent`, restore, record `undone`.
// 4. Record `run-ended`.
//
// Later stages are undone first, while the API still responds. Node-by-node phases are undone per node, in reverse order: gate,
// restore, restart. In other phases all files are restored first, then processes are restarted in reverse order.
import type { NodeName } from "../../core/model/address.ts";
import { AppError, type ErrorParams, isAppError } from "../../core/model/errors.ts";
import type { Phase } from "../../core/model/plan/plan.ts";
import { allSteps, listRestartSteps } from "../../core/plan/common/steps.ts";
import { isTouched } from "../journal/node-progress.ts";
import { updateCopies } from "../journal/update-copies.ts";
import { mapInParallel } from "../run/batches.ts";
import { rejoinEndpoints } from "../run/endpoints/membership.ts";
import { inKubeletBatches } from "../run/kubelets/in-batches.ts";
import { groupSteps, isByNode, type StepGroup, stepsOf } from "../run/phases.ts";
import { checkSignal, nodeOf, currentRunView, type RunContext } from "../run/run-context.ts";
import { callHooks, worksOnApi } from "../run/step-hooks.ts";
import { loadStepHandler } from "../steps/handlers.ts";
import { guardUndo } from "../steps/processes/quorum-guard.ts";
import type { PreparedUndo, UndoCause } from "../steps/step-handler.ts";
import { restoresExpiredEtcd } from "./expired-before.ts";
import { forecastRollback } from "./rollback-forecast.ts";
import { checkStageUndo, type UndoneStages, undoStages } from "./undo-stages.ts";

export interface UndoReport {
  /** Addresses (`formatAddress`) of the restored objects. */
  readonly restored: readonly string[];
  readonly leftAlone: readonly string[];
  /** Processes that were restarted to load the old certificates; null if only files were restored. */
  readonly restarted: readonly string[] | null;
}

interface GroupUndo {
  readonly phase: Phase;
  readonly group: StepGroup;
  readonly undo: PreparedUndo;
}

type RestartFailure = ErrorParams["rebounce-failed"]["failures"][number];

/**
 * Rolls back the run. Idempotent: restored objects are skipped. Conflicts are detected before any live write.
 * @throws AppError `rollback-refused`, `store-mismatch` for a damaged backup, `gate-refused` if the check before a node fails,
 *   `rebounce-failed`; the errors of the store and the state directory
 */
export async function undoRun(context: RunContext, cause: UndoCause): Promise<UndoReport> {
  const { ports, journal, run, emit: tell } = context;
  const undos: GroupUndo[] = [];
  const stages: UndoneStages[] = [];
  try {
    await prepareAll(context, currentRunView(context).rollback ?? cause, undos);
    if (currentRunView(context).state !== "rolling-back") {
      await journal.append({ type: "rollback-started", actor: ports.processes.self(), cause });
    }
    // The run can no longer be completed. Record that in the nodes' copies of the journal, for other operators.
    await updateCopies(context);
    await ports.failpoints.hit("rollback.after-started");
    tell({ type: "rollback-started", run, cause });
    if (currentRunView(context).allStaged) await callHooks(context, "setUp");
    stages.push(await undoStages(context, { cause, waits: false }));
    await undoAll(context, undos);
    // The nodes were restored even though an API server was down. That may have fixed the API server, so retry its stages.
    if (stages.some(({ missed }) => missed !== null)) {
      const retried = await undoStages(context, { cause, waits: true });
      if (retried.missed !== null) throw retried.missed;
      stages.push(retried);
    }
  } catch (error) {
    for (const { undo } of undos) await undo.discard();
    throw error;
  } finally {
    await callHooks(context, "cleanUp");
  }
  await ports.failpoints.hit("rollback.before-ended");
  await journal.append({ type: "run-ended", outcome: "rolled-back" });
  tell({ type: "run-ended", run, outcome: "rolled-back" });
  await updateCopies(context);
  const all = [...undos.map(({ undo }) => undo), ...stages];
  return {
    restored: all.flatMap(({ restored }) => restored),
    leftAlone: all.flatMap(({ leftAlone }) => leftAlone),
    restarted: (await worksOnApi(context.plan)) ? [] : restartedIn(context),
  };
}

/** Returns the processes that the rollback restarted, including those of an earlier, interrupted attempt. */
function restartedIn(context: RunContext): readonly string[] | null {
  if (!context.ports.live) return allSteps(context.plan).length === 0 ? [] : null;
  const { steps } = currentRunView(context);
  const several = new Set(context.nodes.values()).size > 1;
  return listRestartSteps(context.plan)
    .filter(({ id }) => steps.get(id)?.undone === true && steps.get(id)?.isLost === false)
    .map(({ id, consumer }) => (several ? `${nodeOf(context, id)} ${consumer}` : consumer));
}

/**
 * Checks that a run can be rolled back, without rolling it back: there are no conflicting changes, and there is enough disk space.
 * @throws AppError as `undoRun` does
 */
export async function checkUndo(context: RunContext, cause: UndoCause): Promise<void> {
  const undos: GroupUndo[] = [];
  try {
    await prepareAll(context, cause, undos);
    await checkStageUndo(context, cause);
  } catch (error) {
    // A crashed run may still be suspending webhooks, and a refusal must not leave them so.
    await callHooks(context, "cleanUp");
    throw error;
  } finally {
    for (const { undo } of undos) await undo.discard();
  }
}

/** Prepares all undo actions. Appends to `undos` as it goes, so that the caller can discard them after a failure. */
async function prepareAll(context: RunContext, cause: UndoCause, undos: GroupUndo[]): Promise<void> {
  context.memory.revivesExpired = await restoresExpiredEtcd(context);
  context.memory.outlook = await forecastRollback(context, currentRunView(context));
  for (const phase of context.plan.phases) {
    for (const group of groupSteps(phase))
      undos.push({
        phase,
        group,
        undo: await (await loadStepHandler(group.kind)).prepareUndo(context, group.steps, cause),
      });
  }
}

/** Undoes all phases. Outside a `roll` phase, a failed restart does not stop the others; all failures are thrown at the end. */
async function undoAll(context: RunContext, undos: readonly GroupUndo[]): Promise<void> {
  const failures: RestartFailure[] = [];
  const atOnce: GroupUndo[] = [];
  for (const phase of context.plan.phases.toReversed()) {
    const own = undos.filter((each) => each.phase === phase);
    if (phase.id === "roll") await undoRoll(context, own);
    else if (isByNode(phase)) failures.push(...(await undoSideBySide(context, own)));
    else {
      for (const { undo } of own.toReversed()) await undo.run();
      await undoInOrder(context, phase, own);
      atOnce.push(...own.toReversed());
    }
  }
  // Restart in reverse order, but kubelets last: static pods cannot come back without them.
  for (const { undo } of atOnce) failures.push(...(await restarted(undo)));
  if (failures.length > 0) throw new AppError("rebounce-failed", { failures });
}

async function undoInOrder(context: RunContext, phase: Phase, undos: readonly GroupUndo[]): Promise<void> {
  const actions = undos.flatMap(({ undo }) => undo.inOrder ?? []);
  for (const { id } of stepsOf(phase).toReversed()) {
    for (const { run } of actions.filter(({ at }) => at === id)) {
      checkSignal(context);
      await run();
    }
  }
}

/** Rolls back one node at a time. If a process does not come back, the remaining nodes are left unchanged. */
async function undoRoll(context: RunContext, undos: readonly GroupUndo[]): Promise<void> {
  for (const node of lastBegunFirst(context, undos)) {
    checkSignal(context);
    const own = undos.filter(({ group }) => nodeOfGroup(context, group) === node);
    await undoInBatches(context, [node], async () => {
      if (isTouched(context, node) && context.ports.live) {
        await context.ports.failpoints.hit("rollback.before-node");
        await guardUndo(context, node);
      }
      for (const { undo } of own.toReversed()) await undo.run();
      for (const { undo } of own) await undo.afterRestore?.();
      await rejoinEndpoints(context, node);
      await updateCopies(context);
    });
  }
}

async function undoSideBySide(
  context: RunContext,
  undos: readonly GroupUndo[],
): Promise<readonly RestartFailure[]> {
  const nodes = [...new Set(undos.map(({ group }) => nodeOfGroup(context, group)))];
  const failures: RestartFailure[] = [];
  const undoOne = async (node: NodeName): Promise<readonly RestartFailure[]> => {
    const own = undos.filter(({ group }) => nodeOfGroup(context, group) === node);
    for (const { undo } of own.toReversed()) await undo.run();
    const failed: RestartFailure[] = [];
    for (const { undo } of own) failed.push(...(await restarted(undo)));
    return failed;
  };
  await undoInBatches(context, nodes, async (batch) => {
    failures.push(...(await mapInParallel(batch, undoOne)).flat());
  });
  return failures;
}

/** Paces the nodes that the run has changed. An adopted journal may not record all of them. */
function undoInBatches(
  context: RunContext,
  nodes: readonly NodeName[],
  undo: (batch: readonly NodeName[]) => Promise<void>,
): Promise<void> {
  const { adopted } = currentRunView(context);
  return inKubeletBatches(context, nodes, undo, (node) => adopted || isTouched(context, node));
}

async function restarted(undo: PreparedUndo): Promise<readonly RestartFailure[]> {
  try {
    await undo.afterRestore?.();
    return [];
  } catch (error) {
    if (isAppError(error, "rebounce-failed")) return error.params.failures;
    throw error;
  }
}

/**
 * Returns the nodes in reverse order of execution. The order comes from the journal, because the leader is known only at run
 * time.
 */
function lastBegunFirst(context: RunContext, undos: readonly GroupUndo[]): readonly NodeName[] {
  const nodes = [...new Set(undos.map(({ group }) => nodeOfGroup(context, group)))];
  const begunAt = new Map<NodeName, number>();
  for (const { seq, body } of context.journal.entries()) {
    if (body.inStage !== undefined || (body.type !== "intent" && body.type !== "bounce-begun")) continue;
    const node = nodeOf(context, body.step);
    if (!begunAt.has(node)) begunAt.set(node, seq);
  }
  return nodes.toSorted((a, b) => (begunAt.get(b) ?? 0) - (begunAt.get(a) ?? 0));
}

function nodeOfGroup(context: RunContext, { steps }: StepGroup): NodeName {
  return nodeOf(context, steps[0]?.id ?? "");
}
