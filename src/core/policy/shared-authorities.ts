// Across clusters: a CA key that signs for more than one of them. Pure.
import { addressAt } from "../model/address.ts";
import type { AuthorityRow, CheckResult } from "../model/check.ts";
import { worstFirst, worstOf } from "./check.ts";
import { findingOf } from "./finding-of.ts";

/** The same results, with a finding in each cluster whose CA key another one has, too. */
export function withSharedAuthorities(results: readonly CheckResult[]): readonly CheckResult[] {
  const clustersOf = new Map<string, Set<string>>();
  for (const { cluster, authorities } of results)
    for (const { keySha256 } of authorities)
      if (keySha256 !== "") clustersOf.set(keySha256, (clustersOf.get(keySha256) ?? new Set()).add(cluster));
  return results.map((result) => {
    const shared = firstOfEach(result.authorities).flatMap((row) => {
      const clusters = [...(clustersOf.get(row.keySha256) ?? [])];
      const subject = { id: row.slot, node: row.node, name: row.name };
      return clusters.length < 2
        ? []
        : [
            findingOf(subject, addressAt({ ...result, node: row.node }, row.path))(
              "authority-shared",
              "warning",
              { clusters },
            ),
          ];
    });
    if (shared.length === 0) return result;
    const findings = worstFirst([...result.findings, ...shared]);
    return { ...result, findings, worst: worstOf(findings) };
  });
}

/** The masters of a cluster have the same CAs. */
function firstOfEach(rows: readonly AuthorityRow[]): readonly AuthorityRow[] {
  return [...new Map(rows.toReversed().map((row) => [row.keySha256, row])).values()].toReversed();
}
