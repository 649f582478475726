// Typed fields of manifests and of the kubelet's configuration.
import { AppError } from "../../model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../model/reason.ts";
import { child, toBoolean } from "./yaml-tree.ts";
import type { YamlMap, YamlNode } from "./yaml-tree.ts";

/** Returns a field's text, or undefined if it is absent, null or empty. `at` is the mapping's path, for errors. */
export function textField(map: YamlMap | undefined, key: string, at: string): string | undefined {
  const node = map && child(map, key);
  if (node === undefined) return undefined;
  if (node.kind !== "scalar") throw malformed(makeReason("not-a-string", { field: `${at}.${key}` }));
  return node.text === "" ? undefined : node.text;
}

export function booleanField(map: YamlMap | undefined, key: string, at: string): boolean | undefined {
  const node = map && child(map, key);
  if (node === undefined) return undefined;
  const value = toBoolean(node);
  if (value === undefined) throw malformed(makeReason("not-a-boolean", { field: `${at}.${key}` }));
  return value;
}

export function mapField(map: YamlMap | undefined, key: string, at: string): YamlMap | undefined {
  const node = map && child(map, key);
  return node === undefined ? undefined : asMap(node, `${at}.${key}`);
}

export function asMap(node: YamlNode, at: string): YamlMap {
  if (node.kind !== "map") throw malformed(makeReason("not-a-mapping", { field: foreignText(at) }));
  return node;
}

/** Returns a field that is a list of mappings, or an empty list if it is absent. */
export function mapsField(map: YamlMap | undefined, key: string, at: string): readonly YamlMap[] {
  return listField(map, key, at).map((node, index) => asMap(node, `${at}.${key}[${index}]`));
}

/** Returns a field that is a list of strings, or an empty list if it is absent. */
export function stringListField(map: YamlMap | undefined, key: string, at: string): readonly string[] {
  return listField(map, key, at).map((node, index) => {
    if (node.kind !== "scalar")
      throw malformed(makeReason("not-a-string", { field: `${at}.${key}[${index}]` }));
    return node.text;
  });
}

function listField(map: YamlMap | undefined, key: string, at: string): readonly YamlNode[] {
  const node = map && child(map, key);
  if (node === undefined) return [];
  if (node.kind !== "list") throw malformed(makeReason("not-a-list", { field: `${at}.${key}` }));
  return node.items;
}

export function malformed(reason: Reason): AppError<"manifest-malformed"> {
  return new AppError("manifest-malformed", { reason });
}
