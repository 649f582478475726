// Decides the next run of a rotation from the files on the nodes (ADR 0034).
import { hasHealthyApiServer } from "../../../core/model/cluster/live.ts";
import { distinctBy } from "../../../core/model/distinct.ts";
import {
  type RotationStage,
  rotationStages,
  type RotationStatus,
  type StageOptions,
} from "../../../core/model/plan/key-rotation.ts";
import type { EndpointNotice } from "../../../core/model/plan/notice.ts";
import { joinReasons } from "../../../core/model/reason.ts";
import { describeRouting } from "../../../core/plan/common/api-routing.ts";
import { canonicalJson } from "../../../core/plan/common/digest.ts";
import { buildMark, pickStageOptions } from "../../../core/plan/rotation/approval.ts";
import { refuseUncheckedFiles } from "../../../core/plan/rotation/damage.ts";
import { listSkippedKeyFiles } from "../../../core/plan/rotation/holders.ts";
import { listExpiredLeaves } from "../../../core/plan/rotation/outage.ts";
import type { RotationPreview } from "../../../core/plan/rotation/preview.ts";
import {
  findUncoveredMembers,
  listBlockingBlindSpots,
  listNodeBlindSpots,
  listStages,
  selectBlocking,
  type UnreadPart,
} from "../../../core/plan/rotation/sequence.ts";
import { readKubeletRisks } from "../../snapshot/api/kubelet-risks.ts";
import type { ExecutedRun, Next } from "../operation.ts";
import { isOutage, planFollowingRun, planRotationStage, type StageTask } from "./plan-stage.ts";
import type { RotateOptions } from "./request.ts";
import { canFollowFiles } from "./rotated-keys.ts";
import { findMissedRestarts, findOwnStage } from "./rotation-runs.ts";
import { refuse, refuseOtherRotation, type RotationSnapshot } from "./snapshot.ts";
import { type RotationSurvey, surveyRotation } from "./status.ts";

export type Rotation = Omit<StageTask, "stage" | "missedRestarts">;

/** @throws AppError `rotation-refused` if the next stage would break something, and the errors of planning */
export async function findNextRun(
  snapshot: RotationSnapshot,
  requested: Rotation,
  { done, needsApproval }: { readonly done: readonly ExecutedRun[]; readonly needsApproval: boolean },
): Promise<Next<RotationPreview, RotationStatus>> {
  const { record } = requested;
  refuseOtherRotation(snapshot, record);
  refuseUncheckedFiles(snapshot.facts, requested.options.ignored);
  if (needsApproval) refuseUnavailable(snapshot, requested);
  const status = await surveyRotation(snapshot, record, requested.options);
  const approvedLeaves = needsApproval
    ? [...status.dependants, ...status.later].flatMap(({ leaves = [] }) => leaves.map(({ sha256 }) => sha256))
    : (done.at(-1)?.plan.rotation?.options ?? requested.options).approvedLeaves;
  const options = { ...requested.options, approvedLeaves };
  const rotation = { ...requested, options };
  const applied = done.flatMap(({ action, plan }) => (action === "apply" ? (findOwnStage(plan) ?? []) : []));
  // The files do not show that a closed run has left processes with the previous keys. No gate would pass until they restart.
  const missed = applied.length === 0 ? await findMissedRestarts(snapshot.target, record.id) : null;
  const stage = rotationStages.find((one) => one === status.next || one === missed?.stage) ?? status.next;
  if (applied.includes(stage)) throw refuse({ why: "no-progress", stage });
  const canFollow = missed === null && canFollowFiles(snapshot, record);
  if (needsApproval && canFollow && snapshot.live.some(hasHealthyApiServer))
    refuseBlindSpots(listNodeBlindSpots(status.blindSpots, { expectsApi: true }), stage, options);
  const previous = rotationStages[rotationStages.indexOf(stage) - 1];
  if (previous !== undefined && canFollow && !hasFollowedFiles(done.at(-1), options)) {
    const plan = planFollowingRun(snapshot, {
      ...buildMark(record, previous, options),
      follows: "stage",
    });
    return {
      type: "plan",
      plan,
      preview: needsApproval ? await previewAhead(snapshot, rotation, status) : undefined,
    };
  }
  if (status.isPaused && !options.finishes && missed === null) return { type: "pause", status };
  refuseDependants({ ...status, next: stage }, options);
  if (stage === "trust") refuseUnknownMembers(snapshot, options);
  if (canFollow)
    refuseBlindSpots(listBlockingBlindSpots(record, status.next, status.blindSpots), stage, options);
  const planned = await planRotationStage(snapshot, { ...rotation, stage, missedRestarts: missed?.restarts });
  const preview = needsApproval
    ? { ...(await buildPreview(snapshot, rotation, status)), plan: planned.plan }
    : undefined;
  return { type: "plan", ...planned, preview, recent: snapshot.recent, isLast: stage === "close" };
}

