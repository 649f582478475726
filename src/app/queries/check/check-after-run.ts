// Checks the nodes' files again after a run, so that the run can report the problems that remain.
import type { CheckResult } from "../../../core/model/checks/check.ts";
import { defaultWithinMs } from "../../../core/model/duration.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { Target } from "../../target/target.ts";
import { checkNeeds, checkSnapshot } from "./check.ts";

/**
 * Returns the result that `check` would print now. Returns null if no other problem remains, or if the nodes cannot be read, which must not fail a finished run.
 */
export async function checkAfterRun(target: Target, plan: Plan, at: number): Promise<CheckResult | null> {
  if (target.kind !== "node" && target.kind !== "cluster") return null;
  const { files: _, ...uncached } = target;
  const request = {
    // With a longer period, the certificates that the run has just issued could count as due.
    withinMs: Math.min(plan.request.withinSeconds * 1000, defaultWithinMs),
    skipsProbe: true,
  };
  try {
    const result = await withSnapshot(uncached, { ...checkNeeds, at, afterRead: "disconnect" }, (snapshot) =>
      checkSnapshot(snapshot, request),
    );
    // The run has already named the nodes that it skipped, and the command for them.
    const skipped = new Set(
      plan.notices.flatMap((notice) => (notice.code === "nodes-skipped" ? notice.nodes : [])),
    );
    return result.findings.some(({ severity, node }) => severity !== "info" && !skipped.has(node))
      ? result
      : null;
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}
