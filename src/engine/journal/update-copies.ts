// Updates the nodes' copies of the journal and plan, so that the run can be resumed from another machine.
import type { NodeName } from "../../core/model/address.ts";
import type { RunContext } from "../run/run-context.ts";

/**
 * Updates the copies of the run's journal and plan on the nodes. Nodes that cannot be written to are reported in an event and do
 * not stop the run.
 * @throws AppError `lock-lost`, because the copies then belong to the new lock holder
 */
export async function updateCopies(
  { ports, run, lock, emit: tell }: Pick<RunContext, "ports" | "run" | "lock" | "emit">,
  idle?: ReadonlySet<NodeName>,
): Promise<void> {
  const fence = (): Promise<void> => lock.fence(undefined, { allowUnreachable: true });
  const missed = (await ports.copies?.update(run, fence, idle)) ?? [];
  if (missed.length > 0) tell({ type: "copies-missed", nodes: missed });
}
