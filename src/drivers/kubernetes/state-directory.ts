// A state directory stored in three Secrets, one key per file, so that a run whose pod died can be resumed from anywhere.
//
// - NAME: the lock and pending keys.
// - NAME-runs: plans and journals, compressed with gzip because a Secret holds at most 1 MiB.
// - NAME-before: backups, which contain private keys.
import { gunzipSync, gzipSync } from "node:zlib";
import { formatHostedPath } from "../../core/model/cluster/hosted-path.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import { batchCalls } from "../system/batch-calls.ts";
import type { KubeClient } from "./client/client.ts";
import { type DataObject, decodeDataValue, listDataKeys, readDataObject } from "./resources/data-objects.ts";
import { type DataObjectName, updateValues, type Values } from "./write-values.ts";

export interface KubeStateOptions {
  readonly client: KubeClient;
  readonly namespace: string;
  /** The name of the first Secret, and the prefix of the other two. */
  readonly name: string;
  /** A directory prefix for every path; empty for none. */
  readonly folder?: string;
}

/**
 * Returns the names of the three Secrets that store Perennial's state in a cluster. Perennial's ServiceAccount needs write access
 * to them.
 */
export function stateSecrets(name: string): readonly string[] {
  return [name, `${name}-runs`, `${name}-before`];
}

export function openKubeStateDirectory(options: KubeStateOptions): StateDirectory {
  const { client, namespace, name, folder = "" } = options;
  const own = (suffix: string): DataObjectName => ({ namespace, kind: "secrets", name: `${name}${suffix}` });
  const whole = (file: string): string => (folder === "" ? file : `${folder}/${file}`);
  const holderOf = (file: string): DataObjectName => {
    const parts = file.split("/");
    const runs = parts.indexOf("runs");
    return own(runs < 0 ? "" : parts[runs + 2] === "before" ? "-before" : "-runs");
  };
  /** The last known version of each Secret, so that an append needs no read first. */
  const known = new Map<string, DataObject | null>();
  const isPacked = (holder: DataObjectName): boolean => holder.name === own("-runs").name;
  const update = async <T>(
    holder: DataObjectName,
    decide: Parameters<typeof updateValues<T>>[2],
  ): Promise<T> => {
    const packing: typeof decide = (found) => {
      const { values, result } = decide(found);
      return { values: values && isPacked(holder) ? packed(values) : values, result };
    };
    const { result, object } = await updateValues(client, holder, packing, known.get(holder.name));
    known.set(holder.name, object);
    return result;
  };
  const bytesAt = (found: DataObject | null, file: string): Uint8Array | null => {
    const bytes = (found === null ? undefined : decodeDataValue("secrets", found, encodeKey(file))) ?? null;
    return bytes !== null && isPacked(holderOf(file)) ? unpacked(bytes) : bytes;
  };
  /** Reads Secrets, with one request for all calls in the same turn. A run's files share a Secret. */
  const readSecret = batchCalls(async (holders: readonly DataObjectName[]) => {
    const responses = new Map<string, Promise<DataObject | null>>();
    for (const holder of holders)
      if (!responses.has(holder.name)) responses.set(holder.name, readDataObject(client, holder));
    const found = await Promise.all(
      holders.map(async (holder) => (await responses.get(holder.name)) ?? null),
    );
    for (const [index, holder] of holders.entries()) known.set(holder.name, found[index] ?? null);
    return found;
  });
  const writeAll = batchCalls(async (files: readonly (readonly [string, Uint8Array])[]) => {
    const holders = new Map<string, Map<string, Uint8Array>>();
    for (const [file, bytes] of files) {
      const { name: secret } = holderOf(file);
      holders.set(secret, (holders.get(secret) ?? new Map<string, Uint8Array>()).set(file, bytes));
    }
    for (const [secret, wanted] of holders)
      await update({ namespace, kind: "secrets", name: secret }, (found) => {
        const changed = [...wanted].filter(([file, bytes]) => {
          const old = bytesAt(found, file);
          return old === null || Buffer.compare(old, bytes) !== 0;
        });
        const values: Values = new Map(changed.map(([file, bytes]) => [encodeKey(file), bytes]));
        return { values: values.size === 0 ? null : values, result: null };
      });
    return files.map(() => true);
  });
  return {
    path: `${formatHostedPath(own(""))}${folder === "" ? "" : `/${folder}`}`,
    read: async (file) => bytesAt(await readSecret(holderOf(checked(whole(file)))), whole(file)),
    create: (file, bytes) => {
      const at = checked(whole(file));
      return update(holderOf(at), (found) =>
        bytesAt(found, at) === null
          ? { values: new Map([[encodeKey(at), bytes]]), result: true }
          : { values: null, result: false },
      );
    },
    append: (file, bytes) => {
      const at = checked(whole(file));
      return update(holderOf(at), (found) => ({
        values: new Map([[encodeKey(at), Buffer.concat([bytesAt(found, at) ?? new Uint8Array(), bytes])]]),
        result: undefined,
      }));
    },
    replace: async (file, bytes) => {
      await writeAll([checked(whole(file)), bytes]);
    },
    keep: async (file, bytes) => {
      await writeAll([checked(whole(file)), bytes]);
    },
    together: 64,
    remove: async (file) => {
      const at = checked(whole(file));
      const isBelow = (key: string): boolean => decodeKey(key) === at || decodeKey(key).startsWith(`${at}/`);
      for (const holder of holdersBelow(at, own))
        await update(holder, (found) => {
          const keys = (found === null ? [] : listDataKeys(found)).filter(isBelow);
          return { values: keys.length === 0 ? null : new Map(keys.map((key) => [key, null])), result: null };
        });
    },
    list: async (directory) => {
      const at = whole(directory).replace(/\/$/, "");
      const start = at === "" ? "" : `${checked(at)}/`;
      const all = await Promise.all(holdersBelow(at, own).map((holder) => readSecret(holder)));
      const files = all.flatMap((found) => (found === null ? [] : listDataKeys(found).map(decodeKey)));
      const names = files.flatMap((file) =>
        file.startsWith(start) ? [file.slice(start.length).split("/")[0] ?? ""] : [],
      );
      return [...new Set(names)].toSorted();
    },
  };
}

