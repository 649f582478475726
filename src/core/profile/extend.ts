// Implements `extends`, with which a profile specifies only its differences from another.
import { AppError } from "../model/errors.ts";
import { makeReason } from "../model/reason.ts";
import { isObject } from "../model/untrusted-json.ts";

/** The data of a profile.yaml file, before it is merged with the profile that it extends. */
export type ProfileSource = Readonly<Record<string, unknown>>;

/** The maximum depth of `extends`. A deeper chain is treated as a cycle. */
const maxGenerations = 4;

/**
 * Merges a profile with its parents. Maps such as `params` are merged by key. Lists of named entries are merged by `name`: an
 * entry replaces the parent's entry with the same name, and new entries are appended. Any other list replaces the parent's list.
 * A key without a value keeps the parent's value.
 * @throws AppError `profile-invalid` for an unknown parent or a cycle
 */
export function extendProfile(
  source: ProfileSource,
  parentOf: (id: string) => ProfileSource | undefined,
  generation = 0,
): ProfileSource {
  const { extends: id, ...own } = source;
  if (id === undefined) return own;
  const profile = typeof own["id"] === "string" ? own["id"] : "";
  if (typeof id !== "string")
    throw new AppError("profile-invalid", {
      profile,
      reason: makeReason("extends-not-id"),
    });
  const parent = parentOf(id);
  if (parent === undefined)
    throw new AppError("profile-invalid", {
      profile,
      reason: makeReason("parent-profile-unknown", { id }),
    });
  if (generation === maxGenerations)
    throw new AppError("profile-invalid", {
      profile,
      reason: makeReason("profile-inheritance-cycle", { id }),
    });
  return { ...mergeProfileData(extendProfile(parent, parentOf, generation + 1), own), extends: id };
}

function mergeProfileData(base: ProfileSource, own: ProfileSource): ProfileSource {
  const entries = Object.entries(own).map(([key, value]) => [key, merged(base[key], value)] as const);
  return { ...base, ...Object.fromEntries(entries) };
}

function merged(base: unknown, own: unknown): unknown {
  if (own === null) return base ?? null;
  if (isObject(base) && isObject(own)) return mergeProfileData(base, own);
  if (!Array.isArray(base) || !Array.isArray(own) || !areNamed(base) || !areNamed(own)) return own;
  const byName = new Map(own.map((entry) => [entry.name, entry]));
  const kept = base.map((entry) => byName.get(entry.name) ?? entry);
  return [...kept, ...own.filter(({ name }) => !base.some((entry) => entry.name === name))];
}

function areNamed(list: readonly unknown[]): list is readonly { readonly name: unknown }[] {
  return list.every((entry) => isObject(entry) && "name" in entry);
}
