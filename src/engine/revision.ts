// Computes an object's revision, the value that `expect` is compared with.
import type { Observation } from "./ports/store.ts";

/** Returns the SHA-256 (hex) of the object's bytes, or `absent`. */
export function revisionOf(observation: Observation): string {
  return observation.state === "present" ? observation.sha256 : "absent";
}
