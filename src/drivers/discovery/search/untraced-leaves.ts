// Selects the found files with a leaf certificate of the cluster that no known program uses. They are renewed only if the
// operator specifies them. Kubernetes cannot revoke a client certificate, so one may have been left to expire on purpose.
import { posix } from "node:path";
import { isWrittenByCalico } from "../../../core/checks/certificates/found-certificates.ts";
import { chainsToAnchor, hasMatchingKey } from "../../../core/checks/certificates/issuer-checks.ts";
import { readKeyAt } from "../../../core/checks/observe.ts";
import { addressAt, formatAddress } from "../../../core/model/address.ts";
import type { CertificateSlot, NodeInventory } from "../../../core/model/pki/inventory.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import { isAuthority } from "../../../core/pki/verify.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { Discovery } from "../context.ts";
import {
  adoptSlot,
  type AdoptionContext,
  hasOriginal,
  isSelfSigned,
  resolveHolderLocation,
} from "../files/adopt.ts";
import { detectBackups, isOfOtherNode } from "../files/backup-copies.ts";
import { hasClusterIssuer } from "../files/cluster-clients.ts";
import { getSlotPath } from "../files/observed-slot.ts";
import { listUsualKeyPaths } from "../files/pem-copies.ts";
import { usesKeyOfOther } from "../files/stored-credentials.ts";
import { describeFilesOfOtherNodes, findMember, installerOrigin } from "./installer-files.ts";
import { describeLeaves, type LeafWithSlot, readLeaves } from "./read-leaves.ts";

export interface LeafContext extends AdoptionContext {
  readonly isControlPlane: boolean;
  /** The certificates in the files of `authorities`. */
  readonly anchors: readonly Certificate[];
}

interface FoundLeaves extends Pick<NodeInventory, "certificates" | "filesOfOtherNodes"> {
  readonly isBackup: (path: string) => boolean;
}

/**
 * Returns `slots` with `isUntraced` set on the leaf certificates in `paths` that no known program uses, and appends any that were
 * not in `slots`. The certificates of other nodes are returned separately.
 */
export async function withUntracedLeaves(
  discovery: Discovery,
  context: LeafContext,
  { slots, paths }: { readonly slots: readonly CertificateSlot[]; readonly paths: readonly string[] },
): Promise<FoundLeaves> {
  const { view } = discovery;
  const isTraced = await Promise.all(slots.map((slot) => hasKnownUse(view, slot, slots)));
  const traced = slots.filter((_, index) => isTraced[index]);
  const listed = new Set(paths);
  const known = new Set([
    ...traced.flatMap((slot) => [getSlotPath(slot), slot.namedBy?.file.path]),
    ...context.authorities.map(({ certificate }) => certificate.path),
  ]);
  const untraced = paths.filter((path) => !known.has(path) && !isWrittenByCalico(path));
  const isInstallerCopy = (path: string): boolean =>
    isOfOtherNode(path, view.node, listed) &&
    traced.some((slot) => posix.dirname(getSlotPath(slot)) === posix.dirname(path));
  const others = await describeFilesOfOtherNodes(discovery, untraced.filter(isInstallerCopy));
  const own = untraced.filter((path) => !isInstallerCopy(path));
  const leaves = await readClusterLeaves(discovery, context, { traced, paths: own });
  if (leaves.length === 0) return { certificates: slots, ...others, isBackup: () => false };
  const taken = new Set(await Promise.all(traced.map(({ holder }) => resolveHolderLocation(view, holder))));
  const result = new Map(slots.map((slot) => [slot.id, slot]));
  const found: LeafWithSlot[] = [];
  // A file can have several names through symbolic links. Prefer the name that already has a slot.
  for (const one of leaves.toSorted(
    (a, b) => Number(result.has(b.slot.id)) - Number(result.has(a.slot.id)),
  )) {
    const location = await resolveHolderLocation(view, one.slot.holder);
    if (!taken.has(location) && !traced.some(({ id }) => id === one.slot.id)) found.push(one);
    taken.add(location);
  }
  const isBackup = detectBackups(found, await describeLeaves(view, traced));
  for (const one of found.filter(({ path }) => !isBackup(path))) {
    const slot = await assignRole(context, one, traced);
    const before = result.get(slot.id);
    result.set(slot.id, before?.management === "copy" ? { ...before, isUntraced: true } : slot);
  }
  return { certificates: [...result.values()], ...others, isBackup };
}

/** Reads the leaf certificates that belong to the cluster. */
async function readClusterLeaves(
  discovery: Discovery,
  { anchors, isControlPlane }: LeafContext,
  { traced, paths }: { readonly traced: readonly CertificateSlot[]; readonly paths: readonly string[] },
): Promise<readonly LeafWithSlot[]> {
  const belongs = (path: string, [leaf, ...chain]: readonly Certificate[]): boolean => {
    if (leaf === undefined || isAuthority(leaf)) return false;
    if (chainsToAnchor(leaf, chain, anchors)) return true;
    if (anchors.some(({ subjectDer }) => equalBytes(subjectDer, leaf.issuerDer)))
      return findMember(path, traced) !== undefined;
    // A worker has no copy of most CAs.
    return !isControlPlane && hasClusterIssuer(leaf) && !isSelfSigned(leaf);
  };
  return readLeaves(discovery, paths, belongs);
}

async function assignRole(
  context: LeafContext,
  { slot, path, chain }: LeafWithSlot,
  traced: readonly CertificateSlot[],
): Promise<CertificateSlot> {
  const { view } = context;
  const { holder } = slot;
  if (holder.form === "pem" && (holder.key === null || (await usesKeyOfOther(view, slot, traced)))) {
    const foundKey = (await hasUnusableKey(view, path, chain)) ? "unusable" : "none";
    return { ...slot, holder: { ...holder, key: null }, foundKey };
  }
  const adopted = await adoptSlot(context, slot);
  // Its key is that of a CA.
  if (adopted === slot) return slot;
  return findMember(path, traced) ? { ...adopted, origin: installerOrigin } : { ...slot, isUntraced: true };
}

/** Checks whether the key file with the conventional name is damaged or belongs to another certificate. */
async function hasUnusableKey(
  view: NodeView,
  path: string,
  [leaf]: readonly Certificate[],
): Promise<boolean> {
  const keys = await Promise.all(
    listUsualKeyPaths(path).map(async (name) => {
      const address = addressAt(view, name);
      return readKeyAt(address, new Map([[formatAddress(address), await view.read(name)]]));
    }),
  );
  if (leaf === undefined || keys.some((key) => hasMatchingKey(leaf, key))) return false;
  return keys.some((key) => key.state === "present" || (key.state === "broken" && key.fault !== "encrypted"));
}

async function hasKnownUse(
  view: NodeView,
  slot: CertificateSlot,
  slots: readonly CertificateSlot[],
): Promise<boolean> {
  if (slot.management === "copy") return hasOriginal(view, slot, slots);
  if (slot.management !== "observe" || !slot.optional || slot.isSignerUnknown) return true;
  const { kind, source } = slot.origin;
  const isScanned =
    kind === "scan" || (kind === "kubeconfig" && slot.name.startsWith(source?.slice(1) ?? "/"));
  return !isScanned;
}
