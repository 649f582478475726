// Step kind `snapshot`: saves and verifies etcd's data in the run's directory before anything is written.
import { isLoopback } from "../../../core/formats/hosts.ts";
import type { NodeName } from "../../../core/model/address.ts";
import type { EtcdDirectories } from "../../../core/model/cluster/live.ts";
import { servesReads } from "../../../core/model/cluster/quorum.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError, orError } from "../../../core/model/errors.ts";
import { isEtcdDenial } from "../../../core/model/etcd-denial.ts";
import { type Failure, hasReached } from "../../../core/model/observation.ts";
import { isExpired, isNotYetValid } from "../../../core/model/pki/validity.ts";
import type { RenewReason } from "../../../core/model/plan/decision.ts";
import type { SnapshotStep } from "../../../core/model/plan/live-step.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { Snapshot } from "../../../core/model/run/run.ts";
import { findUsedReserve } from "../../../core/plan/common/disk-reserve.ts";
import { isPlannedForOutage } from "../../../core/plan/common/known-defects.ts";
import { isAuthorityStep, issueSteps } from "../../../core/plan/common/steps.ts";
import { runDirectory } from "../../journal/journal.ts";
import { type LiveNodePorts, type SavedEtcdData } from "../../ports/live.ts";
import { poll } from "../../ports/poll.ts";
import { mapInParallel } from "../../run/batches.ts";
import {
  checkSignal,
  livePortsForStep,
  livePortsForNode,
  eventNode,
  nodeOf,
  type RunContext,
} from "../../run/run-context.ts";
import { withEtcd, withEtcdTarget } from "../processes/etcd-target.ts";
import { plannedEtcdMembers, readMembers } from "../processes/members.ts";
import { isOutageOver } from "../processes/outage.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";

const copyAttempts = 5;
const copyPauseMs = 300;
/** A member that is shutting down, for example because its manifest was just moved, fails requests before it exits. */
const shutdownSeconds = 10;
/** A running member may share the disk, and exits if it cannot allocate its next WAL file of 64 MB. */
const etcdGrowthBytes = 128 * 2 ** 20;

export const snapshot: StepHandler<SnapshotStep> = {
  changesLive: false,
  apply: saveAll,
  // After `all-staged`, the snapshot has already been taken.
  recover: async () => {},
  prepareUndo: nothingToUndo,
};

async function saveAll(context: RunContext, steps: readonly SnapshotStep[]): Promise<void> {
  const { ports, journal, emit: tell } = context;
  const sources = await mapInParallel(steps, (step) => sourceOf(context, step));
  // A member with a quorum has every write, so its snapshot replaces the copies of all members.
  const recovered = sources.find(({ step, isSilent }) => step.isCopy === true && !isSilent);
  let shared: Snapshot | undefined;
  for (const source of sources) {
    const { step } = source;
    checkSignal(context);
    await ports.failpoints.hit("run.before-snapshot");
    const saved = recovered ? (shared ??= await save(context, recovered)) : await save(context, source);
    await journal.append({ type: "snapshot", step: step.id, snapshot: saved });
    if (recovered === undefined || recovered === source)
      tell({ type: "snapshot-taken", snapshot: saved, ...eventNode(context, step.id) });
    tell({ type: "step-done", phase: "snapshot", step, changed: true });
    await ports.failpoints.hit("run.after-snapshot");
  }
}

interface Source {
  readonly live: LiveNodePorts;
  readonly step: SnapshotStep;
  /** True if the cluster member was just queried and did not respond. */
  readonly isSilent: boolean;
}

/**
 * Selects the member to back up: the planned one, or a healthy one if the planned one is unhealthy. Every member has the
 * cluster's data, and the planned one may be the very node that needs repair.
 */
async function sourceOf(context: RunContext, step: SnapshotStep): Promise<Source> {
  if (step.isCopy) return observeMovedMember(context, step);
  const readings = await readMembers(context);
  const own = readings.find(({ node }) => node === nodeOf(context, step.id))?.answer;
  const healthy = readings.find(({ answer }) => servesReads(answer));
  const other = plannedEtcdMembers(context).find(({ node }) => node === healthy?.node);
  if (other === undefined || (own !== undefined && servesReads(own)))
    return {
      live: livePortsForStep(context, step),
      step,
      isSilent:
        own !== undefined && "unreachable" in own && (await isOwnFailure(context, step, own.unreachable)),
    };
  return {
    live: livePortsForNode(context, other.node),
    step: { ...step, access: other.access, dataDirectory: null },
    isSilent: false,
  };
}

