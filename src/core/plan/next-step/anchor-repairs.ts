// Extends the repair of a rebuilt node's CA to the system's trust store. Pure.
import type { AuthorityFacts, Facts } from "../../checks/facts.ts";
import type { FileRepair, NodeFile } from "../../model/checks/next-step.ts";
import { findStoreOfAnchor } from "../../model/pki/trust-stores.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { fileAt, isSameAuthority, leavesOf } from "../renew/right-keys.ts";

/** Returns the repairs for the trust store's copies of the wrong CA. After `repair`, nothing would relate them to the cluster. */
export function repairAnchors(repair: FileRepair, facts: Facts): readonly FileRepair[] {
  if (repair.code !== "copy" || repair.isPrivate) return [];
  const right = findAuthorityAt(repair.from, facts)?.signing;
  if (!right) return [];
  // p11-kit would also trust a file that is kept as FILE.damaged.
  return listAnchors(repair.file, facts, right).map((file) => ({ ...repair, file, exists: false }));
}

/**
 * Returns the files of the trust store that a node has used as the CA at `file`, except for copies of `right`. Such a CA has signed
 * most of the node's certificates, or is in `file` and has the name of `right`. Any other may be trusted for another purpose.
 */
export function listAnchors(file: NodeFile, facts: Facts, right?: Certificate): readonly NodeFile[] {
  const stored = findAuthorityAt(file, facts);
  const name = stored?.slot.name;
  const leaves = leavesOf(
    [...facts.slots.values()].filter(({ slot }) => slot.node === file.node && slot.authority === name),
  );
  const isStoredNamesake = (ca: Certificate): boolean =>
    stored?.signing != null &&
    isSameAuthority(ca, stored.signing) &&
    equalBytes(ca.subjectDer, (right ?? ca).subjectDer);
  const isWanted = (ca: Certificate): boolean =>
    !(right && isSameAuthority(ca, right)) &&
    (leaves.filter((leaf) => isSignedBy(leaf, ca)).length * 2 > leaves.length || isStoredNamesake(ca));
  return (facts.foundFiles ?? [])
    .filter(({ address }) => address.node === file.node && findStoreOfAnchor(address.path) !== undefined)
    .filter(
      (found) =>
        found.state === "present" &&
        found.isSingle &&
        found.bundles.some(({ certificates }) => certificates.some(isWanted)),
    )
    .map(({ address }) => fileAt(address));
}

function findAuthorityAt({ node, path }: NodeFile, { authorities }: Facts): AuthorityFacts | undefined {
  return [...authorities.values()].find(
    ({ slot }) => slot.node === node && slot.certificate.path === path && slot.key.path !== path,
  );
}
