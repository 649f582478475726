// The read-only profiles that ship with Perennial. Only src/app/target/profile-registry.ts imports this table.
import { ownedData } from "./owned.gen.ts";
import type { BuiltinOwned, OwnedProfile } from "./owned.ts";

export function ownedProfiles(): readonly BuiltinOwned[] {
  return Object.values(ownedData).map(({ digest, data }) => ({ digest, profile: data as OwnedProfile }));
}
