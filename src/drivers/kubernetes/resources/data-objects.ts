// Parses, reads and encodes Secrets and ConfigMaps, which differ only in how they encode their values.
import type { IConfigMap } from "kubernetes-models/v1/ConfigMap";
import type { ISecret } from "kubernetes-models/v1/Secret";
import type { DataObjectKind, ObjectPath } from "../../../core/model/cluster/hosted-path.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import type { KubeClient } from "../client/client.ts";
import { objectApiPath } from "../paths.ts";
import * as s from "./schema.ts";

export const parseDataObject = s.parser<ISecret | IConfigMap>()(
  s.object({
    metadata: s.managedMetadata,
    type: s.text,
    immutable: s.flag,
    data: s.textMap,
    binaryData: s.textMap,
  }),
);

/** A Secret or ConfigMap. It can hold private keys, so it must never be logged. */
export type DataObject = ReturnType<typeof parseDataObject>;

export async function readDataObject(
  client: KubeClient,
  name: Omit<ObjectPath, "key">,
): Promise<DataObject | null> {
  const item = await client.get(objectApiPath(name));
  return item && parseDataObject(item);
}

/** Returns the bytes of a key of a Secret or ConfigMap; undefined if the key does not exist. */
export function decodeDataValue(
  kind: DataObjectKind,
  { data, binaryData }: DataObject,
  key: string,
): Uint8Array | undefined {
  if (Object.hasOwn(data, key)) return Buffer.from(data[key] ?? "", kind === "secrets" ? "base64" : "utf8");
  return Object.hasOwn(binaryData, key) ? Buffer.from(binaryData[key] ?? "", "base64") : undefined;
}

export function listDataKeys({ data, binaryData }: DataObject): readonly string[] {
  return [...Object.keys(data), ...Object.keys(binaryData)].toSorted();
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

/**
 * Returns the last write by a manager of the data. That write may have changed only another field of the same manager.
 * Before Kubernetes 1.25, the time stays the same when a manager changes a value that it already owns.
 */
export function findLastWrite(item: DataObject): number | null {
  const times = item.metadata.managedFields.flatMap(({ fieldsV1, time }) => {
    const owned = fieldsV1 ?? {};
    return "f:data" in owned || "f:stringData" in owned ? (s.parseTime(time) ?? []) : [];
  });
  return times.length === 0 ? null : Math.max(...times);
}
