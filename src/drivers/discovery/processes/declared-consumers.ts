// Adds the programs that a profile declares as loading certificates (consumers) to a node's discovery results.
import { parseManifest, type StaticPod } from "../../../core/formats/manifest.ts";
import { addressAt } from "../../../core/model/address.ts";
import type {
  DeclaredRules,
  HealthCheck,
  LiveInventory,
  ProcessSlot,
  ServingEndpoint,
} from "../../../core/model/cluster/live.ts";
import { AppError, attempt, isAppError } from "../../../core/model/errors.ts";
import type { CertificateSlot, Consumer, Holder, NodeInventory } from "../../../core/model/pki/inventory.ts";
import { foreignText, makeReason } from "../../../core/model/reason.ts";
import {
  componentOrder,
  type DeclaredConsumer,
  fillCommand,
  parseHealthUrl,
  parseListener,
  restartPosition,
} from "../../../core/profile/declared-consumer.ts";
import type { Profile } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { expandPathTemplate } from "../context.ts";
import { authoritySlot, certificateSlot } from "../files/described-slots.ts";
import { discoverKubeconfigs } from "../files/kubeconfigs.ts";
import { openDiscovery } from "../node.ts";
import { unitPath } from "./unit-files.ts";

export interface DeclaringNode {
  readonly view: NodeView;
  readonly profile: Profile;
  readonly params: Readonly<Record<string, string>>;
}

const defaultGraceSeconds = 30;

/** Returns the declared consumers that are not Kubernetes components. */
function listNewConsumers({ declared = [] }: Profile): readonly DeclaredConsumer[] {
  return declared.filter(({ name }) => !componentOrder.has(name));
}

/**
 * Adds to the inventory the extra consumers (programs that load certificates) that the profile declares and that run on this
 * node. Also adds the certificates that those consumers read.
 */
export async function addDeclaredConsumers(
  node: DeclaringNode,
  found: NodeInventory,
): Promise<NodeInventory> {
  const inventory = await addUnlistedSlots(node, found);
  const added: Consumer[] = [];
  const replaced = new Set<Consumer>();
  for (const declared of listNewConsumers(node.profile)) {
    const { name, reads, trusts = [], order } = declared;
    const slots = inventory.certificates.filter((slot) => reads.includes(slot.name));
    const pod = await readPod(node, declared);
    if (pod === null && !(await runsWithoutPod(node, declared, slots))) continue;
    // Discovery may have already found this pod or unit under another name, because it refers to a certificate.
    const unit = unitName(node, declared);
    const known = inventory.consumers.find(
      (one) => one.name === name || (pod ? one.manifest?.path === pod.manifest : one.unit === unit),
    );
    if (known) replaced.add(known);
    added.push({
      node: inventory.node,
      name,
      manifest: pod && addressAt(inventory, pod.manifest),
      version: null,
      slots: [...new Set([...slots.map(({ id }) => id), ...(known?.slots ?? [])])],
      ...(trusts.length > 0 && { trusts: trusts.map((authority) => `${inventory.node}/${authority}`) }),
      ...(order !== undefined && { order }),
    });
  }
  return { ...inventory, consumers: [...inventory.consumers.filter((one) => !replaced.has(one)), ...added] };
}

/** Returns the consumer's unit name, adding `.service` as systemd does. */
function unitName(node: DeclaringNode, { name, unit = name }: DeclaredConsumer): string {
  return expandPathTemplate(node, unit).replace(/(?:\.service)?$/, ".service");
}

function containerName({ containers }: StaticPod, consumer: string): string {
  return (containers.find(({ name }) => name === consumer) ?? containers[0])?.name ?? consumer;
}

async function readPod(
  node: DeclaringNode,
  declared: DeclaredConsumer,
): Promise<{ readonly manifest: string; readonly pod: StaticPod } | null> {
  if (declared.manifest === undefined) return null;
  const manifest = expandPathTemplate(node, declared.manifest);
  const reading = await node.view.read(manifest);
  const pod = reading.state === "present" ? attempt(() => parseManifest(reading.bytes)) : null;
  return pod === null || isAppError(pod) ? null : { manifest, pod };
}

/**
 * Checks whether a consumer that has no pod is expected on this node. A required consumer is expected on every node that has one
 * of its certificates. A mistyped unit or manifest therefore fails the plan, instead of leaving the process with its old
 * certificate.
 */
async function runsWithoutPod(
  node: DeclaringNode,
  declared: DeclaredConsumer,
  slots: readonly CertificateSlot[],
): Promise<boolean> {
  if (declared.unit !== undefined && (await unitPath(node.view, unitName(node, declared))) !== null)
    return true;
  if (declared.optional === true) return false;
  for (const slot of slots) if (!slot.optional || (await exists(node.view, slot.holder))) return true;
  return false;
}

function pathOfHolder(holder: Holder): string {
  return holder.form === "pem" ? holder.certificate.path : holder.file.path;
}

async function exists(view: NodeView, holder: Holder): Promise<boolean> {
  return (await view.read(pathOfHolder(holder))).state !== "absent";
}

/**
 * Adds the slots of declared consumers that discovery omitted. On workers, etcd hosts and `processes: units` nodes, it keeps only
 * the certificates of Kubernetes components.
 */
