// Extracts the fields that may hold PEM data from an API object, and determines which tool manages the object.
import { findOperator } from "../../core/checks/in-cluster/object-pattern.ts";
import { pemMarks } from "../../core/codec/object-field.ts";
import type {
  ApiObject,
  Field,
  ObjectOwner,
  ObjectRef,
  CustomResource,
} from "../../core/model/cluster/api-object.ts";
import { ownLabels, ownLabel } from "../../core/model/cluster/labels.ts";
import {
  arrayOrEmpty,
  isObject,
  type Json,
  objectOrEmpty,
  stringOrEmpty,
} from "../../core/model/untrusted-json.ts";
import { parseDefinition } from "./resources/custom-resource-definitions.ts";
import { findLastWrite, parseDataObject } from "./resources/data-objects.ts";

export function toApiObject(kind: Pick<ObjectRef, "group" | "version" | "resource">, item: Json): ApiObject {
  const { metadata: rawMetadata, status: _status, ...content } = item;
  const metadata = objectOrEmpty(rawMetadata);
  const [namespace, name] = [stringOrEmpty(metadata["namespace"]) || null, stringOrEmpty(metadata["name"])];
  const { group, version, resource } = kind;
  const ref = { group, version, resource, namespace, name };
  const fields: Field[] = [];
  collectFields(content, "", fields);
  const defines = group === "apiextensions.k8s.io" ? readDefinition(item) : null;
  const certManagerName = stringOrEmpty(
    objectOrEmpty(metadata["annotations"])["cert-manager.io/certificate-name"],
  );
  // Validate the name: anyone can write the annotation, and its value becomes an argument of a suggested command.
  const isIssued =
    group === "" && resource === "secrets" && /^[a-z\d][a-z\d.-]{0,252}$/.test(certManagerName);
  const operator = resource === "secrets" && fields.length > 0 ? findSecretOperator(metadata) : null;
  return {
    ref,
    uid: stringOrEmpty(metadata["uid"]),
    resourceVersion: stringOrEmpty(metadata["resourceVersion"]),
    fields,
    isImmutable: item["immutable"] === true,
    ...(group === "" &&
      fields.length > 0 && { writtenAt: findLastWrite(parseDataObject({ metadata })) ?? undefined }),
    isPublished: isPublished(ref, item),
    owner: findOwner(metadata),
    ...(operator !== null && { operator }),
    ...(isIssued && { certManagerName }),
    ...(defines !== null && { defines }),
  };
}

function findSecretOperator({ labels, managedFields }: Json): string | null {
  const writers = arrayOrEmpty(managedFields)
    .map(objectOrEmpty)
    .flatMap(({ manager, fieldsV1 }) => ("f:data" in objectOrEmpty(fieldsV1) ? stringOrEmpty(manager) : []));
  return findOperator({ labels: { [ownLabel]: stringOrEmpty(objectOrEmpty(labels)[ownLabel]) }, writers });
}

function collectFields(value: unknown, pointer: string, fields: Field[]): void {
  if (typeof value === "string") {
    const encoding = detectEncoding(value);
    if (encoding !== null) fields.push({ pointer, encoding, value });
  } else if (Array.isArray(value) || isObject(value)) {
    for (const [name, child] of Object.entries(value))
      collectFields(child, `${pointer}/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`, fields);
  }
}

/** No PEM block is shorter than this, so most strings can be skipped by their length. */
const minLength = 64;

/** Returns how a string encodes PEM data, or null if it contains none. */
export function detectEncoding(text: string): Field["encoding"] | null {
  if (text.length < minLength) return null;
  if (/^[A-Za-z\d+/\r\n]+={0,2}\s*$/.test(text)) {
    if (text.startsWith(pemMarks[1])) return "base64";
    const bytes = Buffer.from(text, "base64");
    return pemMarks.some((mark) => bytes.includes(mark)) ? "base64" : null;
  }
  return pemMarks.some((mark) => text.includes(mark)) ? "text" : null;
}

export function isPublished({ group, resource, namespace, name }: ObjectRef, { type }: Json): boolean {
  if (group !== "") return false;
  if (resource === "secrets") return type === "kubernetes.io/service-account-token";
  return (
    name === "kube-root-ca.crt" ||
    (namespace === "kube-system" && name === "extension-apiserver-authentication")
  );
}

