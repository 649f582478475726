// Finds the leaf certificates in the cluster's certificate directories that no known program uses. They are renewed only if the
// operator specifies them. Kubernetes cannot revoke a client certificate, so one may have been left to expire on purpose.
import { posix } from "node:path";
import { parseInstallerPath } from "../../../core/checks/nodes/etcd-installer-files.ts";
import { hasInvalidUtf8 } from "../../../core/model/file-name-encoding.ts";
import type { CertificateSlot, NodeInventory } from "../../../core/model/pki/inventory.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { commonName, parseName } from "../../../core/pki/names.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type Discovery, type DiscoveryContext, expandPathTemplate } from "../context.ts";
import { pathsOfOthers } from "../processes/other-processes.ts";
import {
  adoptSlot,
  type AdoptionContext,
  hasOriginal,
  resolveHolderLocation,
  resolvePath,
  readCertificates,
} from "./adopt.ts";
import { isBackupCopy, isBackupName, isOfOtherNode, type StoredLeaf } from "./backup-copies.ts";
import { hasClusterIssuer } from "./cluster-clients.ts";
import { listDirectoryOrEmpty } from "./list-directory-or-empty.ts";
import { slotsInFile, usesKeyOfOther } from "./stored-credentials.ts";

/** The directories that are searched recursively for leaf certificates that no known program uses. */
export const certificateTrees: readonly string[] = ["/etc/kubernetes", "/etc/etcd", "/etc/ssl/etcd"];

/** The limits of the search. Keep in sync with docs/reference/discovery.md. */
const limits = { levels: 4, entries: 512 };

/**
 * Matches directories that are not searched: the kubelet's has old certificates, home directories have those of other clusters,
 * and the rest belongs to the system.
 */
const unsearched =
  /^\/(?:root|home|etc\/ssl\/certs|etc\/pki\/tls\/certs)(?:\/|$)|\/kubelet\/pki$|^\/(?:etc)?$/;
const installerOrigin = { kind: "default" } as const;
const credentialName = /\.(?:crt|cer|cert|pem|conf|config|ya?ml)$|kubeconfig|^[^.]+$/;
const fileName = /\.(?:crt|cer|cert|pem|key|pub|csr|srl|conf|cnf|ya?ml|json|env|sh)$/;

/**
 * Searches the certificate directories for leaf certificates that no known program uses. Returns `slots` with `isUntraced` set on
 * those certificates, and appends any that were not in `slots`. The certificates of other nodes are returned separately.
 */
export async function withUntracedLeaves(
  discovery: Discovery,
  context: AdoptionContext & { readonly isControlPlane: boolean },
  slots: readonly CertificateSlot[],
): Promise<Pick<NodeInventory, "certificates" | "filesOfOtherNodes">> {
  const { view } = discovery;
  const isTraced = await Promise.all(slots.map((slot) => hasKnownUse(view, slot, slots)));
  const traced = slots.filter((_, index) => isTraced[index]);
  const stored = await listCandidates(discovery, [
    ...traced.flatMap((slot) => (slot.management === "renew" ? fileOf(slot) : [])),
    ...context.authorities.map(({ certificate }) => certificate.path),
  ]);
  const paths = [...new Set([...stored, ...(await pathsOfOthers(view))])];
  const listed = new Set(paths);
  // Skip the profile's kubeconfigs, whose consumers are known. If one has no slot, its component does not run on this node.
  const declared = discovery.profile.kubeconfigs.map(({ path }) => expandPathTemplate(discovery, path));
  const tracedFiles = new Set([...traced.map(fileOf), ...declared]);
  const untraced = paths.filter((path) => !tracedFiles.has(path));
  const ofOtherNodes = untraced.filter((path) => isOfOtherNode(path, view.node, listed));
  const others = await describeFilesOfOtherNodes(discovery, ofOtherNodes);
  const own = untraced.filter((path) => !ofOtherNodes.includes(path));
  const inFiles = (await Promise.all(own.map((path) => slotsInFile(discovery, path)))).flat();
  if (inFiles.length === 0) return { certificates: slots, ...others };
  const [found, used] = [await describe(view, inFiles), await describe(view, traced)];
  const taken = new Set(await Promise.all(traced.map(({ holder }) => resolveHolderLocation(view, holder))));
  const result = new Map(slots.map((slot) => [slot.id, slot]));
  // A file can have several names through symbolic links. Prefer the name that already has a slot.
  const ordered = found.toSorted((a, b) => Number(result.has(b.slot.id)) - Number(result.has(a.slot.id)));
  for (const one of ordered) {
    const { slot, leaf } = one;
    const location = await resolveHolderLocation(view, slot.holder);
    if (taken.has(location) || traced.some(({ id }) => id === slot.id)) continue;
    if (isBackupCopy(one, { found, used }) || (await usesKeyOfOther(view, slot, traced))) continue;
    if (slot.holder.form === "pem" && slot.holder.key === null) continue;
    const adopted = await adoptSlot(context, slot);
    const { isAdopted, isSignerUnknown } = adopted;
    // A worker has no copy of most CAs.
    const isOfCluster = isAdopted ?? (isSignerUnknown && !context.isControlPlane && hasClusterIssuer(leaf));
    if (isOfCluster !== true) continue;
    taken.add(location);
    const known = result.get(slot.id);
    if (isAdopted === true && isIssuedWithMember(fileOf(slot), view.node, tracedFiles))
      result.set(slot.id, { ...adopted, origin: installerOrigin });
    else result.set(slot.id, { ...(known?.management === "copy" ? known : slot), isUntraced: true });
  }
  return { certificates: [...result.values()], ...others };
}

