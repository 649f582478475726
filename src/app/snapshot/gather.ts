// Reads one node: selects its profile, finds its certificate files, and parses them.
import { hostname } from "node:os";
import type { Facts } from "../../core/checks/facts.ts";
import { withKubeconfigEntries } from "../../core/checks/kubeconfigs/entries.ts";
import { objectsOfSlot, observe } from "../../core/checks/observe.ts";
import { type Address, fileAddress, formatAddress } from "../../core/model/address.ts";
import type { LiveInventory } from "../../core/model/cluster/live.ts";
import type { ProfileRef } from "../../core/model/cluster/profile-ref.ts";
import { AppError, attempt, isAppError } from "../../core/model/errors.ts";
import { type Inventory, type NodeInventory, isIssued } from "../../core/model/pki/inventory.ts";
import { type Profile, resolveParams } from "../../core/profile/profile.ts";
import { referenceTo, type ResolvedProfile } from "../../core/profile/resolve.ts";
import type { discoverClusterHints } from "../../drivers/discovery/cluster-hints.ts";
import type { FoundOwner } from "../../drivers/discovery/files/owned.ts";
import { withUnlistedDirectories } from "../../drivers/discovery/files/unlisted-directories.ts";
import { applyLayout } from "../../drivers/discovery/layout.ts";
import {
  discoverNodeName,
  discoverConfiguredNodeNames,
  readHostnameFile,
} from "../../drivers/discovery/node-name.ts";
import { discoverNode, nodeMatchesProfile } from "../../drivers/discovery/node.ts";
import type { discoverLive } from "../../drivers/discovery/processes/live.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import type { ReadableNode } from "../target/place.ts";
import {
  fallbackProfile,
  findProfile,
  isReadOnly,
  readOnlyProfiles,
  recognisableProfiles,
  type RegisteredProfile,
  type ProfileChoice,
} from "../target/profile-registry.ts";
import { type FileCache, openFileCache, unnamed } from "./file-cache.ts";
import { type CachingView, openNodeView } from "./node-view.ts";
import { expectedRecordPaths, withOpenRotation } from "./open-rotation.ts";
import { prefetchForDetection, prefetchProfileFiles } from "./prefetch.ts";

export interface Gathered {
  readonly facts: Facts;
  readonly inventory: Inventory;
}

export interface GatherOptions {
  /** The time at which the certificates are evaluated, in ms since the epoch. */
  readonly at: number;
  /** When to search for what missing files can be recreated from. A plan always needs that, and a next step if a file is lost. */
  readonly recreationSources?: "always" | "if-lost";
  /** The certificates that the operator names. Paths among them are included as if the profile listed them. */
  readonly names?: readonly string[];
}

/** A node whose profile is known. The caller passes in the larger discovery functions, so that `check` need not load them. */
export interface NodeDiscovery {
  readonly view: NodeView;
  /** The `not-kubeadm` error of a distribution that renews its own certificates. `readProcesses` and `readHints` throw it. */
  readonly readOnlyError: AppError | null;
  readFacts(options: GatherOptions): Promise<Facts>;
  /** Returns the processes that the configuration describes, without contacting them. */
  readProcesses(discover: typeof discoverLive, facts?: Facts): Promise<LiveInventory>;
  /** Returns what the files reveal about the node's cluster, such as the addresses of other nodes. */
  readHints<T>(discover: (...args: Parameters<typeof discoverClusterHints>) => Promise<T>): Promise<T>;
}

/** Selects the profile of a node. @throws AppError `not-a-node` if none matches */
export async function identifyNode(
  local: ReadableNode,
  choice: ProfileChoice,
  files: FileCache,
): Promise<NodeDiscovery> {
  const view = openNodeView(files.shared, unnamed, local);
  const chosen = await chooseProfile(view, local, choice);
  if ("path" in chosen) {
    const readOnlyError = await readOnlyDistributionError(local, chosen);
    return {
      view,
      readOnlyError,
      readFacts: async ({ at }) => observedOwned(view.named(await nameOfOwned(view, local)), chosen, at),
      readProcesses: () => Promise.reject(readOnlyError),
      readHints: () => Promise.reject(readOnlyError),
    };
  }
  const node = await recognise(view, local, { ...choice, resolved: chosen });
  return {
    view,
    readOnlyError: null,
    readFacts: (options) => observed(node, files, options),
    readProcesses: async (discover, facts) =>
      runningOf(node.view, node, facts?.inventory.nodes[0] ?? (await inventoryOf(node.view, node)), discover),
    readHints: (discover) => discover(node.view, node.profile, node.params),
  };
}

