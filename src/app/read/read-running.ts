// Facts of all places at one instant for plans and proofs: files, processes, listeners, etcd's members.
import type { CommandsByProcess, LiveFacts } from "../../core/model/live.ts";
import { wordsOf } from "../../core/model/error-reason.ts";
import type { MemberReading } from "../../core/model/quorum.ts";
import { etcdAccess } from "../../core/plan/etcd-access.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { discoverLive } from "../../drivers/discovery/live.ts";
import { discoverRemains } from "../../drivers/discovery/remains.ts";
import { type EtcdPorts, withEtcdTarget } from "../../engine/etcd-target.ts";
import { orUnreachable } from "../../engine/members.ts";
import type { Live } from "../../engine/ports/live.ts";
import { gather, gatherLive, gatherLiveOrOwned } from "./gather.ts";
import { inParallel, nodesAtOnce } from "../in-parallel.ts";
import { hurriedBy, lookLive, refuseStrangers } from "../session/live.ts";
import type { Place } from "../session/place.ts";
import { type ReadPlace, type ReadPlaces, readPlaces } from "./read-places.ts";
import type { Session } from "../session/session.ts";

export interface RunningPlace extends ReadPlace {
  /** null when the node is not dialled, or looked after by something else. */
  readonly live: { readonly facts: LiveFacts; readonly port: Live } | null;
}

export interface RunningRequest {
  /** ms since the epoch. */
  readonly at: number;
  /** The operator's own, for the processes of every node; null leaves processes and listeners alone. */
  readonly commands: CommandsByProcess | null;
  /** The certificates that the operator names. Paths among them are read on every node. */
  readonly names?: readonly string[];
  /** Nothing will be planned: nodes that something else looks after are read as well. */
  readonly isLookOnly?: true;
  /** Hears what a node stores before its processes are asked. */
  readonly onStored?: (facts: Facts) => void;
}

/** @throws AppError `value-invalid` for commands of a process that no node has */
export async function readRunning(
  session: Session,
  { at, commands, isLookOnly, onStored, names = [] }: RunningRequest,
): Promise<ReadPlaces<RunningPlace>> {
  const { choice } = session;
  const paths = names.filter((name) => name.includes("/"));
  const places = await readPlaces(session, async (place): Promise<RunningPlace> => {
    if (commands === null || !place.isDialled)
      return named(place, (await gather(place, choice, at, { remains: discoverRemains, paths })).facts, null);
    const how = { at, discover: discoverLive, remains: discoverRemains, paths };
    const { facts, live } = await (isLookOnly === true ? gatherLiveOrOwned : gatherLive)(place, choice, how);
    if (live === null) return named(place, facts, null);
    onStored?.(facts);
    const port = await place.live(live, commands);
    const found = port && { facts: await lookLive(port, live, hurriedBy(facts)), port };
    return named(place, facts, found);
  });
  const known = places.read.flatMap(({ live }) => live?.facts.inventory.processes ?? []);
  if (commands !== null && places.read.length > 0) refuseStrangers(commands, known);
  return places;
}

function named(place: Place, facts: Facts, live: RunningPlace["live"]): RunningPlace {
  return { place, name: facts.inventory.nodes[0]?.node ?? "", facts, live };
}

/** A member that is silent for longer is named on the screen. */
const patienceMs = 1000;

/** Every member on a node that is dialled; empty without etcd there. */
export async function readEtcd(
  ports: EtcdPorts,
  facts: Facts,
  { read }: ReadPlaces<RunningPlace>,
  onWait: (process: string) => void = () => {},
): Promise<readonly MemberReading[]> {
  const readings = await inParallel(
    read,
    nodesAtOnce,
    async ({ live, name }): Promise<readonly MemberReading[]> => {
      const access = live && etcdAccess(facts, live.facts);
      if (!live || !access) return [];
      const waiting = setTimeout(() => onWait(`${name} etcd`), patienceMs);
      try {
        const answer = await orUnreachable(() =>
          withEtcdTarget(ports, access, (target) => live.port.etcd.reading(target)),
        );
        return [{ node: name, answer }];
      } finally {
        clearTimeout(waiting);
      }
    },
  );
  return readings.flat();
}

/** Members on nodes that could not be read count as absent. */
export function absentMembers({ unread }: ReadPlaces): readonly MemberReading[] {
  return unread.flatMap(({ place: { node }, name, error }) =>
    node?.roles.includes("etcd") ? [{ node: name, answer: { unreachable: wordsOf(error) } }] : [],
  );
}