/** Checks whether the quorum is back since planning. Only loopback is used, because another machine may have the old address. */
async function observeMovedMember(context: RunContext, step: SnapshotStep): Promise<Source> {
  const live = livePortsForStep(context, step);
  const access = { ...step.access, endpoints: step.access.endpoints.filter(({ host }) => isLoopback(host)) };
  const failure = await orError(
    withEtcd(context, access, (target) => live.etcd.checkHealth(target, context.signal)),
  );
  return { live, step: { ...step, access }, isSilent: failure !== null };
}

/** Checks whether a query has reached the member. If only the connection to it failed, it may still be writing to its files. */
async function isOwnFailure(context: RunContext, step: SnapshotStep, failure: Failure): Promise<boolean> {
  if (hasReached(failure)) return true;
  const { probes } = livePortsForStep(context, step);
  const served = await Promise.all(step.access.endpoints.map((one) => probes.served(one, context.signal)));
  return served.some(hasReached);
}

/** Takes a snapshot of a responding member, or copies the files of a stopped one. Fails if a member is silent for no known reason. */
async function save(context: RunContext, { live, step, isSilent }: Source): Promise<Snapshot> {
  const { ports, run, signal } = context;
  const at = (name: string): string => `${ports.state.path}/${runDirectory(run)}/${name}`;
  // Without a quorum, a running member does not change its data, so its files can be copied.
  const mayBeIdle = context.plan.nodes?.order === "outage" && isSilent;
  // Unless something else shows that the outage lasts, the member may only have been slow, and a snapshot is tried first.
  const isIdle = mayBeIdle && (step.isCopy === true || !(await isOutageOver(context)));
  if (isIdle && step.dataDirectory !== null)
    return described(
      "cold-copy",
      "etcd-data",
      await copyFiles(context, live, { ...step, dataDirectory: step.dataDirectory }),
    );
  const onNode = isSilent ? null : await saveOnNode(context, { live, step }, at("etcd-snapshot.db"));
  if (onNode !== null) return described("snapshot", "etcd-snapshot.db", onNode);
  try {
    // The directory exists, because it holds plan.json.
    const saved = await withEtcd(context, step.access, (target) =>
      live.etcd.snapshot(target, at("etcd-snapshot.db"), signal),
    );
    return described("snapshot", "etcd-snapshot.db", saved);
  } catch (error) {
    if (!isAppError(error)) throw error;
    if (isEtcdDenial(error)) {
      const reason = makeReason("etcd-snapshot-needs-root");
      throw new AppError("snapshot-failed", { step: step.id, reason }, { cause: error });
    }
    const isExplained = mayBeIdle || rejectsClients(context, step);
    const isRunning = await keepsRunning(
      context,
      live,
      isExplained || step.dataDirectory === null ? 0 : shutdownSeconds,
    );
    if ((isRunning && !isExplained) || step.dataDirectory === null)
      throw new AppError(
        "snapshot-failed",
        {
          step: step.id,
          reason: toFailureReason(error),
          ...(isAlone(context, isRunning) ? { isAlone: true } : {}),
        },
        { cause: error },
      );
  }
  return described(
    "cold-copy",
    "etcd-data",
    await copyFiles(context, live, { ...step, dataDirectory: step.dataDirectory }),
  );
}