/** Runs `use` on a node that belongs to no snapshot, such as the output of `collect`. */
export async function withDiscovery<T>(
  local: ReadableNode,
  choice: ProfileChoice,
  use: (discovery: NodeDiscovery) => Promise<T>,
): Promise<T> {
  const files = openFileCache(local);
  try {
    return await use(await identifyNode(local, choice, files));
  } finally {
    files.close();
  }
}

/** Returns the certificate data of a node that belongs to no snapshot. */
export async function gather(
  local: ReadableNode,
  choice: ProfileChoice,
  at: number,
  options: Omit<GatherOptions, "at"> = {},
): Promise<Gathered> {
  const facts = await withDiscovery(local, choice, (discovery) => discovery.readFacts({ ...options, at }));
  return { facts, inventory: facts.inventory };
}

/** Returns only the processes that a node's configuration describes, without evaluating its certificates. */
export function gatherLiveInventory(
  local: ReadableNode,
  choice: ProfileChoice,
  discover: typeof discoverLive,
): Promise<LiveInventory> {
  return withDiscovery(local, choice, (discovery) => discovery.readProcesses(discover));
}

/** Discovers the inventory: from API objects for a hosted control plane, otherwise from the node's files. */
async function inventoryOf(
  view: NodeView,
  { profile, params }: ProfileWithParams,
  paths?: readonly string[],
): Promise<NodeInventory> {
  if (profile.place !== undefined) {
    const { discoverObjects } = await import("../../drivers/discovery/objects.ts");
    return withUnlistedDirectories(view, (own) => discoverObjects(own, profile, params));
  }
  const found = await withUnlistedDirectories(view, (own) => discoverNode(own, profile, params, paths));
  if (profile.declared === undefined) return found;
  const { addDeclaredConsumers } = await import("../../drivers/discovery/processes/declared-consumers.ts");
  return addDeclaredConsumers({ view, profile, params }, found);
}

async function runningOf(
  view: NodeView,
  described: ProfileWithParams,
  inventory: NodeInventory,
  discover: typeof discoverLive,
): Promise<LiveInventory> {
  const { profile, params } = described;
  if (profile.place !== undefined) {
    const { discoverPods } = await import("../../drivers/discovery/processes/objects-live.ts");
    return discoverPods(view, described, inventory);
  }
  const found = await discover(view, described, inventory);
  if (profile.declared === undefined) return found;
  const { addDeclaredProcesses } = await import("../../drivers/discovery/processes/declared-consumers.ts");
  return addDeclaredProcesses({ view, profile, params }, inventory, found);
}

/** Returns the `not-kubeadm` error for a read-only distribution, with that distribution's own renewal procedure. */
async function readOnlyDistributionError(
  { root }: ReadableNode,
  { path, profile }: FoundOwner,
): Promise<AppError> {
  const { ownerOf } = await import("../../core/profile/owned.ts");
  return new AppError("not-kubeadm", { root, distribution: profile.id, path, owner: ownerOf(profile) });
}

async function nameOfOwned(view: NodeView, local: ReadableNode): Promise<string> {
  return local.nodeName ?? (await readHostnameFile(view)) ?? hostNameOf(local);
}

async function observedOwned(view: CachingView, { profile, digest }: FoundOwner, at: number): Promise<Facts> {
  const { discoverOwned } = await import("../../drivers/discovery/files/owned.ts");
  const found = await withUnlistedDirectories(view, (own) => discoverOwned(own, profile));
  return factsOf(view, { cluster: "local", profile: { id: profile.id, digest }, nodes: [found] }, at);
}

