// Reads one node: selects its profile, finds its certificate files, and parses them.
import { hostname } from "node:os";
import type { ProfileRef } from "../../core/model/profile-ref.ts";
import { referenceTo, type ResolvedProfile } from "../../core/profile/resolve.ts";
import {
  fallbackProfile,
  findProfile,
  isReadOnly,
  readOnlyProfiles,
  recognisableProfiles,
  type RegisteredProfile,
} from "../target/profile-registry.ts";
import { type Address, fileAddress, formatAddress } from "../../core/model/address.ts";
import { AppError, attempt, isAppError } from "../../core/model/errors.ts";
import { type Inventory, type NodeInventory, isIssued } from "../../core/model/inventory.ts";
import type { LiveInventory } from "../../core/model/live.ts";
import { type Facts, type RecreationSources } from "../../core/policy/facts.ts";
import { objectsOfSlot, observe } from "../../core/policy/observe.ts";
import { type Profile, resolveParams, substitute } from "../../core/profile/profile.ts";
import { listDetectionFiles } from "../../core/profile/recognition.ts";
import type { ClusterHints, discoverClusterHints } from "../../drivers/discovery/cluster-hints.ts";
import type { discoverLive } from "../../drivers/discovery/live.ts";
import { cronDirectories } from "../../drivers/discovery/cron-jobs.ts";
import { expectedByPatterns, expectedReads } from "../../drivers/discovery/expected-reads.ts";
import { applyLayout } from "../../drivers/discovery/layout.ts";
import {
  discoverNodeName,
  discoverConfiguredNodeNames,
  readHostnameFile,
} from "../../drivers/discovery/node-name.ts";
import { discoverNode, nodeMatchesProfile } from "../../drivers/discovery/node.ts";
import type { FoundOwner } from "../../drivers/discovery/owned.ts";
import type { discoverRemains } from "../../drivers/discovery/remains.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { type CachingView, openNodeView } from "./node-view.ts";
import { expectedRecordPaths, withOpenRotation } from "./open-rotation.ts";
import type { ReadableNode } from "../target/place.ts";

export interface Gathered {
  readonly facts: Facts;
  readonly inventory: Inventory;
}

export interface ProfileChoice {
  /** The value of `--profile`: an ID or the path of a file. Null detects the profile from the node. */
  readonly id: string | null;
  /** The profile that `id` stands for, if it is already loaded. */
  readonly loaded?: RegisteredProfile;
  /** `--set NAME=VALUE`. */
  readonly params: Readonly<Record<string, string>>;
}

/** A node's certificate data, together with the processes that its configuration describes. */
export interface GatheredLive extends Gathered {
  readonly live: LiveInventory;
}

export interface GatherOptions {
  /**
   * The function that searches for old versions of missing files. Planning passes it in, so that other commands need not load it.
   */
  readonly findRecreationSources?: typeof discoverRemains;
  /** Searches for old versions of files only if a file is missing or damaged. The planner needs them to recommend a next step. */
  readonly recreationSourcesOnlyIfLost?: true;
  /** Overwrites the bytes that were read once the facts are derived, so that private keys do not stay in memory. */
  readonly wipe?: true;
  /** Additional files that the operator specified. Their certificates are included as if the profile listed them. */
  readonly paths?: readonly string[];
}

export interface GatherLiveOptions extends GatherOptions {
  readonly at: number;
  readonly discover: typeof discoverLive;
}

/**
 * Reads a node's files once and returns its certificate data, evaluated at the time `at` (ms since the epoch).
 * @throws AppError `not-a-node` if no profile matches the node; `not-kubeadm` if `findRecreationSources` is set for planning and the node's
 *   distribution renews its own certificates
 */
export async function gather(
  local: ReadableNode,
  choice: ProfileChoice,
  at: number,
  options: GatherOptions = {},
): Promise<Gathered> {
  return read(
    local,
    choice,
    (view, recognised) => observed(view, recognised, { at, ...options }),
    options.findRecreationSources === undefined ? (view, found) => observedOwned(view, found, at) : undefined,
  );
}

/**
 * Returns a node's certificate data and the processes that its configuration describes. It does not connect to those processes.
 */
export async function gatherLive(
  local: ReadableNode,
  choice: ProfileChoice,
  options: GatherLiveOptions,
): Promise<GatheredLive> {
  return read(local, choice, (view, recognised) => observedLive(view, recognised, options));
}

/**
 * Returns a node's certificate data and configured processes, like {@link gatherLive}. It also accepts a distribution that renews
 * its own certificates, for which `live` is null. Do not use the result to create a plan.
 */
