// Reads the part of a snapshot that is not in the nodes' files: processes, listeners, etcd, clocks and the inputs of a plan.
import {
  type Facts,
  type SuppliedAuthorityKey,
  type ObjectReading,
  listLostAddresses,
} from "../../core/checks/facts.ts";
import { classifyEndpoints, type EndpointNode } from "../../core/checks/nodes/api-endpoints.ts";
import { readKeyAt } from "../../core/checks/observe.ts";
import { isAtLeast } from "../../core/checks/restart/reloads.ts";
import { readValidityPeriod } from "../../core/formats/kubeadm-config.ts";
import { type Address, formatAddress, resolveAddress } from "../../core/model/address.ts";
import { hasHealthyApiServer } from "../../core/model/cluster/live.ts";
import type { MemberReading } from "../../core/model/cluster/quorum.ts";
import { AppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { ConfiguredValidity } from "../../core/model/plan/lifetime.ts";
import { makeReason } from "../../core/model/reason.ts";
import { etcdAccess } from "../../core/plan/common/etcd-access.ts";
import type { SignedInput } from "../../core/plan/external-ca/match-signed-certificates.ts";
import { discoverLive } from "../../drivers/discovery/processes/live.ts";
import { fetchClusterConfiguration } from "../../drivers/kubernetes/probes/kubeadm-config.ts";
import { systemClock } from "../../drivers/system/system-ports.ts";
import type { Observation } from "../../engine/ports/store.ts";
import { withEtcdTarget } from "../../engine/steps/processes/etcd-target.ts";
import { orUnreachable } from "../../engine/steps/processes/members.ts";
import { allInOrder, inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { buildReaders, systemPorts } from "../target/engine-ports.ts";
import { hasOnlyExpiredCertificates, readLiveFacts, refuseUnknownProcesses } from "../target/live.ts";
import { readSignedFile } from "../target/routed-store.ts";
import { pendingStates } from "../target/target.ts";
import { openAdminAccess } from "./api/admin-access.ts";
import { connectEarly } from "./api/early-api.ts";
import { collectClockEvidence, toClockSource } from "./clock-evidence.ts";
import { withClockGaps } from "./clock-gaps.ts";
import { toObjectFacts, unreadableReason } from "./node-view.ts";
import { hasEndpointToProtect, readEndpointNode } from "./probes/api-endpoints.ts";
import { markNewestMembers, readMemberIndex } from "./probes/newest-members.ts";
import { probeOutsideMembers } from "./probes/outside-members.ts";
import { skipLostAddresses } from "./probes/skip-lost-addresses.ts";
import { readSignedCertificates } from "./signed-certificates.ts";
import {
  type Needs,
  type NodeSnapshot,
  type Snapshot,
  type SnapshotWithFacts,
  mergeNodes,
  orUnread,
  type LiveNeeds,
  type LiveState,
} from "./snapshot.ts";

/** Adds the processes that a node's configuration describes, without contacting them. */
export async function withProcesses(
  node: NodeSnapshot,
  { processes, commands = {} }: LiveNeeds,
): Promise<NodeSnapshot> {
  const { place, discovery, facts, files } = node;
  if (processes === undefined || !place.canConnect || discovery.readOnlyError) return node;
  const inventory = await discovery.readProcesses(discoverLive, facts);
  const opened = await place.live(inventory, commands, files);
  const port = opened && skipLostAddresses(opened, listLostAddresses(facts, node.name));
  return { ...node, live: port && { port, facts: { inventory, processes: new Map(), served: new Map() } } };
}

/**
 * Completes a snapshot of files. All queries run in parallel, so that their timeouts do not add up during an outage.
 * `ended` aborts when the snapshot ends.
 * @throws AppError `value-invalid` if `commands` names a process that no node has; `input-unreadable`
 */
export async function readLive(stored: Snapshot, needs: Needs, ended: AbortSignal): Promise<Snapshot> {
  const { facts, nodes } = stored;
  const { live: wanted = {} } = needs;
  if (facts === null) return stored;
  const inventories = new Map(
    nodes.flatMap(({ name, live }) => (live ? [[name, live.facts.inventory] as const] : [])),
  );
  refuseUnknownProcesses(
    wanted.commands ?? {},
    [...inventories.values()].flatMap(({ processes }) => processes),
  );
  const earlyApi = wanted.earlyApi && connectEarly({ ...stored, facts }, wanted.earlyApi, ended);
  const silentServers = new Set<string>();
  const [clock, etcd, probed, signed] = await allInOrder([
    wanted.clocks === true ? readClocks({ ...stored, facts }, silentServers) : undefined,
    readEtcd({ ...stored, facts }, wanted),
    probeNodes({ ...stored, earlyApi }, needs),
    wanted.signed === undefined ? undefined : readSigned(stored, wanted.signed),
  ]);
  // Outside an outage, a missed response was an accident, and the run must query that server again.
  const servers = probed.live.filter(({ processes }) => processes.has("kube-apiserver"));
  if (servers.length === 0 || servers.some(hasHealthyApiServer)) silentServers.clear();
  // A path that the operator names can add processes, which a resumed run would not find.
  if (needs.names?.some((name) => name.includes("/")) === true) inventories.clear();
  return {
    ...probed,
    ...etcd,
    clock,
    signed,
    recent: { elapsedMs: systemClock.elapsedMs(), inventories, silentServers },
  };
}

async function probeNodes(stored: Snapshot, needs: Needs): Promise<Snapshot> {
  const { target } = stored;
  const readsEndpoints = needs.live?.endpoints === true && hasEndpointToProtect(stored.nodes);
  const networks = new Map<string, EndpointNode | undefined>();
  const results = await inParallel(stored.nodes, maxConcurrentNodes, (node) =>
    orUnread(target, needs, node.place, async () => {
      if (node.live === null || needs.live?.processes !== "probed") return node;
      const { port, facts } = node.live;
      const usesShortTimeout =
        needs.live.waitsForExpired === true ? () => false : hasOnlyExpiredCertificates(node.facts);
      const [found, network] = await allInOrder([
        readLiveFacts(port, facts.inventory, usesShortTimeout),
        readsEndpoints ? readEndpointNode(node) : undefined,
      ]);
      networks.set(node.name, network);
      return { ...node, live: { port, facts: found } };
    }),
  );
  const nodes = results.filter((result) => "facts" in result);
  const probed = {
    ...stored,
    ...(nodes.length === results.length
      ? { nodes }
      : mergeNodes(target, needs, [...stored.unread, ...results])),
    live: nodes.flatMap(({ live }) => live?.facts ?? []),
    ...(readsEndpoints && {
      endpoints: classifyEndpoints(nodes.flatMap(({ name }) => networks.get(name) ?? [])),
    }),
  };
  return needs.live?.validity === true
    ? { ...probed, validity: await readConfiguredValidity(probed) }
    : probed;
}

async function readClocks(
  { target, nodes, facts, state }: SnapshotWithFacts,
  silentServers: Set<string>,
): Promise<Facts["clock"]> {
  const sources = nodes.map((node) => ({ ...toClockSource(node.place, node.facts), files: node.files }));
  const clock = await collectClockEvidence(target, sources, { state, silentServers });
  return clock && nodes[0] && withClockGaps(target, nodes[0].place, { ...facts, clock }).clock;
}

async function readEtcd(
  snapshot: SnapshotWithFacts,
  needs: LiveNeeds,
): Promise<Pick<LiveState, "members" | "outsideMembers" | "authorityKey">> {
  const { nodes } = snapshot;
  const authorityKey =
    needs.authorityKey === undefined ? undefined : await readAuthorityKey(needs.authorityKey, nodes);
  const facts = { ...snapshot.facts, ...(authorityKey && { authorityKey }) };
  const read = (): Promise<readonly MemberReading[]> => readMembers({ ...snapshot, facts }, needs);
  const members = needs.members === true ? await read() : null;
  const outsideMembers =
    needs.outsideMembers === true
      ? await probeOutsideMembers(facts, nodes, async () => members ?? read())
      : [];
  return { members: members ?? [], outsideMembers, authorityKey };
}

/** The time after which an unresponsive member is reported through `onWait`. */
const waitNoticeMs = 1000;

async function readMembers(
  { nodes, facts, store }: SnapshotWithFacts,
  { onWait }: LiveNeeds,
): Promise<readonly MemberReading[]> {
  const ports = { ...systemPorts(), store };
  const readings = await inParallel(nodes, maxConcurrentNodes, async ({ live, name }) => {
    const access = live && etcdAccess(facts, live.facts);
    if (!live || !access) return [];
    const waiting = setTimeout(() => onWait?.(`${name} etcd`), waitNoticeMs);
    try {
      const answer = await orUnreachable(() =>
        withEtcdTarget(ports, access, (member) => live.port.etcd.readStatus(member)),
      );
      return [{ node: name, answer }];
    } finally {
      clearTimeout(waiting);
    }
  });
  return markNewestMembers(readings.flat(), (node) => readMemberIndex(nodes, node));
}

/** Reads the signed certificates on this machine, and the pending keys in the nodes' state directories. */
function readSigned({ target, nodes }: Snapshot, directory: string): Promise<SignedInput> {
  const { pending } = buildReaders(target, new Map(nodes.map(({ name, files }) => [name, files])));
  return readSignedCertificates({
    directory,
    answersNode: target.kind === "cluster" ? "" : (nodes[0]?.name ?? ""),
    nodes: nodes.map(({ name }) => name),
    places: pendingStates(target, nodes).map((state) => ({ state, read: pending })),
  });
}

/**
 * Reads the CA key that `--ca-key` names, on this machine or on a cluster's node. Only its public key is retained.
 * `location` is a formatted address.
 * @throws AppError `input-unreadable` if it names a node outside the cluster
 */
async function readAuthorityKey(
  location: string,
  nodes: readonly NodeSnapshot[],
): Promise<SuppliedAuthorityKey> {
  const address = resolveAddress(parseAddress(location));
  const reading = await readingOf(address, nodes);
  const key = readKeyAt(address, new Map([[formatAddress(address), reading]]));
  if (reading.state !== "present") return { key, object: null };
  reading.bytes.fill(0);
  return { key, object: reading.facts };
}

async function readingOf(address: Address, nodes: readonly NodeSnapshot[]): Promise<ObjectReading> {
  try {
    const observation = await readKeyFile(address, nodes);
    return observation.state === "absent"
      ? { ...observation, address }
      : { state: "present", bytes: observation.bytes, facts: toObjectFacts(observation) };
  } catch (error) {
    const reason = unreadableReason(error);
    if (reason === null) throw error;
    return { state: "unreadable", address, reason };
  }
}

async function readKeyFile(address: Address, nodes: readonly NodeSnapshot[]): Promise<Observation> {
  if (address.store === "answer") return readSignedFile(address);
  const store = nodes.find(({ name }) => name === address.node)?.files;
  if (store === undefined)
    throw new AppError("input-unreadable", {
      path: address.path,
      reason: makeReason("node-unknown", { node: address.node }),
    });
  return store.read(address);
}

/** Returns the lifetime from the cluster file, or else from kubeadm's configuration, or else null. */
async function readConfiguredValidity(snapshot: Snapshot): Promise<ConfiguredValidity | null> {
  const { target, facts } = snapshot;
  const inFile = target.cluster?.validitySeconds;
  if (inFile !== undefined) return { seconds: inFile, source: { kind: "cluster-file" } };
  const kubeadm = facts?.recreationSources?.kubeadm;
  if (facts === null || kubeadm === undefined) return null;
  const seconds = readValidityPeriod((await readConfigMap({ ...snapshot, facts })) ?? "");
  return seconds === null ? kubeadm.validity : { seconds, source: { kind: "kubeadm-config-map" } };
}

async function readConfigMap({ facts, nodes, store, earlyApi }: SnapshotWithFacts): Promise<string | null> {
  const { live, place, name } = nodes.find(hasSuitableApiServer) ?? {};
  if (!live || !place) return null;
  const early = earlyApi?.server.node === name ? await earlyApi?.client : null;
  if (early) return fetchClusterConfiguration(early);
  const api = await openAdminAccess({ facts, live: live.facts }, { store, dial: place.dial });
  if (!api) return null;
  try {
    return await fetchClusterConfiguration({ ...api.proof, dial: api.dial });
  } finally {
    api.forget();
  }
}

/**
 * Checks whether kubeadm's certificate lifetime can be read from this node's API server. The setting exists since 1.31. An
 * unhealthy API server is not queried, so that it cannot delay a recovery.
 */
function hasSuitableApiServer({ live }: NodeSnapshot): boolean {
  const server = live?.facts.inventory.processes.find(({ consumer }) => consumer === "kube-apiserver");
  return live !== null && isAtLeast(server?.version ?? null, 1, 31) && hasHealthyApiServer(live.facts);
}