async function factsOf(view: CachingView, inventory: Inventory, at: number): Promise<Facts> {
  for (const { path } of objectsOf(inventory)) await view.read(path);
  const facts = observe(inventory, await view.readings(), at);
  // The CA file that a kubeconfig refers to is known only after the kubeconfig has been parsed, so read those files now.
  const unread = [...facts.slots.values()].flatMap(({ slot, cluster }) =>
    isIssued(slot) && cluster?.named?.certificates.length === 0 ? [cluster.named.file.path] : [],
  );
  for (const path of unread) await view.read(path);
  const readings = await view.readings();
  const result = withKubeconfigEntries(
    unread.length === 0 ? facts : observe(inventory, readings, at),
    readings,
  );
  const keyFiles = (result.kubeconfigs ?? []).flatMap(({ keyFile }) => keyFile?.path ?? []);
  for (const path of keyFiles) await view.read(path);
  return keyFiles.length === 0 ? result : withKubeconfigEntries(result, await view.readings());
}

async function observed(
  { view, profile, reference, params, isRemote, cluster, root }: IdentifiedNode,
  files: FileCache,
  { at, recreationSources, names }: GatherOptions,
): Promise<Facts> {
  const paths = names?.filter((name) => name.includes("/"));
  const found = await inventoryOf(view, { profile, params }, paths);
  // With `--profile`, detection was skipped. An empty inventory must not be reported as healthy.
  if (profile.place === undefined && isEmpty(found)) throw new AppError("not-a-node", { root });
  const inventory: Inventory = { cluster, profile: reference, nodes: [found] };
  if (isRemote)
    await view.prefetch([...objectsOf(inventory).map(({ path }) => path), ...expectedRecordPaths(found)], []);
  const facts = await withOpenRotation(view, { ...(await factsOf(view, inventory, at)), profile });
  if (recreationSources === undefined || (recreationSources === "if-lost" && !hasLostFiles(facts)))
    return facts;
  const { discoverRemains } = await import("../../drivers/discovery/files/remains.ts");
  const sources = await discoverRemains(view, profile, params, facts);
  const backups = [
    ...[...sources.certificates.values()].flat(),
    ...[...sources.authorities.values()].flat().flatMap(({ certificate, key }) => [certificate, key]),
  ];
  for (const backup of backups) if (backup) files.retain(backup.bytes);
  return { ...facts, recreationSources: sources };
}

function hasLostFiles({ slots, authorities, keyPairs }: Facts): boolean {
  return [
    ...[...slots.values()].flatMap(({ slot, certificate }) =>
      slot.optional && certificate.state === "missing" ? [] : certificate,
    ),
    ...[...authorities.values()].map(({ certificate }) => certificate),
    ...keyPairs.map(({ privateKey }) => privateKey),
  ].some(({ state }) => state !== "present");
}

function isEmpty({ authorities, certificates, processes, notes }: NodeInventory): boolean {
  return authorities.length + certificates.length + notes.length + (processes?.length ?? 0) === 0;
}

type ProfileWithParams = Pick<IdentifiedNode, "profile" | "params">;

interface IdentifiedNode {
  readonly profile: Profile;
  readonly reference: ProfileRef;
  readonly params: Readonly<Record<string, string>>;
  /** See {@link ReadableNode}. */
  readonly isRemote: boolean;
  readonly root: string;
  /** The cluster's name in the output. */
  readonly cluster: string;
  /** The caller's view of the files, renamed to the node's real name. */
  readonly view: CachingView;
}

/** Resolves the profile's parameters and layout and the node's name, which are needed before any address can be built. */
async function recognise(
  view: CachingView,
  local: ReadableNode,
  { resolved, ...choice }: ProfileChoice & { readonly resolved: ResolvedProfile },
): Promise<IdentifiedNode> {
  const params = resolveParams(resolved.profile, choice.params);
  const isRemote = local.isRemote === true;
  if (isRemote) await prefetchProfileFiles(view, resolved.profile, params);
  const name =
    resolved.profile.place !== undefined && local.nodeName !== undefined
      ? local.nodeName
      : local.nodeName === undefined
        ? ((await discoverNodeName(view, resolved.profile, params)) ?? hostNameOf(local))
        : await expectedName(view, local.nodeName, { ...resolved, params });
  return {
    reference: referenceTo(resolved, choice.params),
    profile: await applyLayout(view, resolved.profile, params),
    params,
    isRemote,
    root: local.root,
    cluster: local.cluster ?? "local",
    view: view.named(name),
  };
}

