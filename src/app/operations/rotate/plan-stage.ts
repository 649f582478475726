// Plans one stage of a rotation.
import { adoptKubeletServing } from "../../../core/checks/certificates/adoption.ts";
import { formatAddress } from "../../../core/model/address.ts";
import { AppError } from "../../../core/model/errors.ts";
import type {
  RotatedKeyName,
  RotationRecord,
  RotationStage,
  RotationMark,
} from "../../../core/model/plan/key-rotation.ts";
import { type Plan, type RenewRequest, defaultValiditySeconds } from "../../../core/model/plan/plan.ts";
import type { PrivateKey } from "../../../core/pki/keys.ts";
import { digestOfPlan } from "../../../core/plan/common/digest.ts";
import { refuseUnobservedReaders } from "../../../core/plan/common/unknown-health.ts";
import type { PlanFrame } from "../../../core/plan/renew/build.ts";
import { planWithoutFiles, withKeyStages } from "../../../core/plan/rotation/api-stages.ts";
import { buildMark } from "../../../core/plan/rotation/approval.ts";
import type { StageChanges } from "../../../core/plan/rotation/changes.ts";
import { refuseDamagedFiles, refuseDuplicateManifests } from "../../../core/plan/rotation/damage.ts";
import { listExpiredLeaves, listOutageRenewals, needsOutage } from "../../../core/plan/rotation/outage.ts";
import { listOldLeaves } from "../../../core/plan/rotation/progress.ts";
import { composeStage } from "../../../core/plan/rotation/stage-changes.ts";
import { planSuppliedStage } from "../../../core/plan/rotation/stage-plan.ts";
import { listOutageRestarts } from "../../../core/plan/rotation/stage-restarts.ts";
import { listWorkers } from "../../target/target.ts";
import { checkConfiguredLifetime, planFrom, type PlanRequest, buildFrame } from "../renew/plan.ts";
import type { RotateOptions } from "./request.ts";
import type { RotationSnapshot } from "./snapshot.ts";

/** The renewal options of every stage. Leaves get new keys, because their old ones may have leaked. */
export const stageRequest: RenewRequest = {
  names: [],
  all: false,
  withinSeconds: 0,
  validitySeconds: defaultValiditySeconds,
  validityIsExplicit: false,
  keepKey: false,
  keyAlgorithm: null,
  addSans: [],
  allowLinksTo: [],
  copies: "none",
};

export interface PlannedStage {
  readonly plan: Plan;
  /** The new content of the files, by formatted address. These are copies, because the snapshot is zeroed before the run. */
  readonly supplied: ReadonlyMap<string, Uint8Array>;
}

export interface StageTask {
  readonly record: RotationRecord;
  readonly stage: RotationStage;
  /** The new private keys, while no node has them yet. */
  readonly newKeys: ReadonlyMap<RotatedKeyName, PrivateKey>;
  readonly options: RotateOptions;
  /** The processes to restart even if the stage changes none of their files. */
  readonly missedRestarts?: StageChanges["restarts"] | undefined;
}

/** Checks whether no process can become healthy before the leaves are renewed. */
export function isOutage(snapshot: RotationSnapshot, record: RotationRecord): boolean {
  return needsOutage(record, listExpiredLeaves(snapshot.facts, record));
}

/** @throws AppError `refused` or `rotation-refused` if the stage cannot run safely */
export async function planRotationStage(snapshot: RotationSnapshot, task: StageTask): Promise<PlannedStage> {
  refuseDamagedFiles(snapshot.facts, { ...task.record, ignored: task.options.ignored });
  const planned = await draftStage(snapshot, task);
  const { refusals } = planned.plan;
  if (refusals.length > 0) throw new AppError("refused", { refusals });
  return task.stage === "close" ? planned : { ...planned, plan: withKeyStages(planned.plan, snapshot) };
}

/** Plans a run that changes no file, and only makes the API and the pods follow the files. */
export function planFollowingRun(
  snapshot: RotationSnapshot,
  mark: RotationMark,
  { testsListeners = true } = {},
): Plan {
  const { target, facts } = snapshot;
  const frame = buildFrame(snapshot, { request: stageRequest });
  const plan = planWithoutFiles(facts, frame, {
    mark,
    request: stageRequest,
    isCluster: target.kind === "cluster",
  });
  return withKeyStages(plan, snapshot, testsListeners);
}

async function draftStage(
  snapshot: RotationSnapshot,
  { record, stage, newKeys, options, missedRestarts }: StageTask,
): Promise<PlannedStage> {
  const { target, facts, files, unread } = snapshot;
  const mark = buildMark(record, stage, options);
  const isDown = isOutage(snapshot, record);
  const takesSnapshot = !options.noSnapshot && stage === (isDown ? "clients" : "trust");
  const asked: PlanRequest = {
    request: {
      ...stageRequest,
      ...(!takesSnapshot && { noSnapshot: true }),
      ...(options.run.acceptClock === true && { acceptClock: true }),
    },
    at: facts.at,
    acceptOutage: options.acceptOutage,
    // The caller has checked that the operator ignores each of them by name.
    skipsUnreachable: unread.length > 0,
  };
  if (stage === "clients" || stage === "servers") {
    const names = isDown
      ? listOutageRenewals(facts, record, { request: asked.request, workers: listWorkers(target) })
      : listOldLeaves(facts, record)
          .filter((leaf) => leaf.isRenewable && leaf.stage === stage)
          .map(({ slot }) => slot.slot.id);
    const request = { ...asked.request, names };
    const forced = isDown ? listOutageRestarts(facts, record) : missedRestarts;
    const { plan } = await planFrom(
      { ...snapshot, facts: adoptKubeletServing(facts) },
      { ...asked, request, forced, isDown },
    );
    // Unlike a renewal, a stage cannot leave its restarts to the operator, because the next stage relies on them.
    const refusals =
      isDown || plan.refusals.length > 0 ? plan.refusals : refuseUnobservedReaders(snapshot.live, names);
    const marked = { ...plan, refusals, rotation: mark };
    return { plan: { ...marked, digest: digestOfPlan(marked) }, supplied: new Map() };
  }
  // Refuse the lifetime of the later stages before the first one changes anything.
  if (stage === "trust") checkConfiguredLifetime(snapshot, asked.request);
  const changes = composeStage(facts, files, { record, stage, newKeys });
  refuseDuplicateManifests(facts, changes);
  const frame = buildFrame(snapshot, asked);
  return {
    plan: planSuppliedStage(facts, isDown ? withoutProcesses(frame) : frame, {
      mark,
      request: asked.request,
      changes: { ...changes, restarts: [...changes.restarts, ...(missedRestarts ?? [])] },
    }),
    supplied: new Map(
      changes.writes.map(({ object, bytes }) => [formatAddress(object.address), Uint8Array.from(bytes)]),
    ),
  };
}

/** During an outage, the first stages change only files. The renewal of the leaves then restarts the processes. */
function withoutProcesses({ toolVersion, root, clusterInput }: PlanFrame): PlanFrame {
  return {
    toolVersion,
    root,
    ...(clusterInput && { clusterInput: { ...clusterInput, live: [], members: [] } }),
  };
}
