// The list of files on a node that were renewed by their path. It outlives pruned runs, and an operator can edit it.
import { nodeStateDirectory } from "../../core/model/state-paths.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";

/**
 * The name of the file, in the node's state directory, that lists the certificates renewed by path. It has one absolute path per
 * line.
 */
export const rememberedName = "renewed-paths";
export const rememberedFile = `/${nodeStateDirectory}/${rememberedName}`;

export function parseRemembered(bytes: Uint8Array): readonly string[] {
  return Buffer.from(bytes)
    .toString("utf8")
    .split("\n")
    .filter((line) => line.startsWith("/"));
}

export async function rememberedPaths(view: NodeView): Promise<readonly string[]> {
  const reading = await view.read(rememberedFile);
  return reading.state === "present" ? parseRemembered(reading.bytes) : [];
}
