// Discovers nodes whose certificates another tool manages. Identifies the distribution and lists its certificates as read-only.
import { readCachedCertificate } from "../../../core/formats/cached-secret.ts";
import type { CertificateSlot, DiscoveryNote, NodeInventory } from "../../../core/model/pki/inventory.ts";
import type { OwnedProfile, BuiltinOwned } from "../../../core/profile/owned.ts";
import { ownerOf } from "../../../core/profile/owned.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { DiscoveryContext } from "../context.ts";
import { discoverAllProcesses } from "../processes/all-processes.ts";
import { readStaticPodsIn } from "../processes/static-pods.ts";
import { findIdentifyingFile } from "../recognize.ts";
import { searchOwnedNode } from "../search/owned-files.ts";
import { isBackupName } from "./backup-copies.ts";
import { readKubeconfigUserSlots } from "./kubeconfigs.ts";
import { namedSlots } from "./named-slots.ts";
import { getSlotPath, observedSlot } from "./observed-slot.ts";
import { homeCopies, type AdminKubeconfig, copyAgain } from "./owned-copies.ts";
import { withManualSigning } from "./owned-signing.ts";
import { expandPattern } from "./patterns.ts";

export interface FoundOwner extends BuiltinOwned {
  /** The file by which the distribution was recognized. */
  readonly path: string;
}

/** Detects which of the candidate Kubernetes distributions manages the node's certificates. Returns the first match, or null. */
export async function findOwner(
  view: NodeView,
  candidates: readonly BuiltinOwned[],
): Promise<FoundOwner | null> {
  for (const owned of candidates) {
    const path = await findIdentifyingFile(view, owned.profile.recognise);
    if (path !== null) return { ...owned, profile: (await forNode(view, owned.profile)).profile, path };
  }
  return null;
}

/**
 * Discovers the certificates on a node whose distribution renews them itself. Includes the files that match the profile's patterns
 * and the files that a process refers to.
 */
export async function discoverOwned(view: NodeView, baseProfile: OwnedProfile): Promise<NodeInventory> {
  const { profile, isAgent } = await forNode(view, baseProfile);
  const notes: DiscoveryNote[] = [];
  const discovery = { view, params: {}, profile, notes };
  const seen = await listCandidatePaths(discovery);
  const { pods, notes: unread } = await readStaticPodsIn(view, profile.manifests ?? []);
  notes.push(...unread);
  const processes = await discoverAllProcesses(view, {
    pods,
    kubelet: null,
    argumentDirectories: profile.arguments ?? [],
  });
  const taken = new Set(seen.map(getSlotPath));
  const slots = [...seen, ...(await namedSlots(discovery, processes, taken))];
  const admin = locateAdminKubeconfig(profile, isAgent);
  const copies = await homeCopies(discovery, slots, admin);
  slots.push(...copies.filter((copy) => !slots.some(({ id }) => id === copy.id)));
  const { certificates, search } = await searchOwnedNode(discovery, slots);
  slots.push(...certificates);
  return {
    node: view.node,
    ...(isAgent ? { isWorker: true } : {}),
    authorities: [],
    certificates: await withManualSigning(
      discovery,
      slots.map((slot) => withException(markAdmin(slot, admin), profile, isAgent)),
    ),
    keyPairs: [],
    consumers: [],
    notes,
    processes,
    search,
    owner: ownerOf(profile),
  };
}

async function forNode(
  view: NodeView,
  baseProfile: OwnedProfile,
): Promise<{ readonly profile: OwnedProfile; readonly isAgent: boolean }> {
  const profile = await withEmbeddedEtcd(view, await withDataDirectory(view, baseProfile));
  const { agents } = profile;
  if (agents === undefined) return { profile, isAgent: false };
  const { owner, formerServer } = agents;
  if ((await findIdentifyingFile(view, agents.recognise)) !== null)
    return { profile: { ...profile, owner }, isAgent: true };
  if (formerServer === undefined || (await findIdentifyingFile(view, formerServer.recognise)) === null)
    return { profile, isAgent: false };
  const leftover = formerServer.directory;
  const certificateFiles = profile.certificateFiles.filter((pattern) => !pattern.startsWith(`${leftover}/`));
  return { profile: { ...profile, certificateFiles, owner: { ...owner, leftover } }, isAgent: true };
}

/** Adds the procedures for embedded etcd if the node is a member. */
async function withEmbeddedEtcd(view: NodeView, profile: OwnedProfile): Promise<OwnedProfile> {
  const { embeddedEtcd, owner } = profile;
  if (embeddedEtcd === undefined || (await findIdentifyingFile(view, embeddedEtcd.recognise)) === null)
    return profile;
  const procedures = [...owner.procedures, ...embeddedEtcd.procedures];
  return { ...profile, embeddedEtcd: undefined, owner: { ...owner, procedures } };
}

/** Only servers write the admin kubeconfig, unless the profile has procedures for that file. */
function locateAdminKubeconfig(
  { kubeconfig, exceptions = [] }: OwnedProfile,
  isAgent: boolean,
): AdminKubeconfig {
  const hasProcedures = exceptions.some(({ paths }) => paths.some((path) => path === kubeconfig));
  return { original: kubeconfig, isOnServer: isAgent && !hasProcedures };
}

function markAdmin(slot: CertificateSlot, { original, isOnServer }: AdminKubeconfig): CertificateSlot {
  return !isOnServer && getSlotPath(slot) === original ? { ...slot, isOwnerAdmin: true } : slot;
}