/** Keeps the snapshot of an outage off the network. Returns null if it has to be streamed after all. */
async function saveOnNode(
  context: RunContext,
  { live, step }: Omit<Source, "isSilent">,
  file: string,
): Promise<SavedEtcdData | null> {
  const { plan, signal } = context;
  const { dataDirectory } = step;
  // An archive needs the data on this machine. The steps with `isCopy` share one snapshot, so it belongs to no node.
  const isNeededHere = step.isCopy === true || plan.phases.some(({ id }) => id === "archive");
  if (
    live.etcd.snapshotOnNode === undefined ||
    dataDirectory === null ||
    isNeededHere ||
    !isPlannedForOutage(plan)
  )
    return null;
  const hasRoom = async (directory: string, bytes: number): Promise<boolean> => {
    const disk = await live.readDisk?.(directory);
    return (
      disk != null && disk.availableBytes > bytes + etcdGrowthBytes && findUsedReserve(disk, bytes) === null
    );
  };
  const saved = await orError(
    withEtcd(context, step.access, async (target) =>
      live.etcd.snapshotOnNode?.(target, { dataDirectory, file, hasRoom }, signal),
    ),
  );
  return saved == null || isAppError(saved) ? null : { ...saved, node: nodeOf(context, step.id) };
}

/** Predicts whether a step will copy a member's files instead of taking a snapshot. It may wait for members that hang. */
export async function willCopyFiles(
  context: Pick<RunContext, "plan" | "ports">,
  node: NodeName,
  step: SnapshotStep,
): Promise<boolean> {
  const { plan, ports } = context;
  if (step.isCopy === true || rejectsClients(context, step)) return true;
  const { instances } = await livePortsForNode(context, node).processes.observe("etcd");
  if (plan.nodes?.order !== "outage" && instances.some(({ state }) => state === "running")) return false;
  const failures = await mapInParallel(plannedEtcdMembers(context), (member) =>
    orError(
      withEtcdTarget(ports, member.access, (target) =>
        livePortsForNode(context, member.node).etcd.checkHealth(target),
      ),
    ),
  );
  return !failures.includes(null);
}

async function keepsRunning({ signal }: RunContext, live: LiveNodePorts, seconds: number): Promise<boolean> {
  const { isTimedOut } = await poll(() => live.processes.observe("etcd", signal ? { signal } : {}), {
    timer: live.timer,
    signal,
    timeoutMs: seconds * 1000,
    intervalMs: 1000,
    until: ({ instances }) => instances.every(({ state }) => state !== "running"),
  });
  return isTimedOut;
}

const pairDamage: ReadonlySet<string> = new Set<RenewReason["code"]>([
  "key-does-not-match",
  "key-not-usable",
  "missing",
  "truncated",
]);

/**
 * Returns true if a running member accepts no new client until the run has replaced its files, so that only its data directory can
 * be saved. That is so if its CA is not valid, or if the serving pair, which it reads for every connection, is damaged.
 */
function rejectsClients(
  { plan, ports }: Pick<RunContext, "plan" | "ports">,
  { access }: SnapshotStep,
): boolean {
  const now = ports.clock.now();
  const hasInvalidCa = issueSteps(plan).some(
    (step) =>
      isAuthorityStep(step) &&
      step.authorityCertificate === access.authorityCertificate &&
      step.old !== null &&
      (isExpired(step.old, now) || isNotYetValid(step.old, now)),
  );
  const reasons = plan.decisions.find(({ slot }) => slot === access.server)?.reasons ?? [];
  return hasInvalidCa || reasons.some(({ code }) => pairDamage.has(code));
}

/** Returns true for a running member in a single-node plan. It may be waiting for peers that the plan does not know. */
function isAlone({ plan }: RunContext, isRunning: boolean): boolean {
  return isRunning && plan.nodes === undefined;
}

/** Copies the data directory. Retries if it changes meanwhile, because a member without a leader still writes occasionally. */
async function copyFiles(
  context: RunContext,
  live: LiveNodePorts,
  source: EtcdDirectories,
): Promise<SavedEtcdData> {
  const { ports, run, signal } = context;
  const directory = `${ports.state.path}/${runDirectory(run)}/etcd-data`;
  const { last } = await poll(() => orError(live.etcd.coldCopy(source, directory, signal)), {
    timer: live.timer,
    signal,
    timeoutMs: Infinity,
    intervalMs: copyPauseMs,
    until: (result, { attempt }) => !isAppError(result, "snapshot-failed") || attempt === copyAttempts,
  });
  if (isAppError(last)) throw last;
  return last;
}

function described(form: Snapshot["form"], file: string, saved: SavedEtcdData): Snapshot {
  return { form, file, ...saved };
}
