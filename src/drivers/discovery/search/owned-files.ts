// Accounts for the found files on a node whose distribution renews its own certificates, but not these.
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { addressAt } from "../../../core/model/address.ts";
import type { CertificateSlot, NodeInventory } from "../../../core/model/pki/inventory.ts";
import { isInHome } from "../../../core/model/pki/kubeconfig-file.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import { isAuthority } from "../../../core/pki/verify.ts";
import type { DiscoveryContext } from "../context.ts";
import { resolvePath } from "../files/adopt.ts";
import { detectBackups } from "../files/backup-copies.ts";
import { getSlotPath } from "../files/observed-slot.ts";
import { describeLeaves, readLeaves } from "./read-leaves.ts";
import { searchNode } from "./search-node.ts";

/** Returns the certificates that a CA in `known` has signed, including that CA's older certificates, and the rest of the search. */
export async function searchOwnedNode(
  discovery: DiscoveryContext,
  known: readonly CertificateSlot[],
): Promise<Required<Pick<NodeInventory, "certificates" | "search">>> {
  const { view } = discovery;
  const { paths, keys, gaps } = await searchNode(view);
  const used = await describeLeaves(view, known);
  const current = used.flatMap(({ chain }) => chain);
  // A user's kubeconfig may have the CA of a previous cluster in its chain.
  const anchors = used.flatMap(({ path, chain }) => (isInHome(path) ? [] : chain)).filter(isAuthority);
  // The distribution may update an identical copy too. Otherwise that copy is reported once the original has been renewed.
  const isCurrent = ({ der }: Certificate): boolean => current.some((one) => equalBytes(one.der, der));
  const leaves = await readLeaves(
    discovery,
    paths,
    (_, [leaf, ...chain]) => leaf !== undefined && !isCurrent(leaf) && chainsToAnchor(leaf, chain, anchors),
  );
  const listed = known.map(getSlotPath);
  const taken = new Set(await Promise.all(listed.map((path) => resolvePath(view, path))));
  const real = await Promise.all(leaves.map(({ path }) => resolvePath(view, path)));
  const found = leaves.filter((_, index) => !taken.has(real[index] ?? ""));
  const isBackup = detectBackups(found, used);
  const hasSlot = new Set([...listed, ...found.map(({ path }) => path)]);
  return {
    certificates: found.flatMap(({ slot, path }) => (isBackup(path) ? [] : { ...slot, ownerProcedures: [] })),
    search: {
      files: paths.filter((path) => !hasSlot.has(path)).map((path) => addressAt(view, path)),
      keys,
      gaps: gaps.filter(({ path }) => !hasSlot.has(path)),
    },
  };
}
