// Decides whether a kubeconfig names the cluster of the nodes that were read. Pure.
import { fileAddress } from "../../model/address.ts";
import type { CheckResult } from "../../model/checks/check.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NamedCluster } from "../../model/cluster/named-cluster.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import type { Facts } from "../facts.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** Which cluster `check` read, compared with the one that `--kubeconfig` or `--context` names. */
    "named-cluster": NamedCluster;
  }
}

/**
 * Checks whether a kubeconfig belongs to the same cluster as the nodes, by comparing the CAs that it trusts with the CAs of each
 * node. Public keys are compared, so a kubeconfig from before a CA renewal still matches. Only a node's issuing CA is compared,
 * because clusters can share a root CA. A host that has only etcd's CA never counts as a mismatch.
 */
export function compareWithNodes(
  trusted: readonly Certificate[],
  nodes: readonly { readonly name: string; readonly facts: Facts }[],
): Pick<NamedCluster, "match" | "nodes" | "nodesServer"> {
  const isSame = ({ authorities }: Facts): boolean =>
    [...authorities.values()].some(
      ({ signing }) =>
        signing !== null && trusted.some((one) => isSamePublicKey(one.spkiDer, signing.spkiDer)),
    );
  const hasClusterCa = ({ authorities }: Facts): boolean =>
    [...authorities.values()].some(({ slot, signing }) => slot.name === "ca" && signing !== null);
  const different = nodes.filter(({ facts }) => trusted.length > 0 && hasClusterCa(facts) && !isSame(facts));
  const shown = different.length > 0 ? different : nodes;
  const servers = shown.flatMap(({ facts }) =>
    [...facts.slots.values()].flatMap(({ slot, cluster }) =>
      slot.management === "copy" ? [] : (cluster?.server ?? []),
    ),
  );
  const otherwise = nodes.some(({ facts }) => isSame(facts)) ? "same" : "unknown";
  return {
    match: different.length > 0 ? "different" : otherwise,
    nodes: shown.map(({ name }) => name),
    nodesServer: servers[0] ?? null,
  };
}

/**
 * Returns the finding that reports whether the nodes that `check` read belong to the cluster in the operator's kubeconfig.
 * It is informational, so that a mismatch does not change the exit code for the nodes.
 */
export function namedClusterFinding(named: NamedCluster): AnyFinding {
  const [node = ""] = named.nodes;
  return {
    code: "named-cluster",
    severity: "info",
    node,
    slot: null,
    name: named.context,
    address: fileAddress(node, "/"),
    params: named,
  };
}

/** Replaces a next step for nodes of another cluster, because its command would repeat `--kubeconfig` and be refused. */
export function withStepForNamedCluster(result: CheckResult, named: NamedCluster): CheckResult {
  if (named.match === "same" || (result.next?.code ?? "none") === "none") return result;
  return { ...result, next: { code: "resolve-finding", finding: namedClusterFinding(named) } };
}
