// Determines which cluster the entry of a kubeconfig belongs to. Pure.
import { tryParseEndpoint } from "../../formats/hosts.ts";
import { distinctBy } from "../../model/distinct.ts";
import { memoize } from "../../model/memoize.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import { isInHome } from "../../model/pki/kubeconfig-file.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isAuthority } from "../../pki/verify.ts";
import { chainsToAnchor } from "../certificates/issuer-checks.ts";
import { findOriginalSlot } from "../certificates/originals.ts";
import type { Facts, KubeconfigEntry, SlotFacts } from "../facts.ts";

/** `previous`: the entry has this cluster's server, but another CA and certificate. `unknown`: the cluster's CA was not read. */
export type Relation = "own" | "previous" | "other" | "unknown";

export function relateToCluster(facts: Facts, entry: KubeconfigEntry): Relation {
  const stored = facts.slots.get(entry.slot ?? "");
  if (stored && (isIssued(stored.slot) || stored.slot.isUntraced || findOriginalSlot(facts, stored)))
    return "own";
  const anchors = listClusterCas(facts);
  if (anchors.length === 0 || entry.name === null) return "unknown";
  const trusted = listTrustedCas(entry);
  if (trusted.some((one) => anchors.some(({ spkiDer }) => isSamePublicKey(spkiDer, one.spkiDer))))
    return "own";
  if (stored && isSignedByCluster(facts, stored)) return "own";
  if (!hasOwnServer(facts, entry)) return "other";
  return trusted.length > 0 && stored?.certificate.state === "present" ? "previous" : "own";
}

/** Returns the CAs with which the entry verifies the server. Empty if it has none, or if their file was not read. */
export function listTrustedCas({ trusted, cluster }: KubeconfigEntry): readonly Certificate[] {
  return trusted ?? cluster?.named?.certificates ?? [];
}

export function isSignedByCluster(facts: Facts, { certificate }: SlotFacts): boolean {
  if (certificate.state !== "present") return false;
  const { leaf, certificates } = certificate.value;
  return chainsToAnchor(
    leaf,
    certificates.filter((one) => one !== leaf),
    listClusterCas(facts),
  );
}

/**
 * Returns the certificates of the cluster CA. A read-only distribution does not name its CAs, so all of them count, except those
 * in users' kubeconfigs: k3s appends the CA to a client certificate.
 */
export const listClusterCas = memoize(({ authorities, slots, inventory }: Facts): readonly Certificate[] => {
  const files = inventory.nodes.some(({ owner }) => owner !== undefined)
    ? [...authorities.values(), ...slots.values()].filter(({ slot }) => !isInHome(slot.name))
    : [...authorities.values()].filter(({ slot }) => slot.name === "ca");
  const all = files.flatMap(({ certificate }) =>
    certificate.state === "present" ? certificate.value.certificates : [],
  );
  return distinctBy(all.filter(isAuthority), ({ der }) => Buffer.from(der).toString("latin1"));
});

/** Compares the ports too, because kind and tunnels put other clusters on the same host. */
export function hasOwnServer(facts: Facts, { cluster }: KubeconfigEntry): boolean {
  const server = tryParseEndpoint(cluster?.server ?? "");
  return listServers(facts).some(({ host, port }) => host === server?.host && port === server.port);
}

/** Returns the servers in the cluster's own kubeconfigs. */
export const listServers = memoize(({ slots }: Facts) =>
  [...slots.values()].flatMap(({ slot, cluster }) =>
    (isIssued(slot) && slot.isAdopted !== true) || slot.isOwnerAdmin
      ? (tryParseEndpoint(cluster?.server ?? "") ?? [])
      : [],
  ),
);
