// Stores values in Kubernetes Secrets and ConfigMaps. All changes to one object are written together. Staging checks that the
// live value is as expected, tests the write with a dry run, and saves the new bytes in the staging Secret under the key
// `TOKEN.HASH`. Committing checks the value again, calls the fence, patches each object on condition that its version is
// unchanged, and removes the staged keys.
import {
  dataResources,
  formatAddress,
  splitObjectPath,
  type StoredAddress,
  workloadResources,
} from "../../core/model/address.ts";
import { encodeCapabilities } from "../../core/model/cluster/capabilities.ts";
import {
  type ObjectPath,
  formatHostedPath,
  isDataObjectKind,
  isWorkload,
  parseHostedPath,
} from "../../core/model/cluster/hosted-path.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import { type Reason, foreignText, makeReason, noReason } from "../../core/model/reason.ts";
import type { StagedFile } from "../../core/model/run/run.ts";
import { isObject } from "../../core/model/untrusted-json.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import type {
  CommitAllOptions,
  CommitOptions,
  CommitReport,
  ListingStore,
  Observation,
  PreflightStore,
  ReadOptions,
  StageOptions,
  WritableStore,
} from "../../engine/ports/store.ts";
import { batchCalls } from "../system/batch-calls.ts";
import { type Committed, createCommitMethods } from "../system/commits.ts";
import type { KubeClient } from "./client/client.ts";
import { isOwn } from "./object-fields.ts";
import { objectApiPath } from "./paths.ts";
import { buildWorkloadPod } from "./pod-of-workload.ts";
import { type ObjectReader, openObjectReader, type HostedObject } from "./read-objects.ts";
import { type DataObject, decodeDataValue, listDataKeys, readDataObject } from "./resources/data-objects.ts";
import { type DataObjectName, updateValues, type Values, writeValues } from "./write-values.ts";

export interface ClusterStoreOptions {
  readonly client: KubeClient;
  /** The value of `node` in the addresses of this store. */
  readonly node: string;
  /** The object that holds staged values until they are committed. It must be a Secret, because they include private keys. */
  readonly staging: DataObjectName;
}

export type ClusterStore = WritableStore & PreflightStore & ListingStore & { close(): void };

/** The maximum data size of one object (apimachinery pkg/apis/core/types.go, MaxSecretSize). */
const maxObjectBytes = 2 ** 20;

/** Error parameters that mark an address as belonging to an API object, so that it can be decoded. */
const inObject = encodeCapabilities({ storesObjects: true });

export function openClusterStore(options: ClusterStoreOptions): ClusterStore {
  const { client, node } = options;
  const reader = openObjectReader(client);
  const stageOne = batchCalls((requests: readonly Staging[]) => stageAll(options, requests));
  const preflightOne = batchCalls((requests: readonly PlannedWrite[]) => preflightAll(options, requests));
  return {
    id: `cluster:${node}`,
    read: (address, wanted) => read(reader, address, wanted),
    list: (directory) => list(reader, directory),
    stage: async (address, bytes, wanted) => {
      wanted.signal?.throwIfAborted();
      const outcome = await stageOne({ address, bytes, options: wanted });
      if ("error" in outcome) throw outcome.error;
      return outcome.staged;
    },
    together: 64,
    ...createCommitMethods((all, wanted) => commit(options, all, wanted)),
    adopt: (staged, token) => adopt(options, staged, token),
    discard: (staged) => clear(options, (key) => key === keyIn(staged)),
    remove: (address, wanted) => remove(options, address, wanted),
    sweep: async (addresses, token) => {
      const own = new Set(addresses.map(hashOf));
      const swept: string[] = [];
      await clear(options, (key) => {
        const [older = "", hash = ""] = key.split(".");
        const isOlder = Number(older) < token && own.has(hash);
        if (isOlder) swept.push(formatHostedPath(options.staging, key));
        return isOlder;
      });
      return [...new Set(swept)];
    },
    preflight: (address, { bytes = 0 } = {}) => preflightOne({ address, bytes }),
    close: () => {},
  };
}

