// What inventories and plans record about their profile, so that later steps never look it up by id.
import {
  type Capabilities,
  decodeCapabilities,
  hostedControlPlane,
  type StoredCapabilities,
} from "./capabilities.ts";

export interface ProfileRef extends StoredCapabilities {
  readonly id: string;
  /** sha256 of the profile's text and of the texts that it extends. */
  readonly digest: string;
  /** Absolute path of the profile file; absent for a built-in profile. It is never read again. */
  readonly file?: string;
  /** The whole profile of that file, so that a run can be resumed or rolled back without it. The plan's digest covers it. */
  readonly definition?: Readonly<Record<string, unknown>>;
}

/** Plans that were stored before `isInApi` existed have only an id. This list is complete and never grows. */
const releasedApiProfiles: ReadonlySet<string> = new Set(["hosted-mesh", "karmada"]);

/**
 * Returns the capabilities of a plan's target, which is a set of nodes or a hosted control plane. Also accepts plans that an
 * earlier release stored.
 */
export function planCapabilities({ profile }: { readonly profile: ProfileRef }): Capabilities {
  return releasedApiProfiles.has(profile.id) ? hostedControlPlane : decodeCapabilities(profile);
}
