// Relates the etcd certificates that Kubespray and KubeKey store under the same path on several nodes. Pure.
// Kubespray overwrites a file that differs from the first etcd host's, so a copy that is not renewed later replaces the renewed file.
import type { Address } from "../../model/address.ts";
import { distinct } from "../../model/distinct.ts";
import type { CertificateSlot } from "../../model/pki/inventory.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isSelfIssued, isSignedBy } from "../../pki/verify.ts";
import { hasMatchingKey } from "../certificates/issuer-checks.ts";
import { type Facts, namedAuthority, type SlotFacts } from "../facts.ts";

/** Parses a path such as `/etc/ssl/etcd/ssl/member-NODE.pem`. `prefix` is the part before the node's name. */
export function parseInstallerPath(path: string): { readonly prefix: string; readonly node: string } | null {
  const [, prefix, node] = /^(.*\/(?:member|admin|node)-)([^/]+)\.pem$/.exec(path) ?? [];
  return prefix === undefined || node === undefined ? null : { prefix, node };
}

/**
 * Returns the certificates of a cluster with the installer's files related to each other:
 * - A file that several nodes use, such as the API servers' `node-NODE.pem`, is issued once for all of them.
 * - Each of `filesOfOtherNodes` becomes a copy of the file that its node uses. It is only reported if that node was not read.
 */
export function relateInstallerFiles(facts: Facts): Facts {
  const { filesOfOtherNodes = [] } = facts;
  const used = [...facts.slots.values()].filter(
    ({ slot }) => slot.management === "renew" && parseInstallerPath(certificatePath(slot)) !== null,
  );
  const shared = used.flatMap((one) => asShared(facts, one, used) ?? []);
  const copies = filesOfOtherNodes.flatMap((file) => asCopy(facts, file, used) ?? []);
  if (shared.length + copies.length === 0) return facts;
  const slots = new Map([
    ...facts.slots,
    ...[...shared, ...copies].map((one) => [one.slot.id, one] as const),
  ]);
  const nodes = facts.inventory.nodes.map((node) => ({
    ...node,
    certificates: [
      ...node.certificates.map((slot) => slots.get(slot.id)?.slot ?? slot),
      ...copies.map(({ slot }) => slot).filter((slot) => slot.node === node.node),
    ],
  }));
  return { ...facts, inventory: { ...facts.inventory, nodes }, slots };
}

/**
 * Returns another node's copy of a lost certificate, with its key. The same path alone does not show whose certificate it is: that
 * takes the file's name, the key that the node still has, or the same identity on all other nodes. Of several copies, the one
 * that expires last is returned.
 */
export function findInstallerCopy(facts: Facts, lost: SlotFacts): SlotFacts | undefined {
  const path = certificatePath(lost.slot);
  const owner = parseInstallerPath(path)?.node;
  const ca = namedAuthority(facts, lost.slot)?.signing;
  const copies = ca == null ? [] : listIntactPairs(facts, path, [ca]);
  if (owner !== undefined) return owner === lost.slot.node || canSignFor(facts, lost) ? copies[0] : undefined;
  // kubeasz and guides for cfssl install one pair on all nodes. A renewal gives each node its own key.
  const withSameKey = copies.find(
    ({ certificate }) => certificate.state === "present" && hasMatchingKey(certificate.value.leaf, lost.key),
  );
  return withSameKey ?? (shareIdentity(copies) && canSignFor(facts, lost) ? copies[0] : undefined);
}

/** Checks whether the certificates of several nodes have the same subject and SANs, so that none is specific to its node. */
function shareIdentity(copies: readonly SlotFacts[]): boolean {
  const identities = copies.flatMap(({ certificate }) => {
    if (certificate.state !== "present") return [];
    const { leaf } = certificate.value;
    const parts = [leaf.subjectDer, ...subjectAltNames(leaf).map(({ der }) => der)];
    return Buffer.concat(parts).toString("hex");
  });
  return distinct(copies.map(({ slot }) => slot.node)).length > 1 && distinct(identities).length === 1;
}

