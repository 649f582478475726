// Reads the nodes of a session in parallel, and merges the facts of those that could be read.
import type { NodeName } from "../../core/model/address.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { mergeFacts } from "../../core/policy/merge-facts.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import type { Place } from "../target/place.ts";
import { requireNodes, type Session } from "../target/target.ts";

export interface ReadPlace {
  readonly place: Place;
  /** The node's name in the cluster. */
  readonly name: NodeName;
  readonly facts: Facts;
}

export interface UnreadPlace {
  readonly place: Place;
  readonly name: NodeName;
  readonly error: AppError;
}

export interface ReadPlaces<T extends ReadPlace = ReadPlace> {
  /** The nodes that were read, in the order of the cluster file. */
  readonly read: readonly T[];
  readonly unread: readonly UnreadPlace[];
}

/**
 * Calls `read` for every node in parallel.
 * With a cluster file, a node for which `read` fails is returned in `unread` and does not affect the other nodes.
 * @throws AppError the error of `read`, if the session has a single node without a cluster file; the errors of `requireNodes`
 */
export async function readPlaces<T extends ReadPlace>(
  session: Pick<Session, "cluster" | "places" | "kubeconfigOnly" | "skippedNodes">,
  read: (place: Place) => Promise<T>,
): Promise<ReadPlaces<T>> {
  requireNodes(session);
  const { cluster, places } = session;
  const results = await inParallel(places, maxConcurrentNodes, async (place): Promise<T | UnreadPlace> => {
    try {
      return await read(place);
    } catch (error) {
      if (cluster === null || !isAppError(error)) throw error;
      return { place, name: place.nodeName ?? "", error };
    }
  });
  return {
    read: results.flatMap((result) => ("error" in result ? [] : [result])),
    unread: results.flatMap((result) => ("error" in result ? [result] : [])),
  };
}

/**
 * Merges the certificate data of all nodes that could be read into one value. Returns null if no node could be read.
 * @throws AppError `profiles-differ`
 */
export function mergePlaceFacts({ cluster }: Pick<Session, "cluster">, { read }: ReadPlaces): Facts | null {
  const parts = read.map(({ facts }) => facts);
  const [first] = parts;
  if (first === undefined || cluster === null) return first ?? null;
  assertOneProfile(cluster.name, parts);
  return mergeFacts(cluster.name, parts);
}

/**
 * Rejects nodes with different profiles, which can occur because each is detected separately unless the cluster file names one.
 */
function assertOneProfile(cluster: string, parts: readonly Facts[]): void {
  const ids = [...new Set(parts.map(({ inventory }) => inventory.profile.id))];
  if (ids.length < 2) return;
  const profiles = ids.map((id) => {
    const own = parts.filter(({ inventory }) => inventory.profile.id === id);
    return `${id} (${own.flatMap(({ inventory }) => inventory.nodes.map(({ node }) => node)).join(", ")})`;
  });
  throw new AppError("profiles-differ", { cluster, profiles });
}
