// profile -> discovery -> inventory -> facts, for one node's files.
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
} from "../session/profile-registry.ts";
import { type Address, fileAddress, formatAddress } from "../../core/model/address.ts";
import { AppError, attempt, isAppError } from "../../core/model/errors.ts";
import { type Inventory, type NodeInventory, isIssued } from "../../core/model/inventory.ts";
import type { LiveInventory } from "../../core/model/live.ts";
import { type Facts, type Remains } from "../../core/policy/facts.ts";
import { objectsOfSlot, observe } from "../../core/policy/observe.ts";
import { type Profile, resolveParams, substitute } from "../../core/profile/profile.ts";
import { signsIn } from "../../core/profile/recognition.ts";
import type { ClusterSigns, discoverClusterSigns } from "../../drivers/discovery/cluster-signs.ts";
import type { discoverLive } from "../../drivers/discovery/live.ts";
import { expectedByPatterns, expectedReads } from "../../drivers/discovery/expected-reads.ts";
import { applyLayout } from "../../drivers/discovery/layout.ts";
import { discoverNodeName, discoverToldNames, hostNameIn } from "../../drivers/discovery/node-name.ts";
import { discoverNode, recognises } from "../../drivers/discovery/node.ts";
import type { FoundOwner } from "../../drivers/discovery/owned.ts";
import type { discoverRemains } from "../../drivers/discovery/remains.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { type RememberingView, openNodeView } from "./node-view.ts";
import type { ReadableNode } from "../session/place.ts";

export interface Gathered {
  readonly facts: Facts;
  readonly inventory: Inventory;
}

export interface ProfileChoice {
  /** `--profile`: an id or the path of a file; null recognises the node. */
  readonly id: string | null;
  /** The profile that `id` stands for, if it is already loaded. */
  readonly loaded?: RegisteredProfile;
  /** `--set NAME=VALUE`. */
  readonly params: Readonly<Record<string, string>>;
}

/** What runs on the node beside what is stored there. */
export interface GatheredLive extends Gathered {
  readonly live: LiveInventory;
}

export interface GatherOptions {
  /** Also looks for old versions of what is missing: only plans do, and they bring the code for it. */
  readonly remains?: typeof discoverRemains;
  /** Looks for old versions only if something is missing or damaged, so that the planner can be asked about these facts. */
  readonly remainsIfLost?: true;
  /** Overwrites every byte that was read once the facts are made: of many nodes nothing is kept but the facts. */
  readonly wipe?: true;
  /** Files that the operator names. Their certificates are adopted. */
  readonly paths?: readonly string[];
}

export interface GatherLiveOptions extends GatherOptions {
  readonly at: number;
  readonly discover: typeof discoverLive;
}

/**
 * Reads everything once and judges it for the instant `at` (ms). Throws `not-a-node` when no profile fits. Nodes that something else looks after are
 * looked at; who plans (`remains`) is told so by `not-kubeadm`.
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
    options.remains === undefined ? (view, found) => observedOwned(view, found, at) : undefined,
  );
}

/** The same, with what the node's own configuration says of its processes; nothing is dialled. */
export async function gatherLive(
  local: ReadableNode,
  choice: ProfileChoice,
  options: GatherLiveOptions,
): Promise<GatheredLive> {
  return read(local, choice, (view, recognised) => observedLive(view, recognised, options));
}

/** For who plans nothing: nodes that something else looks after are read as well, and nothing is known of their processes. */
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
  view: RememberingView,
  recognised: Recognised,
  { discover, ...options }: GatherLiveOptions,
): Promise<GatheredLive> {
  const gathered = await observed(view, recognised, options);
  const [own] = gathered.inventory.nodes;
  if (!own) throw new TypeError("a node was read and is not in the inventory");
  return { ...gathered, live: await runningOf(view, recognised, own, discover) };
}

