// Stores private keys that wait for a certificate from an external CA. They exist only in the state directory, as 0600 files in
// 0700 directories:
//
// - pending/NODE/NAME.key: the private key (PEM).
// - pending/NODE/NAME.json: its CSR record. It is written after the key and removed before it, so it implies that the key exists.
import type { Address } from "../../../core/model/address.ts";
import { AppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { PendingRequest } from "../../../core/model/pki/pending.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { derivePublicKey } from "../../../core/pki/derive-public-key.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { parsePending, type ParsedPending } from "../../../core/plan/external-ca/parse-pending.ts";
import type { Failpoints } from "../../ports/environment.ts";
import type { StateDirectory } from "../../ports/state.ts";

export interface PendingPorts {
  readonly state: StateDirectory;
  readonly failpoints: Failpoints;
}

export type PendingState = Pick<StateDirectory, "list" | "read">;

export interface PendingKey extends ParsedPending {
  /** The key's address in the `pending` store. */
  readonly address: Address;
}

/** Encodes a name as a single file name: `admin.conf`, `root%2F.kube%2Fconfig`. */
export function encodeFileName(name: string): string {
  return encodeURIComponent(name).replace(/^\.+/, (dots) => dots.replaceAll(".", "%2e"));
}

function fileOf({ node, name }: Pick<PendingRequest, "node" | "name">, kind: "key" | "json"): string {
  return `pending/${encodeFileName(node)}/${encodeFileName(name)}.${kind}`;
}

/**
 * Returns the CSRs, for all nodes, that are stored in this state directory and are waiting for an external CA. Skips entries
 * whose private key is missing or does not match. A crash leaves such entries before their CSR has been distributed.
 * @throws AppError the state directory's errors
 */
export async function readPending(state: PendingState): Promise<readonly PendingKey[]> {
  const directories = (await state.list("pending")).map((name) => `pending/${name}`);
  const files = await Promise.all(
    directories.map(async (directory) => (await state.list(directory)).map((name) => `${directory}/${name}`)),
  );
  const records = files.flat().filter((file) => file.endsWith(".json"));
  const found = await Promise.all(records.map((file) => readOne(state, file)));
  return found.flatMap((each) => each ?? []);
}

async function readOne(state: PendingState, file: string): Promise<PendingKey | null> {
  const bytes = await state.read(file);
  const parsed = bytes && parsePending(bytes);
  if (!parsed) return null;
  const { record } = parsed;
  const keyFile = fileOf(record, "key");
  const key = await state.read(keyFile);
  if (key === null) return null;
  const { spkiDer } = derivePublicKey(key);
  key.fill(0);
  if (sha256Hex(spkiDer) !== record.spkiSha256) return null;
  return { ...parsed, address: { kind: "file", store: "pending", node: record.node, path: `/${keyFile}` } };
}

/**
 * Stores a private key and its CSR record, replacing any with the same name. Distribute the CSR only after the promise resolves,
 * because the key is on disk only from that point.
 */
export async function writePending(
  { state, failpoints }: PendingPorts,
  record: PendingRequest,
  keyPem: Uint8Array,
): Promise<void> {
  const [key, json] = [fileOf(record, "key"), fileOf(record, "json")];
  await state.remove(json);
  await state.remove(key);
  await failpoints.hit("pending.before-key");
  await createNew(state, key, keyPem);
  await failpoints.hit("pending.after-key");
  await createNew(state, json, new TextEncoder().encode(`${JSON.stringify(record, null, 2)}\n`));
  await failpoints.hit("pending.after-record");
}

async function createNew(state: StateDirectory, file: string, bytes: Uint8Array): Promise<void> {
  if (await state.create(file, bytes)) return;
  const path = `${state.path}/${file}`;
  throw new AppError("state-unsafe", {
    path,
    fault: "unsafe",
    reason: makeReason("created-by-other-process"),
  });
}

/** Removes a pending key and its CSR record, if they exist. @param key the key's address, from `formatAddress` */
export async function removePending({ state, failpoints }: PendingPorts, key: string): Promise<void> {
  const path = parseAddress(key).path.slice(1);
  await state.remove(path.replace(/\.key$/, ".json"));
  await failpoints.hit("pending.after-remove-record");
  await state.remove(path);
  await failpoints.hit("pending.after-remove");
}
