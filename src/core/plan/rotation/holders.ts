// Finds by content the files that trust a rotated key, and the files that store its private key. Pure.
import type { Facts, ObjectFacts } from "../../checks/facts.ts";
import { parseKubeconfig } from "../../formats/kubeconfig.ts";
import { spliceKubeconfig } from "../../formats/yaml/splice.ts";
import { type Address, formatAddress } from "../../model/address.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import { memoize } from "../../model/memoize.ts";
import { parseAddress } from "../../model/parse-address.ts";
import type { RotatedKey } from "../../model/plan/key-rotation.ts";
import { equalBytes } from "../../pki/der.ts";
import { derivePublicKey } from "../../pki/derive-public-key.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { absentObject } from "../common/planned-write.ts";
import { holdsKey, type KeyAge, readSpki } from "./bundle.ts";
import { distinctFiles, fileAt, type RotationFile, type RotationFiles, standbyAddress } from "./files.ts";
import { listKeyCandidates, listTrustCandidates, type TrustCandidate } from "./locations.ts";

export interface TrustHolder extends RotationFile {
  readonly codec: TrustCandidate["codec"];
  readonly trustsOld: boolean;
  /** True if each bundle in the file that has the old key also has the new one. */
  readonly trustsNew: boolean;
}

/** A key file or its standby. `object` describes the file as absent if `bytes` is null. */
export interface KeyFile {
  readonly object: ObjectFacts;
  readonly bytes: Uint8Array | null;
  readonly holds: KeyAge | null;
}

export interface KeyPlace extends KeyFile {
  readonly standby: KeyFile;
}

/** Returns which of the two keys each bundle of a file holds. Every stage's draft needs that for every file, so it is cached. */
function createBundleReader(listBundles: (bytes: Uint8Array) => readonly Uint8Array[]) {
  return memoize(({ bytes }: RotationFile) => {
    const bundles = listBundles(bytes);
    return memoize((key: RotatedKey) =>
      bundles
        .map((pem) => ({ hasOld: holdsKey(pem, key, "old"), hasNew: holdsKey(pem, key, "new") }))
        .filter(({ hasOld, hasNew }) => hasOld || hasNew),
    );
  });
}

const bundleReaders = {
  pem: createBundleReader((bytes) => [bytes]),
  kubeconfig: createBundleReader((bytes) => listEmbeddedCas(bytes).map(({ pem }) => pem)),
};

export function listTrustHolders(
  facts: Facts,
  files: RotationFiles,
  key: RotatedKey,
): readonly TrustHolder[] {
  const holders = listTrustCandidates(facts).flatMap(({ address, codec }) => {
    const file = fileAt(files, address);
    if (file === undefined) return [];
    const bundles = bundleReaders[codec](file)(key);
    const trustsOld = bundles.some(({ hasOld }) => hasOld);
    const trustsNew = bundles.every(({ hasNew }) => hasNew);
    return bundles.length === 0 ? [] : [{ ...file, codec, trustsOld, trustsNew }];
  });
  return distinctFiles(holders);
}

/** Applies `change` to a PEM file, or to the CA data of each cluster in a kubeconfig. */
export function mapBundles(
  bytes: Uint8Array,
  codec: TrustHolder["codec"],
  change: (pem: Uint8Array) => Uint8Array,
): Uint8Array {
  if (codec === "pem") return change(bytes);
  const clusters = listEmbeddedCas(bytes).flatMap(({ name, pem }) => {
    const authorityPem = change(pem);
    return equalBytes(authorityPem, pem) ? [] : [{ name, authorityPem }];
  });
  return clusters.length === 0 ? bytes : spliceKubeconfig(bytes, { clusters, users: [] });
}

function listEmbeddedCas(bytes: Uint8Array): readonly { readonly name: string; readonly pem: Uint8Array }[] {
  const kubeconfig = attempt(() => parseKubeconfig(bytes));
  if (isAppError(kubeconfig)) return [];
  return kubeconfig.clusters.flatMap(({ name, authority }) =>
    authority.form === "embedded" ? [{ name, pem: authority.pem }] : [],
  );
}

/** Returns the key files that have the old or the new private key. For a lost key, adds those that should have had it. */
export function listKeyPlaces(facts: Facts, files: RotationFiles, key: RotatedKey): readonly KeyPlace[] {
  const expected = new Map(key.isLost ? listExpectedKeyFiles(facts, key) : []);
  const read = (address: Address, neighbor: ObjectFacts | undefined): KeyFile => {
    const file = fileAt(files, address);
    if (file === undefined)
      return { object: absentObject(address, 0o600, neighbor), bytes: null, holds: null };
    return { ...file, holds: identifyPrivateKey(file, key) };
  };
  const places = listKeyCandidates(facts).flatMap((address) => {
    const own = read(address, expected.get(formatAddress(address)));
    const standby = read(standbyAddress(address), own.object);
    const isPlace = own.holds !== null || standby.holds !== null || expected.has(formatAddress(address));
    return isPlace ? [{ ...own, standby }] : [];
  });
  return distinctFiles(places);
}

/** Returns the missing key files, as `NODE:PATH`, of the control-plane nodes that will not get a new CA key because they lack the old one. */
export function listSkippedKeyFiles(facts: Facts, files: RotationFiles, key: RotatedKey): readonly string[] {
  const owners = new Set(listKeyPlaces(facts, files, key).map(({ object }) => object.address.node));
  return listExpectedKeyFiles(facts, key)
    .map(([address]) => parseAddress(address))
    .flatMap(({ node, path }) => (owners.has(node) ? [] : `${node}:${path}`));
}

/**
 * Returns the addresses at which a lost key belongs, each with the file of its public half. If a node distributes the
 * certificates to the others, only that node gets the key.
 */
function listExpectedKeyFiles(
  facts: Facts,
  { name }: RotatedKey,
): readonly (readonly [string, ObjectFacts])[] {
  const { nodes } = facts.inventory;
  const distributors = nodes.filter(({ handsOut }) => handsOut);
  const owners = distributors.length > 0 ? distributors : nodes.filter(({ isWorker }) => !isWorker);
  const slots = [
    ...[...facts.authorities.values()].map(({ slot, objects }) => ({ slot, at: slot.key, objects })),
    ...facts.keyPairs.map(({ slot, objects }) => ({ slot, at: slot.privateKey, objects })),
  ];
  return slots.flatMap(({ slot, at, objects: [neighbor] }) =>
    neighbor && slot.name === name && owners.some(({ node }) => node === slot.node)
      ? [[formatAddress(at), neighbor] as const]
      : [],
  );
}

const derivePublicKeyOnce = memoize(({ bytes }: RotationFile) => attempt(() => derivePublicKey(bytes)));

function identifyPrivateKey(file: RotationFile, key: RotatedKey): KeyAge | null {
  const found = derivePublicKeyOnce(file);
  if (isAppError(found)) return null;
  return (
    (["old", "new"] as const).find((which) => isSamePublicKey(found.spkiDer, readSpki(key, which))) ?? null
  );
}
