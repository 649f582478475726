// The codec for content that the caller of a run supplies. The plan holds only its hash.
import type { AppError } from "../model/errors.ts";
import { sha256Hex } from "../pki/fingerprints.ts";
import { type Codec, type ContentOf, stepFailedError } from "./codec.ts";

export const supplied: Codec<ContentOf<"supplied">> = {
  name: "bytes",
  // Return a copy, because the run zeroes the result.
  compose({ sha256 }, { supplied: bytes }) {
    if (bytes === undefined) throw notSuppliedError("stage");
    if (sha256Hex(bytes) !== sha256) throw stepFailedError("stage", "the new content differs from the plan");
    return Uint8Array.from(bytes);
  },
};

export function notSuppliedError(step: string): AppError<"step-failed"> {
  return stepFailedError(step, "the new content is no longer in memory, so this stage must be planned again");
}
