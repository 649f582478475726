// Reads the CA key that `--ca-key` names, on this machine or on a cluster's node. Only its public key is retained.
import { type Address, formatAddress, parseAddress, resolveAddress } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { Facts, SuppliedAuthorityKey, ObjectReading } from "../../core/policy/facts.ts";
import { readKeyAt } from "../../core/policy/observe.ts";
import type { Observation } from "../../engine/ports/store.ts";
import { toObjectFacts, unreadableReason } from "./node-view.ts";
import { readSignedFile } from "../target/routed-store.ts";
import type { Stores } from "../target/engine-ports.ts";

/**
 * Reads the CA private key at `location` (see `formatAddress`), and returns `facts` with the matching public key added. Returns
 * `facts` unchanged if `location` is undefined.
 * @throws AppError `input-unreadable` if the address names a node outside the cluster
 */
export async function withAuthorityKey(
  facts: Facts,
  location: string | undefined,
  stores: Stores,
): Promise<Facts> {
  return location === undefined ? facts : { ...facts, authorityKey: await givenKey(location, stores) };
}

async function givenKey(location: string, stores: Stores): Promise<SuppliedAuthorityKey> {
  const address = resolveAddress(parseAddress(location));
  const reading = await readingOf(address, stores);
  const key = readKeyAt(address, new Map([[formatAddress(address), reading]]));
  if (reading.state !== "present") return { key, object: null };
  reading.bytes.fill(0);
  return { key, object: reading.facts };
}

async function readingOf(address: Address, stores: Stores): Promise<ObjectReading> {
  try {
    const observation = await read(address, stores);
    return observation.state === "absent"
      ? { ...observation, address }
      : { state: "present", bytes: observation.bytes, facts: toObjectFacts(observation) };
  } catch (error) {
    const reason = unreadableReason(error);
    if (reason === null) throw error;
    return { state: "unreadable", address, reason };
  }
}

async function read(address: Address, stores: Stores): Promise<Observation> {
  if (address.store === "answer") return readSignedFile(address);
  const store = stores.get(address.node);
  if (store === undefined)
    throw new AppError("input-unreadable", {
      path: address.path,
      reason: makeReason("there is no node {} in the cluster", address.node),
    });
  return store.read(address);
}
