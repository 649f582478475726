// Collects the evidence about nodes for the review of their CSRs. A node's Node object, interfaces and settings are no evidence. Pure.
import type { ClusterNode } from "../../model/cluster/cluster.ts";
import type { NodeIdentity } from "../../model/pki/kubelet-csr.ts";
import { isExpired } from "../../model/pki/validity.ts";
import { extendedKeyUsages, subjectAltNames } from "../../pki/extensions.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { kubeletServerName } from "../certificates/kubelet-serving.ts";
import type { Facts } from "../facts.ts";

type ListedNode = Pick<ClusterNode, "name" | "address" | "roles">;

/**
 * Confirms each node's name and address in the cluster file, and the names in its valid serving certificate from the cluster CA.
 * @param listed absent without a cluster file. The only node is then the machine whose admin kubeconfig approves the CSRs.
 */
export function collectIdentities(
  facts: Facts,
  listed?: readonly ListedNode[],
): ReadonlyMap<string, NodeIdentity> {
  const { nodes: read } = facts.inventory;
  const nodes =
    listed ?? read.map(({ node }): ListedNode => ({ name: node, address: null, roles: ["control-plane"] }));
  // The role alone is not enough, because it is the default.
  const withApiServer = new Set(
    read.flatMap(({ node, consumers }) =>
      consumers.some(({ name }) => name === "kube-apiserver") ? node : [],
    ),
  );
  const servers = nodes.flatMap(({ name, roles }) => (roles.includes("control-plane") ? name : []));
  return new Map(
    nodes.map(({ name, address }) => {
      const issued = findIssuedServing(facts, name, servers);
      const certified = issued === null || isExpired(issued, facts.at) ? [] : issued.names;
      const confirmedNames = [name, ...(address === null ? [] : [address]), ...certified];
      return [name, { confirmedNames, isControlPlane: servers.includes(name) && withApiServer.has(name) }];
    }),
  );
}

/**
 * Returns a kubelet's serving certificate if the cluster CA has issued it to that node. A compromised node can replace its own
 * copy of the CA, so all of the `servers` that have one must trust the issuer.
 */
export function findIssuedServing(
  { slots, authorities }: Facts,
  node: string,
  servers: readonly string[],
): { readonly names: readonly string[]; readonly notAfter: number } | null {
  const stored = slots.get(`${node}/${kubeletServerName}`)?.certificate;
  if (stored?.state !== "present") return null;
  const { leaf } = stored.value;
  const bundles = servers
    .map((name) => authorities.get(`${name}/ca`)?.certificate)
    .flatMap((ca) => (ca?.state === "present" ? [ca.value.certificates] : []));
  const isIssued =
    commonName(parseName(leaf.subjectDer)) === `system:node:${node}` &&
    bundles.length > 0 &&
    bundles.every((bundle) => bundle.some((ca) => isSignedBy(leaf, ca))) &&
    extendedKeyUsages(leaf)?.usages.includes("serverAuth") === true;
  if (!isIssued) return null;
  const names = subjectAltNames(leaf).flatMap(({ kind, value }) =>
    kind === "dns" || kind === "ip" ? value : [],
  );
  return { names, notAfter: leaf.notAfter };
}
