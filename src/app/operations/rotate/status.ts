// Implements `rotate status`: the next stage of the open rotation, and what still depends on the old keys.
import { isAppError } from "../../../core/model/errors.ts";
import type {
  Dependant,
  RotationRecord,
  RotationStatus,
  WorkloadSelection,
} from "../../../core/model/key-rotation.ts";
import { doNodesDisagree } from "../../../core/plan/rotation/agreement.ts";
import { listRotationNotices } from "../../../core/plan/rotation/notices.ts";
import { listVerifierDependants } from "../../../core/plan/rotation/outside-tokens.ts";
import { findNextStage, listOldLeaves } from "../../../core/plan/rotation/progress.ts";
import { findRotationRecord } from "../../../core/plan/rotation/record.ts";
import { markDisconnected, needsFinish } from "../../../core/plan/rotation/sequence.ts";
import type { Session } from "../../session/session.ts";
import { surveyApi } from "./api.ts";
import { readRotationProgress } from "./rotation-runs.ts";
import { toApiTask } from "./settle.ts";
import { type Snapshot, withSnapshot } from "./snapshot.ts";

/** Returns null if no rotation is open. Changes nothing. */
export function readRotationStatus(session: Session): Promise<RotationStatus | null> {
  return withSnapshot(session, async (snapshot) => {
    const record = findRotationRecord(snapshot.facts, snapshot.files);
    if (record === null) return null;
    const status = await surveyRotation(snapshot, record);
    return (await isRollingBack(session, record))
      ? { ...status, isPaused: false, isRollingBack: true }
      : status;
  });
}

/** Returns false if the journals cannot be read, because the rest of the status does not depend on them. */
async function isRollingBack(session: Session, { id }: RotationRecord): Promise<boolean> {
  try {
    return (await readRotationProgress(session, id))?.isRollingBack === true;
  } catch (error) {
    if (isAppError(error)) return false;
    throw error;
  }
}

export async function surveyRotation(
  snapshot: Snapshot,
  record: RotationRecord,
  selection: WorkloadSelection & { readonly ignored?: readonly string[] } = {
    restartsWorkloads: false,
    namedWorkloads: [],
  },
): Promise<
  RotationStatus & { readonly restarted: readonly string[]; readonly notSelected: readonly string[] }
> {
  const next = findNextStage(snapshot.facts, snapshot.files, record);
  // The pods of an ignored node cannot be restarted, so they must not make their workloads block a stage.
  const options = { ignored: [], ...selection, onEvent: () => {}, run: {} };
  const { nodes, dependants, ...survey } = await surveyApi(toApiTask(snapshot, record, options));
  // The API already follows the nodes that are ahead, so a lagging node breaks nothing in it by catching up.
  const isCatchingUp = doNodesDisagree(snapshot.facts, snapshot.files, record);
  return {
    record,
    next,
    isPaused: needsFinish(record, next),
    notices: listRotationNotices(snapshot.facts, record),
    dependants: [
      ...listAbsentNodes(snapshot, record, nodes),
      ...listOldCertificates(snapshot, record),
      ...listVerifierDependants(snapshot.facts, snapshot.files, record),
      ...(isCatchingUp ? [] : markDisconnected(record, next, dependants)),
    ],
    ...survey,
  };
}

/** Returns the nodes that could not be read, and the registered nodes that the session does not include. */
function listAbsentNodes(
  { places }: Snapshot,
  { keys }: RotationRecord,
  registered: readonly string[],
): readonly Dependant[] {
  const known = new Set([...places.read, ...places.unread].map(({ name }) => name));
  const absent = [
    ...places.unread.map(({ name }) => ({ name, why: "unreachable" as const })),
    ...registered
      .filter((name) => !known.has(name))
      .map((name) => ({ name, why: "not-in-cluster-file" as const })),
  ];
  return keys
    .slice(0, 1)
    .flatMap(({ name: key }) =>
      absent.map(({ name, why }): Dependant => ({ kind: "node", name: `node/${name}`, key, why })),
    );
}

function listOldCertificates({ facts }: Snapshot, record: RotationRecord): readonly Dependant[] {
  return listOldLeaves(facts, record).map(({ slot: { slot }, key }) => ({
    kind: "certificate",
    name: `certificate/${slot.id}`,
    key,
    why: "signed-by-old-key",
  }));
}
