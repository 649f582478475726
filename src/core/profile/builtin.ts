// The profiles that ship with Perennial. Only src/app/target/profile-registry.ts imports this table.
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

/** Returns a built-in profile's own data, without the data of the profiles that it extends. Returns undefined for an unknown ID. */
export function builtinProfileSource(id: string): ProfileSource | undefined {
  return Object.hasOwn(profileData, id) ? (profileData[id]?.data as ProfileSource) : undefined;
}

/** Returns a built-in profile's data, merged with the data of the profiles that it extends. */
export function builtinDefinition(id: string): {
  readonly definition: ProfileSource;
  readonly digest: string;
} {
  const entry = Object.hasOwn(profileData, id) ? profileData[id] : undefined;
  if (!entry) throw new AppError("profile-unknown", { profile: id, known: builtinProfileIds() });
  const { extends: _, ...definition } = extendProfile(entry.data as ProfileSource, builtinProfileSource);
  return { definition, digest: entry.digest };
}

/**
 * Returns a built-in profile that is ready for use. The profile is not validated against the schema here, because the
 * tests already do that.
 */
export function builtinProfile(id: string): ResolvedProfile {
  const { definition, digest } = builtinDefinition(id);
  return { digest, profile: resolveProfile(definition) };
}
