// Decides which runs the rollback of a rotation undoes, and what must happen between them.
import type { RotationRecord, RotationStage } from "../../../core/model/plan/key-rotation.ts";
import { listRestartSteps } from "../../../core/plan/common/steps.ts";
import { doNodesDisagree } from "../../../core/plan/rotation/agreement.ts";
import { buildMark } from "../../../core/plan/rotation/approval.ts";
import { refuseDamagedRollback } from "../../../core/plan/rotation/damage.ts";
import { unreadApiName } from "../../../core/plan/rotation/sequence.ts";
import { readStageProgress } from "../../../core/plan/rotation/stage-progress.ts";
import { findUndoRefusal, isCatchUp, listNewCertificates } from "../../../core/plan/rotation/undo.ts";
import { canBeUndone, isOpen } from "../../../engine/journal/derive-run.ts";
import { readSnapshot } from "../../snapshot/read-snapshot.ts";
import type { OperationRun } from "../../snapshot/stored-runs.ts";
import { systemPorts } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";
import type { ExecutedRun, PlannedRun, Operation } from "../operation.ts";
import { findRunToUndo } from "../run/runs.ts";
import { findApi, listNewKeyUsers } from "./api.ts";
import { isOutage, planFollowingRun } from "./plan-stage.ts";
import type { RotateOptions } from "./request.ts";
import { canFollowFiles, readKeyPolicy } from "./rotated-keys.ts";
import { findOwnStage, listRotationRuns, type RotationRun } from "./rotation-runs.ts";
import { refuse, type RotationSnapshot, withRotationSnapshot } from "./snapshot.ts";

export interface Undoing {
  readonly target: Target;
  readonly record: RotationRecord;
  readonly options: RotateOptions & { readonly trustsOldKeys: boolean };
}

/** Returns the part of a rotation that rolls it back. It reads all runs once, and then only those that it has undone. */
export function createRollback(
  undoing: Undoing,
): Pick<Operation<unknown, unknown, unknown>, "listRunsToUndo" | "beforeUndo"> {
  let stored: readonly RotationRun[] = [];
  return {
    async listRunsToUndo() {
      stored = await listRotationRuns(undoing.target);
      return listStagesToUndo(undoing, stored);
    },
    async beforeUndo(remaining, done) {
      const last = done.at(-1);
      if (last?.action === "undo") {
        const { view } = await findRunToUndo(undoing.target, last.result.run);
        stored = stored.map((run) => (run.view.run === view.run ? { ...run, view } : run));
      }
      return prepareUndo(undoing, stored, remaining, done);
    },
  };
}

/** @throws AppError `rotation-refused` if the rotation cannot be rolled back */
async function listStagesToUndo(
  undoing: Undoing,
  stored: readonly RotationRun[],
): Promise<readonly RotationRun[]> {
  const { target, record, options } = undoing;
  const all = stored.filter(({ view }) => view.state !== "abandoned");
  const own = all.filter(({ mark }) => mark.id === record.id);
  const runs = own.filter(({ mark }) => mark.follows === undefined);
  const pending = runs.filter(({ view }) => canBeUndone(view));
  if (pending.length === 0 && all[0]?.mark.id !== record.id) throw refuse({ why: "not-open" });
  refuseUndo(undoing, runs);
  const { facts } = await readSnapshot(target, { at: systemPorts().clock.now() });
  const progress = pending.map(({ plan, view }) => readStageProgress(plan, view));
  if (facts !== null) refuseDamagedRollback(facts, { ...record, ignored: options.ignored }, progress);
  // Undoing a run that changed no file only marks it. An open one must end before any other run can be undone.
  const others = own.filter(({ mark, view }) => mark.follows !== undefined && canBeUndone(view));
  return [
    ...others.filter(({ view }) => isOpen(view)),
    ...pending,
    ...others.filter(({ view }) => !isOpen(view)),
  ];
}

function refuseUndo({ record, options }: Undoing, runs: readonly RotationRun[]): void {
  const refusal = findUndoRefusal(
    record,
    runs.map(({ mark, view }) => ({ ...view, stage: mark.stage })),
  );
  if (refusal !== null) throw refuse(refusal);
  const isRevoked = runs.some(
    ({ mark, view }) => mark.stage === "distrust" && view.allStaged && canBeUndone(view),
  );
  if (isRevoked && !options.trustsOldKeys)
    throw refuse({ why: "revoked", keys: record.keys.map(({ name }) => name) });
}

