// Implements `rotate status`: the next stage of the open rotation, and what still depends on the old keys.
import { listUserDependants } from "../../../core/checks/certificates/issued-users.ts";
import type { RestartPreview } from "../../../core/checks/key-rotation/api-workloads.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type {
  Dependant,
  RotationRecord,
  RotationStatus,
  StageOptions,
} from "../../../core/model/plan/key-rotation.ts";
import { doNodesDisagree } from "../../../core/plan/rotation/agreement.ts";
import { listRotationNotices } from "../../../core/plan/rotation/notices.ts";
import { listVerifierDependants } from "../../../core/plan/rotation/outside-tokens.ts";
import { findNextStage, listOldLeaves } from "../../../core/plan/rotation/progress.ts";
import { findRotationRecord } from "../../../core/plan/rotation/record.ts";
import {
  losesQuorumInDistrust,
  markDisconnected,
  needsFinish,
} from "../../../core/plan/rotation/sequence.ts";
import type { Target } from "../../target/target.ts";
import { surveyApi, findApi } from "./api.ts";
import { readKeyPolicy } from "./rotated-keys.ts";
import { readRotationProgress } from "./rotation-runs.ts";
import { type RotationSnapshot, withRotationSnapshot } from "./snapshot.ts";

/** Returns null if no rotation is open. Changes nothing. */
export function readRotationStatus(target: Target): Promise<RotationStatus | null> {
  const survey = async (snapshot: RotationSnapshot): Promise<RotationStatus | null> => {
    const record = findRotationRecord(snapshot.facts, snapshot.files);
    if (record === null) return null;
    // The rest of the status does not depend on the journals.
    const progress = await readRotationProgress(target, record.id).catch((error: unknown) => {
      if (isAppError(error)) return null;
      throw error;
    });
    const status = { ...(await surveyRotation(snapshot, record)), approved: progress?.newest.mark.options };
    return progress?.isRollingBack === true ? { ...status, isPaused: false, isRollingBack: true } : status;
  };
  return withRotationSnapshot(target, survey, { processes: "configured" });
}

export type RotationSurvey = RotationStatus &
  RestartPreview & {
    /** The dependants in the API that matter only after a lagging node has caught up. */
    readonly later: readonly Dependant[];
  };

export async function surveyRotation(
  snapshot: RotationSnapshot,
  record: RotationRecord,
  options: Partial<StageOptions> = {},
): Promise<RotationSurvey> {
  const next = findNextStage(snapshot.facts, snapshot.files, record);
  const policy = readKeyPolicy(snapshot, record, options);
  const { nodes, dependants, ...survey } = await surveyApi(findApi(snapshot), policy, snapshot.facts.at);
  // The API already follows the nodes that are ahead, so a lagging node breaks nothing in it by catching up.
  const isCatchingUp = doNodesDisagree(snapshot.facts, snapshot.files, record);
  return {
    record,
    next,
    isPaused: needsFinish(record, next),
    // An unread node may run another member.
    finishNeedsOutage:
      next === "distrust" &&
      snapshot.unread.length === 0 &&
      losesQuorumInDistrust(
        record,
        snapshot.facts.inventory.nodes.flatMap(({ consumers }) => consumers),
      ),
    approved: policy,
    later: isCatchingUp ? dependants : [],
    notices: listRotationNotices(snapshot.facts, record),
    dependants: [
      ...listAbsentNodes(snapshot, record, nodes),
      ...listOldCertificates(snapshot, record),
      ...listUserDependants(
        record,
        snapshot.nodes.flatMap(({ issuedUsers }) => issuedUsers),
        snapshot.facts.at,
      ),
      ...listVerifierDependants(snapshot.facts, snapshot.files, record),
      ...(isCatchingUp ? [] : markDisconnected(record, next, dependants)),
    ],
    ...survey,
  };
}

/** Returns the nodes that could not be read, and the registered nodes that the target does not include. */
function listAbsentNodes(
  { nodes, unread }: RotationSnapshot,
  { keys }: RotationRecord,
  registered: readonly string[],
): readonly Dependant[] {
  const known = new Set([...nodes, ...unread].map(({ name }) => name));
  const absent = [
    ...unread.map(({ name, error }) => ({
      name,
      why: "unreachable" as const,
      reason: toFailureReason(error),
    })),
    ...registered
      .filter((name) => !known.has(name))
      .map((name) => ({ name, why: "not-in-cluster-file" as const })),
  ];
  return keys
    .slice(0, 1)
    .flatMap(({ name: key }) =>
      absent.map(({ name, ...cause }): Dependant => ({ kind: "node", name: `node/${name}`, key, ...cause })),
    );
}

function listOldCertificates({ facts }: RotationSnapshot, record: RotationRecord): readonly Dependant[] {
  return listOldLeaves(facts, record).map(({ slot: { slot }, key }) => ({
    kind: "certificate",
    name: `certificate/${slot.id}`,
    key,
    why: "signed-by-old-key",
  }));
}
