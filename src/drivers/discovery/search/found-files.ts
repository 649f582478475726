// Accounts for the files that the search finds on a node and that have no role yet (ADR 0047).
import { posix } from "node:path";
import { addressAt } from "../../../core/model/address.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { hasInvalidUtf8 } from "../../../core/model/file-name-encoding.ts";
import type { CertificateSlot, NodeInventory } from "../../../core/model/pki/inventory.ts";
import { findStoreOfAnchor } from "../../../core/model/pki/trust-stores.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import { type Discovery, expandPathTemplate } from "../context.ts";
import { resolvePath } from "../files/adopt.ts";
import { hasClusterIssuer } from "../files/cluster-clients.ts";
import { readCertificateFile } from "../files/find-issuer.ts";
import { getSlotPath } from "../files/observed-slot.ts";
import { noteName } from "../files/patterns.ts";
import { selectIncompleteKubeconfigs } from "./incomplete-kubeconfigs.ts";
import { withMemberAuthority } from "./installer-files.ts";
import { searchNode } from "./search-node.ts";
import { type LeafContext, withUntracedLeaves } from "./untraced-leaves.ts";

/**
 * Searches the node, and adds the cluster's leaf certificates to `slots`. The other files are evaluated later, because a worker's
 * copy of a CA is recognized only together with the control plane. `named` are the files that processes refer to.
 * `userFiles` count as found wherever they are.
 */
export async function withFoundFiles(
  discovery: Discovery,
  known: Omit<LeafContext, "anchors"> & {
    readonly named: readonly string[];
    readonly userFiles: readonly string[];
  },
  slots: readonly CertificateSlot[],
): Promise<Pick<NodeInventory, "certificates" | "filesOfOtherNodes" | "search">> {
  const { view, profile, notes } = discovery;
  const authorities = known.authorities.map(({ certificate }) => certificate.path);
  const anchors = (await Promise.all(authorities.map((path) => readCertificateFile(view, path)))).flat();
  const context = { ...known, anchors };
  const renewed = slots.filter(({ management }) => management === "renew").map(getSlotPath);
  const { paths, keys, gaps } = await searchNode(view, [...renewed, ...authorities, ...context.named]);
  const ignored = new Set([
    // If a kubeconfig of the profile has no slot, its component does not run on this node.
    ...profile.kubeconfigs.map(({ path }) => expandPathTemplate(discovery, path)),
    // The validity of a certificate that only verifies tokens is irrelevant.
    ...context.tokenKeys,
    ...notes.flatMap(({ code, address }) =>
      code === "kubeconfig-broken" || code === "found-kubeconfig-broken" ? address.path : [],
    ),
  ]);
  const candidates = distinct([...paths, ...known.userFiles]).filter((path) => !ignored.has(path));
  const { isBackup, ...leaves } = await withUntracedLeaves(discovery, context, { slots, paths: candidates });
  const taken = [...leaves.certificates, ...(leaves.filesOfOtherNodes ?? [])].flatMap((slot) => [
    getSlotPath(slot),
    ...(slot.namedBy ? [slot.namedBy.file.path] : []),
  ]);
  const resolve = (all: readonly string[]) => Promise.all(all.map((path) => resolvePath(view, path)));
  const hasRole = new Set(await resolve([...taken, ...authorities]));
  const real = await resolve(candidates);
  const others = candidates.filter((path, index) => {
    const target = real[index] ?? path;
    return !hasRole.has(target) && !isBackup(path) && (target === path || !candidates.includes(target));
  });
  const bundles = await listGeneratedBundles(context, others);
  const directories = new Set([...renewed, ...authorities].map((path) => posix.dirname(path)));
  const misnamed = gaps.flatMap(({ path }) =>
    hasInvalidUtf8(path) && directories.has(posix.dirname(path)) ? path : [],
  );
  for (const path of misnamed) noteName(discovery, path);
  const reported = new Set([
    ...misnamed,
    ...taken,
    ...authorities,
    ...notes.map(({ address }) => address.path),
  ]);
  const incompleteKubeconfigs = await selectIncompleteKubeconfigs(
    view,
    others,
    (path) => directories.has(posix.dirname(path)) && !reported.has(path),
  );
  return {
    ...leaves,
    certificates: await withMemberAuthority(context, leaves.certificates),
    search: {
      files: [...others, ...bundles].map((path) => addressAt(view, path)),
      keys,
      ...(incompleteKubeconfigs.length > 0 && { incompleteKubeconfigs }),
      gaps: gaps.filter(({ path }) => !reported.has(path) && !reported.has(posix.dirname(path))),
    },
  };
}

/** Returns the system's CA bundles that may contain a CA of the cluster. They are too large to read on every node. */
async function listGeneratedBundles(
  { view, anchors }: LeafContext,
  paths: readonly string[],
): Promise<readonly string[]> {
  const bundles = paths.map(async (path) => {
    const store = findStoreOfAnchor(path);
    if (store === undefined) return [];
    const mayBeOfCluster = (await readCertificateFile(view, path)).some(
      (one) =>
        hasClusterIssuer(one) || anchors.some(({ subjectDer }) => equalBytes(subjectDer, one.subjectDer)),
    );
    return mayBeOfCluster ? [store.bundle] : [];
  });
  return distinct((await Promise.all(bundles)).flat());
}
