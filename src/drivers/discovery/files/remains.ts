// Discovers what a plan needs to recreate missing files: backups, SANs, server URLs and role defaults. Reads the profile's
// `backups` locations, the manifests, the kubelet configuration and kubeconfigs.
import { posix } from "node:path";
import {
  isTruncatedLeaf,
  isReplacedByDirectory,
} from "../../../core/checks/certificates/truncated-certificate.ts";
import type { AuthorityBackup, Facts, BackupFile, RecreationSources } from "../../../core/checks/facts.ts";
import { readValidityPeriod } from "../../../core/formats/kubeadm-config.ts";
import { currentUser, parseKubeconfig } from "../../../core/formats/kubeconfig.ts";
import { urlHost } from "../../../core/model/cluster/live.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { NodeInventory, SlotId } from "../../../core/model/pki/inventory.ts";
import type { Profile } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type Discovery, flagValue, expandPathTemplate } from "../context.ts";
import { openDiscovery } from "../node.ts";
import { withRestoredManifests } from "../processes/missing-manifests.ts";
import { readPods } from "../processes/static-pods.ts";
import { findBackupLocations, type BackupLocations } from "./backup-locations.ts";
import { applyKubeletDirectories, readKubelet } from "./kubelet-files.ts";
import { expandPattern } from "./patterns.ts";
import { buildRoleDefaults } from "./recreate-roles.ts";

/**
 * Returns the backups and default values from which the node's missing or damaged files can be recreated. Does not search for
 * backups if no file is missing or damaged.
 */
export async function discoverRemains(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
  { inventory, slots }: Facts,
): Promise<RecreationSources> {
  const { discovery: opened, domain } = await openRemainsDiscovery(view, profile, params);
  const node = inventory.nodes.find(({ node: name }) => name === view.node);
  const discovery = await withRestoredManifests(opened, node?.missingManifests);
  // Only a kubelet set up by kubeadm uses this bootstrap file.
  const bootstrap = profile.processes === "units" ? undefined : profile.kubelet.bootstrap;
  const isBootstrapMissing = await missingPath(discovery, bootstrap);
  const base = { ...emptyRemains(profile, isBootstrapMissing), ...(await readKubeadmConfig(discovery)) };
  if (!node) return base;
  const truncated = new Set([...slots.values()].filter(isTruncatedLeaf).map(({ slot }) => slot.id));
  // The suggested next step for a damaged file is to move it aside, so treat the file as missing.
  const isDamaged = [...slots.values()].some(
    (slot) => slot.certificate.state === "broken" || isReplacedByDirectory(slot),
  );
  if (!isDamaged && !(await isAnythingMissing(view, node)))
    return { ...base, roles: buildRoleDefaults(discovery, node, { servers: [], domain }) };
  const places = await findBackupLocations(discovery);
  const certificates = await oldCertificates(discovery, node, { places, truncated });
  const servers = await serversOf(discovery, node, [...certificates.values()].flat());
  return {
    ...base,
    certificates,
    authorities: await oldAuthorities(discovery, node, places),
    keyPairs: await oldKeyPairs(discovery, node, places),
    servers: new Map([[view.node, servers.urls]]),
    clusterName: servers.clusterName,
    roles: buildRoleDefaults(discovery, node, { servers: servers.urls, domain }),
  };
}

/**
 * Creates the discovery context and reads the cluster domain. A control plane in pods has no kubelet or backup directories, only
 * copies in other objects.
 */