export async function gatherLiveOrOwned(
  local: ReadableNode,
  choice: ProfileChoice,
  options: GatherLiveOptions,
): Promise<GatheredLive | (Gathered & { readonly live: null })> {
  return read<GatheredLive | (Gathered & { readonly live: null })>(
    local,
    choice,
    (view, recognised) => observedLive(view, recognised, options),
    async (view, found) => ({ ...(await observedOwned(view, found, options.at)), live: null }),
  );
}

async function observedLive(
  view: CachingView,
  recognised: IdentifiedNode,
  { discover, ...options }: GatherLiveOptions,
): Promise<GatheredLive> {
  const gathered = await observed(view, recognised, options);
  const [own] = gathered.inventory.nodes;
  if (!own) throw new TypeError("a node was read and is not in the inventory");
  return { ...gathered, live: await runningOf(view, recognised, own, discover) };
}

/** Discovers the inventory: from API objects for a hosted control plane, otherwise from the node's files. */
async function inventoryOf(
  view: NodeView,
  { profile, params }: ProfileWithParams,
  paths?: readonly string[],
): Promise<NodeInventory> {
  if (profile.place !== undefined) {
    const { discoverObjects } = await import("../../drivers/discovery/objects.ts");
    return discoverObjects(view, profile, params);
  }
  const found = await discoverNode(view, profile, params, paths);
  if (profile.declared === undefined) return found;
  const { addDeclaredConsumers } = await import("../../drivers/discovery/declared-consumers.ts");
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
    const { discoverPods } = await import("../../drivers/discovery/objects-live.ts");
    return discoverPods(view, described, inventory);
  }
  const found = await discover(view, described, inventory);
  if (profile.declared === undefined) return found;
  const { addDeclaredProcesses } = await import("../../drivers/discovery/declared-consumers.ts");
  return addDeclaredProcesses({ view, profile, params }, inventory, found);
}

/** Returns only the processes that a node's configuration describes, without evaluating its certificates. */
export async function gatherLiveInventory(
  local: ReadableNode,
  choice: ProfileChoice,
  discover: typeof discoverLive,
): Promise<LiveInventory> {
  return read(local, choice, async (view, recognised) =>
    runningOf(view, recognised, await inventoryOf(view, recognised), discover),
  );
}

/**
 * Returns the information about a node's cluster that is in the node's files, such as the addresses of other nodes, for `init`.
 */
export async function gatherClusterSigns(
  local: ReadableNode,
  choice: ProfileChoice,
  discover: typeof discoverClusterHints,
): Promise<ClusterHints> {
  return read(local, choice, async (view, { profile, params }) => discover(view, profile, params));
}

