// The content of the files that a key rotation reads and writes.
import type { ObjectFacts } from "../../policy/facts.ts";

export interface RotationFile {
  readonly object: ObjectFacts;
  readonly bytes: Uint8Array;
}

/** The files that exist, by formatted address. The bytes can contain private keys. */
export type RotationFiles = ReadonlyMap<string, RotationFile>;