async function addUnlistedSlots(node: DeclaringNode, inventory: NodeInventory): Promise<NodeInventory> {
  const { view, profile, params } = node;
  const isUnlisted = ({ name }: { readonly name: string }): boolean =>
    listNewConsumers(profile).some(({ reads }) => reads.includes(name)) &&
    !inventory.certificates.some((slot) => slot.name === name);
  if (![...profile.certificates, ...profile.kubeconfigs].some(isUnlisted)) return inventory;
  const discovery = await openDiscovery(view, { ...profile, processes: undefined }, params);
  const slotContext = {
    etcd: "stacked",
    authorities: inventory.authorities,
    servers: [],
    issuer: null,
  } as const;
  const candidates = [
    ...profile.certificates.filter(isUnlisted).map((one) => certificateSlot(discovery, one, slotContext)),
    ...(await discoverKubeconfigs(discovery, view.node)).slots.filter(isUnlisted),
  ];
  const slots: CertificateSlot[] = [];
  for (const slot of candidates) if (await exists(view, slot.holder)) slots.push(slot);
  const issuers = profile.authorities.filter(
    ({ name }) =>
      slots.some(({ authority }) => authority === name) &&
      !inventory.authorities.some((known) => known.name === name),
  );
  const authorities = await Promise.all(
    issuers.map((one) =>
      authoritySlot(discovery, one, { etcd: "stacked", processes: inventory.processes ?? [] }),
    ),
  );
  // A scan may have found the same files under their paths.
  const paths = new Set([
    ...slots.map(({ holder }) => pathOfHolder(holder)),
    ...authorities.map(({ certificate }) => certificate.path),
  ]);
  const kept = inventory.certificates.filter(
    ({ name, holder }) => !paths.has(pathOfHolder(holder)) || !name.startsWith(pathOfHolder(holder).slice(1)),
  );
  return {
    ...inventory,
    authorities: [...inventory.authorities, ...authorities],
    certificates: [...kept, ...slots],
  };
}

/**
 * Adds the programs that {@link addDeclaredConsumers} found to the node's list of processes. Then applies the settings that the
 * profile declares for each program, and sorts the processes in restart order.
 */
export async function addDeclaredProcesses(
  node: DeclaringNode,
  inventory: NodeInventory,
  live: LiveInventory,
): Promise<LiveInventory> {
  const added: ProcessSlot[] = [];
  for (const declared of listNewConsumers(node.profile)) {
    const consumer = inventory.consumers.find(({ name }) => name === declared.name);
    if (consumer) added.push(await describeProcess(node, declared, consumer));
  }
  const kept = live.processes.filter(({ consumer }) => !added.some((one) => one.consumer === consumer));
  const processes = [...kept, ...added].map((one) => {
    const declared = node.profile.declared?.find(({ name }) => name === one.consumer);
    return declared ? applyDeclared({ node, inventory }, declared, one) : one;
  });
  const position = ({ consumer, declared }: ProcessSlot): number =>
    restartPosition(consumer, declared?.order);
  return { ...live, processes: processes.toSorted((a, b) => position(a) - position(b)) };
}

async function describeProcess(
  node: DeclaringNode,
  declared: DeclaredConsumer,
  { name, slots }: Consumer,
): Promise<ProcessSlot> {
  const found = await readPod(node, declared);
  return {
    node: node.view.node,
    consumer: name,
    manifest: found?.manifest ?? null,
    ...(found && {
      container: containerName(found.pod, name),
      pod: `${found.pod.name}-${node.view.node}`.toLowerCase(),
    }),
    ...(found === null && { unit: unitName(node, declared) }),
    version: null,
    reads: slots,
    endpoints: [],
    health: { form: "none" },
    graceSeconds: defaultGraceSeconds,
  };
}

function applyDeclared(
  { node, inventory }: { readonly node: DeclaringNode; readonly inventory: NodeInventory },
  declared: DeclaredConsumer,
  found: ProcessSlot,
): ProcessSlot {
  const { name, serves, health, graceSeconds = found.graceSeconds } = declared;
  const endpoints = serves?.flatMap(({ address, certificate, serverName }): readonly ServingEndpoint[] => {
    const slot = inventory.certificates.find((one) => one.name === certificate);
    const text = expandPathTemplate(node, address);
    const listener = parseListener(text) ?? refuseAddress(text);
    const endpoint = {
      ...listener,
      serverName: serverName === undefined ? null : expandPathTemplate(node, serverName),
    };
    const sni = endpoint.serverName === null ? "" : `@${endpoint.serverName}`;
    const id = `${found.node}/${name}/${endpoint.host}:${endpoint.port}${sni}`;
    return slot ? [{ id, consumer: name, endpoint, slot: slot.id }] : [];
  });
  return {
    ...found,
    endpoints: endpoints ?? found.endpoints,
    health: health === undefined ? found.health : toHealthCheck(expandPathTemplate(node, health)),
    graceSeconds,
    declared: toRules(declared, node.params),
  };
}

function toHealthCheck(text: string): HealthCheck {
  if (text === "none") return { form: "none" };
  return { form: "http", ...(parseHealthUrl(text) ?? refuseAddress(text)) };
}

/** Throws for an invalid address. The profile's own parameters were validated, so a `--set` value must be the cause. */
function refuseAddress(value: string): never {
  const expected = makeReason("expect-host-port");
  throw new AppError("value-invalid", { what: foreignText("--set"), value, expected });
}

function toRules(
  { order, needs, reload, timeoutSeconds, commands }: DeclaredConsumer,
  params: DeclaringNode["params"],
): DeclaredRules {
  const filled = Object.entries(commands ?? {}).flatMap(([verb, line]) =>
    line === undefined ? [] : [[verb, fillCommand(line, params)] as const],
  );
  return {
    ...(order !== undefined && { order }),
    ...(needs !== undefined && { needs }),
    ...(reload !== undefined && { reloadSeconds: reload === "never" ? null : reload.seconds }),
    ...(timeoutSeconds !== undefined && { timeoutSeconds }),
    ...(filled.length > 0 && { commands: Object.fromEntries(filled) }),
  };
}
