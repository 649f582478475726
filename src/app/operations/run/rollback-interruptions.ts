// Finds out before its confirmation whether a rollback interrupts the API.
import { distinctBy } from "../../../core/model/distinct.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError, orError } from "../../../core/model/errors.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { describeRollbackRouting, listRolledServers } from "../../../core/plan/common/api-routing.ts";
import { canonicalJson } from "../../../core/plan/common/digest.ts";
import { canBeUndone, isOpen } from "../../../engine/journal/derive-run.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import { listStoredRuns, type OperationRun } from "../../snapshot/stored-runs.ts";
import { systemPorts } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";

/** Returns the warnings for the rollback of a run, or of all runs of its rotation. */
export async function listRollbackInterruptions(
  target: Target,
  run: OperationRun,
): Promise<readonly Notice[]> {
  const id = run.plan.rotation?.id;
  const all =
    id === undefined ? [run] : (await listStoredRuns(target)).filter(({ plan }) => plan.rotation?.id === id);
  return listInterruptionsOfRuns(target, all);
}

/** Returns the warnings for runs that are rolled back together. Each run uses the endpoints of its own plan. */
export async function listInterruptionsOfRuns(
  target: Target,
  all: readonly OperationRun[],
): Promise<readonly Notice[]> {
  const runs = all.filter(({ view }) => canBeUndone(view));
  const plans = runs.map(({ plan }) => plan);
  // An open run may have stopped keepalived itself, so its plan describes the endpoints better than the nodes do.
  const readsAgain = plans.some(isRolling) && !runs.some(({ view }) => isOpen(view));
  const notices = readsAgain
    ? await readPresentNotices(target, plans)
    : plans.flatMap((plan) => plan.notices);
  return distinctBy(notices.filter(isWarning), canonicalJson);
}

/** Reads the endpoints again, because they can have changed since the runs. */
async function readPresentNotices(target: Target, plans: readonly Plan[]): Promise<readonly Notice[]> {
  const needs = { at: systemPorts().clock.now(), live: { processes: "probed", endpoints: true } } as const;
  const present = await orError(
    withSnapshot(
      target,
      needs,
      async (snapshot) =>
        snapshot.unread[0]?.error ??
        plans.flatMap((plan): readonly Notice[] =>
          isRolling(plan) ? describeRollbackRouting(snapshot, plan) : plan.notices,
        ),
    ),
  );
  if (!isAppError(present)) return present;
  return [
    { code: "endpoints-unknown", reason: toFailureReason(present) },
    ...plans.flatMap(({ notices }) => notices),
  ];
}

function isRolling(plan: Plan): boolean {
  return listRolledServers(plan).length > 0;
}

function isWarning(notice: Notice): boolean {
  if (notice.code === "api-endpoint") return notice.kind === "unknown";
  return notice.code === "api-interrupted" || notice.code === "endpoints-unknown";
}
