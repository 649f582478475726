// Random choices that a seed determines.
import { createHash } from "node:crypto";

export type Picker = <T>(items: readonly T[]) => T;

/** Returns a function that picks an element, and depends only on the seed and the number of earlier calls. */
export function createPicker(seed: number): Picker {
  let calls = 0;
  return (items) =>
    items[createHash("sha256").update(`${seed} ${calls++}`).digest().readUInt32BE() % items.length]!;
}
