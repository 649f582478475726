// Three control-plane nodes as file trees, with a cluster file.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCli } from "./cli.ts";
import { pki } from "./control-plane.ts";
import { makeTrees } from "./damaged-cluster.ts";
import { freshFolder } from "./fixtures.ts";

const names = ["m1", "m2", "m3"];

export async function threeNodes(state: "healthy" | "expired" = "healthy") {
  const directory = (await makeTrees())[state];
  const file = join(freshFolder(), "cluster.yaml");
  const lines = names.map((name) => `  - { name: ${name}, root: ${join(directory, name)} }\n`);
  writeFileSync(file, `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes:\n${lines.join("")}`);
  return {
    roots: names.map((name) => join(directory, name)),
    file: (node: string, name: string) => pki(join(directory, node), name),
    cli: (...args: string[]) =>
      runCli([...args, "-f", file, "--state-dir", `${file}.state`], { now: Date.now() }),
  };
}
