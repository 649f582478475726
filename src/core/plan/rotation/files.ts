// Lists the files that a key rotation reads and writes. Pure.
import type { Facts, ObjectFacts } from "../../checks/facts.ts";
import { type Address, formatAddress } from "../../model/address.ts";
import { distinctBy } from "../../model/distinct.ts";
import { standbyKeyPath } from "../../model/plan/key-rotation.ts";
import { listKeyCandidates, listRecordAddresses, listSigners, listTrustCandidates } from "./locations.ts";

export interface RotationFile {
  readonly object: ObjectFacts;
  readonly bytes: Uint8Array;
}

/** The files that exist, by formatted address. The bytes can contain private keys. */
export type RotationFiles = ReadonlyMap<string, RotationFile>;

/** Returns everything that a stage may read or write, whichever keys are rotated. Some of these files do not exist. */
export function listRotationFiles(facts: Facts): Address[] {
  const addresses = [
    ...listRecordAddresses(facts),
    ...listTrustCandidates(facts).map(({ address }) => address),
    ...listKeyCandidates(facts).flatMap((key) => [key, standbyAddress(key)]),
    ...listSigners(facts).flatMap(({ manifest, file }) => [manifest, file]),
    ...(facts.settings ?? []).map(({ setting }) => setting.file),
  ];
  return [...distinctBy(addresses, formatAddress)];
}

export function standbyAddress(key: Address): Address {
  return { ...key, path: standbyKeyPath(key.path) };
}

export function fileAt(files: RotationFiles, address: Address): RotationFile | undefined {
  return files.get(formatAddress(address));
}

/** Returns the symlink-resolved location of a file, because two paths may refer to one file. */
export function realPath({ address, link }: ObjectFacts): string {
  return `${address.node}:${link ?? address.path}`;
}

/** Returns one item for each real file, and prefers the path that is not a symlink. */
export function distinctFiles<T extends { readonly object: ObjectFacts }>(items: readonly T[]): readonly T[] {
  const direct = new Set(items.flatMap(({ object }) => (object.link === null ? [realPath(object)] : [])));
  const preferred = items.filter(({ object }) => object.link === null || !direct.has(realPath(object)));
  return distinctBy(preferred, ({ object }) => realPath(object));
}
