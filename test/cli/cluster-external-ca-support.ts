// The set-up that cluster-external-ca.test.ts and cluster-external-ca.integration.test.ts share.
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type CaTeam, caTeamOf } from "../support/ca-team.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import { certificateIn, pki } from "../support/control-plane.ts";
import { type TreeCluster, treeCluster } from "../support/tree-cluster.ts";

export const names = ["m1", "m2", "m3"] as const;
export const ecdsa = ["--key-algorithm", "ECDSA-P256"] as const;

interface Site extends TreeCluster {
  readonly team: CaTeam;
}

/** The cluster CA's key is held by another team and is on no node. */
export function site(): Site {
  const kept: CaTeam[] = [];
  const cluster = treeCluster(names, (roots) => {
    kept.push(caTeamOf(roots[0] ?? ""));
    for (const root of roots.slice(1)) rmSync(pki(root, "ca.key"));
  });
  const [team] = kept;
  if (!team) throw new Error("no team");
  return { ...cluster, team };
}

export function requestCsrs({ words: args, team }: Site, ...what: readonly string[]): Promise<CliResult> {
  return runCli(args("renew", ...what, "--csr-dir", team.requests));
}

export function install({ words: args, team }: Site, ...more: readonly string[]): Promise<CliResult> {
  return runCli(args("renew", "--signed", team.answers, "--yes", ...more));
}

export function pendingOn(root: string, node: string): readonly string[] {
  const directory = join(root, "var/lib/perennial/pending", node);
  return existsSync(directory) ? readdirSync(directory).toSorted() : [];
}

export function eachNode(here: Site): readonly { readonly name: string; readonly root: string }[] {
  return names.map((name, index) => ({ name, root: here.roots[index] ?? "" }));
}

export function holds(root: string, answer: string): boolean {
  return Buffer.compare(certificateIn(pki(root, "apiserver.crt")).der, certificateIn(answer).der) === 0;
}
