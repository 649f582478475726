// Reads, hashes and patches string fields in the JSON of an API object.
import { distinct } from "../model/distinct.ts";
import { arrayOrEmpty, type Json, objectOrEmpty } from "../model/untrusted-json.ts";
import { sha256Hex } from "../pki/fingerprints.ts";

/** The values of some fields; null for an absent field. They may contain a private key. */
export type FieldValues = readonly (string | null)[];

/** A field's value before and after a write; null if it is absent. */
export interface FieldChange {
  /** A JSON pointer (RFC 6901). */
  readonly pointer: string;
  readonly old: string | null;
  readonly new: string | null;
}

function resolvePointer(object: Json, pointer: string): unknown {
  return pointer
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"))
    .reduce<unknown>(
      (parent, name) => (Array.isArray(parent) ? parent[Number(name)] : objectOrEmpty(parent)[name]),
      object,
    );
}

/** Returns the string at a JSON pointer, or null. */
export function readPointer(object: Json, pointer: string): string | null {
  const value = resolvePointer(object, pointer);
  return typeof value === "string" ? value : null;
}

/** Returns the hash that the journal records in place of the values. */
export function hashValues(values: FieldValues): string {
  return sha256Hex(Buffer.from(JSON.stringify(values)));
}

/** Returns the JSON patch (RFC 6902) that gives the fields their new values. */
export function toFieldPatch(fields: readonly FieldChange[]): readonly Json[] {
  return fields.flatMap(({ pointer: path, old, new: value }): readonly Json[] => {
    if (value === null) return old === null ? [] : [{ op: "remove", path }];
    // `add` replaces the member of a map, but inserts into an array.
    return [{ op: old !== null && /\/\d+$/.test(path) ? "replace" : "add", path, value }];
  });
}

/** Returns the JSON patch that creates the maps that these fields belong in. The API server omits an empty map. */
export function toParentPatch(object: Json, pointers: readonly string[]): readonly Json[] {
  return distinct(pointers.map((pointer) => pointer.slice(0, pointer.lastIndexOf("/"))))
    .filter((path) => resolvePointer(object, path) == null)
    .map((path) => ({ op: "add", path, value: {} }));
}

/** Returns the values that a JSON patch gives to these fields. */
export function valuesInPatch(pointers: readonly string[], patch: unknown): FieldValues {
  const operations = arrayOrEmpty(patch).map(objectOrEmpty);
  return pointers.map((pointer) =>
    readPointer(operations.find(({ op, path }) => op !== "test" && path === pointer) ?? {}, "/value"),
  );
}
