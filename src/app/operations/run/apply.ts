// Implements `apply`: runs a plan exactly as written. It changes no node if the preflight checks fail on any of them.
import { AppError, isAppError, orError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { Refusal } from "../../../core/model/plan/refusal.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { isPlannedWithoutTunnels } from "../../../core/plan/common/legacy-plans.ts";
import { hasLiveSteps } from "../../../core/plan/common/steps.ts";
import { refuseShortLifetimes } from "../../../core/plan/renew/short-lifetime.ts";
import { hasTouchedNothing } from "../../../engine/journal/derive-run.ts";
import { checkNoForeignOpenRun } from "../../../engine/journal/foreign-runs.ts";
import { checkLocksFree } from "../../../engine/lock/cluster-lock.ts";
import type { EnginePorts } from "../../../engine/ports/engine-ports.ts";
import type { KeyGenerator } from "../../../engine/ports/environment.ts";
import { checkPlan } from "../../../engine/run/check-plan.ts";
import { endUntouched } from "../../../engine/run/end-untouched.ts";
import { readGuards } from "../../../engine/run/guards.ts";
import { preflightRun } from "../../../engine/run/preflight.ts";
import type { RunOptions } from "../../../engine/run/run-context.ts";
import { runPlan } from "../../../engine/run/run-plan.ts";
import type { RunResult } from "../../../engine/run/run-result.ts";
import { checkStepGuards } from "../../../engine/run/step-hooks.ts";
import { startKeys } from "../../../engine/steps/files/issue.ts";
import { allInOrder } from "../../in-parallel.ts";
import { findClockRefusals } from "../../snapshot/clock-evidence.ts";
import { preflightArchives } from "../../target/archive-of-plan.ts";
import {
  listAffectedNodes,
  resolvePlaces,
  buildEnginePorts,
  statePorts,
  withFilesOf,
  withPlan,
  withStores,
  systemPorts,
  type Stores,
  type RecentReads,
} from "../../target/engine-ports.ts";
import { rememberPaths } from "../../target/remember-paths.ts";
import { findRuns, findOpenRun, readRunPlan, runPlaces, type FoundRun } from "../../target/run-copies.ts";
import { preflightState } from "../../target/state-preflight.ts";
import { type Target, singlePlace } from "../../target/target.ts";
import { refuseCopiesOfPlan } from "../reconfigure/refuse-copies.ts";
import { preflightFiles } from "./file-preflight.ts";
import { refuseStrandedRun } from "./stranded-run.ts";

export { checkWindow, type ChangeWindow, type RunOptions } from "../../../engine/run/run-context.ts";
export type { RunResult } from "../../../engine/run/run-result.ts";

export type ApplyOptions = RunOptions & {
  readonly keyGenerator?: KeyGenerator | undefined;
  /** What the plan's snapshot has found out, if this command has made the plan. */
  readonly recent?: RecentReads | undefined;
};

/** How long after its snapshot a run relies on {@link RecentReads}. An approval can take longer. */
const recentMs = 60_000;

/**
 * Applies a plan. Before the first write, checks the clock, the state directory, the files to replace, the means to restart
 * and verify, and the destination of backup archives.
 */
export async function applyPlan(
  target: Target,
  plan: Plan,
  { keyGenerator: maker = systemPorts().keys, recent: read, ...options }: ApplyOptions,
): Promise<RunResult> {
  checkPlan(plan);
  refuseShortLifetimes(plan, { policy: target.cluster?.upkeep, existing: null });
  refuseOtherTarget(target, plan);
  refuseOtherRoot(target, plan);
  if (isPlannedWithoutTunnels(plan)) fail(plan.cluster, makeReason("planned-without-tunnels"));
  const recent = read && systemPorts().clock.elapsedMs() - read.elapsedMs < recentMs ? read : undefined;
  // Key generation is the slowest part, so start it early. The keys are discarded if the plan is refused below.
  const keys = startKeys({ keys: maker }, plan);
  const [runs, overruled] = await allInOrder([
    recent?.hasNoOpenRun === true ? [] : refuseUnfinishedRun(target, listAffectedNodes(plan)),
    checkClockForRun(target, plan, options, recent),
  ]);
  await endUntouchedRuns(target, runs, options);
  const run = async (ports: EnginePorts, stores: Stores): Promise<RunResult> => {
    await allInOrder([
      preflightRun({ ports, plan, signal: options.signal }),
      refuseCopiesOfPlan(target, plan, "forward"),
      preflightState(target, plan, ports),
      preflightFiles(plan, stores),
    ]);
    await preflightArchives(plan, ports.store);
    // Record the paths before the run, so that they are also recorded if the run is interrupted and resumed.
    await rememberPaths(target, plan);
    const clusterFile = target.kind === "cluster" ? target.path : undefined;
    // Deferred certificates get the RSA keys that were generated in advance. A fast key, as for etcd's client, must not wait for those.
    const generate: KeyGenerator["generate"] = (spec) =>
      (spec.kind === "rsa" ? maker : ports.keys).generate(spec);
    return runPlan({ ...ports, keys: { generate } }, plan, { ...options, overruled, keys, clusterFile });
  };
  return withPlan(target, plan, run, recent?.inventories);
}

/**
 * Checks whether a plan could be applied now. Changes nothing. @throws AppError as {@link applyPlan} does before its first write
 */
export async function dryRunPlan(target: Target, plan: Plan, options: RunOptions): Promise<void> {
  checkPlan(plan);
  refuseShortLifetimes(plan, { policy: target.cluster?.upkeep, existing: null });
  await refuseWhileOpen(target, plan);
  await checkClockForRun(target, plan, options);
  if (plan.repair) {
    return withPlan(target, plan, async (ports) => {
      await preflightState(target, plan, ports);
      await checkStepGuards(ports, plan);
    });
  }
  if (hasLiveSteps(plan))
    await withPlan(target, plan, (ports) =>
      allInOrder([
        preflightRun({ ports, plan, signal: options.signal }),
        preflightState(target, plan, ports),
      ]),
    );
  const nodes = resolvePlaces(target, listAffectedNodes(plan));
  await withStores(nodes, async (stores) => {
    const ports = buildEnginePorts(target, { nodes, stores, live: null });
    if (!hasLiveSteps(plan)) await preflightState(target, plan, ports);
    await preflightFiles(plan, stores);
    await preflightArchives(plan, ports.store);
    const { differences } = await readGuards(ports.store, plan.guards, options.signal);
    if (differences.length > 0) throw new AppError("plan-stale", { differences });
  });
}

function fail(
  path: string,
  reason: ConstructorParameters<typeof AppError<"plan-invalid">>[1]["reason"],
): never {
  throw new AppError("plan-invalid", { path, reason });
}

/**
 * Rejects a plan that was created for another cluster. Also rejects a cluster plan in a single-node target, and the reverse.
 * The root directory is not compared, so that a run can be resumed or rolled back wherever the node's files are mounted now.
 * @throws AppError `plan-invalid`
 */
export function refuseOtherTarget(target: Target, plan: Plan): void {
  // The UIDs in its guards and steps tie a repair to its cluster, however that is reached.
  if (plan.repair !== undefined) return;
  const { cluster } = target;
  if (cluster !== undefined) {
    if (plan.nodes === undefined || plan.cluster !== cluster.name)
      fail(
        plan.cluster,
        makeReason("plan-for-other-cluster", { planned: plan.cluster, actual: cluster.name }),
      );
    return;
  }
  if (plan.nodes !== undefined)
    fail(plan.cluster, makeReason("plan-needs-cluster-file", { cluster: plan.cluster }));
}

/** Rejects a plan that was made for another root directory. @throws AppError `plan-invalid` */
function refuseOtherRoot(target: Target, plan: Plan): void {
  if (target.kind === "cluster" || plan.repair !== undefined) return;
  const { root } = singlePlace(target);
  if (plan.root !== root)
    fail(plan.root, makeReason("plan-for-other-root", { planned: plan.root, actual: root }));
}

/**
 * Rejects a plan that cannot start because another run is unfinished. Call this before showing the plan to the operator.
 * Returns the runs that it has read.
 * @throws AppError `plan-invalid` if the plan was created for other nodes, `run-unfinished`, `run-unfinished-elsewhere`, `locked`
 */
export async function refuseWhileOpen(target: Target, plan: Plan): Promise<readonly FoundRun[]> {
  refuseOtherTarget(target, plan);
  refuseOtherRoot(target, plan);
  return refuseUnfinishedRun(target, listAffectedNodes(plan));
}

/**
 * Rejects a new run while another one is unfinished. `names` lists the nodes whose state directories must be readable.
 * Returns the runs that it has read.
 * @throws AppError `run-unfinished`, `run-unfinished-elsewhere`, `locked`
 */
export async function refuseUnfinishedRun(
  target: Target,
  names: readonly string[] = [],
): Promise<readonly FoundRun[]> {
  const isNeeded = ({ node }: { readonly node: string | null }): boolean =>
    node === null || names.includes(node);
  // Ignore unfinished runs that changed nothing. They are closed once the plan is approved.
  const findOpen = (found: readonly FoundRun[]) =>
    findOpenRun(found.filter(({ view }) => !hasTouchedNothing(view)));
  const read = (): Promise<readonly FoundRun[]> => findRuns(runPlaces(target), isNeeded);
  const ports = statePorts(target, names);
  const [runs, foreign] = await allInOrder([read(), orError(checkNoForeignOpenRun(ports))]);
  const open = findOpen(runs);
  if (open) {
    await checkLocksFree(ports).catch(withOpenRun);
    // A run is marked as ended before it releases its lock. If it is still unfinished now, it was interrupted.
    if (findOpen(await read())?.run === open.run) {
      await refuseStrandedRun(target, { ...open, plan: await readRunPlan(runPlaces(target), open.run) });
      throw new AppError("run-unfinished", { run: open.run });
    }
  }
  if (isAppError(foreign)) {
    // A run in progress also counts as unfinished. Prefer the `locked` error, which names the process that holds the lock.
    await checkLocksFree(ports).catch(withOpenRun);
    throw foreign;
  }
  return runs;
}

function withOpenRun(error: unknown): never {
  if (!isAppError(error, "locked")) throw error;
  throw new AppError("locked", { ...error.params, hasOpenRun: true }, { cause: error.cause });
}

/** Closes the unfinished runs that changed nothing, because they need no decision from the operator. */
async function endUntouchedRuns(
  target: Target,
  runs: readonly FoundRun[],
  options: RunOptions,
): Promise<void> {
  const places = runPlaces(target);
  for (const { run, view } of runs) {
    if (!hasTouchedNothing(view)) continue;
    const plan = await readRunPlan(places, run);
    await withFilesOf(target, plan, (ports) => endUntouched(ports, run, options));
  }
}

/**
 * Checks the clock again before a run, because the plan may be old.
 * Returns the signs of clock skew that `--accept-clock` overrode.
 * @throws AppError `refused` if clock skew is suspected and `--accept-clock` was not given
 */
export async function checkClockForRun(
  target: Target,
  plan: Plan,
  { acceptClock = false }: RunOptions,
  recent?: RecentReads,
): Promise<readonly Refusal[]> {
  const clockRefusals = await findClockRefusals(target, plan, recent?.silentServers);
  if (clockRefusals.length > 0 && !acceptClock) throw new AppError("refused", { refusals: clockRefusals });
  return clockRefusals;
}
