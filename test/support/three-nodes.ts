// Three control-plane nodes as file trees, with a cluster file.
import { join } from "node:path";
import { runCli } from "./cli.ts";
import { pki } from "./control-plane.ts";
import { controlPlaneNodes, damagedCluster, makeTrees, type Node } from "./damaged-cluster.ts";

export async function threeNodes(state: "healthy" | "expired" = "healthy", workers: readonly Node[] = []) {
  const trees = await makeTrees();
  const names = [...controlPlaneNodes, ...workers];
  const { folder, target } = damagedCluster({ ...trees, healthy: trees[state] }, names, []);
  return {
    trees,
    roots: names.map((name) => join(folder, name)),
    file: (node: string, name: string) => pki(join(folder, node), name),
    cli: (...args: string[]) => runCli([...args, ...target], { now: Date.now() }),
  };
}