/** Returns the cluster file's name for the node, unless etcd or the kubelet report names and none of them matches. */
async function expectedName(
  view: NodeView,
  node: string,
  { profile, params }: ResolvedProfile & Pick<IdentifiedNode, "params">,
): Promise<string> {
  const configuredNames = await discoverConfiguredNodeNames(view, profile, params);
  if (configuredNames.length === 0 || configuredNames.includes(node)) return node;
  throw new AppError("node-is-another", { node, found: [...new Set(configuredNames)].join(", ") });
}

function hostNameOf({ root, hostName }: ReadableNode): string {
  return hostName ?? (root === "/" ? hostname() : "node");
}

/** Returns the named profile, or detects it from the node's files. @throws AppError `not-a-node`, `profile-unknown` */
async function chooseProfile(
  view: CachingView,
  local: ReadableNode,
  choice: ProfileChoice,
): Promise<ResolvedProfile | FoundOwner> {
  if (choice.id !== null) return namedProfile(choice.loaded ?? (await findProfile(choice.id)), local);
  if (local.isRemote === true) await prefetchForDetection(view, choice.params);
  for (const builtin of recognisableProfiles()) {
    // An unknown `--set` parameter is an error only if this profile matches the node.
    const resolved = attempt(() => resolveParams(builtin.profile, choice.params));
    const params = isAppError(resolved) ? resolveParams(builtin.profile, {}) : resolved;
    if (!(await nodeMatchesProfile(view, builtin.profile, params))) continue;
    if (isAppError(resolved)) throw resolved;
    if (await isCertain(view, builtin.profile, params)) return builtin;
    const { runsApiServer } = await import("../../drivers/discovery/processes/all-processes.ts");
    return (await ownerHere(view)) ?? ((await runsApiServer(view)) ? fallbackProfile() : builtin);
  }
  const owner = await ownerHere(view);
  if (owner !== null) return owner;
  const { runsControlPlane } = await import("../../drivers/discovery/processes/all-processes.ts");
  if (await runsControlPlane(view)) return fallbackProfile();
  throw new AppError("not-a-node", { root: local.root });
}

async function ownerHere(view: NodeView): Promise<FoundOwner | null> {
  const { findOwner } = await import("../../drivers/discovery/files/owned.ts");
  return findOwner(view, await readOnlyProfiles());
}

function namedProfile(found: RegisteredProfile, { root }: ReadableNode): ResolvedProfile | FoundOwner {
  return isReadOnly(found) ? { ...found, path: root } : found;
}

/** Checks whether a profile's match is conclusive. A kubelet.conf alone is not, because OpenShift and others have one too. */
async function isCertain(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<boolean> {
  if (profile.processes === "units") return true;
  // An etcd unit is not conclusive either, because k3s can have one.
  const certain = { ...profile, recognise: profile.preferWhen ?? profile.recognise, consumers: [] };
  return nodeMatchesProfile(view, certain, params);
}

function objectsOf(inventory: Inventory): readonly Address[] {
  const all = inventory.nodes.flatMap((node) => [
    ...node.certificates.flatMap(objectsOfSlot),
    ...node.authorities.flatMap((authority) => [authority.certificate, authority.key]),
    ...node.keyPairs.flatMap((pair) => [pair.publicKey, pair.privateKey]),
    ...(node.search?.files ?? []),
    ...(node.settings ?? []).map(({ file }) => file),
    ...(node.missingManifests ?? []).flatMap(({ found }) =>
      found === null ? [] : [fileAddress(node.node, found)],
    ),
  ]);
  return [...new Map(all.map((address) => [formatAddress(address), address])).values()];
}
