// Extracts the values of Secrets and ConfigMaps from kubectl's YAML or JSON output, for single objects and lists. Pure.
import { decodeBase64 } from "../../formats/base64.ts";
import { parseYaml } from "../../formats/yaml/yaml-source.ts";
import { isNull, type YamlNode } from "../../formats/yaml/yaml-tree.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import { type Json, arrayOrEmpty, objectOrEmpty, stringOrEmpty } from "../../model/untrusted-json.ts";

/** One data value of a Secret or ConfigMap. */
export interface ObjectValue {
  /** The object's API path followed by the key, such as `secrets/istio-system/demo-kube-certs/ca.crt`. */
  readonly where: string;
  /** The decoded value, or null if it should be base64 and is not. */
  readonly bytes: Uint8Array | null;
}

/** Parser limits, sized for `kubectl get secrets -A` on a large cluster. */
const limits = { sizeBytes: 8 << 20, tokens: 600_000, nodes: 300_000 };

/** A quick filter applied before parsing, because most files hold no such objects. */
const objectKindPattern =
  /\bkind["']?\s*:\s*["']?(?:Secret|ConfigMap|List|SecretList|ConfigMapList)\b|"tls\.crt"\s*:/;

const plurals: Readonly<Record<string, string>> = { Secret: "secrets", ConfigMap: "configmaps" };

export interface FoundObjects {
  readonly values: readonly ObjectValue[];
  /** The line at which the input is truncated, or null if it is complete. */
  readonly cutAt: number | null;
}

/**
 * Returns the data values of all Secrets and ConfigMaps in kubectl's YAML or JSON output. Returns null if the input has no
 * such objects or is too large.
 */
export function objectValues(bytes: Uint8Array): FoundObjects | null {
  if (bytes.length > limits.sizeBytes) return null;
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
  if (!objectKindPattern.test(text)) return null;
  const { documents, isCut } = documentsOf(text);
  const objects = documents
    .flatMap(membersOf)
    .filter((object) => Object.hasOwn(plurals, stringOrEmpty(object["kind"])));
  if (objects.length === 0) return null;
  // kubectl prints a list's kind after its items, so a missing kind indicates truncation.
  const isTruncated =
    isCut || documents.some((one) => one["kind"] === undefined && one["items"] !== undefined);
  return { values: objects.flatMap(valuesOf), cutAt: isTruncated ? text.trimEnd().split("\n").length : null };
}

interface Documents {
  readonly documents: readonly Json[];
  readonly isCut: boolean;
}

function documentsOf(text: string): Documents {
  // The yaml package also parses JSON, but much more slowly.
  if (text.trimStart().startsWith("{")) {
    const whole = jsonOf(text);
    if (whole !== null) return { documents: [whole], isCut: false };
    const kept = jsonOf(repairTruncatedJson(text));
    return { documents: kept === null ? [] : [kept], isCut: true };
  }
  const whole = yamlOf(text);
  if (whole !== null) return { documents: whole, isCut: false };
  // Drop the last line, because a partial line does not parse.
  return { documents: yamlOf(text.slice(0, text.lastIndexOf("\n") + 1)) ?? [], isCut: true };
}

function yamlOf(text: string): readonly Json[] | null {
  const nodes = attempt(() => parseYaml(text, limits));
  return isAppError(nodes) ? null : nodes.map((node) => objectOrEmpty(plainOf(node)));
}

function jsonOf(text: string): Json | null {
  try {
    return objectOrEmpty(JSON.parse(text));
  } catch {
    return null;
  }
}

/** Repairs truncated JSON by cutting it after the last complete value and closing the open brackets. */
function repairTruncatedJson(text: string): string {
  const open: string[] = [];
  let kept = { end: 0, open: "" };
  let isText = false;
  for (let at = 0; at < text.length; at += 1) {
    const char = text[at] ?? "";
    if (isText) {
      if (char === "\\") at += 1;
      else if (char === '"') isText = false;
      continue;
    }
    if (char === '"') isText = true;
    else if (char === "{" || char === "[") open.push(char === "{" ? "}" : "]");
    else if (char === "}" || char === "]") open.pop();
    // Everything before a comma or a closing bracket is complete.
    if (char === "," || char === "}" || char === "]")
      kept = { end: char === "," ? at : at + 1, open: open.toReversed().join("") };
  }
  return text.slice(0, kept.end) + kept.open;
}

/** Returns the items of a list, or the object itself. */
function membersOf(object: Json): readonly Json[] {
  // A Secret that a Go program has written to a file has no kind.
  if (object["kind"] === undefined && "tls.crt" in objectOrEmpty(object["data"]))
    return [{ ...object, kind: "Secret" }];
  const isList = stringOrEmpty(object["kind"]).endsWith("List") || object["kind"] === undefined;
  if (!isList) return [object];
  // A SecretList of the API does not repeat the kind in each of its items.
  const kind = stringOrEmpty(object["kind"]).replace(/List$/, "");
  return arrayOrEmpty(object["items"]).map((item): Json => ({
    ...(kind === "" ? {} : { kind }),
    ...objectOrEmpty(item),
  }));
}

function valuesOf(object: Json): readonly ObjectValue[] {
  const metadata = objectOrEmpty(object["metadata"]);
  const kind = stringOrEmpty(object["kind"]);
  const path = [plurals[kind] ?? kind, stringOrEmpty(metadata["namespace"]), stringOrEmpty(metadata["name"])];
  const at = path.filter((part) => part !== "").join("/");
  const values = (field: string, decode: (text: string) => Uint8Array | null): readonly ObjectValue[] =>
    Object.entries(objectOrEmpty(object[field])).map(([key, value]) => ({
      where: `${at}/${key}`,
      bytes: decode(stringOrEmpty(value)),
    }));
  const base64 = (text: string): Uint8Array | null => decodeBase64(text) ?? null;
  const plain = (text: string): Uint8Array => Buffer.from(text, "utf8");
  return kind === "Secret"
    ? [...values("data", base64), ...values("stringData", plain)]
    : [...values("data", plain), ...values("binaryData", base64)];
}

function plainOf(node: YamlNode): unknown {
  if (node.kind === "scalar") return isNull(node) ? null : node.text;
  if (node.kind === "list") return node.items.map(plainOf);
  return Object.fromEntries([...node.entries].map(([key, value]) => [key, plainOf(value)]));
}
