// Converts a Secret or ConfigMap to facts, which never include a private key.
import type { StoredField, StoredObject } from "../../../core/checks/in-cluster/facts.ts";
import { pemMarks } from "../../../core/codec/object-field.ts";
import { helmReleaseType } from "../../../core/model/cluster/api-object.ts";
import { isObject, type Json } from "../../../core/model/untrusted-json.ts";
import { isAuthority } from "../../../core/pki/extensions.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { isPublished, isOwn } from "../object-fields.ts";
import { type DataObject, findLastWrite } from "../resources/data-objects.ts";
import { toObjectMetadata } from "./parse-metadata.ts";
import { decodeText, type PemValue, parsePemValue } from "./parse-pem-value.ts";

const marks = [...pemMarks, "client-certificate-data"];
const certificateName = /crt|cert/i;

/** Parsed CA bundles. A bundle is often copied to every namespace or Secret, and is then parsed only once. */
export type BundleCache = Map<
  string,
  { readonly value: string; readonly isBase64: boolean; readonly parsed: PemValue }
>;

export interface StoredOptions {
  readonly resource: "secrets" | "configmaps";
  /** True for an object in the namespace of a backend. Its hashes and public keys are computed too. */
  readonly isDetailed: boolean;
  readonly isInScope: boolean;
  readonly cache?: BundleCache;
}

/**
 * Returns null if the object has no certificate, no private key and no empty certificate field, if it is a Helm release or one of Perennial's backups, or if
 * Kubernetes keeps it up to date.
 */
export function toStoredObject(item: DataObject, options: StoredOptions): StoredObject | null {
  const { resource, isInScope } = options;
  const { type } = item;
  if (type === helmReleaseType || isOwn(item)) return null;
  const fields = [
    ...parseFields(item.data, resource === "secrets", options),
    ...parseFields(item.binaryData, true, options),
  ];
  const isServing = options.isDetailed && resource === "secrets";
  const emptyFields = isServing ? listEmptyFields(item.data) : [];
  if (fields.length === 0 && !emptyFields.some(({ key }) => certificateName.test(key))) return null;
  const metadata = toObjectMetadata({ group: "", version: "v1", resource }, item.metadata);
  if (isPublished(metadata.ref, item)) return null;
  const writtenAt = isServing ? estimateLastWrite(item, fields) : null;
  return {
    metadata,
    type,
    isImmutable: item.immutable,
    fields,
    isInScope,
    ...(emptyFields.length > 0 && { emptyFields }),
    ...(writtenAt !== null && { writtenAt }),
  };
}

/** The recorded time may be too early, but a certificate is not stored before it is issued. */
function estimateLastWrite(item: DataObject, fields: readonly StoredField[]): number | null {
  const recorded = findLastWrite(item);
  const issued = fields.flatMap(({ certificates }) => certificates.map(({ notBefore }) => notBefore));
  return recorded === null ? null : Math.max(recorded, ...issued);
}

/** Returns false for an unparsed ConfigMap that cannot hold PEM data. Most cannot, and skipping them is cheaper than parsing them. */
export function mayHoldPem({ data, binaryData }: Json): boolean {
  return binaryData !== undefined || (isObject(data) && Object.values(data).some(hasMark));
}

function hasMark(text: unknown): boolean {
  return typeof text === "string" && marks.some((mark) => text.includes(mark));
}

/** A value with nothing but a line break is empty too. */
function listEmptyFields(data: DataObject["data"]): readonly StoredField[] {
  return Object.entries(data).flatMap(([key, value]): readonly StoredField[] => {
    const isNamed = certificateName.test(key) || /key/i.test(key);
    if (!isNamed || decodeText(value).trim() !== "") return [];
    const sha256 = sha256Hex(Buffer.from(value));
    return [{ key, form: "pem", sha256, certificates: [], hasPrivateKey: false, publicKeys: [] }];
  });
}

function parseFields(
  data: DataObject["data"],
  isBase64: boolean,
  options: StoredOptions,
): readonly StoredField[] {
  const fields: StoredField[] = [];
  for (const [key, value] of Object.entries(data)) {
    const parsed = parseValue(value, isBase64, options);
    if (parsed === null) continue;
    const { form, certificates, hasPrivateKey, publicKeys } = parsed;
    const sha256 = options.isDetailed ? sha256Hex(Buffer.from(value)) : "";
    fields.push({ key, form, sha256, certificates, hasPrivateKey, publicKeys });
  }
  return fields;
}

function parseValue(
  value: string,
  isBase64: boolean,
  { resource, isDetailed, cache }: StoredOptions,
): PemValue | null {
  // The end of a value includes part of a signature. Hashing whole values would cost as much as decoding them.
  const tail = value.slice(-128);
  const known = cache?.get(tail);
  if (known?.value === value && known.isBase64 === isBase64) return known.parsed;
  const text = isBase64 ? decodeText(value) : value;
  if (!hasMark(text)) return null;
  const parsed = parsePemValue(text, isDetailed && resource === "secrets");
  const first = parsed?.certificates[0];
  if (parsed?.hasPrivateKey === false && first !== undefined && isAuthority(first))
    cache?.set(tail, { value, isBase64, parsed });
  return parsed;
}