/**
 * Returns the run that makes the API and the pods follow the restored files, so that the cluster keeps serving. Once they do,
 * checks that the next undo breaks nothing, and returns null.
 * @throws AppError `rotation-refused`
 */
async function prepareUndo(
  undoing: Undoing,
  stored: readonly RotationRun[],
  remaining: readonly OperationRun[],
  done: readonly ExecutedRun[],
): Promise<PlannedRun | null> {
  const { target, record, options } = undoing;
  const pending = remaining.filter(({ plan }) => findOwnStage(plan) !== null);
  const last = done.findLast(({ action, plan }) => action === "apply" || findOwnStage(plan) !== null);
  if (remaining.some(({ view }) => isOpen(view)) || (pending.length === 0 && last?.action === "apply"))
    return null;
  const runs = stored.filter(({ mark }) => mark.id === record.id && mark.follows === undefined);
  const marks = pending.flatMap(({ plan }) => plan.rotation ?? []);
  const undone = runs.findLast(
    ({ view }) => view.rollback === "operator" && view.startedAt > (pending[0]?.view.startedAt ?? 0),
  );
  const decide = async (snapshot: RotationSnapshot): Promise<PlannedRun | null> => {
    // Undoing `trust` alone leaves no state that a lagging node could contradict.
    if (
      undone === undefined &&
      marks.some(({ stage }) => stage !== "trust") &&
      doNodesDisagree(snapshot.facts, snapshot.files, record)
    )
      throw refuse({ why: "nodes-lag" });
    const justUndone = last?.result.outcome === "rolled-back" ? findOwnStage(last.plan) : null;
    const stage = justUndone ?? (last?.action === "apply" ? undefined : undone?.mark.stage);
    const canFollow = !options.ignored.includes(unreadApiName) && canFollowFiles(snapshot, record);
    if (stage !== undefined && canFollow && !(justUndone && isCatchUp(justUndone, marks))) {
      const mark = { ...buildMark(record, stage, options), follows: "rollback" } as const;
      // A repeated command tests no listener, because a failed gate must not prevent a rollback.
      return {
        type: "plan",
        plan: planFollowingRun(snapshot, mark, { testsListeners: justUndone !== null }),
      };
    }
    const [next, ...older] = marks;
    if (next && !isCatchUp(next.stage, older))
      await refuseNewDependants(snapshot, undoing, { runs, stage: next.stage });
    return null;
  };
  return withRotationSnapshot(target, decide, { processes: "probed" });
}

/** Pods can depend on a new CA only after `distrust`, and on a new token or certificate only after `signer`. */
async function refuseNewDependants(
  snapshot: RotationSnapshot,
  { record, options }: Undoing,
  { runs, stage }: { readonly runs: readonly RotationRun[]; readonly stage: RotationStage },
): Promise<void> {
  if (stage !== "servers" && stage !== "trust") return;
  const applied = runs.filter(({ view }) => view.allStaged);
  const since = applied.findLast(({ mark }) => mark.stage === (stage === "servers" ? "distrust" : "signer"))
    ?.view.startedAt;
  if (since === undefined) return;
  const restart = applied.find(({ plan }) =>
    listRestartSteps(plan).some(({ consumer }) => consumer === "kubelet"),
  );
  const restartedAt = restart?.view.startedAt ?? 0;
  const hasRestartedAll = record.keys.some(({ name }) => name === "ca");
  const kubeletsSince = restartedAt >= since ? null : hasRestartedAll ? record.startedAt : 0;
  const api =
    options.ignored.includes(unreadApiName) || isOutage(snapshot, record) ? null : findApi(snapshot);
  const withdrawal = { of: stage, since, kubeletsSince };
  const dependants = [
    ...(stage === "trust" ? listNewCertificates(snapshot.facts, record) : []),
    ...(await listNewKeyUsers(api, readKeyPolicy(snapshot, record, options), withdrawal)),
  ].filter(({ name }) => !options.ignored.includes(name));
  if (dependants.length > 0) throw refuse({ why: "new-dependants", stage, dependants });
}