/**
 * Checks whether a file is the `admin-NODE.pem` or `node-NODE.pem` next to the certificate that this node's etcd uses. The
 * installer's next run uses these files, so they were not left to expire on purpose.
 */
function isIssuedWithMember(path: string, node: string, tracedFiles: ReadonlySet<string>): boolean {
  return (
    parseInstallerPath(path)?.node === node && tracedFiles.has(`${posix.dirname(path)}/member-${node}.pem`)
  );
}

/** Omits symbolic links, which Kubespray creates on a node that has only its own files. */
async function describeFilesOfOtherNodes(
  discovery: Discovery,
  paths: readonly string[],
): Promise<Pick<NodeInventory, "filesOfOtherNodes">> {
  const described = await Promise.all(
    paths
      .filter((path) => !path.endsWith("-key.pem"))
      .map(async (path) =>
        (await resolvePath(discovery.view, path)) === path ? slotsInFile(discovery, path) : [],
      ),
  );
  const filesOfOtherNodes = described
    .flat()
    .filter(({ holder }) => holder.form === "pem" && holder.key !== null)
    .map((slot) => ({ ...slot, origin: installerOrigin }));
  return filesOfOtherNodes.length === 0 ? {} : { filesOfOtherNodes };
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

function fileOf({ holder }: CertificateSlot): string {
  return holder.form === "pem" ? holder.certificate.path : holder.file.path;
}

type LeafWithSlot = StoredLeaf & { readonly slot: CertificateSlot; readonly leaf: Certificate };

async function describe(view: NodeView, slots: readonly CertificateSlot[]): Promise<readonly LeafWithSlot[]> {
  const chains = await Promise.all(slots.map(({ holder }) => readCertificates(view, holder)));
  return slots.flatMap((slot, index) => {
    const [leaf] = chains[index] ?? [];
    if (leaf === undefined) return [];
    return { slot, leaf, path: fileOf(slot), commonName: commonName(parseName(leaf.subjectDer)) ?? "" };
  });
}

/** Returns the paths that may hold a certificate, in the trees and next to the known files. Each level is listed in parallel. */
async function listCandidates(
  { view, params }: DiscoveryContext,
  known: readonly string[],
): Promise<readonly string[]> {
  const entriesOf = async (directory: string): Promise<readonly string[]> =>
    (await listDirectoryOrEmpty(view, directory))
      .filter((name) => !isBackupName(name) && !hasInvalidUtf8(name) && name !== "manifests")
      .map((name) => `${directory}/${name}`);
  const listAll = async (directories: readonly string[]): Promise<readonly string[]> =>
    (await Promise.all(directories.map(entriesOf))).flat().slice(0, limits.entries);
  const nextToKnown = [...new Set(known.map((path) => posix.dirname(path)))];
  const paths = new Set(await listAll(nextToKnown.filter((directory) => !unsearched.test(directory))));
  let directories = [...new Set([...certificateTrees, params["kubernetesDir"] ?? []].flat())];
  for (let level = 0; level < limits.levels && directories.length > 0; level++) {
    const entries = await listAll(directories);
    for (const path of entries) paths.add(path);
    directories = entries.filter((path) => !fileName.test(path));
  }
  const parents = new Set([...paths].map((path) => posix.dirname(path)));
  return [...paths].filter((path) => !parents.has(path) && credentialName.test(posix.basename(path)));
}