async function read<T>(
  local: ReadableNode,
  choice: ProfileChoice,
  action: (view: CachingView, recognised: IdentifiedNode) => Promise<T>,
  readOwned?: (view: CachingView, found: FoundOwner) => Promise<T>,
): Promise<T> {
  const store = local.openStore(unnamed);
  const view = openNodeView(store, unnamed, local);
  try {
    const chosen = await chooseProfile(view, local, choice);
    if ("path" in chosen) {
      if (readOwned !== undefined) return await readOwned(view.named(await nameOfOwned(view, local)), chosen);
      throw await readOnlyDistributionError(local, chosen);
    }
    const recognised = await recognise(view, local, { ...choice, resolved: chosen });
    return await action(recognised.view, recognised);
  } finally {
    view.discardPrefetched();
    store.close();
  }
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

async function observedOwned(
  view: CachingView,
  { profile, digest }: FoundOwner,
  at: number,
): Promise<Gathered> {
  const { discoverOwned } = await import("../../drivers/discovery/owned.ts");
  const found = await discoverOwned(view, profile);
  return factsOf(view, { cluster: "local", profile: { id: profile.id, digest }, nodes: [found] }, at);
}

async function factsOf(view: CachingView, inventory: Inventory, at: number): Promise<Gathered> {
  for (const { path } of objectsOf(inventory)) await view.read(path);
  const facts = observe(inventory, view.readings(), at);
  // The CA file that a kubeconfig refers to is known only after the kubeconfig has been parsed, so read those files now.
  const unread = [...facts.slots.values()].flatMap(({ slot, cluster }) =>
    isIssued(slot) && cluster?.named?.certificates.length === 0 ? [cluster.named.file.path] : [],
  );
  for (const path of unread) await view.read(path);
  return { facts: unread.length === 0 ? facts : observe(inventory, view.readings(), at), inventory };
}

async function observed(
  view: CachingView,
  { profile, reference, params, isRemote, cluster, root }: Omit<IdentifiedNode, "view">,
  {
    at,
    findRecreationSources: given,
    recreationSourcesOnlyIfLost,
    wipe,
    paths,
  }: GatherOptions & { readonly at: number },
): Promise<Gathered> {
  const found = await inventoryOf(view, { profile, params }, paths);
  // With `--profile`, detection was skipped. An empty inventory must not be reported as healthy.
  if (profile.place === undefined && isEmpty(found)) throw new AppError("not-a-node", { root });
  const inventory: Inventory = { cluster, profile: reference, nodes: [found] };
  if (isRemote)
    await view.prefetch([...objectsOf(inventory).map(({ path }) => path), ...expectedRecordPaths(found)], []);
  const facts = await withOpenRotation(view, { ...(await factsOf(view, inventory, at)).facts, profile });
  const remains =
    given ??
    (recreationSourcesOnlyIfLost === true && hasLostFiles(facts)
      ? (await import("../../drivers/discovery/remains.ts")).discoverRemains
      : undefined);
  const old = await remains?.(view, profile, params, facts);
  if (wipe === true) wipeBytes(view, old);
  return { facts: old === undefined ? facts : { ...facts, recreationSources: old }, inventory };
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

/**
 * Overwrites the view's own copies of the bytes that were read, which include private keys. It keeps the old versions of lost
 * files, which the planner still needs.
 */
function wipeBytes(view: CachingView, remains: RecreationSources | undefined): void {
  const old = [
    ...[...(remains?.certificates.values() ?? [])].flat(),
    ...[...(remains?.authorities.values() ?? [])]
      .flat()
      .flatMap(({ certificate, key }) => [certificate, key]),
  ];
  const needed = new Set(old.map((remain) => remain?.bytes));
  for (const reading of view.readings().values())
    if (reading.state === "present" && !needed.has(reading.bytes)) reading.bytes.fill(0);
}

/** The placeholder for a node's name until it has been read from the node's files. */
const unnamed = "unnamed";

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

/** Prefetches a remote node's files in two round trips instead of one per file. */
async function prefetchProfileFiles(
  view: CachingView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<void> {
  const { files, folders } = expectedReads(profile, params);
  // Include the process list in the same round trip.
  await Promise.all([view.prefetch(files, folders), view.running()]);
  const more = await expectedByPatterns(view, profile, params);
  await view.prefetch(more.files, more.folders);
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
  // Prefetch the cron directories in this request, because the next request is already at its size limit.
  if (local.isRemote === true) await view.prefetch(detectionPaths(choice), cronDirectories);
  for (const builtin of recognisableProfiles()) {
    // An unknown `--set` parameter is an error only if this profile matches the node.
    const resolved = attempt(() => resolveParams(builtin.profile, choice.params));
    const params = isAppError(resolved) ? resolveParams(builtin.profile, {}) : resolved;
    if (!(await nodeMatchesProfile(view, builtin.profile, params))) continue;
    if (isAppError(resolved)) throw resolved;
    if (await isCertain(view, builtin.profile, params)) return builtin;
    const { runsApiServer } = await import("../../drivers/discovery/all-processes.ts");
    return (await ownerHere(view)) ?? ((await runsApiServer(view)) ? fallbackProfile() : builtin);
  }
  const owner = await ownerHere(view);
  if (owner !== null) return owner;
  const { runsControlPlane } = await import("../../drivers/discovery/all-processes.ts");
  if (await runsControlPlane(view)) return fallbackProfile();
  throw new AppError("not-a-node", { root: local.root });
}

async function ownerHere(view: NodeView): Promise<FoundOwner | null> {
  const { findOwner } = await import("../../drivers/discovery/owned.ts");
  return findOwner(view, await readOnlyProfiles());
}

function namedProfile(found: RegisteredProfile, { root }: ReadableNode): ResolvedProfile | FoundOwner {
  return isReadOnly(found) ? { ...found, path: root } : found;
}

/** Returns the paths that detection reads, for prefetching. It skips profiles that reject the given parameters. */
function detectionPaths({ params }: ProfileChoice): readonly string[] {
  return [...recognisableProfiles()].flatMap(({ profile }) => {
    const resolved = attempt(() => resolveParams(profile, params));
    if (isAppError(resolved)) return [];
    const { recognise: signs, preferWhen = [], markerFiles = [] } = profile;
    return [...listDetectionFiles(signs), ...listDetectionFiles(preferWhen), ...markerFiles].map((mark) =>
      substitute(mark, resolved, profile.id),
    );
  });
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
    ...(node.settings ?? []).map(({ file }) => file),
    ...(node.missingManifests ?? []).flatMap(({ found }) =>
      found === null ? [] : [fileAddress(node.node, found)],
    ),
  ]);
  return [...new Map(all.map((address) => [formatAddress(address), address])).values()];
}
