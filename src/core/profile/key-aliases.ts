// The former names of profile keys. Profile files and the definitions in stored plans may still use them.
import { isObject } from "../model/untrusted-json.ts";
import type { ProfileSource } from "./extend.ts";

/** Maps each deprecated key of a profile file to its current name. */
export const keyAliases: ReadonlyMap<string, string> = new Map([
  ["aside", "movedManifest"],
  ["certain", "preferWhen"],
  ["elsewhere", "externalCopies"],
  ["endings", "suffixes"],
  ["folders", "directories"],
  ["handsOut", "distributorFiles"],
  ["look", "certificateFiles"],
  ["marks", "markerFiles"],
  ["ways", "procedures"],
]);

/**
 * Returns a copy of the profile with every deprecated key renamed to its current name. If a mapping has both names, the
 * deprecated key is kept, so that the schema rejects it. The keys of `params` are chosen by the profile's author and are never
 * renamed.
 */
export function normalizeKeys(source: ProfileSource): ProfileSource {
  return Object.fromEntries(
    Object.entries(source).map(([key, value]) => {
      const name = keyAliases.get(key) ?? key;
      return [Object.hasOwn(source, name) ? key : name, key === "params" ? value : normalizeValue(value)];
    }),
  );
}

function normalizeValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalizeValue);
  return isObject(value) ? normalizeKeys(value) : value;
}
