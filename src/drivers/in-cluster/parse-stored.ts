// Converts the JSON of a Secret or ConfigMap to facts, which never include a private key.
import { pemMarks } from "../../core/codec/object-field.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import type { StoredField, StoredObject } from "../../core/policy/in-cluster/facts.ts";
import { isPublished } from "../shared/kubernetes/object-fields.ts";
import { isOwn } from "../shared/kubernetes/write-values.ts";
import { parseMetadata } from "./parse-metadata.ts";
import { decodeText, type PemValue, parsePemValue } from "./parse-pem-value.ts";

export const helmReleaseType = "helm.sh/release.v1";

export interface StoredOptions {
  readonly resource: "secrets" | "configmaps";
  /** True for an object in the namespace of a backend. Its hashes and public keys are computed too. */
  readonly isDetailed: boolean;
  readonly isInScope: boolean;
  /** The parsed values that have no private key. Trust bundles are copied to every namespace, and are parsed only once. */
  readonly cache?: Map<string, PemValue>;
}

/**
 * Returns null if the object has no certificate and no private key, if it is a Helm release or one of Perennial's backups, or if
 * Kubernetes keeps it up to date.
 */
export function parseStoredObject(item: Json, options: StoredOptions): StoredObject | null {
  const { resource, isInScope } = options;
  const type = stringOrEmpty(item["type"]);
  if (type === helmReleaseType || isOwn(item)) return null;
  const fields = [
    ...parseFields(item["data"], resource === "secrets", options),
    ...parseFields(item["binaryData"], true, options),
  ];
  if (fields.length === 0) return null;
  const metadata = parseMetadata({ group: "", version: "v1", resource }, item);
  if (isPublished(metadata.ref, item)) return null;
  return { metadata, type, isImmutable: item["immutable"] === true, fields, isInScope };
}

function parseFields(data: unknown, isBase64: boolean, options: StoredOptions): readonly StoredField[] {
  const fields: StoredField[] = [];
  for (const [key, value] of Object.entries(objectOrEmpty(data))) {
    if (typeof value !== "string") continue;
    const parsed = parseValue(isBase64 ? decodeText(value) : value, options);
    if (parsed !== null)
      fields.push({ key, sha256: options.isDetailed ? sha256Hex(Buffer.from(value)) : "", ...parsed });
  }
  return fields;
}

function parseValue(text: string, { resource, isDetailed, cache }: StoredOptions): PemValue | null {
  if (!text.includes(pemMarks[0]) && !text.includes(pemMarks[1]) && !text.includes("client-certificate-data"))
    return null;
  const known = cache?.get(text);
  if (known !== undefined) return known;
  const parsed = parsePemValue(text, isDetailed && resource === "secrets");
  if (parsed?.hasPrivateKey === false) cache?.set(text, parsed);
  return parsed;
}
