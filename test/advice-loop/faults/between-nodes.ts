// Faults of a whole cluster, and faults that make its nodes disagree although each node may be consistent.
import { selfSigned, type Validity } from "../../../src/lab/lab-issuer.ts";
import { type Authority, isRotated, type Layout } from "../layout.ts";
import { readText, writeText } from "../node-files.ts";
import {
  createAuthority,
  days,
  distributeLeaves,
  findSigner,
  replaceAuthority,
  type Site,
  updateAuthority,
} from "../site.ts";
import { installServiceAccountKey } from "../trees.ts";
import { any, type Fault, hasKey, onAuthorities, onLeaves, onNode } from "./fault.ts";
import { expireAuthority, makeExternal, reissueAll } from "./history.ts";

function onEveryNode(apply: (site: Site) => unknown): Fault["strikes"] {
  return onNode(any, async (_, sites) => {
    for (const site of sites) await apply(site);
    distributeLeaves(sites);
  });
}

function listHolders(sites: readonly Site[], { name }: Authority): readonly (readonly [Site, Authority])[] {
  return sites.flatMap((site) =>
    site.layout.authorities.filter((one) => one.name === name).map((one) => [site, one] as const),
  );
}

function redateEverywhere(sites: readonly Site[], authority: Authority, validity: Validity): void {
  const pair = selfSigned(authority.commonName, findSigner(sites[0]!, authority.name).key, validity);
  for (const [site, own] of listHolders(sites, authority)) updateAuthority(site, own, pair);
}

async function rebuild(site: Site, authorities: readonly Authority[]): Promise<void> {
  // The owner of an external CA keeps signing with the cluster's key.
  const rebuilt = { ...site, signers: new Map(site.signers) };
  for (const authority of authorities)
    await replaceAuthority(rebuilt, authority, await createAuthority(site, authority.commonName));
}

const isControlPlane = ({ isWorker }: Layout): boolean => isWorker !== true;

/** These strike all nodes. Their targets are listed for the first node. */
export const clusterWideFaults: readonly Fault[] = [
  { name: "cluster-expired", strikes: onEveryNode((site) => reissueAll(site, days(-400, -35))) },
  { name: "cluster-expiring", strikes: onEveryNode((site) => reissueAll(site, days(-350, 15))) },
  {
    name: "cluster-ca-expired",
    strikes: onAuthorities(any, async (_, authority, sites) => {
      redateEverywhere(sites, authority, days(-3655, -5));
      for (const site of sites) await reissueAll(site, days(-300, -5), authority.name);
      distributeLeaves(sites);
    }),
  },
  {
    name: "cluster-ca-expiring",
    strikes: onAuthorities(any, (_, authority, sites) => redateEverywhere(sites, authority, days(-3630, 20))),
  },
  {
    name: "cluster-external-ca",
    isHarmless: true,
    strikes: onAuthorities(hasKey, (_, authority, sites) => {
      for (const [site, own] of listHolders(sites, authority)) if (hasKey(own)) makeExternal(site, own);
    }),
  },
];

/** One node was down while the others were renewed. */
export const missedFaults: readonly Fault[] = [
  { name: "missed-renewal", strikes: onNode(any, (site) => reissueAll(site, days(-400, -35))) },
  { name: "missed-ca-renewal", strikes: onAuthorities(any, expireAuthority) },
];

/** One node has files of another cluster or of another node. */
export const foreignFaults: readonly Fault[] = [
  {
    name: "rebuilt",
    needsTwin: true,
    strikes: onNode(any, async (site) => {
      await rebuild(site, site.layout.authorities);
      await installServiceAccountKey(site);
    }),
  },
  {
    name: "rebuilt-with-other-ca",
    needsTwin: true,
    strikes: onAuthorities(hasKey, (site, one) => rebuild(site, [one])),
  },
  { name: "sa-keys-differ", needsTwin: true, strikes: onNode(isControlPlane, installServiceAccountKey) },
  {
    // The operator has copied more than the CAs from the first node, or has cloned its disk.
    name: "copied-from-first-node",
    strikes: onLeaves(
      (leaf, { node }) =>
        node !== "m1" &&
        (isRotated(leaf) || (leaf.usages.includes("serverAuth") && leaf.sans?.includes("m1") === false)),
      ({ root }, { certificate, key }, [first]) => {
        for (const path of [certificate, key]) writeText(root, path, readText(first!.root, path)!);
      },
    ),
  },
];
