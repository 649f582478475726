// Finds out before its confirmation whether a rollback interrupts the API.
import { isAppError, orError } from "../../../core/model/errors.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import { describeRollbackRouting } from "../../../core/plan/common/api-routing.ts";
import { canBeUndone, isOpen } from "../../../engine/journal/derive-run.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { OperationRun } from "../../snapshot/stored-runs.ts";
import { systemPorts } from "../../target/engine-ports.ts";
import type { Target } from "../../target/target.ts";

/**
 * Reads the endpoints again, because they can have changed since a finished run. Repeats the plan's notices if that fails, and for
 * an open run, which may have stopped keepalived itself.
 */
export async function listRollbackInterruptions(
  target: Target,
  { plan, view }: OperationRun,
): Promise<readonly Notice[]> {
  if (!canBeUndone(view)) return [];
  const isRolling = plan.nodes?.routing !== undefined || plan.rotation !== undefined;
  const needs = { at: systemPorts().clock.now(), live: { processes: "probed", endpoints: true } } as const;
  const present =
    isRolling && !isOpen(view)
      ? await orError(
          withSnapshot(target, needs, async (snapshot) =>
            snapshot.unread.length > 0 ? null : describeRollbackRouting(snapshot, plan),
          ),
        )
      : null;
  const notices: readonly Notice[] = present === null || isAppError(present) ? plan.notices : present;
  return notices.filter(({ code }) => code === "api-interrupted");
}