/** Checks whether this command has already made the API follow the files. A resumed run may have had fewer options, or no API stages. */
function hasFollowedFiles(last: ExecutedRun | undefined, options: StageOptions): boolean {
  if (last?.result.outcome !== "succeeded" || last.plan.stages === undefined) return false;
  return canonicalJson(last.plan.rotation?.options ?? null) === canonicalJson(pickStageOptions(options));
}

function refuseUnavailable(snapshot: RotationSnapshot, { record, options }: Rotation): void {
  if (snapshot.nodes.every(({ live }) => live === null)) throw refuse({ why: "not-running" });
  const certificates = listExpiredLeaves(snapshot.facts, record).map(({ id }) => id);
  if (isOutage(snapshot, record) && !options.acceptOutage) throw refuse({ why: "outage", certificates });
}

async function buildPreview(
  snapshot: RotationSnapshot,
  { record, options }: Rotation,
  status: RotationSurvey,
): Promise<RotationPreview> {
  const stages = listStages(record, status.next, options.finishes);
  const isRolling = !isOutage(snapshot, record) && stages.some((stage) => stage !== "close");
  const { restarted, withDowntime, notSelected, dependants, notices } = status;
  return {
    record,
    stages,
    availability: isRolling ? await forecastAvailability(snapshot, record) : [],
    restarted,
    withDowntime,
    notSelected,
    dependants: [...dependants, ...status.later],
    notices,
    ignored: options.ignored,
    skippedKeyFiles: record.keys.flatMap((key) => listSkippedKeyFiles(snapshot.facts, snapshot.files, key)),
    isOutage: isOutage(snapshot, record),
  };
}

/** The later stages are not planned yet. Every rotation restarts all API servers, and one of the cluster CA also all kubelets. */
async function forecastAvailability(
  snapshot: RotationSnapshot,
  { keys }: Rotation["record"],
): Promise<readonly EndpointNotice[]> {
  const nodes = snapshot.nodes.map(({ name }) => name);
  return [
    ...describeRouting({ ...snapshot, loadBalancer: snapshot.target.cluster?.loadBalancer }, nodes),
    ...(await readKubeletRisks(snapshot, keys.some(({ name }) => name === "ca") ? nodes : [])),
  ];
}

/** Previews the stages behind a run that only updates the API. The first is planned, so that its refusals precede any change. */
async function previewAhead(
  snapshot: RotationSnapshot,
  rotation: Rotation,
  status: RotationSurvey,
): Promise<RotationPreview | undefined> {
  const preview = await buildPreview(snapshot, rotation, status);
  if (preview.stages.length === 0)
    return preview.restarted.length > 0 || status.dependants.some(({ leaves }) => leaves)
      ? preview
      : undefined;
  // Other dependants may still be resolved by the restarts that the operator is about to approve.
  refuseDependants(
    { ...status, dependants: status.dependants.filter(({ kind }) => kind === "node") },
    rotation.options,
  );
  const { plan, supplied } = await planRotationStage(snapshot, { ...rotation, stage: status.next });
  for (const bytes of supplied.values()) bytes.fill(0);
  return { ...preview, plan };
}

function refuseDependants({ record, next, dependants }: RotationStatus, { ignored }: RotateOptions): void {
  const blocking = selectBlocking(record, next, dependants).filter(({ name }) => !ignored.includes(name));
  if (blocking.length === 0) return;
  if (next === "trust" && blocking.every(({ why }) => why === "not-in-cluster-file"))
    throw refuse({ why: "other-nodes", nodes: blocking.map(({ name }) => name.slice("node/".length)) });
  throw refuse({ why: "dependants", stage: next, dependants: blocking });
}

function refuseBlindSpots(
  unread: readonly UnreadPart[],
  stage: RotationStage,
  { ignored }: RotateOptions,
): void {
  const blocking = unread.filter(({ name }) => !ignored.includes(name));
  if (blocking.length === 0) return;
  const reason = joinReasons(
    distinctBy(
      blocking.map((one) => one.reason),
      String,
    ),
  );
  throw refuse({ why: "not-read", stage, names: blocking.map(({ name }) => name), reason });
}

/** Node objects reveal missing nodes only while the API is readable. etcd's member count is also in its files. */
function refuseUnknownMembers({ facts, nodes, unread }: RotationSnapshot, { ignored }: RotateOptions): void {
  const absent = new Set([
    ...unread.map(({ name }) => `node/${name}`),
    ...ignored.filter((name) => name.startsWith("node/")),
  ]);
  for (const { name } of nodes) absent.delete(`node/${name}`);
  const consumers = facts.inventory.nodes.flatMap((node) => node.consumers);
  const members = findUncoveredMembers(consumers, absent.size);
  if (members !== null) throw refuse({ why: "other-nodes", nodes: [], members });
}
