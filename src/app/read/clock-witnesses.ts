// Who is asked what time it is before anything is renewed: the nodes' files, journals, other machines.
import { formatAddress, type NodeName, parseAddress, type StoredAddress } from "../../core/model/address.ts";
import type { ClockWitness } from "../../core/model/clock.ts";
import type { Refusal } from "../../core/model/refusal.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan.ts";
import { parseKubeconfig } from "../../core/kubeconfig/kubeconfig.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { clockDoubts } from "../../core/plan/clock-doubts.ts";
import { type NewestChange, newestBelow, newestChange } from "../../drivers/discovery/newest-change.ts";
import { systemClock } from "../../drivers/shared/world.ts";
import { newestEntry } from "../../engine/runs.ts";
import { inParallel, nodesAtOnce } from "../in-parallel.ts";
import type { Place } from "../session/place.ts";
import { mainState, placeOfNode, type Session } from "../session/session.ts";

/**
 * Where a node keeps writing, and where a clock that was right has left its mark: systemd-timesyncd and chrony write to a file of
 * theirs whenever they have set the clock. The second number is how many folders deep.
 */
const folders: readonly (readonly [folder: string, depth: number])[] = [
  ["/etc/kubernetes", 3],
  ["/var/lib/etcd", 3],
  ["/var/lib/kubelet/pki", 0],
  ["/var/log/pods", 2],
  ["/var/log/journal", 1],
  ["/var/log", 0],
  ["/var/lib/systemd/timesync", 0],
  ["/var/lib/chrony", 0],
];

/** A file of a node, and when it was changed where that is known. */
export interface Dated {
  readonly address: StoredAddress;
  readonly mtimeMs?: number;
}

/** A node whose files are known. */
export interface Witness {
  readonly place: Place;
  readonly name: NodeName;
  readonly objects: readonly Dated[];
}

/** With every file that the facts of a node speak of. */
export function witnessOf(place: Place, { slots, authorities, inventory }: Facts): Witness {
  const objects = [...slots.values(), ...authorities.values()].flatMap(({ objects: own }) => own);
  return { place, name: inventory.nodes[0]?.node ?? "", objects };
}

/**
 * undefined when no clock is asked: the time given is not the machine's own, so that no file and no other clock speaks of it. The tree
 * of `--root` is asked like `/`: it may be the disk of a node seen from a rescue system, whose own clock is the one in doubt.
 */
export async function askForTime(
  session: Session,
  nodes: readonly Witness[],
): Promise<readonly ClockWitness[] | undefined> {
  if (!session.isMachineClock) return undefined;
  const [run, ...told] = await Promise.all([
    newestEntry(mainState(session)),
    inParallel(nodes, nodesAtOnce, (node) =>
      node.place.isHere ? witnessesHere(node) : witnessesThere(node),
    ),
  ]);
  return [...told.flat(2), ...(run === null ? [] : [{ kind: "run", ...run } as const])];
}

/** What speaks against the clocks now, for a plan that was made before. */
export async function doubtsOfNow(session: Session, plan: Plan): Promise<readonly Refusal[]> {
  const addresses = plan.guards
    .map(({ address }) => parseAddress(address))
    .filter(({ store }) => store === "file");
  const names = [...new Set(addresses.map(({ node }) => node))];
  const nodes = names.map((name): Witness => ({
    place: placeOfNode(session, name),
    name,
    objects: addresses.filter(({ node }) => node === name).map((address) => ({ address })),
  }));
  const witnesses = await askForTime(session, nodes);
  return clockDoubts(witnesses ?? [], { node: names[0] ?? "", at: systemClock.now() });
}

async function witnessesHere(node: Witness): Promise<readonly ClockWitness[]> {
  const file = newestFile(node);
  return [
    ...(file === null ? [] : [{ kind: "file", node: node.name, ...file } as const]),
    ...(node.place.isDialled ? await askPeers(node) : []),
  ];
}

/** What another machine says the time is, against this one's, the way there and back being the benefit of the doubt; and its files, against its own clock. */
async function witnessesThere({ place, name, objects }: Witness): Promise<readonly ClockWitness[]> {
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

/** Of the files that were not changed after `until`. */
export function newestFile(
  { place: { root }, objects }: Witness,
  until = Number.POSITIVE_INFINITY,
): NewestChange | null {
  const known = newestChange(root, [...new Set(objects.map(({ address }) => address.path))], until);
  return folders.reduce<NewestChange | null>((newest, [folder, depth]) => {
    const found = newestBelow(root, folder, { depth, until });
    return found !== null && (newest === null || found.at > newest.at) ? found : newest;
  }, known);
}

/** API servers that the node's kubeconfigs lead to. Where that is the node itself it agrees, and says nothing. */
async function askPeers(node: Witness): Promise<readonly ClockWitness[]> {
  const { askTime } = await import("../../drivers/health/peer-clock.ts");
  const answers = await Promise.all((await serversOf(node)).map((url) => askTime(url)));
  return answers.flatMap((answer) => (answer === null ? [] : [{ kind: "peer", ...answer } as const]));
}

async function serversOf({ place, name, objects }: Witness): Promise<readonly string[]> {
  const files = new Map(
    objects.flatMap(({ address }) =>
      address.path.endsWith(".conf") ? [[formatAddress(address), address]] : [],
    ),
  );
  const servers = new Set<string>();
  const store = place.openStore(name);
  try {
    for (const address of files.values()) {
      for (const url of await serversIn(store, address)) servers.add(url);
    }
  } finally {
    store.close();
  }
  return [...servers].slice(0, mostPeers);
}

/** Each is waited for. */
const mostPeers = 4;

/** None in a file that is not there, cannot be read or is no kubeconfig: the plan itself says so. */
async function serversIn(
  store: ReturnType<Place["openStore"]>,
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
