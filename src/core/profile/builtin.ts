// The profiles that ship with Perennial. Only src/app/session/profile-registry.ts imports this table.
import { AppError } from "../model/errors.ts";
import { extendProfile, type ProfileSource } from "./extend.ts";
import { profileData } from "./profiles.gen.ts";
import { type ResolvedProfile, resolveProfile } from "./resolve.ts";

export function builtinProfileIds(): readonly string[] {
  return Object.keys(profileData);
}

/**
 * Returns the built-in node profiles in detection order. A derived profile comes before its parent, because a node that matches
 * the derived profile also matches the parent.
 */
export function profilesToTry(): readonly string[] {
  // Profiles of hosted control planes do not apply to nodes.
  const ids = builtinProfileIds().filter((id) => builtinProfileSource(id)?.["place"] === undefined);
  const generations = (id: string): number => {
    const parent = builtinProfileSource(id)?.["extends"];
    return typeof parent === "string" ? 1 + generations(parent) : 0;
  };
  return ids.toSorted((a, b) => generations(b) - generations(a));
}

/** Returns a built-in profile's data without its parents merged in, or undefined for an unknown id. */
export function builtinProfileSource(id: string): ProfileSource | undefined {
  return Object.hasOwn(profileData, id) ? (profileData[id]?.data as ProfileSource) : undefined;
}

/** Returns the profile's data with its parents merged into it. @throws AppError `profile-unknown` */
export function builtinDefinition(id: string): {
  readonly definition: ProfileSource;
  readonly digest: string;
} {
  const entry = Object.hasOwn(profileData, id) ? profileData[id] : undefined;
  if (!entry) throw new AppError("profile-unknown", { profile: id, known: builtinProfileIds() });
  const { extends: _, ...definition } = extendProfile(entry.data as ProfileSource, builtinProfileSource);
  return { definition, digest: entry.digest };
}

/** Returns a resolved built-in profile. The tests validate the generated data, so the schema is not loaded here. */
export function builtinProfile(id: string): ResolvedProfile {
  const { definition, digest } = builtinDefinition(id);
  return { digest, profile: resolveProfile(definition) };
}