function withException(slot: CertificateSlot, profile: OwnedProfile, isAgent: boolean): CertificateSlot {
  const admin = locateAdminKubeconfig(profile, isAgent);
  if (admin.isOnServer && getSlotPath(slot) === admin.original)
    return { ...slot, ownerProcedures: copyAgain(admin, admin.original) };
  const exception = profile.exceptions?.find(({ paths }) => paths.includes(getSlotPath(slot)));
  // An agent does not have the cluster's CA key, and gets its certificates through its own procedure.
  if (exception === undefined || (isAgent && exception.procedures.some((one) => one.for === "sign")))
    return slot;
  const { procedures, onlySelfSigned = false } = exception;
  return {
    ...slot,
    ownerProcedures: procedures.map((one) => (onlySelfSigned ? { ...one, onlySelfSigned } : one)),
  };
}

async function listCandidatePaths(
  discovery: DiscoveryContext & { readonly profile: OwnedProfile },
): Promise<readonly CertificateSlot[]> {
  const slots: CertificateSlot[] = [];
  const paths = new Set<string>();
  for (const pattern of discovery.profile.certificateFiles)
    for (const path of await expandPattern(discovery, pattern))
      if (!isInBackup(path, pattern)) paths.add(path);
  for (const path of paths)
    for (const slot of await slotsAt(discovery, path))
      // A kubeconfig may name a file that has a slot already.
      if (slot.holder.form !== "pem" || !slots.some((one) => getSlotPath(one) === getSlotPath(slot)))
        slots.push(slot);
  const { expects } = discovery.profile;
  if (expects === undefined || slots.some(({ holder }) => holder.form === "pem")) return slots;
  return [...slots, requiredSlot(discovery.view.node, expects)];
}

/** Checks whether a wildcard has matched the backup of a directory. */
function isInBackup(path: string, pattern: string): boolean {
  const named = new Set(pattern.split("/"));
  return path
    .split("/")
    .slice(0, -1)
    .some((name) => !named.has(name) && isBackupName(name));
}

function requiredSlot(node: string, path: string, key: string | null = null): CertificateSlot {
  const origin = { kind: "scan", source: path } as const;
  return {
    ...observedSlot({ node }, { name: path.slice(1), certificate: path, key, origin }),
    optional: false,
  };
}

/**
 * Returns the slots for a file. Skips private and public keys; a damaged or unreadable file gets a slot so that it is reported.
 */
async function slotsAt(discovery: DiscoveryContext, path: string): Promise<readonly CertificateSlot[]> {
  const reading = await discovery.view.read(path);
  if (reading.state === "absent") return [];
  const { node } = discovery.view;
  if (reading.state === "present" && readCachedCertificate(reading.bytes) !== null)
    return [requiredSlot(node, path)];
  const text = reading.state === "present" ? Buffer.from(reading.bytes).toString("latin1") : "";
  if (/^\s*(?:"?apiVersion|"?kind|\{|clusters:)/m.test(text) && text.includes("users"))
    return readKubeconfigUserSlots(discovery, path, { kind: "scan", source: path });
  if (reading.state === "present" && !isMeantAsCertificate(path, text)) return [];
  return [requiredSlot(node, path, await findDamagedAdjacentKey(discovery.view, path))];
}

function isMeantAsCertificate(path: string, text: string): boolean {
  if (text.includes("-----BEGIN CERTIFICATE-----")) return true;
  if (/[-.]key(?:\.pem)?$/.test(path) || /-----BEGIN [A-Z0-9 ]+-----/.test(text)) return false;
  return /\.(?:crt|pem)$/.test(path) || text.trim() === "";
}

/**
 * Returns the conventional path of a certificate's key if that file is truncated, or null. An intact file is ignored, because no
 * configuration says that it is the key.
 */
async function findDamagedAdjacentKey(view: NodeView, path: string): Promise<string | null> {
  const key = path.replace(/\.crt$/, ".key").replace(/\.pem$/, "-key.pem");
  const reading = key === path ? null : await view.read(key);
  if (reading?.state !== "present") return null;
  const { buffer, byteOffset, byteLength } = reading.bytes;
  return Buffer.from(buffer, byteOffset, byteLength).includes("-----END ") ? null : key;
}

/** Matches `data-dir: /x` in YAML, and `--data-dir=/x` or `'--data-dir' '/x'` in a unit, also across a line continuation. */
const setting = /(?:^|--)data-dir[\s:='"\\]+(\/[\w./-]*[\w-])/m;

/**
 * Reads the `data-dir` setting on the node, and returns the profile with that directory in place of the default one in all paths
 * and commands.
 */
async function withDataDirectory(view: NodeView, profile: OwnedProfile): Promise<OwnedProfile> {
  const { dataDirectory } = profile;
  if (dataDirectory === undefined) return profile;
  for (const path of dataDirectory.setIn) {
    const reading = await view.read(path);
    if (reading.state !== "present") continue;
    const text = Buffer.from(reading.bytes).toString("utf8");
    const moved = setting.exec(text.replace(/^\s*#.*$/gm, ""))?.[1];
    if (moved === undefined) continue;
    const relocated = JSON.stringify({ ...profile, dataDirectory: undefined }).replaceAll(
      `${dataDirectory.path}/`,
      `${moved}/`,
    );
    // Only strings have changed, so the shape is the same.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    return JSON.parse(relocated) as OwnedProfile;
  }
  return profile;
}
