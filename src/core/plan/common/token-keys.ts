// Finds the processes that must restart after a service account key was replaced outside a rotation. Pure.
import { listReferences } from "../../checks/certificates/damaged-files.ts";
import type { Facts, ObjectFacts } from "../../checks/facts.ts";
import type { NodeName } from "../../model/address.ts";
import type { LiveFacts, RestartReason } from "../../model/cluster/live.ts";
import { repairNamed } from "../renew/shared-file-repairs.ts";
import type { PlannedNodeState } from "./still-expired.ts";

/** Returns the nodes whose API server may sign tokens with a key that is no longer on disk. */
export function listStaleIssuers(facts: Facts, live: readonly LiveFacts[]): readonly NodeName[] {
  return live.flatMap((one) =>
    listNewerKeys(facts, one, "kube-apiserver").length > 0 ? one.inventory.node : [],
  );
}

/**
 * Returns the restart reasons that concern service account keys. Any kubelet may have received tokens from an API server with
 * the previous key. It replaces them only when they near expiry, or when it starts.
 */
export function tokenKeyReasons(
  { facts, live, hasStaleIssuer }: PlannedNodeState,
  consumer: string,
): readonly RestartReason[] {
  if (consumer !== "kubelet") return listNewerKeys(facts, live, consumer);
  return hasStaleIssuer === true ? [{ code: "stale-tokens" }] : [];
}

/**
 * Returns a reason for each key that was written after the process started, which reads it only once. A rotation plans its own
 * restarts, and keys that disagree have to be repaired first.
 */
function listNewerKeys(facts: Facts, live: LiveFacts, consumer: string): readonly RestartReason[] {
  const startedAt = live.processes.get(consumer)?.startedAt ?? null;
  if (startedAt === null || facts.openRotations !== undefined) return [];
  const isNewer = ({ address, mtimeMs }: ObjectFacts): boolean =>
    (mtimeMs ?? 0) > startedAt &&
    listReferences(facts, address).some(({ component }) => component === consumer);
  return facts.keyPairs
    .filter(
      ({ slot, objects }) =>
        slot.node === live.inventory.node &&
        objects.some(isNewer) &&
        repairNamed(facts, new Set([slot.name])).length === 0,
    )
    .map(({ slot }) => ({ code: "started-before", slot: slot.id, startedAt }));
}