async function read(
  reader: ObjectReader,
  address: StoredAddress,
  { signal, limitBytes = maxObjectBytes }: ReadOptions = {},
): Promise<Observation> {
  signal?.throwIfAborted();
  const at = parseHostedPath(address.path);
  const absent = { state: "absent", address, danglingLink: null } as const;
  if (at === null || (isDataObjectKind(at.kind) && at.key === null)) return absent;
  const object = await readable(address, () => reader.get(at));
  if (object === null) return absent;
  const bytes = await readable(address, () => bytesOf(reader, object, at));
  if (bytes === undefined) return absent;
  if (bytes.length > limitBytes)
    throw new AppError("store-too-large", {
      address: formatAddress(address),
      bytes: bytes.length,
      limitBytes,
    });
  return {
    state: "present",
    address,
    bytes: Uint8Array.from(bytes),
    sha256: sha256Hex(bytes),
    changedAt: changedAt(object, at.key),
    link: null,
    linkLeavesTree: false,
  };
}

async function bytesOf(
  reader: ObjectReader,
  object: HostedObject,
  at: ObjectPath,
): Promise<Uint8Array | undefined> {
  if (isDataObjectKind(at.kind)) return decodeDataValue(at.kind, object, at.key ?? "");
  const keys = async (holder: Pick<DataObjectName, "kind" | "name">): Promise<readonly string[]> => {
    const name = { namespace: at.namespace, ...holder };
    const found = (await reader.list(name))?.get(holder.name) ?? (await reader.get(name));
    return found ? listDataKeys(found) : [];
  };
  return Buffer.from(`${JSON.stringify(await buildWorkloadPod(object.json, at, keys), null, 2)}\n`);
}

/**
 * Returns when the value under `key` was last written, ignoring field managers that do not own it. Without a key, any write
 * counts.
 */
function changedAt({ metadata }: DataObject, key: string | null): number {
  const hasKey = (fields: unknown): boolean => key === null || (isObject(fields) && `f:${key}` in fields);
  const writers = metadata.managedFields.filter(
    ({ fieldsV1 }) => hasKey(fieldsV1?.["f:data"]) || hasKey(fieldsV1?.["f:binaryData"]),
  );
  return Math.max(metadata.creationTimestamp ?? 0, ...writers.map(({ time }) => Date.parse(time) || 0));
}

/** Lists a directory of the store: the kinds in a namespace, the objects of a kind, or the keys of an object. */
async function list(reader: ObjectReader, address: StoredAddress): Promise<readonly string[] | null> {
  const {
    namespace = "",
    resource: kind,
    name: holder,
  } = splitObjectPath(address.path.replace(/\/$/, "")) ?? {};
  const at = parseHostedPath(address.path);
  if (kind === undefined)
    return namespace === "" ? null : [...dataResources, ...workloadResources].toSorted();
  if (holder === undefined && (isDataObjectKind(kind) || isWorkload(kind))) {
    const found = await readable(address, () => reader.list({ namespace, kind }));
    // Skip Perennial's own objects, so that they are not mistaken for copies.
    if (found !== null)
      return [...found].flatMap(([name, object]) => (isOwn(object) ? [] : [name])).toSorted();
    throw unreadable(address, makeReason("list-forbidden", { kind }));
  }
  if (at === null || !isDataObjectKind(at.kind) || at.key !== null) return null;
  const object = await readable(address, () => reader.get(at));
  return object === null ? null : listDataKeys(object);
}

/** Runs a read and converts an API rejection to `store-unreadable`. Other errors, such as an unreachable API, propagate. */
async function readable<T>(address: StoredAddress, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    throw isAppError(error, "api-refused") ? unreadable(address, toFailureReason(error)) : error;
  }
}

