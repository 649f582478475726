// Collects evidence of the current time before a renewal, from the nodes' files, journals and other machines.
import type { Facts } from "../../core/checks/facts.ts";
import { parseKubeconfig } from "../../core/formats/kubeconfig.ts";
import { formatAddress, type NodeName, type StoredAddress } from "../../core/model/address.ts";
import type { ClockWitness } from "../../core/model/cluster/clock.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type { Refusal } from "../../core/model/plan/refusal.ts";
import { checkClockWitnesses } from "../../core/plan/common/clock-refusals.ts";
import {
  type NewestChange,
  findNewestChangeUnder,
  newestChange,
} from "../../drivers/discovery/files/newest-change.ts";
import { systemClock } from "../../drivers/system/system-ports.ts";
import { newestEntry, type ReadableState } from "../../engine/journal/runs.ts";
import type { FileReader } from "../../engine/ports/store.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import type { Place } from "../target/place.ts";
import { mainState, placeOfNode, type Target } from "../target/target.ts";
import { remembered } from "./run-records.ts";

/**
 * Directories that a running node writes to regularly, each with its search depth. systemd-timesyncd and chrony update a file
 * whenever they set the clock.
 */
const activeDirectories: readonly (readonly [folder: string, depth: number])[] = [
  ["/etc/kubernetes", 3],
  ["/var/lib/etcd", 3],
  ["/var/lib/kubelet/pki", 0],
  ["/var/log/pods", 2],
  ["/var/log/journal", 1],
  ["/var/log", 0],
  ["/var/lib/systemd/timesync", 0],
  ["/var/lib/chrony", 0],
];

/** A file on a node, with its modification time if known. */
export interface DatedFile {
  readonly address: StoredAddress;
  readonly mtimeMs?: number;
}

/** A node and its known files, whose timestamps are used to detect a wrong system clock. */
export interface ClockSource {
  readonly place: Place;
  readonly name: NodeName;
  readonly objects: readonly DatedFile[];
  /** The node's files, if they have been read already. */
  readonly files?: FileReader;
}

/**
 * Returns a node together with all of its certificate and configuration files, whose timestamps are used to detect a wrong clock.
 */
export function toClockSource(place: Place, { slots, authorities, inventory }: Facts): ClockSource {
  const objects = [...slots.values(), ...authorities.values()].flatMap(({ objects: own }) => own);
  return { place, name: inventory.nodes[0]?.node ?? "", objects };
}

interface ClockOptions {
  readonly state?: ReadableState;
  /** The URLs of the API servers that have not responded. They are not queried, and further ones are added. */
  readonly silentServers?: Set<string>;
}

/**
 * Collects timestamps from journals, files and other machines to detect a wrong system clock.
 * Returns undefined if the target's time is simulated.
 * A `--root` directory is treated like `/`, because it may be a node's disk mounted in a rescue system whose own clock is wrong.
 */
export async function collectClockEvidence(
  target: Target,
  nodes: readonly ClockSource[],
  { state, silentServers = new Set() }: ClockOptions = {},
): Promise<readonly ClockWitness[] | undefined> {
  if (!target.isMachineClock) return undefined;
  const [run, ...nodeEvidence] = await Promise.all([
    newestEntry(state ?? remembered(mainState(target))),
    inParallel(nodes, maxConcurrentNodes, (node) =>
      node.place.isLocal ? localClockEvidence(node, silentServers) : remoteClockEvidence(node),
    ),
  ]);
  return [...nodeEvidence.flat(2), ...(run === null ? [] : [{ kind: "run", ...run } as const])];
}

/**
 * Checks the system clock before a saved plan is applied, and returns a refusal (a reason not to apply it) for each sign of skew.
 */
export async function findClockRefusals(
  target: Target,
  plan: Plan,
  silent?: ReadonlySet<string>,
): Promise<readonly Refusal[]> {
  const addresses = plan.guards
    .map(({ address }) => parseAddress(address))
    .filter(({ store }) => store === "file");
  const names = [...new Set(addresses.map(({ node }) => node))];
  const nodes = names.map((name): ClockSource => ({
    place: placeOfNode(target, name),
    name,
    objects: addresses.filter(({ node }) => node === name).map((address) => ({ address })),
  }));
  const witnesses = await collectClockEvidence(target, nodes, { silentServers: new Set(silent) });
  return checkClockWitnesses(witnesses ?? [], { node: names[0] ?? "", at: systemClock.now() });
}

