// Lists a cluster's nodes from etcd's database while the API is down.
import { setImmediate } from "node:timers/promises";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import { type Unknown, unknown } from "../../core/model/observation.ts";
import { type Reason, joinReasons, makeReason } from "../../core/model/reason.ts";
import { discoverClusterHints } from "../../drivers/discovery/cluster-hints.ts";
import type { ReadRange } from "../../drivers/etcd/bolt-reader.ts";
import { readStoredNodes } from "../../drivers/etcd/stored-nodes.ts";
import { track } from "../../drivers/system/activities.ts";
import { getDeadlineMs } from "../../drivers/system/deadlines.ts";
import { systemClock } from "../../drivers/system/system-ports.ts";
import type { Snapshot } from "./snapshot.ts";

/** Tries the members in turn, starting with this machine's. Returns no names if no node is configured with a database. */
export async function readStoredNodeNames({ nodes }: Snapshot): Promise<readonly string[] | Unknown> {
  const members = nodes
    .filter(({ live }) => live?.facts.inventory.etcd != null)
    .toSorted((a, b) => Number(b.place.isLocal === true) - Number(a.place.isLocal === true));
  const deadline = systemClock.elapsedMs() + getDeadlineMs("etcdDatabase");
  const isLate = (): boolean => systemClock.elapsedMs() >= deadline;
  const failures: Reason[] = [];
  for (const { name: node, discovery } of members) {
    const { database } = await discovery.readHints(discoverClusterHints);
    if (database === null) continue;
    const read: ReadRange = async (offset, length) => {
      // Local reads are synchronous, and would keep the notice about this wait from being printed.
      await setImmediate();
      return isLate() ? null : database.read(offset, length);
    };
    const found = await orError(
      track({ kind: "node-list", node, subject: database.path }, () => readStoredNodes(read)),
    );
    if (found !== null && !isAppError(found)) return found.map(({ name }) => name);
    const cause = found
      ? toFailureReason(found)
      : makeReason(isLate() ? "timed-out" : "etcd-database-unreadable");
    failures.push(makeReason("with-subject", { subject: `${node}:${database.path}`, cause }));
    if (isLate()) break;
  }
  return failures.length > 0 ? unknown(joinReasons(failures)) : [];
}