function unreadable(address: StoredAddress, reason: Reason): AppError<"store-unreadable"> {
  return new AppError("store-unreadable", {
    address: formatAddress(address),
    reason,
    cause: reason,
    ...inObject,
  });
}

interface Staging {
  readonly address: StoredAddress;
  readonly bytes: Uint8Array;
  readonly options: StageOptions;
}

type StagingOutcome = { readonly staged: StagedFile } | { readonly error: unknown };

/** Stages a batch of values with one dry run per object, and saves them all in the staging Secret. */
async function stageAll(
  store: ClusterStoreOptions,
  requests: readonly Staging[],
): Promise<readonly StagingOutcome[]> {
  const outcomes = new Map<Staging, StagingOutcome>();
  const parts = [...byObject(requests, ({ address }) => address.path)];
  await Promise.all(
    parts.map(async ([, own]) => {
      try {
        for (const [one, outcome] of await tryWrites(store, own)) outcomes.set(one, outcome);
      } catch (error) {
        for (const one of own) outcomes.set(one, { error });
      }
    }),
  );
  const waiting = new Map<string, Uint8Array>();
  for (const [{ bytes }, outcome] of outcomes)
    if ("staged" in outcome && !outcome.staged.unchanged) waiting.set(keyIn(outcome.staged), bytes);
  if (waiting.size > 0)
    await updateValues(store.client, store.staging, () => ({ values: waiting, result: null }));
  return requests.map((one) => outcomes.get(one) ?? { error: new TypeError("nothing was staged") });
}

/**
 * Checks the values of one object and tests their write with a dry run. A conflict fails one value; an API rejection fails all.
 */
async function tryWrites(
  { client, staging }: ClusterStoreOptions,
  requests: readonly Staging[],
): Promise<ReadonlyMap<Staging, StagingOutcome>> {
  const holder = holderOf(requests[0]?.address.path ?? "");
  const found = await readDataObject(client, holder);
  const outcomes = requests.map((one): readonly [Staging, StagingOutcome] => {
    const { address, bytes, options } = one;
    const { expect } = options;
    const live = revisionIn(found, holder, address);
    const object = formatAddress(address);
    if (live !== expect)
      return [
        one,
        { error: new AppError("store-conflict", { address: object, expected: expect, found: live }) },
      ];
    const sha256 = sha256Hex(bytes);
    const temporary = formatHostedPath(
      staging,
      `${String(options.token).padStart(8, "0")}.${hashOf(address)}`,
    );
    return [one, { staged: { object, temporary, expect, sha256, unchanged: sha256 === live } }];
  });
  const values = new Map(
    outcomes.flatMap(([{ address, bytes }, outcome]) =>
      "staged" in outcome && !outcome.staged.unchanged ? [[keyOf(address.path), bytes] as const] : [],
    ),
  );
  if (values.size > 0) await writeValues(client, holder, { found, values }, { dryRun: true });
  return new Map(outcomes);
}

/** Commits the staged values one object at a time, in the order in which the objects first appear. */
async function commit(
  store: ClusterStoreOptions,
  all: readonly StagedFile[],
  { signal, fence }: CommitAllOptions,
): Promise<Committed> {
  const committed = new Set<StagedFile>(all.filter(({ unchanged }) => unchanged));
  const written: StagedFile[] = [];
  const report = (failure: CommitReport["failure"]): Committed => ({
    committed: all.filter((one) => committed.has(one)),
    written,
    failure,
  });
  let isFenced = false;
  const guard = async (): Promise<void> => {
    signal?.throwIfAborted();
    if (!isFenced) await fence(store.node);
    isFenced = true;
    signal?.throwIfAborted();
  };
  try {
    signal?.throwIfAborted();
    const waiting = await readDataObject(store.client, store.staging);
    const open = all.filter((one) => !committed.has(one));
    for (const [, own] of byObject(open, ({ object }) => parseAddress(object).path)) {
      written.push(...(await makeLive(store, own, { waiting, guard })));
      for (const one of own) committed.add(one);
    }
    if (written.length > 0) {
      const done = new Set(written.map(keyIn));
      await clear(store, (key) => done.has(key));
    }
    return report(null);
  } catch (error) {
    return report({ error });
  }
}

