// Decides which of the CAs and service account keys on the nodes are those of the cluster. Pure.
import {
  type AuthorityFacts,
  type Facts,
  type KeyFacts,
  type KeyPairFacts,
  type SlotFacts,
  type Stored,
  workerFlag,
} from "../../checks/facts.ts";
import { hasMissedRotation } from "../../checks/nodes/missed-rotation.ts";
import type { Address } from "../../model/address.ts";
import type { NodeFile } from "../../model/checks/next-step.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isSignedBy } from "../../pki/verify.ts";

interface Candidate {
  readonly certificate: Certificate;
  readonly from: NodeFile;
  readonly isEmbedded: boolean;
}

/** Returns the CA certificate that signed most of the cluster's certificates, or undefined if none did or two CAs tie. */
export function rightCertificate(copies: readonly AuthorityFacts[], facts: Facts): Candidate | undefined {
  const outdated = new Set(
    copies.filter((one) => hasMissedRotation(facts, one)).map(({ slot }) => slot.node),
  );
  const slots = slotsBelow(copies[0]?.slot.name, facts).filter(({ slot }) => !outdated.has(slot.node));
  const leaves = leavesOf(slots);
  const candidates: readonly Candidate[] = [
    ...copies.flatMap(({ slot, certificate }) =>
      (certificate.state === "present" ? certificate.value.certificates : []).map((one) => ({
        certificate: one,
        from: fileAt(slot.certificate),
        isEmbedded: false,
      })),
    ),
    // Admin kubeconfigs are excluded: administrators merge other clusters into them, and the suggested command extracts the first
    // CA.
    ...slots.flatMap(({ slot, cluster, trusted }) =>
      cluster?.isEmbedded === true && !slot.name.includes("admin")
        ? (trusted ?? []).map((one) => ({
            certificate: one,
            from: fileAt(cluster.object.address),
            isEmbedded: true,
          }))
        : [],
    ),
  ];
  const distinct = candidates.filter(
    ({ certificate }, index) =>
      candidates.findIndex((one) => isSameAuthority(one.certificate, certificate)) === index,
  );
  // If the leaf certificates are damaged too, the CA that the kubeconfigs agree on is the only evidence.
  const [first] = distinct;
  if (leaves.length === 0 && distinct.length === 1 && first?.isEmbedded === true) return first;
  const countSigned = ({ certificate }: Candidate): number =>
    leaves.filter((leaf) => isSignedBy(leaf, certificate)).length;
  const best = strictlyBest(distinct, countSigned);
  const voters = copies.filter(({ slot }) => !outdated.has(slot.node));
  if (best && !isContested(best, distinct, voters, facts)) return best;
  // The front proxy's CA signs one certificate per node, so one damaged file causes a tie. Most control-plane nodes then decide.
  const ofControlPlane = copies.filter(({ slot }) => workerFlag(facts, slot.node).isWorker !== true);
  return distinct.find((one) => {
    const holders = ofControlPlane.filter(
      ({ signing }) => signing !== null && isSameAuthority(signing, one.certificate),
    );
    return countSigned(one) > 0 && holders.length > 1 && holders.length * 2 > ofControlPlane.length;
  });
}

/**
 * Checks whether as many control-plane nodes, and as many workers, use another CA. The number of signed certificates then shows
 * only which node has more intact files.
 */
function isContested(
  best: Candidate,
  all: readonly Candidate[],
  copies: readonly AuthorityFacts[],
  facts: Facts,
): boolean {
  if (all.length === 1 || copies.length === 1) return false;
  const slots = slotsBelow(copies[0]?.slot.name, facts);
  const votes = copies.map(({ slot: { node }, signing }) => {
    const leaves = leavesOf(slots.filter(({ slot }) => slot.node === node));
    const used =
      strictlyBest(all, ({ certificate }) => leaves.filter((leaf) => isSignedBy(leaf, certificate)).length) ??
      all.find(({ certificate }) => signing !== null && isSameAuthority(certificate, signing));
    return { used, isWorker: workerFlag(facts, node).isWorker === true };
  });
  const count = (used: Candidate, isWorker: boolean): number =>
    votes.filter((vote) => vote.used === used && vote.isWorker === isWorker).length;
  return all.some(
    (rival) =>
      rival !== best && [false, true].every((isWorker) => count(rival, isWorker) >= count(best, isWorker)),
  );
}

/** Returns the service account public key that most files agree on, or undefined if two keys tie. */
export function rightTokenKey(copies: readonly KeyPairFacts[]): Uint8Array | undefined {
  const keys = copies
    .flatMap(({ privateKey, publicKeys }) => [
      ...(privateKey.state === "present" ? [privateKey.value.spkiDer] : []),
      ...(publicKeys.state === "present" ? publicKeys.value : []),
    ])
    .filter((key, index, all) => all.findIndex((one) => isSamePublicKey(one, key)) === index);
  const best = strictlyBest(
    keys,
    (key) =>
      copies.filter((copy) => isKeyOf(key, copy.privateKey)).length +
      copies.filter((copy) => trusts(copy, key)).length,
  );
  if (best === undefined) return undefined;
  // A lost file must not decide between two nodes that have different keys.
  const has = (copy: KeyPairFacts, key: Uint8Array): boolean =>
    isKeyOf(key, copy.privateKey) || trusts(copy, key);
  const others = copies.filter((copy) => !has(copy, best));
  const isTied = keys.some(
    (key) => others.filter((copy) => has(copy, key)).length >= copies.length - others.length,
  );
  return isTied ? undefined : best;
}

export function trusts({ publicKeys }: KeyPairFacts, spkiDer: Uint8Array): boolean {
  return publicKeys.state === "present" && publicKeys.value.some((one) => isSamePublicKey(one, spkiDer));
}

/** A CA that was reissued under another name does not verify the certificates of the original. */
export function isSameAuthority(one: Certificate, other: Certificate): boolean {
  return isSamePublicKey(one.spkiDer, other.spkiDer) && equalBytes(one.subjectDer, other.subjectDer);
}

export function slotsBelow(authority: string | undefined, facts: Facts): readonly SlotFacts[] {
  return [...facts.slots.values()].filter(
    ({ slot }) => slot.authority === authority && slot.management !== "copy",
  );
}

export function leavesOf(slots: readonly SlotFacts[]): readonly Certificate[] {
  return slots.flatMap(({ certificate }) => (certificate.state === "present" ? certificate.value.leaf : []));
}

export function fileAt({ node, path }: Address): NodeFile {
  return { node, path };
}

export function isKeyOf(spkiDer: Uint8Array, key: Stored<KeyFacts>): boolean {
  return key.state === "present" && isSamePublicKey(spkiDer, key.value.spkiDer);
}

/** Returns the only item with the highest score, if that is above zero. */
function strictlyBest<T>(items: readonly T[], score: (item: T) => number): T | undefined {
  const [best, second] = items
    .map((item) => ({ item, score: score(item) }))
    .toSorted((a, b) => b.score - a.score);
  return best !== undefined && best.score > (second?.score ?? 0) ? best.item : undefined;
}
