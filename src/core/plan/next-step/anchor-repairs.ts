// Extends the repair of a rebuilt node's CA to the system's trust store. Pure.
import type { Facts } from "../../checks/facts.ts";
import type { FileRepair, NodeFile } from "../../model/checks/next-step.ts";
import { findStoreOfAnchor } from "../../model/pki/trust-stores.ts";
import { equalBytes } from "../../pki/der.ts";
import { isSignedBy } from "../../pki/verify.ts";

/**
 * Returns the repairs for the trust store's copies of the wrong CA that `repair` replaces. Afterwards, nothing would relate them
 * to the cluster.
 */
export function repairAnchors(repair: FileRepair, facts: Facts): readonly FileRepair[] {
  if (repair.code !== "copy" || repair.isPrivate) return [];
  // p11-kit would also trust a file that is kept as FILE.damaged. The CA's own repair keeps the content.
  return listAnchors(repair.file, facts).map((file) => ({ ...repair, file, exists: false }));
}

/** Returns the trust store's copies of a CA, unless it has signed none of the node's certificates and so may have another purpose. */
export function listAnchors({ node, path }: NodeFile, facts: Facts): readonly NodeFile[] {
  const authority = [...facts.authorities.values()].find(
    ({ slot }) => slot.node === node && slot.certificate.path === path && slot.key.path !== path,
  );
  const wrong = authority?.signing ?? null;
  if (wrong === null) return [];
  const isInUse = [...facts.slots.values()].some(
    ({ slot, certificate }) =>
      slot.node === node &&
      slot.authority === authority?.slot.name &&
      certificate.state === "present" &&
      isSignedBy(certificate.value.leaf, wrong),
  );
  return (isInUse ? (facts.foundFiles ?? []) : [])
    .filter(({ address }) => address.node === node && findStoreOfAnchor(address.path) !== undefined)
    .filter(
      (file) =>
        file.state === "present" &&
        file.isSingle &&
        file.bundles.some(({ certificates }) => certificates.some(({ der }) => equalBytes(der, wrong.der))),
    )
    .map(({ address }) => ({ node, path: address.path }));
}
