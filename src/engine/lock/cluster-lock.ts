// Takes one lock, with one token, across several state directories: the operator's and that of every node that is written to.
//
// 1. Read the lock in every directory. The new token is the highest existing token plus 1.
// 2. Claim the first two directories one by one, which decides between two contenders, and then the others in parallel.
// 3. If a directory is locked, release all claims and throw `locked`. If another process was faster, release them and retry.
//
// A process never waits while it holds a claim, so two processes cannot deadlock.
import type { NodeName } from "../../core/model/address.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { EnginePorts, LockPlace } from "../ports/engine-ports.ts";
import { mapInParallel } from "../run/batches.ts";
import {
  acquireLock,
  type Lock,
  type LockPorts,
  type LockRequest,
  newestToken,
  checkLockFree,
} from "./lock.ts";

/** Each failed attempt means that another claimant made progress. */
const maxAttempts = 20;

/**
 * Acquires the lock in each of the given state directories, with the same lock token.
 * @throws AppError `locked` with the directory, holder, start time and purpose
 */
export async function acquireLocks(
  ports: Omit<LockPorts, "state">,
  places: readonly LockPlace[],
  request: LockRequest,
): Promise<Lock> {
  const [first] = places;
  if (!first) throw new TypeError("a lock needs a place");
  if (places.length === 1) return acquireLock({ ...ports, state: first.state }, request);
  let above = await highestToken(places);
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const held = await claimAll(ports, places, { ...request, above });
    const tokens = held.map(({ lock }) => lock.token);
    const highest = Math.max(...tokens);
    if (tokens.every((token) => token === highest)) return joined(held, highest);
    await releaseAll(held);
    above = highest;
  }
  throw new AppError("locked", {
    path: first.state.path,
    holder: "",
    sinceAt: ports.clock.now(),
    what: request.what,
    pid: 0,
    host: "",
    alive: true,
  });
}

/**
 * Checks that the lock is not held in any of the given state directories.
 * @throws AppError `locked`, with the node
 */
export async function checkLocksFree({
  processes,
  locks = [],
}: Pick<EnginePorts, "processes" | "locks">): Promise<void> {
  await mapInParallel(locks, ({ node, state }) => checkLockFree({ processes, state }).catch(onNode(node)));
}

interface HeldLock {
  readonly node: NodeName | null;
  readonly lock: Lock;
}

async function highestToken(places: readonly LockPlace[]): Promise<number> {
  return Math.max(...(await Promise.all(places.map(({ state }) => newestToken(state)))));
}

async function claimAll(
  ports: Omit<LockPorts, "state">,
  places: readonly LockPlace[],
  request: LockRequest,
): Promise<readonly HeldLock[]> {
  const held: HeldLock[] = [];
  const claim = async ({ node, state }: LockPlace): Promise<HeldLock> => ({
    node,
    lock: await acquireLock({ ...ports, state }, request).catch(onNode(node)),
  });
  for (const wave of toWaves(places)) {
    const outcomes = await Promise.allSettled(wave.map(claim));
    held.push(...outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value] : [])));
    const failed = outcomes.find((outcome) => outcome.status === "rejected");
    if (failed === undefined) continue;
    // Keep the original error. A claim that cannot be released is later found to have a dead holder.
    await releaseAll(held).catch(() => {});
    throw failed.reason;
  }
  return held;
}

/** Separates the operator's directory, that of the first node, and the rest. */
function toWaves<T>(places: readonly T[]): readonly (readonly T[])[] {
  return [places.slice(0, 1), places.slice(1, 2), places.slice(2)];
}

/** Returns a handler that adds the node to a `locked` error, because the lock's path is the same on every node. */
function onNode(node: NodeName | null): (error: unknown) => never {
  return (error) => {
    if (node === null || !isAppError(error, "locked")) throw error;
    throw new AppError("locked", { ...error.params, node }, { cause: error.cause });
  };
}

/** Releases every lock, even if some places are unreachable. @throws the first failure */
async function releaseAll(held: readonly HeldLock[]): Promise<void> {
  const outcomes: PromiseSettledResult<void>[] = [];
  for (const wave of toWaves(held).toReversed())
    outcomes.push(...(await Promise.allSettled(wave.map(({ lock }) => lock.release()))));
  for (const end of outcomes) if (end.status === "rejected") throw end.reason;
}

function joined(held: readonly HeldLock[], token: number): Lock {
  const unreachable = new Set<HeldLock>();
  let lost: AppError | null = null;

  const check = async (place: HeldLock): Promise<void> => {
    try {
      await place.lock.fence();
      unreachable.delete(place);
    } catch (error) {
      if (isAppError(error, "lock-lost")) lost = error;
      else unreachable.add(place);
      throw error;
    }
  };

  // Another machine cannot break the lock in the operator's directory, but it claims every node before it writes. One node
  // that responds is therefore necessary and sufficient.
  const checkAnyNode = async (allowUnreachable: boolean): Promise<void> => {
    const nodes = held.filter(({ node }) => node !== null);
    const retried = allowUnreachable ? [] : nodes.filter((place) => unreachable.has(place));
    let failure: AppError | null = null;
    for (const place of [...nodes.filter((each) => !unreachable.has(each)), ...retried]) {
      try {
        return await check(place);
      } catch (error) {
        if (!isAppError(error) || error.code === "lock-lost") throw error;
        failure = error;
      }
    }
    if (failure !== null && !allowUnreachable) throw failure;
  };

  return {
    token,
    fence: async (node, options) => {
      if (lost !== null) throw lost;
      const place = held.find((each) => each.node === node);
      if (place) return check(place);
      for (const own of held) if (own.node === null) await check(own);
      return checkAnyNode(options?.allowUnreachable ?? false);
    },
    release: () => releaseAll(held),
  };
}
