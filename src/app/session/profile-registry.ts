// The one place where a name becomes a profile: a built-in id, the path of a file, or the definition stored in a plan.
// No other module imports the built-in tables (test/architecture.test.ts).
import { resolve } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan.ts";
import {
  builtinDefinition,
  builtinProfile,
  builtinProfileIds,
  builtinProfileSource,
  profilesToTry,
} from "../../core/profile/builtin.ts";
import { isProfilePath } from "../../core/profile/is-profile-path.ts";
import { normalizeKeys } from "../../core/profile/key-aliases.ts";
import type { OwnedProfile, BuiltinOwned } from "../../core/profile/owned.ts";
import { type ResolvedProfile, resolveProfile } from "../../core/profile/resolve.ts";

/** A profile whose certificates Perennial renews, or one of a distribution that it only reads. */
export type RegisteredProfile = ResolvedProfile | BuiltinOwned;

export function isReadOnly(found: RegisteredProfile): found is BuiltinOwned {
  return "owner" in found.profile;
}

/** Returns the IDs of the built-in profiles whose certificates Perennial renews. */
export function renewableIds(): readonly string[] {
  return builtinProfileIds();
}

/** Returns the IDs of the built-in profiles for control planes in an API. */
export function apiProfileIds(): readonly string[] {
  return builtinProfileIds().filter((id) => builtinProfileSource(id)?.["place"] !== undefined);
}

/** Returns the title of a built-in profile, or undefined unless `id` is among {@link renewableIds}. */
export function builtinTitle(id: string): string | undefined {
  const title = builtinProfileSource(id)?.["title"];
  return typeof title === "string" ? title : undefined;
}

/**
 * Yields the profiles that a node can be recognised as, the most specific first. Profile files are never recognised, only named.
 */
export function* recognisableProfiles(): Generator<ResolvedProfile> {
  for (const id of profilesToTry()) yield builtinProfile(id);
}

/** Returns the profile for a control plane that systemd runs and that no other profile recognises. */
export function fallbackProfile(): ResolvedProfile {
  return builtinProfile("units");
}

/** Returns the built-in profiles of read-only distributions. Few nodes need them, so they are loaded on demand. */
export async function readOnlyProfiles(): Promise<readonly BuiltinOwned[]> {
  return (await import("../../core/profile/builtin-owned.ts")).ownedProfiles();
}

/**
 * Returns the built-in profile with this id, or loads the file at this path.
 * @throws AppError `profile-unknown`, `profile-file-unreadable`, `profile-file-invalid`
 */
export async function findProfile(name: string): Promise<RegisteredProfile> {
  if (isProfilePath(name)) return loadProfile(name);
  if (builtinProfileIds().includes(name)) return builtinProfile(name);
  const readOnly = await readOnlyProfiles();
  const found = readOnly.find(({ profile }) => profile.id === name);
  if (found) return found;
  const known = [...builtinProfileIds(), ...readOnly.map(({ profile }) => profile.id)];
  throw new AppError("profile-unknown", { profile: name, known });
}

/** Loads the profile file at `path`. @throws AppError `profile-file-unreadable`, `profile-file-invalid` */
export async function loadProfile(path: string): Promise<RegisteredProfile> {
  const { loadProfileFile } = await import("./profile-files.ts");
  const parents = new Map([
    ...builtinProfileIds().map((id) => [id, builtinDefinition(id)] as const),
    ...(await readOnlyProfiles()).map(
      ({ profile, digest }) => [profile.id, { definition: { ...profile }, digest }] as const,
    ),
  ]);
  const { definition, digest } = await loadProfileFile(path, parents);
  if ("owner" in definition) return { profile: definition as unknown as OwnedProfile, digest };
  return { profile: resolveProfile(definition), digest, file: resolve(path), definition };
}

/**
 * Returns the profile that a plan was made with, without reading a file; null for a built-in id that this version does not have.
 */
export function profileOfPlan({ profile: { id, ...stored } }: Pick<Plan, "profile">): ResolvedProfile | null {
  // The definition itself stays as it was stored, because the plan's digest covers it.
  if (stored.definition !== undefined)
    return { ...stored, profile: resolveProfile(normalizeKeys(stored.definition)) };
  return builtinProfileIds().includes(id) ? builtinProfile(id) : null;
}
