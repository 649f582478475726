// The size limits for YAML input, and the error for invalid or oversized input.
import { AppError } from "../../model/errors.ts";
import type { Reason } from "../../model/reason.ts";

/** The size and complexity limits for parsing one YAML text: `YamlLimits` with all defaults applied. */
export interface YamlBounds {
  readonly sizeBytes: number;
  readonly depth: number;
  readonly tokens: number;
  readonly nodes: number;
}

export const defaultBounds: YamlBounds = { sizeBytes: 1 << 20, depth: 128, tokens: 60_000, nodes: 20_000 };

/** Creates a `yaml-malformed` error. `reason` must never quote the input, which may hold a key. Lines start at 1. */
export function malformedYaml(reason: Reason, line: number): AppError<"yaml-malformed"> {
  return new AppError("yaml-malformed", { reason, line });
}
