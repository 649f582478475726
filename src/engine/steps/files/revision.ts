// Computes an object's revision, which a store compares before a write to detect concurrent changes.
import type { Observation } from "../../ports/store.ts";

/** Returns the revision of a file or other stored object: the SHA-256 of its content in hex, or `absent` if it does not exist. */
export function revisionOf(observation: Observation): string {
  return observation.state === "present" ? observation.sha256 : "absent";
}