export function findOwner(metadata: Json): ObjectOwner | null {
  const [labels, annotations] = [objectOrEmpty(metadata["labels"]), objectOrEmpty(metadata["annotations"])];
  const controller = arrayOrEmpty(metadata["ownerReferences"])
    .map(objectOrEmpty)
    .find((one) => one["controller"] === true);
  const isHelm = labels["app.kubernetes.io/managed-by"] === "Helm" || labels["heritage"] === "Helm";
  // Check for Helm after the tools that use Helm to deploy.
  const candidates: readonly (readonly [ObjectOwner["tool"], unknown])[] = [
    ["operator", controller && `${stringOrEmpty(controller["kind"])}/${stringOrEmpty(controller["name"])}`],
    [
      "operator",
      [
        "cert-manager.io/certificate-name",
        "cert-manager.io/inject-ca-from",
        "cert-manager.io/inject-ca-from-secret",
      ].some((key) => key in annotations) && "cert-manager",
    ],
    ["argo-cd", stringOrEmpty(annotations["argocd.argoproj.io/tracking-id"]).split(":")[0]],
    ["argo-cd", labels["argocd.argoproj.io/instance"]],
    ["flux", labels["kustomize.toolkit.fluxcd.io/name"] ?? labels["helm.toolkit.fluxcd.io/name"]],
    ["helm", annotations["meta.helm.sh/release-name"]],
    ["helm", isHelm && (labels["app.kubernetes.io/instance"] ?? labels["release"])],
  ];
  const found = candidates.find(([, name]) => stringOrEmpty(name) !== "");
  return found === undefined ? null : { tool: found[0], name: stringOrEmpty(found[1]) };
}

/** Returns true if a Kubernetes object has the label that Perennial sets on the objects it creates. */
export function isOwn({ metadata }: Json): boolean {
  return objectOrEmpty(objectOrEmpty(metadata)["labels"])[ownLabel] === ownLabels[ownLabel];
}

/**
 * Describes the resource that a CustomResourceDefinition defines. Returns null if no version is served. Prefers the storage
 * version, which usually needs no conversion webhook.
 */
export function readDefinition(definition: Json): CustomResource | null {
  const { spec } = parseDefinition(definition);
  const served = spec.versions.filter((one) => one.served);
  const version = served.find((one) => one.storage) ?? served[0];
  if (version === undefined) return null;
  const schema = version.schema.openAPIV3Schema;
  return {
    group: spec.group,
    resource: spec.names.plural,
    version: version.name,
    mayHoldCertificates:
      spec.preserveUnknownFields || schema === null || mayHoldPem(withoutStatus(schema), ""),
  };
}

/** Removes `status` and `metadata` from a schema, because the search for certificates skips those fields. */
function withoutStatus(schema: Json): Json {
  const { status: _status, metadata: _metadata, ...properties } = objectOrEmpty(schema["properties"]);
  return { ...schema, properties };
}

/**
 * Checks whether a value with this schema can hold PEM data. `name` is the name of the nearest enclosing property, also for list
 * items and map values.
 */
function mayHoldPem(schema: Json, name: string): boolean {
  if (schema["x-kubernetes-preserve-unknown-fields"] === true || schema["additionalProperties"] === true)
    return true;
  if (schema["type"] === "string") return schema["format"] === "byte" || suggestsPem(name);
  return (
    [schema["items"], schema["additionalProperties"]].some((one) => isObject(one) && mayHoldPem(one, name)) ||
    Object.entries(objectOrEmpty(schema["properties"])).some(([key, one]) =>
      mayHoldPem(objectOrEmpty(one), key),
    )
  );
}

/**
 * Checks whether a property name suggests PEM data. `key` alone does not: every label selector has one, and a private key is only
 * replaced together with its certificate.
 */
function suggestsPem(name: string): boolean {
  const nameParts = name.replaceAll(/([a-z\d])([A-Z])|([A-Z])([A-Z][a-z]{2})/g, "$1$3 $2$4").toLowerCase();
  return /cert|crt|kube.?config|bundle|trust|(?:private|client|tls).?key|(?<![a-z])(?:(?:root|client|server)?cas?|cadata|pem|tls|ssl|chain)(?![a-z])/.test(
    nameParts,
  );
}
