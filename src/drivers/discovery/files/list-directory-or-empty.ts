// Lists a directory on a node, treating a missing or unreadable one as empty. unlisted-directories.ts reports the failures.
import type { NodeView } from "../../../engine/ports/node-view.ts";

export async function listDirectoryOrEmpty(view: NodeView, directory: string): Promise<readonly string[]> {
  const names = await view.list(directory);
  return names === null || "unreadable" in names ? [] : names;
}
