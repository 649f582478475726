// Reads a CustomResourceDefinition: in which version its objects are listed, and whether they can hold a certificate.
import type { CustomResource } from "../../../core/model/api-object.ts";
import { arrayOf, isObject, type Json, objectOf, textOf } from "../../../core/model/foreign-json.ts";

/** Returns null if the definition serves no version. Prefers the storage version, which usually needs no conversion webhook. */
export function readDefinition(definition: Json): CustomResource | null {
  const spec = objectOf(definition["spec"]);
  const served = arrayOf(spec["versions"])
    .map(objectOf)
    .filter((one) => one["served"] === true);
  const version = served.find((one) => one["storage"] === true) ?? served[0];
  if (version === undefined) return null;
  const schema = objectOf(version["schema"])["openAPIV3Schema"];
  return {
    group: textOf(spec["group"]),
    resource: textOf(objectOf(spec["names"])["plural"]),
    version: textOf(version["name"]),
    mayHoldCertificates:
      spec["preserveUnknownFields"] === true || !isObject(schema) || mayHoldPem(withoutStatus(schema), ""),
  };
}

/** The search reads neither `status` nor `metadata`. */
function withoutStatus(schema: Json): Json {
  const { status: _status, metadata: _metadata, ...properties } = objectOf(schema["properties"]);
  return { ...schema, properties };
}

/** `name` is that of the nearest property. Items of a list and values of a map inherit it. */
function mayHoldPem(schema: Json, name: string): boolean {
  if (schema["x-kubernetes-preserve-unknown-fields"] === true || schema["additionalProperties"] === true)
    return true;
  if (schema["type"] === "string") return schema["format"] === "byte" || suggestsPem(name);
  return (
    [schema["items"], schema["additionalProperties"]].some((one) => isObject(one) && mayHoldPem(one, name)) ||
    Object.entries(objectOf(schema["properties"])).some(([key, one]) => mayHoldPem(objectOf(one), key))
  );
}

/** `key` alone is left out: every label selector has one, and a private key is only replaced together with its certificate. */
function suggestsPem(name: string): boolean {
  const words = name.replaceAll(/([a-z\d])([A-Z])|([A-Z])([A-Z][a-z]{2})/g, "$1$3 $2$4").toLowerCase();
  return /cert|crt|kube.?config|bundle|trust|(?:private|client|tls).?key|(?<![a-z])(?:(?:root|client|server)?cas?|cadata|pem|tls|ssl|chain)(?![a-z])/.test(
    words,
  );
}
