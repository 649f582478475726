// The places of a session, read side by side: what came of each, and the facts of all that could be read.
import type { NodeName } from "../../core/model/address.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { mergeFacts } from "../../core/policy/merge-facts.ts";
import { inParallel, nodesAtOnce } from "../in-parallel.ts";
import type { Place } from "../session/place.ts";
import type { Session } from "../session/session.ts";

export interface ReadPlace {
  readonly place: Place;
  /** As the cluster calls the node. */
  readonly name: NodeName;
  readonly facts: Facts;
}

export interface UnreadPlace {
  readonly place: Place;
  readonly name: NodeName;
  readonly error: AppError;
}

export interface ReadPlaces<T extends ReadPlace = ReadPlace> {
  /** In the order of the file. */
  readonly read: readonly T[];
  readonly unread: readonly UnreadPlace[];
}

/**
 * A node that cannot be read is told, and hinders none of the others.
 * @throws AppError what `read` throws of a lone node: then there is nothing else to tell
 */
export async function readPlaces<T extends ReadPlace>(
  { cluster, places }: Pick<Session, "cluster" | "places">,
  read: (place: Place) => Promise<T>,
): Promise<ReadPlaces<T>> {
  const results = await inParallel(places, nodesAtOnce, async (place): Promise<T | UnreadPlace> => {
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

/** Of all nodes that were read, which are of one distribution; null when none was. @throws AppError `profiles-differ` */
export function factsOf({ cluster }: Pick<Session, "cluster">, { read }: ReadPlaces): Facts | null {
  const parts = read.map(({ facts }) => facts);
  const [first] = parts;
  if (first === undefined || cluster === null) return first ?? null;
  assertOneProfile(cluster.name, parts);
  return mergeFacts(cluster.name, parts);
}

/** Each node is recognised by itself, unless the cluster file says what they are. */
function assertOneProfile(cluster: string, parts: readonly Facts[]): void {
  const ids = [...new Set(parts.map(({ inventory }) => inventory.profile.id))];
  if (ids.length < 2) return;
  const profiles = ids.map((id) => {
    const own = parts.filter(({ inventory }) => inventory.profile.id === id);
    return `${id} (${own.flatMap(({ inventory }) => inventory.nodes.map(({ node }) => node)).join(", ")})`;
  });
  throw new AppError("profiles-differ", { cluster, profiles });
}
