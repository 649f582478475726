// Converts the metadata of an API object to facts.
import type { ObjectMetadata } from "../../../core/checks/in-cluster/facts.ts";
import { pemMarks } from "../../../core/codec/object-field.ts";
import { suspensionAnnotation } from "../../../core/model/plan/repair.ts";
import { isObject } from "../../../core/model/untrusted-json.ts";
import { findOwner } from "../object-fields.ts";
import type { managedMetadata, Parsed } from "../resources/schema.ts";
import type { ResourceVersion } from "./api-reader.ts";

/** Enough for `NAMESPACE/NAME`. Longer annotations can be copies of the whole object, including its keys. */
const maxAnnotationLength = 320;

export function toObjectMetadata(
  { group, version, resource }: ResourceVersion,
  metadata: Parsed<typeof managedMetadata>,
): ObjectMetadata {
  const { namespace, name, uid, labels, annotations, ownerReferences, managedFields } = metadata;
  return {
    ref: { group, version, resource, namespace: namespace || null, name },
    uid,
    labels,
    annotations: Object.fromEntries(Object.entries(annotations).filter(isSafeAnnotation)),
    ownerReferences: ownerReferences.map((owner) => ({
      apiVersion: owner.apiVersion,
      kind: owner.kind,
      name: owner.name,
      isController: owner.controller,
    })),
    managers: [...new Set(managedFields.map(({ manager }) => manager))],
    writers: managedFields.filter(({ fieldsV1 }) => ownsCertificates(fieldsV1)).map(({ manager }) => manager),
    managedBy: findOwner(metadata),
  };
}

function ownsCertificates(fieldsV1: unknown): boolean {
  if (!isObject(fieldsV1)) return false;
  return (
    "f:data" in fieldsV1 ||
    "f:stringData" in fieldsV1 ||
    "f:caBundle" in fieldsV1 ||
    Object.values(fieldsV1).some(ownsCertificates)
  );
}

function isSafeAnnotation([key, value]: readonly [string, string]): boolean {
  return (
    (value.length <= maxAnnotationLength || key === suspensionAnnotation) &&
    !key.endsWith("last-applied-configuration") &&
    !pemMarks.some((mark) => value.includes(mark))
  );
}
