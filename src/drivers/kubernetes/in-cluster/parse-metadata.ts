// Converts the metadata of an API object to facts.
import { suspensionAnnotation } from "../../../core/model/repair.ts";
import { pemMarks } from "../../../core/codec/object-field.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { Labels, ObjectMetadata } from "../../../core/policy/in-cluster/facts.ts";
import { findOwner } from "../object-fields.ts";
import type { ResourceVersion } from "./api-reader.ts";

/** Enough for `NAMESPACE/NAME`. Longer annotations can be copies of the whole object, including its keys. */
const maxAnnotationLength = 320;

export function parseMetadata({ group, version, resource }: ResourceVersion, item: Json): ObjectMetadata {
  const metadata = objectOrEmpty(item["metadata"]);
  const namespace = stringOrEmpty(metadata["namespace"]) || null;
  const managers = objectsOf(metadata["managedFields"]).map(({ manager }) => stringOrEmpty(manager));
  return {
    ref: { group, version, resource, namespace, name: stringOrEmpty(metadata["name"]) },
    uid: stringOrEmpty(metadata["uid"]),
    labels: parseLabels(metadata["labels"]),
    annotations: parseLabels(metadata["annotations"], isSafeAnnotation),
    ownerReferences: objectsOf(metadata["ownerReferences"]).map((owner) => ({
      apiVersion: stringOrEmpty(owner["apiVersion"]),
      kind: stringOrEmpty(owner["kind"]),
      name: stringOrEmpty(owner["name"]),
      isController: owner["controller"] === true,
    })),
    managers: [...new Set(managers)],
    writers: objectsOf(metadata["managedFields"])
      .filter(({ fieldsV1 }) => ownsCertificates(fieldsV1))
      .map(({ manager }) => stringOrEmpty(manager)),
    managedBy: findOwner(metadata),
  };
}

function ownsCertificates(fieldsV1: unknown): boolean {
  return /"f:(?:data|stringData|caBundle)"/.test(JSON.stringify(fieldsV1 ?? {}));
}

function isSafeAnnotation(key: string, value: string): boolean {
  return (
    (value.length <= maxAnnotationLength || key === suspensionAnnotation) &&
    !key.endsWith("last-applied-configuration") &&
    !pemMarks.some((mark) => value.includes(mark))
  );
}

export function parseLabels(value: unknown, keep?: (key: string, value: string) => boolean): Labels {
  return Object.fromEntries(
    Object.entries(objectOrEmpty(value)).filter(
      (entry): entry is [string, string] =>
        typeof entry[1] === "string" && keep?.(entry[0], entry[1]) !== false,
    ),
  );
}

/** Returns the namespace and name of an object. The namespace is empty if it has none. */
export function parseName({ metadata }: Json): { readonly namespace: string; readonly name: string } {
  const { namespace, name } = objectOrEmpty(metadata);
  return { namespace: stringOrEmpty(namespace), name: stringOrEmpty(name) };
}

export function objectsOf(value: unknown): readonly Json[] {
  return arrayOrEmpty(value).map(objectOrEmpty);
}

export function stringsOf(value: unknown): readonly string[] {
  return arrayOrEmpty(value).filter((one) => typeof one === "string");
}

/** Returns the value at a path of property names; undefined if there is none. */
export function valueAt(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((parent, name) => objectOrEmpty(parent)[name], value);
}
