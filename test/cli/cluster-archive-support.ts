// The set-up that cluster-archive.test.ts and cluster-archive.integration.test.ts share.
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { type Person, unpack } from "../support/age.ts";
import { allFiles, wholeTree } from "../support/operator.ts";
import { type TreeCluster, treeCluster } from "../support/tree-cluster.ts";

const names = ["m1", "m2"] as const;
export const people = {} as { reader: Person };

export interface Scene extends TreeCluster {
  readonly out: string;
}

export function scene(): Scene {
  const cluster = treeCluster(names);
  const out = join(cluster.folder, "out");
  mkdirSync(out);
  return { ...cluster, out };
}

export const backUpTo = (place: string): readonly string[] => [
  "--backup-to",
  place,
  "--backup-recipient",
  people.reader.recipient,
];

/** One key pair per node. ECDSA keeps the test fast. */
export const renewal = ["renew", "apiserver", "--yes", "--key-algorithm", "ECDSA-P256"] as const;

/** Returns the name of the only run. */
export function runIn({ state }: Scene): string {
  return readdirSync(join(state, "runs"))[0] ?? "";
}

/** Asserts that the archive holds each node's own backup. */
export async function expectHeld(here: Scene, file: string): Promise<string> {
  const inside = await unpack(file, people.reader);
  expect(readdirSync(join(inside, "before"))).toEqual([...names]);
  for (const [index, name] of names.entries()) {
    const kept = join(here.roots[index] ?? "", "var/lib/perennial/clusters/prod/runs", runIn(here), "before");
    expect(allFiles(kept)).toContain(`${name}/etc/kubernetes/pki/apiserver.key`);
    expect(wholeTree(join(inside, "before", name))).toEqual(wholeTree(join(kept, name)));
  }
  return inside;
}
