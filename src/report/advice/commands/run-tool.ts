// Adapts advised commands to the owner of a run. A cluster's run is only found with `-f`, and a node's own run only without it.
import type { FindingParams } from "../../../core/model/finding.ts";
import { rootArguments, toolCommand } from "../../tool-command.ts";
import type { Tool } from "../../tool-command.ts";

type RunOwner = Pick<FindingParams["run-unfinished"], "own" | "cluster" | "needsProbe">;

/**
 * Returns a builder of Perennial commands whose options select the cluster or node that a run belongs to.
 * If the run belongs to the target of the current invocation, the result is based on the builder `ofCall`.
 */
export function toolForRun({ own, cluster, needsProbe }: RunOwner, ofCall: Tool): Tool {
  const probe = needsProbe === true ? ["--probe"] : [];
  if (cluster !== undefined) return toolCommand(["-f", "FILE", ...probe]);
  if (own !== undefined)
    return toolCommand([...(own.reach === "root" ? rootArguments(own.where) : []), ...probe]);
  if (needsProbe !== true) return ofCall;
  const withProbe = (args: string): string =>
    ofCall(/^(?:resume|rollback)/.test(args) ? `${args} --probe` : args);
  return Object.assign(withProbe, ofCall);
}