function packed(values: Values): Values {
  return new Map([...values].map(([key, bytes]) => [key, bytes && gzipSync(bytes)]));
}

/**
 * Decompresses a value if it is gzip (RFC 1952). Some plans and journals were stored as plain text, which never looks like gzip.
 */
function unpacked(bytes: Uint8Array): Uint8Array {
  return bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes;
}

/** Returns the Secrets that may hold the files of a directory. */
function holdersBelow(directory: string, own: (suffix: string) => DataObjectName): readonly DataObjectName[] {
  const isOfRuns = /(?:^|\/)runs(?:\/|$)/.test(directory);
  if (isOfRuns) return [own("-runs"), own("-before")];
  return /^(?:lock|pending|processes)(?:\/|$)/.test(directory)
    ? [own("")]
    : [own(""), own("-runs"), own("-before")];
}

function checked(file: string): string {
  if (file.split("/").every((part) => part !== "" && part !== "." && part !== ".." && !part.includes("\0")))
    return file;
  throw new TypeError(`no path of a state directory: ${file}`);
}

/** Encodes a path as a Secret key. A slash becomes `__`. Each byte other than a letter, digit, `-` or `.` becomes `_` and hex. */
function encodeKey(file: string): string {
  return file
    .split("/")
    .map((part) =>
      part.replace(/[^-.a-zA-Z0-9]/gu, (char) =>
        [...Buffer.from(char)].map((byte) => `_${byte.toString(16).padStart(2, "0")}`).join(""),
      ),
    )
    .join("__");
}

function decodeKey(key: string): string {
  return key
    .split("__")
    .map((part) =>
      Buffer.concat(
        part
          .split(/(_[0-9a-f]{2})/)
          .map((text) =>
            /^_[0-9a-f]{2}$/.test(text) ? Buffer.from(text.slice(1), "hex") : Buffer.from(text),
          ),
      ).toString("utf8"),
    )
    .join("/");
}
