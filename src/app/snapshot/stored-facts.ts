// Reads the stored files of all nodes, without probing any process.
import type { Session } from "../target/target.ts";
import { gather } from "./gather.ts";
import { readPlaces, type ReadPlaces } from "./snapshot.ts";

export function readStoredFacts(session: Session, at: number): Promise<ReadPlaces> {
  return readPlaces(session, async (place) => {
    const { facts } = await gather(place, session.choice, at, { wipe: true });
    return { place, name: facts.inventory.nodes[0]?.node ?? "", facts };
  });
}
