// Determines from the live files which nodes a run has changed, when its journal was adopted from a possibly outdated copy.
import type { NodeName } from "../../core/model/address.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import { swapSteps } from "../../core/plan/common/steps.ts";
import type { RunContext } from "../run/run-context.ts";
import { revisionOf } from "../steps/files/revision.ts";
import type { RunView } from "./derive-run.ts";

/**
 * Returns the nodes whose processes may have loaded the files that the run wrote, in case the journal does not record all changes.
 * That can only happen if the journal was taken over from a node's copy, so the result is otherwise empty. A node is included if
 * its files have the run's new content. Once a rollback has started, every node for which the run staged a change is included,
 * because its files may already be restored.
 */
export async function touchedNodes(
  { plan, ports }: RunContext,
  view: RunView,
): Promise<ReadonlySet<NodeName>> {
  if (!view.adopted) return new Set();
  const nodes = await Promise.all(
    swapSteps(plan).map(async ({ object }): Promise<readonly NodeName[]> => {
      const address = parseAddress(object);
      const staged = view.staged.get(object);
      if (staged === undefined || staged.unchanged) return [];
      const isOurs =
        view.state === "rolling-back" || revisionOf(await ports.store.read(address)) === staged.sha256;
      return isOurs ? [address.node] : [];
    }),
  );
  return new Set(nodes.flat());
}
