// Builds the healthy trees of each topology once, and gives every case a copy.
import { createPublicKey } from "node:crypto";
import { join } from "node:path";
import { keyPem, makeKey } from "../../src/lab/lab-issuer.ts";
import { copyTree, freshFolder } from "../support/fixtures.ts";
import { installBystanders } from "./bystanders.ts";
import { createJudge } from "./judge/cluster.ts";
import type { Verdict } from "./judge/judge.ts";
import { listAllLeaves, singleNode, type Topology } from "./layout.ts";
import { clusterTopologies } from "./layouts/clusters.ts";
import { kubeadmLayouts } from "./layouts/kubeadm.ts";
import { readOnlyLayouts } from "./layouts/read-only.ts";
import { unitLayouts } from "./layouts/units.ts";
import { withUnlistedFiles } from "./layouts/unlisted.ts";
import { readText, writeText } from "./node-files.ts";
import {
  createAuthority,
  distributeLeaves,
  installAuthority,
  installLeaf,
  type Site,
  toText,
} from "./site.ts";

export const topologies: readonly Topology[] = [
  ...[...kubeadmLayouts, ...unitLayouts, ...readOnlyLayouts].map(singleNode),
  ...clusterTopologies,
].map(withUnlistedFiles);

export interface Trees {
  readonly sites: readonly Site[];
  readonly judge: (sites: readonly Site[]) => Verdict;
  /** For each site, the content of the files that the cluster does not use. */
  readonly bystanders: readonly ReadonlyMap<string, string>[];
}

const built = new Map<Topology, Promise<Trees>>();

/** Creates each healthy node at `directory/NAME`. */
export async function copyHealthyTrees(topology: Topology, directory: string): Promise<Trees> {
  if (!built.has(topology)) built.set(topology, buildTrees(topology));
  const original = await built.get(topology)!;
  const sites = original.sites.map(({ root: from, layout, signers }) => {
    const root = join(directory, layout.node);
    copyTree(from, root);
    return { root, layout, signers: new Map(signers) };
  });
  return { ...original, sites };
}

async function buildTrees({ nodes }: Topology): Promise<Trees> {
  const signers: Site["signers"] = new Map();
  const sites = nodes.map((layout): Site => ({ root: freshFolder(), layout, signers }));
  const first = sites[0]!;
  await installServiceAccountKey(first);
  for (const site of sites) {
    const { root, layout } = site;
    for (const [path, text] of Object.entries({ "/etc/hostname": `${layout.node}\n`, ...layout.files }))
      writeText(root, path, text);
    for (const one of layout.authorities)
      installAuthority(site, one, signers.get(one.name) ?? (await createAuthority(site, one.commonName)));
    for (const leaf of listAllLeaves(layout)) await installLeaf(site, leaf);
    for (const path of Object.values<string>(layout.serviceAccount ?? {}))
      writeText(root, path, readText(first.root, path)!);
  }
  distributeLeaves(sites);
  const bystanders = await Promise.all(sites.map(installBystanders));
  return { sites, bystanders, judge: createJudge(sites) };
}

export async function installServiceAccountKey({ root, layout }: Site): Promise<void> {
  if (layout.serviceAccount === undefined) return;
  const key = await makeKey(layout.keySpec ?? "ECDSA-P256");
  const publicKey = createPublicKey(key.keyObject).export({ type: "spki", format: "pem" });
  writeText(root, layout.serviceAccount.publicKey, publicKey);
  writeText(root, layout.serviceAccount.privateKey, toText(keyPem({ key })));
}