/** What a cluster runs in pods has no files of a node. */
async function inventoryOf(
  view: NodeView,
  { profile, params }: Described,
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
  described: Described,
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

/** Only what the node's own configuration says of its processes: nothing that is stored is judged. */
export async function gatherLiveInventory(
  local: ReadableNode,
  choice: ProfileChoice,
  discover: typeof discoverLive,
): Promise<LiveInventory> {
  return read(local, choice, async (view, recognised) =>
    runningOf(view, recognised, await inventoryOf(view, recognised), discover),
  );
}

/** What the node's own files say of its cluster; nothing that is stored is judged. */
export async function gatherClusterSigns(
  local: ReadableNode,
  choice: ProfileChoice,
  discover: typeof discoverClusterSigns,
): Promise<ClusterSigns> {
  return read(local, choice, async (view, { profile, params }) => discover(view, profile, params));
}

async function read<T>(
  local: ReadableNode,
  choice: ProfileChoice,
  action: (view: RememberingView, recognised: Recognised) => Promise<T>,
  look?: (view: RememberingView, found: FoundOwner) => Promise<T>,
): Promise<T> {
  const store = local.openStore(unnamed);
  const view = openNodeView(store, unnamed, local);
  try {
    const chosen = await chooseProfile(view, local, choice);
    if ("path" in chosen) {
      if (look !== undefined) return await look(view.named(await nameOfOwned(view, local)), chosen);
      throw await notOurs(local, chosen);
    }
    const recognised = await recognise(view, local, { ...choice, resolved: chosen });
    return await action(recognised.view, recognised);
  } finally {
    view.forgetExpected();
    store.close();
  }
}

/** @throws AppError `not-kubeadm` with what renews there */
async function notOurs({ root }: ReadableNode, { path, profile }: FoundOwner): Promise<AppError> {
  const { ownerOf } = await import("../../core/profile/owned.ts");
  return new AppError("not-kubeadm", { root, distribution: profile.id, path, owner: ownerOf(profile) });
}

async function nameOfOwned(view: NodeView, local: ReadableNode): Promise<string> {
  return local.nodeName ?? (await hostNameIn(view)) ?? hostNameOf(local);
}

async function observedOwned(
  view: RememberingView,
  { profile, digest }: FoundOwner,
  at: number,
): Promise<Gathered> {
  const { discoverOwned } = await import("../../drivers/discovery/owned.ts");
  const found = await discoverOwned(view, profile);
  return factsOf(view, { cluster: "local", profile: { id: profile.id, digest }, nodes: [found] }, at);
}

async function factsOf(view: RememberingView, inventory: Inventory, at: number): Promise<Gathered> {
  for (const { path } of objectsOf(inventory)) await view.read(path);
  const facts = observe(inventory, view.readings(), at);
  // Only a kubeconfig's content says which file it trusts.
  const unread = [...facts.slots.values()].flatMap(({ slot, cluster }) =>
    isIssued(slot) && cluster?.named?.certificates.length === 0 ? [cluster.named.file.path] : [],
  );
  for (const path of unread) await view.read(path);
  return { facts: unread.length === 0 ? facts : observe(inventory, view.readings(), at), inventory };
}

async function observed(
  view: RememberingView,
  { profile, reference, params, isFar, cluster, root }: Omit<Recognised, "view">,
  { at, remains: given, remainsIfLost, wipe, paths }: GatherOptions & { readonly at: number },
): Promise<Gathered> {
  const found = await inventoryOf(view, { profile, params }, paths);
  // Of `--profile`: nothing was recognised, and nothing can be said to be well.
  if (profile.place === undefined && isEmpty(found)) throw new AppError("not-a-node", { root });
  const inventory: Inventory = { cluster, profile: reference, nodes: [found] };
  if (isFar)
    await view.expect(
      objectsOf(inventory).map(({ path }) => path),
      [],
    );
  const facts = { ...(await factsOf(view, inventory, at)).facts, profile };
  const remains =
    given ??
    (remainsIfLost === true && hasLostFiles(facts)
      ? (await import("../../drivers/discovery/remains.ts")).discoverRemains
      : undefined);
  const old = await remains?.(view, profile, params, facts);
  if (wipe === true) wipeBytes(view, old);
  return { facts: old === undefined ? facts : { ...facts, remains: old }, inventory };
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

/** Private keys are among them. A reading's bytes are the reader's own copy. The planner still needs the old versions of lost files. */
function wipeBytes(view: RememberingView, remains: Remains | undefined): void {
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

/** Until its own files say what the cluster calls the node. */
const unnamed = "unnamed";

type Described = Pick<Recognised, "profile" | "params">;

interface Recognised {
  readonly profile: Profile;
  readonly reference: ProfileRef;
  readonly params: Readonly<Record<string, string>>;
  /** See {@link ReadableNode}. */
  readonly isFar: boolean;
  readonly root: string;
  /** What the answer calls it. */
  readonly cluster: string;
  /** The view that was given, under the node's name. */
  readonly view: RememberingView;
}

/** Which distribution this is and what the cluster calls the node; both are needed before anything has an address. */
async function recognise(
  view: RememberingView,
  local: ReadableNode,
  { resolved, ...choice }: ProfileChoice & { readonly resolved: ResolvedProfile },
): Promise<Recognised> {
  const params = resolveParams(resolved.profile, choice.params);
  const isFar = local.isFar === true;
  if (isFar) await expectAll(view, resolved.profile, params);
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
    isFar,
    root: local.root,
    cluster: local.cluster ?? "local",
    view: view.named(name),
  };
}

/** Two questions instead of one for each file. */
async function expectAll(
  view: RememberingView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<void> {
  const { files, folders } = expectedReads(profile, params);
  // One question more on the same way.
  await Promise.all([view.expect(files, folders), view.running()]);
  const more = await expectedByPatterns(view, profile, params);
  await view.expect(more.files, more.folders);
}

/** The operator's name for the node holds unless etcd and the kubelet, where they say anything, both call it something else. */
async function expectedName(
  view: NodeView,
  node: string,
  { profile, params }: ResolvedProfile & Pick<Recognised, "params">,
): Promise<string> {
  const told = await discoverToldNames(view, profile, params);
  if (told.length === 0 || told.includes(node)) return node;
  throw new AppError("node-is-another", { node, found: [...new Set(told)].join(", ") });
}

function hostNameOf({ root, hostName }: ReadableNode): string {
  return hostName ?? (root === "/" ? hostname() : "node");
}

/** @throws AppError `not-a-node`, `profile-unknown` */
async function chooseProfile(
  view: RememberingView,
  local: ReadableNode,
  choice: ProfileChoice,
): Promise<ResolvedProfile | FoundOwner> {
  if (choice.id !== null) return namedProfile(choice.loaded ?? (await findProfile(choice.id)), local);
  if (local.isFar === true) await view.expect(marksOfAll(choice), []);
  for (const builtin of recognisableProfiles()) {
    // A name that the profile does not know matters only on a node that it fits.
    const given = attempt(() => resolveParams(builtin.profile, choice.params));
    const params = isAppError(given) ? resolveParams(builtin.profile, {}) : given;
    if (!(await recognises(view, builtin.profile, params))) continue;
    if (isAppError(given)) throw given;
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

/** What any profile would look at; parameters that only some know are met one profile after the other, as before. */
function marksOfAll({ params }: ProfileChoice): readonly string[] {
  return [...recognisableProfiles()].flatMap(({ profile }) => {
    const resolved = attempt(() => resolveParams(profile, params));
    if (isAppError(resolved)) return [];
    const { recognise: signs, certain = [], marks = [] } = profile;
    return [...signsIn(signs), ...signsIn(certain), ...marks].map((mark) =>
      substitute(mark, resolved, profile.id),
    );
  });
}

/** A kubelet.conf alone tells little: OpenShift has a file of that name, and agents of others may have one. */
async function isCertain(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<boolean> {
  if (profile.processes === "units") return true;
  // An etcd that systemd runs may be anybody's: k3s has such ones.
  const certain = { ...profile, recognise: profile.certain ?? profile.recognise, consumers: [] };
  return recognises(view, certain, params);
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
