// Decides which workloads restart together, and in which order.
import { splitIntoBatches } from "../../model/batches.ts";
import { groupByRestartOrder, mergeRisks, type Workload } from "../../model/cluster/workload.ts";
import { replicaKey } from "./owned-pods.ts";

/** A workload, or the pods of one owner. */
export interface RestartUnit<T> {
  readonly workload: Workload;
  readonly items: readonly T[];
}

const atOnce = 8;

/**
 * Returns batches that run one after the other. The single pods of a namespace never share a batch: even with different owners,
 * they can be replicas of one volume or database. They come after the controllers, which include their operator and its webhooks.
 */
export function orderRestarts<T extends { readonly workload: Workload }>(
  all: readonly T[],
): readonly (readonly RestartUnit<T>[])[] {
  return groupByRestartOrder(toUnits(all)).flatMap((group) => {
    const rounds: RestartUnit<T>[][] = [[]];
    const podCounts = new Map<string, number>();
    for (const unit of group) {
      const { kind, namespace } = unit.workload;
      const round = kind === "pod" ? (podCounts.get(namespace) ?? 0) + 1 : 0;
      if (kind === "pod") podCounts.set(namespace, round);
      (rounds[round] ??= []).push(unit);
    }
    return rounds.flatMap((round) => splitIntoBatches(round, atOnce));
  });
}

function toUnits<T extends { readonly workload: Workload }>(all: readonly T[]): readonly RestartUnit<T>[] {
  const units = new Map<string, { workload: Workload; readonly items: T[] }>();
  for (const item of all) {
    const key = replicaKey(item.workload);
    const unit = units.get(key) ?? { workload: item.workload, items: [] };
    unit.workload = mergeRisks(item.workload, unit.workload);
    unit.items.push(item);
    units.set(key, unit);
  }
  return [...units.values()];
}

/** Checks whether two pods belong to the same operator, so that one must keep running while the other is down. */
export function mayBeReplicas(a: Workload, b: Workload): boolean {
  return a.owner !== undefined && a.owner.kind === b.owner?.kind && a.namespace === b.namespace;
}
