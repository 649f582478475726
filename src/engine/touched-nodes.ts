// Determines from the live files which nodes a run has changed, when its journal was adopted from a possibly outdated copy.
import { type NodeName, parseAddress } from "../core/model/address.ts";
import { swapSteps } from "../core/plan/steps.ts";
import type { RunView } from "./derive-run.ts";
import { revisionOf } from "./revision.ts";
import type { RunContext } from "./run-context.ts";

/**
 * Returns the nodes whose processes may have loaded the run's files; empty unless the journal was adopted. These are the nodes
 * that hold the run's bytes. Once a rollback has started, every node with a staged change counts, because its files may be
 * restored while its processes are not restarted yet.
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
