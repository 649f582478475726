// Selects the certificates inside a cluster that fit into a bounded output. Any tenant can create Secrets and ConfigMaps.
import type { InClusterCertificateRow as Row } from "../core/model/checks/in-cluster-result.ts";
import { distinctBy } from "../core/model/distinct.ts";

/** A namespace gets this many rows at a time, so that it cannot displace the others. */
const rowsPerTurn = 25;

/** Returns at most `limit` rows, those with an alarm first. If there are more, the copies of a bundle are dropped first. */
export function limitCertificates(rows: readonly Row[], limit: number): readonly Row[] {
  const sorted = (rows.length <= limit ? rows : distinctBy(rows, identifyOriginal)).toSorted(
    (a, b) => Number(b.alarm) - Number(a.alarm) || a.notAfter - b.notAfter,
  );
  if (sorted.length <= limit) return sorted;
  const counts = new Map<string, number>();
  return sorted
    .map((row) => {
      const { location } = row;
      if (location.kind !== "object" && location.kind !== "pod" && location.kind !== "ca-bundle")
        return { row, turn: -1 };
      const group = location.kind === "object" ? `object/${location.object.namespace}` : location.kind;
      const count = counts.get(group) ?? 0;
      counts.set(group, count + 1);
      return { row, turn: Math.floor(count / rowsPerTurn) };
    })
    .toSorted((a, b) => Number(b.row.alarm) - Number(a.row.alarm) || a.turn - b.turn)
    .slice(0, limit)
    .map(({ row }) => row);
}

/** Returns the same key for a certificate without an alarm in objects that differ only in their namespace. */
function identifyOriginal({ location, sha256, alarm }: Row): string {
  return location.kind === "object" && !alarm
    ? `${sha256} ${location.object.resource} ${location.object.name} ${location.key}`
    : `${sha256} ${JSON.stringify(location)}`;
}