async function openRemainsDiscovery(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<{ readonly discovery: Discovery; readonly domain: string | undefined }> {
  if (profile.place !== undefined) {
    const pods = await readPods(view, profile, params);
    return { discovery: { view, profile, params, ...pods }, domain: undefined };
  }
  const kubelet = await readKubelet(view, profile, params);
  const own = { ...applyKubeletDirectories(profile, params, kubelet), node: view.node };
  return { discovery: await openDiscovery(view, profile, own), domain: kubelet.config.clusterDomain };
}

function emptyRemains(profile: Profile, missingBootstrap: string | null): RecreationSources {
  return {
    roles: new Map(),
    certificates: new Map(),
    authorities: new Map(),
    keyPairs: new Map(),
    recreatable: new Map(
      profile.authorities.flatMap(({ name, recreate }) => (recreate === undefined ? [] : [[name, recreate]])),
    ),
    servers: new Map(),
    clusterName: "kubernetes",
    missingBootstrap,
  };
}

async function readKubeadmConfig(discovery: Discovery): Promise<Pick<RecreationSources, "kubeadm">> {
  const { view, profile } = discovery;
  if (profile.kubeadmConfig === undefined) return {};
  const path = expandPathTemplate(discovery, profile.kubeadmConfig);
  const reading = await view.read(path);
  const seconds =
    reading.state === "present" ? readValidityPeriod(Buffer.from(reading.bytes).toString()) : null;
  const source = { kind: "kubeadm-file", node: view.node, path } as const;
  return { kubeadm: { validity: seconds === null ? null : { seconds, source } } };
}

async function missingPath(discovery: Discovery, template: string | undefined): Promise<string | null> {
  if (template === undefined) return null;
  const path = expandPathTemplate(discovery, template);
  return (await discovery.view.read(path)).state === "absent" ? path : null;
}

async function isAnythingMissing(view: NodeView, node: NodeInventory): Promise<boolean> {
  const paths = [
    ...node.certificates.filter(({ optional }) => !optional).map(pathOfSlot),
    ...node.authorities.map(({ certificate }) => certificate.path),
    ...node.keyPairs.flatMap(({ publicKey, privateKey }) => [publicKey.path, privateKey.path]),
  ];
  for (const path of paths) if ((await view.read(path)).state === "absent") return true;
  return false;
}

function pathOfSlot({ holder }: NodeInventory["certificates"][number]): string {
  return holder.form === "kubeconfig" ? holder.file.path : holder.certificate.path;
}

/** Reads the existing files among these paths. Whether they are usable is evaluated later. */
async function remainsAt(view: NodeView, paths: readonly string[]): Promise<readonly BackupFile[]> {
  const found: BackupFile[] = [];
  for (const path of new Set(paths)) {
    const reading = await view.read(path);
    if (reading.state !== "present" || reading.facts.linkLeavesTree) continue;
    found.push({ address: reading.facts.address, bytes: reading.bytes, facts: reading.facts });
  }
  return found;
}

async function oldCertificates(
  discovery: Discovery,
  node: NodeInventory,
  { places, truncated }: { readonly places: BackupLocations; readonly truncated: ReadonlySet<SlotId> },
): Promise<ReadonlyMap<SlotId, readonly BackupFile[]>> {
  const { view, profile } = discovery;
  const found = new Map<SlotId, readonly BackupFile[]>();
  for (const slot of node.certificates) {
    if (slot.optional || slot.management === "observe" || slot.management === "copy") continue;
    const path = pathOfSlot(slot);
    if (!truncated.has(slot.id) && (await view.read(path)).state !== "absent") continue;
    const description = [...profile.certificates, ...profile.kubeconfigs].find(
      ({ name }) => name === slot.name,
    );
    const usual =
      description === undefined
        ? path
        : expandPathTemplate(discovery, "path" in description ? description.path : description.certificate);
    const copies = node.certificates
      .filter(({ copyOf, holder }) => copyOf.includes(slot.id) && holder.form === "kubeconfig")
      .map(pathOfSlot);
    const kubelet =
      slot.management === "kubelet" ? await expanded(discovery, profile.backups?.kubelet ?? []) : [];
    const paths = [...places.of(path), ...places.of(usual), ...copies, ...kubelet];
    found.set(
      slot.id,
      await remainsAt(
        view,
        paths.filter((one) => one !== path),
      ),
    );
  }
  return found;
}

async function expanded(discovery: Discovery, patterns: readonly string[]): Promise<readonly string[]> {
  const all: string[] = [];
  for (const pattern of patterns) all.push(...(await expandPattern(discovery, pattern)));
  return all;
}

async function oldAuthorities(
  discovery: Discovery,
  node: NodeInventory,
  places: BackupLocations,
): Promise<ReadonlyMap<SlotId, readonly AuthorityBackup[]>> {
  const { view } = discovery;
  const found = new Map<SlotId, readonly AuthorityBackup[]>();
  for (const authority of node.authorities) {
    if ((await view.read(authority.certificate.path)).state !== "absent") continue;
    const certificates = await remainsAt(view, places.of(authority.certificate.path));
    const keys = await remainsAt(view, [...places.of(authority.key.path), authority.key.path]);
    // Pair each certificate with the keys in its directory. Whether a key matches the file's first certificate is checked later.
    const pairs = certificates.flatMap((certificate): readonly AuthorityBackup[] => {
      const directory = posix.dirname(certificate.address.path);
      const adjacentKeys = keys.filter(({ address }) => posix.dirname(address.path) === directory);
      return adjacentKeys.length === 0
        ? [{ certificate, key: null }]
        : adjacentKeys.map((key) => ({ certificate, key }));
    });
    found.set(authority.id, pairs);
  }
  return found;
}

async function oldKeyPairs(
  { view }: Discovery,
  node: NodeInventory,
  places: BackupLocations,
): Promise<ReadonlyMap<SlotId, readonly string[]>> {
  const found = new Map<SlotId, readonly string[]>();
  for (const { id, publicKey, privateKey } of node.keyPairs) {
    const isHere = (await view.read(privateKey.path)).state !== "absent";
    const wanted = isHere ? publicKey.path : privateKey.path;
    const remains = await remainsAt(view, places.of(wanted));
    found.set(
      id,
      remains.map(({ address }) => address.path),
    );
  }
  return found;
}

interface Servers {
  readonly urls: readonly { readonly url: string; readonly path: string }[];
  readonly clusterName: string;
}

/**
 * Returns the cluster's name and API server URLs: from the node's kubeconfigs, then from backups and copies, then its own API
 * server.
 */
async function serversOf(
  { view, pods }: Discovery,
  node: NodeInventory,
  remains: readonly BackupFile[],
): Promise<Servers> {
  const urls: { readonly url: string; readonly path: string }[] = [];
  const names: string[] = [];
  const paths = [
    ...node.certificates.filter(({ holder }) => holder.form === "kubeconfig").map(pathOfSlot),
    ...remains.map(({ address }) => address.path),
  ];
  for (const path of new Set(paths)) {
    const reading = await view.read(path);
    if (reading.state !== "present") continue;
    const kubeconfig = attempt(() => parseKubeconfig(reading.bytes));
    if (isAppError(kubeconfig)) continue;
    const user = currentUser(kubeconfig)?.name;
    const context = kubeconfig.contexts.find((one) => one.user === user);
    for (const cluster of kubeconfig.clusters.filter(({ name }) => name === context?.cluster)) {
      names.push(cluster.name);
      if (cluster.server !== undefined) urls.push({ url: cluster.server, path });
    }
  }
  const apiserver = pods.get("kube-apiserver");
  const address = apiserver ? flagValue(apiserver.pod, "advertise-address") : undefined;
  if (apiserver && address !== undefined) {
    const host = urlHost(address);
    const port = flagValue(apiserver.pod, "secure-port") ?? "6443";
    urls.push({ url: `https://${host}:${port}`, path: apiserver.manifest });
  }
  return { urls, clusterName: names[0] ?? "kubernetes" };
}
