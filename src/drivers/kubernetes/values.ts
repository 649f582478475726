// Decodes the values of Secrets and ConfigMaps, and builds the patches that write them.
import { type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { DataObjectKind } from "./paths.ts";

/** Returns the bytes of a key of a Secret or ConfigMap; undefined if the key does not exist. */
export function decodeDataValue(kind: DataObjectKind, object: Json, key: string): Uint8Array | undefined {
  const [data, binary] = [objectOrEmpty(object["data"]), objectOrEmpty(object["binaryData"])];
  const value = Object.hasOwn(data, key) ? data[key] : undefined;
  if (typeof value === "string") return Buffer.from(value, kind === "secrets" ? "base64" : "utf8");
  const bytes = Object.hasOwn(binary, key) ? binary[key] : undefined;
  return typeof bytes === "string" ? Buffer.from(bytes, "base64") : undefined;
}

export function listDataKeys(object: Json): readonly string[] {
  return [
    ...Object.keys(objectOrEmpty(object["data"])),
    ...Object.keys(objectOrEmpty(object["binaryData"])),
  ].toSorted();
}

/** Builds a merge patch that writes only the given keys. A null value removes its key. */
export function buildDataPatch(kind: DataObjectKind, values: ReadonlyMap<string, Uint8Array | null>): Json {
  if (kind === "secrets") return { data: fieldsOf(values, (bytes) => Buffer.from(bytes).toString("base64")) };
  // Store text in `data`, so that it stays readable with kubectl.
  const [texts, bytes] = [new Map<string, Uint8Array | null>(), new Map<string, Uint8Array | null>()];
  for (const [key, value] of values) {
    texts.set(key, value !== null && isText(value) ? value : null);
    bytes.set(key, value === null || isText(value) ? null : value);
  }
  return {
    data: fieldsOf(texts, (value) => Buffer.from(value).toString("utf8")),
    binaryData: fieldsOf(bytes, (value) => Buffer.from(value).toString("base64")),
  };
}

function fieldsOf(
  values: ReadonlyMap<string, Uint8Array | null>,
  encode: (bytes: Uint8Array) => string,
): Json {
  return Object.fromEntries([...values].map(([key, value]) => [key, value === null ? null : encode(value)]));
}

function isText(bytes: Uint8Array): boolean {
  return Buffer.compare(Buffer.from(Buffer.from(bytes).toString("utf8")), bytes) === 0;
}

export function readResourceVersion(object: Json): string {
  return stringOrEmpty(objectOrEmpty(object["metadata"])["resourceVersion"]);
}
