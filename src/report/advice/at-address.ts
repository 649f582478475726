// Adapts advice about one file to where that file is: below `--root`, or on a node of a cluster file.
import { formatAddress, tryParseAddress } from "../../core/model/address.ts";
import { belowRoot } from "../below-root.ts";
import type { Tool } from "../tool-command.ts";
import { type Action, locate, runOnNode } from "./action.ts";

/**
 * Returns the advice for the file at `params.address`. `advise` receives the address with the `--root` directory prefixed to its
 * path. The resulting commands are marked to be run on the node that has the file.
 */
export function atAddress<P extends object>(
  params: P,
  tool: Tool,
  advise: (params: P) => readonly Action[],
): readonly Action[] {
  const address = tryParseAddress("address" in params ? String(params.address) : "");
  if (address?.store !== "file" || !address.path.startsWith("/"))
    return locate(advise(params), runOnNode(null));
  const { node, path } = address;
  const local = { ...params, address: formatAddress({ ...address, path: belowRoot(tool.root, path) }) };
  return locate(advise(local), runOnNode(tool.isCluster ? node : null));
}
