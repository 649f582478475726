// Builds the `coverage` object of the JSON output of `check`, `verify` and `diagnose`.
import { listCoverageGaps } from "../../core/checks/coverage-gaps.ts";
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import { type FindingContext, renderFinding } from "../text/checks/finding-text.ts";

export function coverageToJson(findings: readonly AnyFinding[], context: FindingContext) {
  const gaps = listCoverageGaps(findings).map(({ finding, items, isRequired }) => ({
    code: finding.code,
    node: finding.node,
    items,
    isRequired,
    message: renderFinding(finding, context, "en").sentence,
  }));
  return { isComplete: gaps.length === 0, gaps };
}
