// Reads the files, processes, listeners and etcd members of all nodes, for planning and verification.
import type { CommandsByProcess, LiveFacts } from "../../core/model/live.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import type { MemberReading } from "../../core/model/quorum.ts";
import { etcdAccess } from "../../core/plan/etcd-access.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { discoverLive } from "../../drivers/discovery/live.ts";
import { discoverRemains } from "../../drivers/discovery/remains.ts";
import { type EtcdPorts, withEtcdTarget } from "../../engine/steps/processes/etcd-target.ts";
import { orUnreachable } from "../../engine/steps/processes/members.ts";
import type { LiveNodePorts } from "../../engine/ports/live.ts";
import { gather, gatherLive, gatherLiveOrOwned } from "./gather.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { hasOnlyExpiredCertificates, readLiveFacts, refuseUnknownProcesses } from "../target/live.ts";
import type { Place } from "../target/place.ts";
import { type ReadPlace, type ReadPlaces, readPlaces } from "./snapshot.ts";
import type { Session } from "../target/target.ts";

export interface RunningPlace extends ReadPlace {
  /**
   * The state of the node's processes, and the interfaces that control them. Null in files-only mode and for a read-only
   * distribution.
   */
  readonly live: { readonly facts: LiveFacts; readonly port: LiveNodePorts } | null;
}

export interface RunningRequest {
  /** The time of the facts, in ms since the epoch. */
  readonly at: number;
  /** The operator's custom process commands, for all nodes. Null skips processes and listeners entirely. */
  readonly commands: CommandsByProcess | null;
  /** The certificates that the operator names. Paths among them are read on every node. */
  readonly names?: readonly string[];
  /** True if no plan will be created. Distributions that renew their own certificates are then accepted too. */
  readonly isReadOnly?: true;
  /** Called with each node's certificate data before its processes are queried. */
  readonly onStored?: (facts: Facts) => void;
}

/**
 * Reads the files of every node. Unless only files are to be used, it also reads the state of the node's processes and listeners.
 * @throws AppError `value-invalid` if `commands` names a process that no node has
 */
export async function readRunning(
  session: Session,
  { at, commands, isReadOnly, onStored, names = [] }: RunningRequest,
): Promise<ReadPlaces<RunningPlace>> {
  const { choice } = session;
  const paths = names.filter((name) => name.includes("/"));
  const places = await readPlaces(session, async (place): Promise<RunningPlace> => {
    if (commands === null || !place.canConnect)
      return named(
        place,
        (await gather(place, choice, at, { findRecreationSources: discoverRemains, paths })).facts,
        null,
      );
    const gatherOptions = { at, discover: discoverLive, findRecreationSources: discoverRemains, paths };
    const { facts, live } = await (isReadOnly === true ? gatherLiveOrOwned : gatherLive)(
      place,
      choice,
      gatherOptions,
    );
    if (live === null) return named(place, facts, null);
    onStored?.(facts);
    const port = await place.live(live, commands);
    const found = port && { facts: await readLiveFacts(port, live, hasOnlyExpiredCertificates(facts)), port };
    return named(place, facts, found);
  });
  const known = places.read.flatMap(({ live }) => live?.facts.inventory.processes ?? []);
  if (commands !== null && places.read.length > 0) refuseUnknownProcesses(commands, known);
  return places;
}

function named(place: Place, facts: Facts, live: RunningPlace["live"]): RunningPlace {
  return { place, name: facts.inventory.nodes[0]?.node ?? "", facts, live };
}

/** The time after which an unresponsive member is reported through `onWait`. */
const waitNoticeMs = 1000;

/** Queries the etcd member on every node that may be probed. Returns an empty list if none of those nodes runs etcd. */
export async function readEtcd(
  ports: EtcdPorts,
  facts: Facts,
  { read }: ReadPlaces<RunningPlace>,
  onWait: (process: string) => void = () => {},
): Promise<readonly MemberReading[]> {
  const readings = await inParallel(
    read,
    maxConcurrentNodes,
    async ({ live, name }): Promise<readonly MemberReading[]> => {
      const access = live && etcdAccess(facts, live.facts);
      if (!live || !access) return [];
      const waiting = setTimeout(() => onWait(`${name} etcd`), waitNoticeMs);
      try {
        const status = await orUnreachable(() =>
          withEtcdTarget(ports, access, (target) => live.port.etcd.readStatus(target)),
        );
        return [{ node: name, answer: status }];
      } finally {
        clearTimeout(waiting);
      }
    },
  );
  return readings.flat();
}

/** Returns the member status "unreachable" for each etcd node that could not be read. */
export function absentMembers({ unread }: ReadPlaces): readonly MemberReading[] {
  return unread.flatMap(({ place: { node }, name, error }) =>
    node?.roles.includes("etcd") ? [{ node: name, answer: { unreachable: toFailureReason(error) } }] : [],
  );
}