interface CommitContext {
  /** The staging Secret. */
  readonly waiting: DataObject | null;
  /** The final check before a write. */
  readonly guard: () => Promise<void>;
}

/**
 * Writes the staged values of one object and returns those that were not already live. Retries if the object changed meanwhile.
 */
async function makeLive(
  { client }: ClusterStoreOptions,
  own: readonly StagedFile[],
  { waiting, guard }: CommitContext,
): Promise<readonly StagedFile[]> {
  const holder = holderOf(parseAddress(own[0]?.object ?? "").path);
  for (;;) {
    const found = await readDataObject(client, holder);
    const open = own.filter(({ object, expect, sha256 }) => {
      const live = revisionIn(found, holder, parseAddress(object));
      if (live === sha256) return false;
      if (live === expect) return true;
      throw new AppError("store-conflict", { address: object, expected: expect, found: live });
    });
    if (open.length === 0) return [];
    const values = new Map(
      open.map((one) => [keyOf(parseAddress(one.object).path), waitingBytes(waiting, one)] as const),
    );
    await guard();
    if ((await writeValues(client, holder, { found, values })) !== null) return open;
  }
}

function waitingBytes(waiting: DataObject | null, staged: StagedFile): Uint8Array {
  const bytes = waiting === null ? undefined : decodeDataValue("secrets", waiting, keyIn(staged));
  if (bytes !== undefined && sha256Hex(bytes) === staged.sha256) return bytes;
  const cause = bytes === undefined ? foreignText("ENOENT") : makeReason("staged-value-changed");
  throw new AppError("store-write-failed", {
    address: staged.object,
    operation: "verify-temporary",
    cause,
    ...inObject,
  });
}

async function adopt(store: ClusterStoreOptions, staged: StagedFile, token: number): Promise<StagedFile> {
  const hash = hashOf(parseAddress(staged.object));
  const name = `${String(token).padStart(8, "0")}.${hash}`;
  await updateValues(store.client, store.staging, (found) => {
    const keys = (found === null ? [] : listDataKeys(found)).filter((key) => key.endsWith(`.${hash}`));
    const from = keys.find((key) => {
      const bytes = found === null ? undefined : decodeDataValue("secrets", found, key);
      return Number.parseInt(key, 10) <= token && bytes !== undefined && sha256Hex(bytes) === staged.sha256;
    });
    const bytes = found === null || from === undefined ? undefined : decodeDataValue("secrets", found, from);
    if (from === undefined || bytes === undefined)
      throw new AppError("store-write-failed", {
        address: staged.object,
        operation: "verify-temporary",
        cause: foreignText("ENOENT"),
        ...inObject,
      });
    const values: Values = new Map<string, Uint8Array | null>([[from, null]]).set(name, bytes);
    return { values: from === name ? null : values, result: null };
  });
  return { ...staged, temporary: formatHostedPath(store.staging, name) };
}

/** Removes the matching keys from the staging Secret. */
async function clear(
  { client, staging }: ClusterStoreOptions,
  isWanted: (key: string) => boolean,
): Promise<void> {
  await updateValues(client, staging, (found) => {
    const keys = (found === null ? [] : listDataKeys(found)).filter(isWanted);
    return { values: keys.length === 0 ? null : new Map(keys.map((key) => [key, null])), result: null };
  });
}

async function remove(
  { client }: ClusterStoreOptions,
  address: StoredAddress,
  { expect, fence, signal }: { readonly expect: string } & CommitOptions,
): Promise<void> {
  const holder = holderOf(address.path);
  for (;;) {
    signal?.throwIfAborted();
    const found = await readDataObject(client, holder);
    const live = revisionIn(found, holder, address);
    if (live === "absent") return;
    if (live !== expect)
      throw new AppError("store-conflict", {
        address: formatAddress(address),
        expected: expect,
        found: live,
      });
    await fence();
    signal?.throwIfAborted();
    if (
      (await writeValues(client, holder, { found, values: new Map([[keyOf(address.path), null]]) })) !== null
    )
      return;
  }
}

