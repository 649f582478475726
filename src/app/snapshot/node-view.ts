// A caching view of a node's store. It reads each object once, and returns read errors as values.
import { type Address, addressAt, formatAddress, resolveAddress } from "../../core/model/address.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { ObjectReading, Readings } from "../../core/policy/facts.ts";
import type { RunningCommand } from "../../core/model/processes.ts";
import { type ReasonOrText, makeReason } from "../../core/model/reason.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import type { ListingStore, PresentObject } from "../../engine/ports/store.ts";
import type { ReadableNode } from "../target/place.ts";

export interface CachingView extends NodeView {
  /** Returns all cached readings, keyed by `formatAddress`. */
  readings(): Readings;
  /** Returns a view that shares this cache under the node's real name, which is only known after some files have been read. */
  named(node: string): CachingView;
  /** Prefetches files and directory listings in parallel. A prefetched file appears in `readings` only after it has been read. */
  prefetch(paths: readonly string[], directories: readonly string[]): Promise<void>;
}

type ListRunningCommands = () => Promise<readonly RunningCommand[]>;

/**
 * Creates a caching reader for a node's files. `node` is the node name with which `store` was opened.
 * If `place.running` is not given, the reader reports no running processes.
 */
export function openNodeView(
  store: ListingStore,
  node: string,
  place: Pick<ReadableNode, "running" | "storesObjects"> = {},
): CachingView {
  const { running = async () => Promise.resolve([]), storesObjects } = place;
  let known: ReturnType<ListRunningCommands> | undefined;
  const once: ListRunningCommands = () => (known ??= running());
  return viewAs(
    {
      store,
      opened: { node, ...(storesObjects && { storesObjects }) },
      running: once,
      memory: new Map(),
      expected: new Map(),
      listings: new Map(),
    },
    node,
  );
}

/** The shared cache. It is keyed by path, because addresses change with the node's name. */
interface ViewCache {
  readonly store: ListingStore;
  /** The node's name at the time its store was opened, and the kind of that store. */
  readonly opened: Pick<NodeView, "node" | "storesObjects">;
  readonly running: ListRunningCommands;
  readonly memory: Map<string, ObjectReading>;
  /** Prefetched files that have not been read yet. */
  readonly expected: Map<string, ObjectReading>;
  readonly listings: Map<string, Listing>;
}

type Listing = Awaited<ReturnType<NodeView["list"]>>;

function viewAs(remembered: ViewCache, node: string): CachingView {
  const { store, opened, running, memory, expected, listings } = remembered;
  const place = { ...opened, node };
  return {
    ...place,
    running,
    readRange: store.readRange,
    async read(path) {
      const known = memory.get(path);
      if (known) return withAddress(known, addressAt(place, path));
      const reading = expected.get(path) ?? (await readOnce(store, addressAt(opened, path)));
      expected.delete(path);
      memory.set(path, reading);
      return withAddress(reading, addressAt(place, path));
    },
    async list(path) {
      const known = listings.get(path);
      if (known !== undefined) return known;
      const listing = await listOnce(store, addressAt(opened, path));
      listings.set(path, listing);
      return listing;
    },
    readings: () =>
      new Map(
        [...memory].map(([path, reading]) => {
          const address = addressAt(place, path);
          return [formatAddress(address), withAddress(reading, address)];
        }),
      ),
    named: (name) => viewAs(remembered, name),
    async prefetch(paths, directories) {
      const wanted = [...new Set(paths)].filter((path) => !memory.has(path) && !expected.has(path));
      await Promise.all([
        ...wanted.map(async (path) => expected.set(path, await readOnce(store, addressAt(opened, path)))),
        ...[...new Set(directories)]
          .filter((path) => !listings.has(path))
          .map(async (path) => listings.set(path, await listOnce(store, addressAt(opened, path)))),
      ]);
    },
  };
}

async function listOnce(store: ListingStore, address: Address): Promise<Listing> {
  try {
    return await store.list(address);
  } catch (error) {
    const reason = unreadableReason(error);
    if (reason === null) throw error;
    return { unreadable: reason };
  }
}

function withAddress(reading: ObjectReading, address: Address): ObjectReading {
  return reading.state === "present"
    ? { ...reading, facts: { ...reading.facts, address } }
    : { ...reading, address };
}

async function readOnce(store: ListingStore, address: Address): Promise<ObjectReading> {
  try {
    const observation = await store.read(address);
    if (observation.state === "absent")
      return { state: "absent", address, danglingLink: observation.danglingLink };
    const { bytes, isKeyFree } = observation;
    return {
      state: "present",
      bytes,
      facts: toObjectFacts(observation, address),
      ...(isKeyFree ? { isKeyFree } : {}),
    };
  } catch (error) {
    const reason = unreadableReason(error);
    if (reason === null) throw error;
    return { state: "unreadable", address, reason };
  }
}

/**
 * Returns the metadata of a file or API value that has been read, such as its hash, size and permissions.
 * `address` defaults to the location of `found` on a node.
 */
export function toObjectFacts(
  found: PresentObject,
  address: Address = resolveAddress(found.address),
): Extract<ObjectReading, { state: "present" }>["facts"] {
  const { bytes, sha256, attributes, link, linkLeavesTree } = found;
  const mtimeMs = attributes?.mtimeMs ?? found.changedAt;
  return {
    address,
    sha256,
    size: bytes.length,
    link,
    linkLeavesTree,
    ...(found.hardLinks && { hardLinks: found.hardLinks }),
    ...(attributes && { permissions: attributes }),
    ...(mtimeMs !== undefined && { mtimeMs }),
  };
}

/** Returns why a file or API object could not be read, or null if `error` is not specific to that file or object. */
export function unreadableReason(error: unknown): ReasonOrText | null {
  if (isAppError(error, "store-unreadable")) return error.params.reason;
  if (isAppError(error, "store-not-regular"))
    return makeReason("not a regular file but a {}", error.params.type);
  if (isAppError(error, "store-too-large"))
    return makeReason("larger than {} bytes", error.params.limitBytes);
  if (isAppError(error, "store-link-refused"))
    return makeReason("a link to {}, outside the root", error.params.target);
  if (isAppError(error, "value-invalid")) return "not a usable path";
  return null;
}
