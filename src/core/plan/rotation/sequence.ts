// Decides where a rotation pauses, and which dependants block a stage.
import { quorumSize } from "../../checks/nodes/quorum.ts";
import {
  type BlindSpot,
  type Dependant,
  type RotatedKeyName,
  type RotationRecord,
  type RotationStage,
  rotationStages,
} from "../../model/plan/key-rotation.ts";
import type { Reason } from "../../model/reason.ts";

/** Checks whether only `rotate finish` may start a stage. With `--revoke-now`, the old CA is distrusted before the pause. */
export function needsFinish(
  { revokesNow }: Pick<RotationRecord, "revokesNow">,
  stage: RotationStage,
): boolean {
  return stage === (revokesNow ? "close" : "distrust");
}

/** Returns the stages from `next` up to the pause, or up to the end if `finishes` is true. */
export function listStages(
  record: Pick<RotationRecord, "revokesNow">,
  next: RotationStage,
  finishes: boolean,
): readonly RotationStage[] {
  const remaining = rotationStages.slice(rotationStages.indexOf(next));
  const pause = finishes ? -1 : remaining.findIndex((stage) => needsFinish(record, stage));
  return pause === -1 ? remaining : remaining.slice(0, pause);
}

type Rotation = Pick<RotationRecord, "keys" | "revokesNow">;

/** `sa` signs no certificates, and `front-proxy-ca` none for servers. */
const lastRenewingStage = {
  sa: "signer",
  "front-proxy-ca": "clients",
  "etcd-ca": "servers",
  ca: "servers",
} as const;

/** Checks whether the rotation pauses after a stage, because the stages in between have nothing to do. */
export function reachesPause(record: Rotation, stage: RotationStage): boolean {
  if (record.revokesNow || stage === "distrust") return listStages(record, stage, false).length === 1;
  const later = new Set(listStages(record, stage, false).slice(1));
  return stage !== "close" && record.keys.every(({ name }) => !later.has(lastRenewingStage[name]));
}

/** Checks whether the servers present a cross-signed certificate for a CA until the `close` stage. */
export function hasChain({ keys }: Pick<RotationRecord, "keys">, key: RotatedKeyName): boolean {
  return keys.some(({ name, crossPem }) => name === key && crossPem !== undefined);
}

/** Checks whether a stage must wait for a peer that trusts only the old CA. With a chain, the peer works throughout the pause. */
function needsNewTrust(record: Rotation, key: RotatedKeyName, stage: RotationStage): boolean {
  if (needsFinish(record, stage)) return true;
  return hasChain(record, key) ? stage === "close" : stage === "servers" || stage === "distrust";
}

/** Returns the dependants that a stage would break. */
export function selectBlocking(
  record: Rotation,
  stage: RotationStage,
  dependants: readonly Dependant[],
): readonly Dependant[] {
  return dependants.filter(({ kind, key, why }) => {
    if (kind === "node") return true;
    // Revoking their certificates may be the purpose of the rotation.
    if (kind === "user") return false;
    if (why === "trusts-only-old-ca") return needsNewTrust(record, key, stage);
    return stage === (kind === "verifier" ? "signer" : "distrust");
  });
}

/** Marks the workloads that already reject their servers. An outage rotation or `--ignore` lets `servers` run despite them. */
export function markDisconnected(
  record: Rotation,
  next: RotationStage,
  dependants: readonly Dependant[],
): readonly Dependant[] {
  if (next !== "distrust" && next !== "close") return dependants;
  return dependants.map((one) =>
    one.kind === "workload" && one.why === "trusts-only-old-ca" && !hasChain(record, one.key)
      ? { ...one, isDisconnected: true }
      : one,
  );
}

/** The name for `--ignore` of an API that cannot be reached. */
export const unreadApiName = "unread/kubernetes-api";

export interface UnreadPart {
  /** The name for `--ignore`. */
  readonly name: string;
  readonly reason: Reason;
}

function listUnreadParts(blindSpots: readonly BlindSpot[]): readonly UnreadPart[] {
  return blindSpots.flatMap((spot) =>
    spot.code === "not-read"
      ? [{ name: `unread/${spot.what.toLowerCase().replaceAll(/\W+/g, "-")}`, reason: spot.reason }]
      : [],
  );
}

/**
 * Returns the failed reads that may hide a node which the cluster file lacks. Such a node blocks every stage.
 * @param expectsApi whether an API that could not be read at all counts too
 */
export function listNodeBlindSpots(
  blindSpots: readonly BlindSpot[],
  { expectsApi = false } = {},
): readonly UnreadPart[] {
  return listUnreadParts(blindSpots).filter(
    ({ name, reason }) =>
      (name === "unread/nodes" || (expectsApi && name === unreadApiName)) &&
      reason.code !== "no-admin-kubeconfig",
  );
}

/** Returns the unread parts of the API that may hide a dependant which blocks the stage. */
export function listBlockingBlindSpots(
  record: Rotation,
  stage: RotationStage,
  blindSpots: readonly BlindSpot[],
): readonly UnreadPart[] {
  const breaksPods = record.keys.some(
    ({ name }) =>
      name !== "front-proxy-ca" &&
      (stage === "distrust" || (name !== "sa" && needsNewTrust(record, name, stage))),
  );
  // A profile that manages only etcd, such as that of TOS, has no access to the API.
  const isEtcdOnly =
    !record.keys.some(({ name }) => name === "ca" || name === "sa") &&
    blindSpots.some((spot) => spot.code === "not-read" && spot.reason.code === "no-admin-kubeconfig");
  if (isEtcdOnly) return [];
  return breaksPods ? listUnreadParts(blindSpots) : listNodeBlindSpots(blindSpots);
}

type Consumers = readonly { readonly name: string; readonly members?: number }[];

/**
 * Returns the number of etcd members if some of them are on unknown nodes, or else null.
 * @param absent the number of nodes that are unreachable or ignored, each of which may run a member
 */
export function findUncoveredMembers(consumers: Consumers, absent: number): number | null {
  const etcds = consumers.filter(({ name }) => name === "etcd");
  const members = Math.max(0, ...etcds.map((one) => one.members ?? 0));
  return members > etcds.length + absent ? members : null;
}

/** Checks whether `distrust` restarts an etcd that has no quorum without the restarted member. */
export function losesQuorumInDistrust({ keys }: Pick<RotationRecord, "keys">, consumers: Consumers): boolean {
  const members =
    findUncoveredMembers(consumers, 0) ?? consumers.filter(({ name }) => name === "etcd").length;
  return keys.some(({ name }) => name === "etcd-ca") && members === quorumSize(members);
}
