// Finds CAs and service account keys that differ between the nodes of a cluster. Pure.
import type { NodeName } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { authorityIdentity, sha256Hex } from "../../pki/fingerprints.ts";
import type { AuthorityFacts, Facts, KeyPairFacts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { hasMissedRotation } from "./missed-rotation.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** `others`: nodes that agree with one another, and not with this one. */
    "authority-differs-between-nodes": { readonly path: string; readonly others: readonly NodeName[] };
  }
}

/**
 * Reports the nodes whose CA or service account keys differ from those of most other nodes. Returns an empty list if only
 * one node was read.
 */
export function nodeDifferences(facts: Facts): readonly AnyFinding[] {
  const { authorities, keyPairs, inventory } = facts;
  const votes = (holder: AuthorityFacts): boolean => !hasMissedRotation(facts, holder);
  if (inventory.nodes.length < 2) return [];
  return [
    ...findOutliers([...authorities.values()].flatMap(authorityKeys), votes).map(
      ({ holder: { slot }, others }) => {
        const report = createFindingFactory(slot, slot.certificate);
        return report("authority-differs-between-nodes", "critical", { path: slot.certificate.path, others });
      },
    ),
    ...findOutliers(keyPairs.flatMap(pairKeys)).map(({ holder: { slot } }) => {
      const { path } = slot.publicKey;
      return createFindingFactory(slot, slot.publicKey)("service-account-pair-differs", "critical", { path });
    }),
  ];
}

/**
 * The keys of one CA or key pair on one node. A key is identified by its SubjectPublicKeyInfo hash, a CA by its key and subject.
 */
interface Keys<T> {
  readonly holder: T;
  readonly node: NodeName;
  readonly name: string;
  /** The signing key if it is present, otherwise the first key in the file. */
  readonly signs: string;
  /** All trusted keys. A bundle holds both the old and the new one during a rotation. */
  readonly trusts: readonly string[];
}

function authorityKeys(holder: AuthorityFacts): readonly Keys<AuthorityFacts>[] {
  const { certificate, signing, slot } = holder;
  if (certificate.state !== "present" || signing === null) return [];
  const trusts = certificate.value.certificates.map(authorityIdentity);
  return [{ holder, node: slot.node, name: slot.name, signs: authorityIdentity(signing), trusts }];
}

function pairKeys(holder: KeyPairFacts): readonly Keys<KeyPairFacts>[] {
  const { privateKey, publicKeys, slot } = holder;
  const trusts = publicKeys.state === "present" ? publicKeys.value.map(sha256Hex) : [];
  const signs = privateKey.state === "present" ? sha256Hex(privateKey.value.spkiDer) : trusts[0];
  if (signs === undefined || trusts.length === 0) return [];
  return [{ holder, node: slot.node, name: slot.name, signs, trusts }];
}

interface Outlier<T> {
  readonly holder: T;
  /** The nodes that agree with each other but not with this one. */
  readonly others: readonly NodeName[];
}

/**
 * Returns, for each name, the holders that do not trust the majority's signing key or whose own key the majority does not trust.
 */
function findOutliers<T>(
  all: readonly Keys<T>[],
  votes: (holder: T) => boolean = () => true,
): readonly Outlier<T>[] {
  return [...new Set(all.map(({ name }) => name))].flatMap((name) => {
    const same = all.filter((each) => each.name === name);
    const voters = same.filter(({ holder }) => votes(holder));
    const [common] = [...new Set(same.map(({ signs }) => signs))].toSorted(
      (a, b) => countOf(voters, b) - countOf(voters, a),
    );
    const agreed = same.filter(({ signs }) => signs === common);
    const others = agreed.map(({ node }) => node);
    const trustedByAll =
      agreed[0]?.trusts.filter((key) => agreed.every(({ trusts }) => trusts.includes(key))) ?? [];
    const isOutlier = ({ signs, trusts }: Keys<T>): boolean =>
      !trusts.includes(common ?? "") || !trustedByAll.includes(signs);
    return same.filter(isOutlier).map(({ holder }) => ({ holder, others }));
  });
}

function countOf(all: readonly Keys<unknown>[], signs: string): number {
  return all.filter((each) => each.signs === signs).length;
}
