// Reads the locks of a target's nodes, without taking them.
import { isAppError, orError } from "../../core/model/errors.ts";
import { checkHolderLocally } from "../../drivers/system/processes.ts";
import { type LockHolder, type LockRecord, readLock } from "../../engine/lock/lock.ts";
import type { Place } from "../target/place.ts";
import type { Target } from "../target/target.ts";

/** Returns the nodes' lock tokens, and a holder that may be running. Unreadable nodes are omitted. */
export async function readLocks({
  places,
}: Target): Promise<{ tokens: string; holder: LockHolder | undefined }> {
  const results = await Promise.all(places.map((place) => orError(readNodeLock(place))));
  const locks = results.flatMap((lock) => (lock === null || isAppError(lock) ? [] : [lock]));
  // Only the holder's own node can report that it has exited.
  const dead = new Set(locks.filter(({ isDead }) => isDead).map(identifyHolder));
  return {
    tokens: locks.map(({ token }) => token).join(),
    holder: locks.find((lock) => lock.state === "held" && !dead.has(identifyHolder(lock)))?.holder,
  };
}

function identifyHolder({ holder }: LockRecord): string {
  return [holder.host, holder.bootId, holder.pid, holder.processStart].join();
}

async function readNodeLock(place: Place): Promise<(LockRecord & { readonly isDead: boolean }) | null> {
  const record = await readLock(place.state(""));
  const { checkLiveness = checkHolderLocally } = place;
  return (
    record && {
      ...record,
      isDead: record.state === "held" && (await checkLiveness(record.holder)) === "dead",
    }
  );
}