interface PlannedWrite {
  readonly address: StoredAddress;
  readonly bytes: number;
}

/** Checks that the planned writes are possible, with one check per object. */
async function preflightAll(
  store: ClusterStoreOptions,
  requests: readonly PlannedWrite[],
): Promise<readonly (AppError | null)[]> {
  const outcomes = new Map<PlannedWrite, AppError | null>();
  const parts = [...byObject(requests, ({ address }) => address.path).values()];
  await Promise.all(
    parts.map(async (own) => {
      const cause = await findWriteProblem(store, own);
      for (const one of own) {
        const object = formatAddress(one.address);
        const refused = {
          address: object,
          operation: "write",
          cause: cause ?? noReason,
          ...inObject,
        } as const;
        outcomes.set(one, cause === null ? null : new AppError("store-write-failed", refused));
      }
    }),
  );
  return requests.map((one) => outcomes.get(one) ?? null);
}

/**
 * Returns why an object cannot be written (permissions, immutability or size), or null. The later dry run finds other problems.
 */
async function findWriteProblem(
  { client }: ClusterStoreOptions,
  own: readonly PlannedWrite[],
): Promise<Reason | null> {
  const holder = holderOf(own[0]?.address.path ?? "");
  const bytes = own.reduce((sum, one) => sum + one.bytes, 0);
  const [found, isAllowed] = await Promise.all([
    readDataObject(client, holder),
    client.isAllowed({
      verb: "patch",
      group: "",
      resource: holder.kind,
      namespace: holder.namespace,
      name: holder.name,
    }),
  ]);
  if (!isAllowed) return makeReason("patch-forbidden", { name: `${holder.kind}/${holder.name}` });
  if (found?.immutable === true) return makeReason("immutable", { name: `${holder.kind}/${holder.name}` });
  const size =
    found === null ? 0 : listDataKeys(found).reduce((sum, key) => sum + sizeOf(found, holder, key), 0);
  return size + bytes > maxObjectBytes
    ? makeReason("object-too-large", { name: `${holder.kind}/${holder.name}` })
    : null;
}

function sizeOf(found: DataObject, { kind }: DataObjectName, key: string): number {
  return decodeDataValue(kind, found, key)?.length ?? 0;
}

function holderOf(path: string): DataObjectName {
  const at = parseHostedPath(path);
  if (at !== null && isDataObjectKind(at.kind) && at.key !== null) return { ...at, kind: at.kind };
  throw new TypeError(`no value of a Secret or ConfigMap: ${path}`);
}

function keyOf(path: string): string {
  return parseHostedPath(path)?.key ?? "";
}

/** Returns the revision of a value, as `revisionOf` would: its SHA-256, or `absent`. */
function revisionIn(found: DataObject | null, { kind }: DataObjectName, { path }: StoredAddress): string {
  const bytes = found === null ? undefined : decodeDataValue(kind, found, keyOf(path));
  return bytes === undefined ? "absent" : sha256Hex(bytes);
}

function byObject<T>(all: readonly T[], pathOfOne: (one: T) => string): ReadonlyMap<string, readonly T[]> {
  const parts = new Map<string, T[]>();
  for (const one of all) {
    const object = objectApiPath(holderOf(pathOfOne(one)));
    parts.set(object, [...(parts.get(object) ?? []), one]);
  }
  return parts;
}

/** Returns a hash of an address, which fits in a Secret key however long the address is. */
function hashOf(address: StoredAddress): string {
  return sha256Hex(new TextEncoder().encode(formatAddress(address))).slice(0, 32);
}

function keyIn({ temporary }: StagedFile): string {
  return keyOf(temporary);
}
