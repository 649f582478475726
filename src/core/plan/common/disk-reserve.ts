// Decides how much of a node's disk a backup of etcd must leave free, so that the kubelet does not evict pods (ADR 0045). Pure.

/** The file system that holds a directory of a node. */
export interface NodeDisk {
  /** The directory, or its nearest existing parent. It can be passed to `df`. */
  readonly path: string;
  readonly totalBytes: number;
  /** What Perennial can write. For root, that includes the blocks that the file system reserves. */
  readonly freeBytes: number;
  /** What the kubelet counts as available. */
  readonly availableBytes: number;
  /** Null if the file system does not count inodes. */
  readonly freeFiles: number | null;
  /** The values of the kubelet's eviction thresholds that apply to it. */
  readonly thresholds: readonly string[];
}

/** A disk that is already below a threshold must not prevent a repair, so a backup may still take this share of its free space. */
const shareUnderPressure = 0.1;

/** Returns the largest reserve, in bytes, that writing `bytes` would use, or null if there is none. */
export function findUsedReserve(
  { totalBytes, availableBytes, thresholds }: NodeDisk,
  bytes: number,
): number | null {
  const used = thresholds
    .map((value) => toBytes(value, totalBytes))
    .filter((reserve) => reserve > 0 && availableBytes - bytes < reserve)
    .filter((reserve) => availableBytes >= reserve || bytes > availableBytes * shareUnderPressure);
  return used.length === 0 ? null : Math.max(...used);
}

function toBytes(value: string, totalBytes: number): number {
  const [, amount, unit, binary] = /^([\d.]+(?:e\d+)?)(?:([%kKMGTP])(i)?)?$/.exec(value) ?? [];
  // For the kubelet, 100% disables a threshold.
  if (amount === undefined || value === "100%") return 0;
  const power = unit === undefined ? 0 : "KMGTP".indexOf(unit.toUpperCase()) + 1;
  return Math.ceil(Number(amount) * (unit === "%" ? totalBytes / 100 : (binary ? 1024 : 1000) ** power));
}