async function localClockEvidence(node: ClockSource, silent: Set<string>): Promise<readonly ClockWitness[]> {
  const file = newestFile(node);
  return [
    ...(file === null ? [] : [{ kind: "file", node: node.name, ...file } as const]),
    ...(node.place.canConnect ? await queryPeerTimes(node, silent) : []),
  ];
}

/**
 * Returns evidence from a remote node: its clock offset minus the measurement uncertainty, and the time of its newest file
 * corrected by that offset.
 */
async function remoteClockEvidence({ place, name, objects }: ClockSource): Promise<readonly ClockWitness[]> {
  const clock = await place.clock();
  if (clock === null) return [];
  const askedAt = systemClock.now();
  const offBy = Math.max(0, Math.abs(clock.offsetMs) - clock.uncertaintyMs);
  const newest = objects.reduce(
    (newer, each) => ((each.mtimeMs ?? 0) > (newer?.mtimeMs ?? 0) ? each : newer),
    objects[0],
  );
  return [
    { kind: "peer", endpoint: name, at: askedAt + Math.sign(clock.offsetMs) * offBy, askedAt },
    ...(newest?.mtimeMs === undefined
      ? []
      : [
          {
            kind: "file",
            node: name,
            path: newest.address.path,
            at: newest.mtimeMs - clock.offsetMs,
          } as const,
        ]),
  ];
}

/** Returns the node's most recently changed file, ignoring files changed after `until`. */
export function newestFile(
  { place: { root }, objects }: ClockSource,
  until = Number.POSITIVE_INFINITY,
): NewestChange | null {
  const known = newestChange(root, [...new Set(objects.map(({ address }) => address.path))], until);
  return activeDirectories.reduce<NewestChange | null>((newest, [directory, depth]) => {
    const found = findNewestChangeUnder(root, directory, { depth, until });
    return found !== null && (newest === null || found.at > newest.at) ? found : newest;
  }, known);
}

/** Queries the time of the API servers in the node's kubeconfigs. The node's own server simply agrees with the local clock. */
async function queryPeerTimes(node: ClockSource, silent: Set<string>): Promise<readonly ClockWitness[]> {
  const { fetchPeerTime } = await import("../../drivers/network/peer-clock.ts");
  const urls = (await serversOf(node)).filter((url) => !silent.has(url));
  const responses = await Promise.all(urls.map((url) => fetchPeerTime(url)));
  for (const [index, url] of urls.entries()) if (responses[index] === null) silent.add(url);
  return responses.flatMap((answer) => (answer === null ? [] : [{ kind: "peer", ...answer } as const]));
}

async function serversOf({ place, name, objects, files: read }: ClockSource): Promise<readonly string[]> {
  const files = new Map(
    objects.flatMap(({ address }) =>
      address.path.endsWith(".conf") ? [[formatAddress(address), address]] : [],
    ),
  );
  const servers = new Set<string>();
  const store = read ? { ...read, close: () => {} } : place.openStore(name);
  try {
    for (const address of files.values()) {
      for (const url of await serversIn(store, address)) servers.add(url);
    }
  } finally {
    store.close();
  }
  return [...servers].slice(0, maxPeers);
}

/** The number of queried servers is limited, because each may have to time out. */
const maxPeers = 4;

/** Returns the server URLs in a kubeconfig. Empty for a missing, unreadable or invalid file, which the plan itself reports. */
async function serversIn(
  store: FileReader,
  { store: kind, node, path }: StoredAddress,
): Promise<readonly string[]> {
  try {
    const observation = await store.read({ store: kind, node, path });
    if (observation.state === "absent") return [];
    const kubeconfig = attempt(() => parseKubeconfig(observation.bytes));
    observation.bytes.fill(0);
    return isAppError(kubeconfig) ? [] : kubeconfig.clusters.flatMap(({ server }) => server ?? []);
  } catch (error) {
    if (!isAppError(error)) throw error;
    return [];
  }
}