/**
 * Returns the pair that replaces a damaged file which no process uses: that of the file's owner, or another node's copy for the owner
 * itself. Only a node with the CA's key may receive one.
 */
export function findInstallerOriginal(facts: Facts, { node, path }: Address): SlotFacts | undefined {
  const owner = parseInstallerPath(path)?.node;
  const cas = [...facts.authorities.values()].flatMap(({ slot, signing, key }) =>
    slot.node === node && signing !== null && hasMatchingKey(signing, key) ? signing : [],
  );
  return listIntactPairs(facts, path, cas).find(({ slot }) => owner === node || owner === slot.node);
}

/** Returns the nodes' pairs at `path` that one of `cas` has signed, the one that expires last first. */
function listIntactPairs(facts: Facts, path: string, cas: readonly Certificate[]): readonly SlotFacts[] {
  return [...facts.slots.values(), ...(facts.filesOfOtherNodes ?? [])]
    .filter(({ slot }) => certificatePath(slot) === path)
    .flatMap((copy) =>
      copy.certificate.state === "present" ? { copy, leaf: copy.certificate.value.leaf } : [],
    )
    .filter(
      ({ copy, leaf }) =>
        !isSelfIssued(leaf) && cas.some((ca) => isSignedBy(leaf, ca)) && hasMatchingKey(leaf, copy.key),
    )
    .toSorted((a, b) => b.leaf.notAfter - a.leaf.notAfter)
    .map(({ copy }) => copy);
}

function asShared(facts: Facts, one: SlotFacts, used: readonly SlotFacts[]): SlotFacts | null {
  const isShared = used.some(
    (other) => other.slot.name === one.slot.name && isSameFile(one, other) && canSignFor(facts, other),
  );
  if (!isShared || !canSignFor(facts, one)) return null;
  return { ...one, slot: { ...one.slot, sharing: "shared", sharedPath: certificatePath(one.slot) } };
}

function asCopy(facts: Facts, file: SlotFacts, used: readonly SlotFacts[]): SlotFacts | null {
  const original = used.find((other) => isSameFile(file, other))?.slot;
  if (original === undefined || facts.slots.has(file.slot.id)) return null;
  // A node can put any CA next to its files, so compare that CA with the original's.
  const own = facts.authorities.get(`${file.slot.node}/${original.authority ?? ""}`);
  const theirs = namedAuthority(facts, original)?.signing;
  if (own?.signing == null || theirs == null || !isSamePublicKey(own.signing.spkiDer, theirs.spkiDer))
    return null;
  const { authority, id } = original;
  const copy: SlotFacts = {
    ...file,
    slot: { ...file.slot, management: "copy", authority, copyOf: [id], isInstallerCopy: true },
  };
  return canSignFor(facts, copy) ? copy : null;
}

/** Checks whether two nodes have a certificate with the same subject under the same path. */
function isSameFile(one: SlotFacts, other: SlotFacts): boolean {
  return (
    one.slot.node !== other.slot.node &&
    certificatePath(one.slot) === certificatePath(other.slot) &&
    one.certificate.state === "present" &&
    other.certificate.state === "present" &&
    equalBytes(one.certificate.value.leaf.subjectDer, other.certificate.value.leaf.subjectDer)
  );
}

/**
 * Checks whether the node has the key of its certificate's CA. Only such a node receives another node's private key,
 * because it could issue that identity itself.
 */
function canSignFor(facts: Facts, { slot }: SlotFacts): boolean {
  const authority = slot.authorityNode === undefined ? namedAuthority(facts, slot) : null;
  return authority?.signing != null && hasMatchingKey(authority.signing, authority.key);
}

function certificatePath({ holder }: CertificateSlot): string {
  return holder.form === "pem" ? holder.certificate.path : "";
}
