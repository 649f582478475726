// Reports committed changes to the dashboard's event stream and to the log.
import type { Log } from "./log.ts";
import { getPlanId } from "./model/plan-id.ts";
import { listPlans } from "./model/records.ts";
import type { FleetChange } from "./store/fleet-store.ts";
import type { Change } from "./views/documents.ts";
import { findEndedRun } from "./views/events.ts";

type ClusterChange = Change & { readonly cluster: string | null };

/** Returns the documents that clients have to fetch again. */
export function describeChanges({ records, historyId }: FleetChange): readonly ClusterChange[] {
  const changes = records.flatMap(({ before, record }): readonly ClusterChange[] => {
    const cluster = record.file.id;
    const [[run], [oldRun]] = [record.runs, before?.runs ?? []];
    const isSameRun =
      JSON.stringify({ ...run, heartbeatAt: 0 }) === JSON.stringify({ ...oldRun, heartbeatAt: 0 });
    const isHeartbeat = isSameRun && run?.heartbeatAt !== oldRun?.heartbeatAt;
    if (isHeartbeat) return [];
    const [oldPlans, plans] = [before === undefined ? [] : listPlans(before), listPlans(record)];
    const planIds = new Set(
      [...oldPlans, ...plans]
        .filter((plan) => oldPlans.includes(plan) !== plans.includes(plan))
        .map(getPlanId),
    );
    const followedUp = new Set([before?.followUp?.run, record.followUp?.run].flatMap((id) => id ?? []));
    return [
      { kind: "cluster", id: cluster, cluster },
      ...[...planIds].map((id) => ({ kind: "plan", id, cluster }) as const),
      ...[...followedUp].map((id) => ({ kind: "run", id, cluster }) as const),
      ...(isSameRun ? [] : [{ kind: "run", id: (run ?? oldRun)?.order.key ?? "", cluster } as const]),
    ];
  });
  return historyId === null
    ? changes
    : [...changes, { kind: "history", id: String(historyId), cluster: null }];
}

/** Logs the runs that have ended, on whichever replica they ran. */
export function logEndedRuns({ records }: FleetChange, log: Log): void {
  for (const { before, record } of records) {
    const run = before === undefined ? null : findEndedRun({ before, record });
    if (run === null) continue;
    const { order, state, progress } = run;
    const { isIncomplete } = progress;
    const fields = { cluster: order.cluster, run: order.key, what: order.what, by: order.by, state };
    log((state === "succeeded" && !isIncomplete) || state === "cancelled" ? "info" : "warn", "run-ended", {
      ...fields,
      ...(isIncomplete && { isIncomplete }),
    });
  }
}
