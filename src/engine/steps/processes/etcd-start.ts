// Calculates how long the etcd members that a run has restarted may still take to start.
import type { NodeName } from "../../../core/model/address.ts";
import type { RestartStep } from "../../../core/model/plan/live-step.ts";
import { listRestartSteps } from "../../../core/plan/common/steps.ts";
import { noSuccessor } from "../../journal/derive-run.ts";
import { nodeOf, type RunContext } from "../../run/run-context.ts";

/**
 * Returns the rest of the start timeout of the members that were restarted without a health check, as in an outage or a rollback.
 * A wait that needs etcd must last at least this long. The time counts from the restart, so consecutive waits share it.
 */
export function remainingEtcdStartMs(context: RunContext, exceptNode?: NodeName): number {
  const steps = listRestartSteps(context.plan).filter(
    ({ id, consumer }) => consumer === "etcd" && nodeOf(context, id) !== exceptNode,
  );
  const remaining = steps.map((step) => {
    const startedAt = findUncheckedStart(context, step);
    if (startedAt === null) return 0;
    // The entry may be from a machine whose clock is ahead.
    return step.timeoutSeconds * 1000 - Math.max(0, context.ports.clock.now() - startedAt);
  });
  return Math.max(0, ...remaining);
}

/** Returns when the step's latest process started. Null if it was found healthy, or cannot work with the restored files. */
function findUncheckedStart(context: RunContext, { id, health }: RestartStep): number | null {
  for (const { at, body } of context.journal.entries().toReversed()) {
    if ((body.type !== "effect" && body.type !== "undone") || body.step !== id) continue;
    if (body.sha256 === noSuccessor || body.sha256 === "reloaded") return null;
    if (body.type === "effect") return health.form === "none" ? at : null;
    const dead = context.memory.outlook?.dead ?? [];
    return dead.some(({ node, consumer }) => consumer === "etcd" && node === nodeOf(context, id)) ? null : at;
  }
  return null;
}
