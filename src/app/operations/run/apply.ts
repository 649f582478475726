// Implements `apply`: runs a plan exactly as written. It changes no node if the preflight checks fail on any of them.
import { AppError } from "../../../core/model/errors.ts";
import type { Plan } from "../../../core/model/plan.ts";
import type { Refusal } from "../../../core/model/refusal.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { checkPlan } from "../../../engine/run/check-plan.ts";
import { hasTouchedNothing } from "../../../engine/journal/derive-run.ts";
import { endUntouched } from "../../../engine/run/end-untouched.ts";
import { readGuards } from "../../../engine/run/guards.ts";
import { checkLocksFree } from "../../../engine/lock/cluster-lock.ts";
import type { RunOptions } from "../../../engine/run/run-context.ts";
import { runPlan } from "../../../engine/run/run-plan.ts";
import { checkStepGuards } from "../../../engine/run/step-hooks.ts";
import { startKeys } from "../../../engine/steps/files/issue.ts";
import type { RunResult } from "../../../engine/run/run-result.ts";
import { checkNoForeignOpenRun } from "../../../engine/journal/foreign-runs.ts";
import { preflightArchives } from "../../target/archive-of-plan.ts";
import { findClockRefusals } from "../../snapshot/clock-evidence.ts";
import { preflightFiles } from "./file-preflight.ts";
import { preflightProcesses } from "./process-preflight.ts";
import { rememberPaths } from "../../target/remember-paths.ts";
import { findRuns, findOpenRun, readRunPlan, runPlaces } from "../../target/run-copies.ts";
import { type Session, singlePlace } from "../../target/target.ts";
import {
  listAffectedNodes,
  resolvePlaces,
  buildEnginePorts,
  statePorts,
  withFilesOf,
  withPlan,
  withStores,
  systemPorts,
} from "../../target/engine-ports.ts";
import { preflightState } from "../../target/state-preflight.ts";
import type { KeyGenerator } from "../../../engine/ports/environment.ts";
import { refuseStrandedRun } from "./stranded-run.ts";
import { refuseShortLifetimes } from "../../../core/plan/short-lifetime.ts";

export { checkWindow, type ChangeWindow, type RunOptions } from "../../../engine/run/run-context.ts";
export type { RunResult } from "../../../engine/run/run-result.ts";

export type ApplyOptions = RunOptions & { readonly keyGenerator?: KeyGenerator | undefined };

/**
 * Applies a plan. Before the first write, checks the clock, the state directory, the files to replace, the processes to restart
 * and the destination of backup archives.
 */
export async function applyPlan(
  session: Session,
  plan: Plan,
  { keyGenerator: maker = systemPorts().keys, ...options }: ApplyOptions,
): Promise<RunResult> {
  checkPlan(plan);
  refuseShortLifetimes(plan, { policy: session.cluster?.upkeep, existing: null });
  await refuseWhileOpen(session, plan);
  // Key generation is the slowest part, so start it early. The keys are discarded if the plan is refused below.
  const keys = startKeys({ keys: maker }, plan);
  const overruled = await checkClockForRun(session, plan, options);
  await endUntouchedRuns(session, options);
  return withPlan(session, plan, async (ports, stores) => {
    await preflightState(session, plan, ports);
    await preflightFiles(plan, stores);
    await preflightProcesses(plan, ports);
    await preflightArchives(plan, ports.store);
    // Record the paths before the run, so that they are also recorded if the run is interrupted and resumed.
    await rememberPaths(session, plan);
    return runPlan(ports, plan, { ...options, overruled, keys });
  });
}

/**
 * Checks whether a plan could be applied now. Changes nothing. @throws AppError as {@link applyPlan} does before its first write
 */
export async function dryRunPlan(session: Session, plan: Plan, options: RunOptions): Promise<void> {
  checkPlan(plan);
  refuseShortLifetimes(plan, { policy: session.cluster?.upkeep, existing: null });
  await refuseWhileOpen(session, plan);
  await checkClockForRun(session, plan, options);
  if (plan.repair) {
    return withPlan(session, plan, async (ports) => {
      await preflightState(session, plan, ports);
      await checkStepGuards(ports, plan);
    });
  }
  const nodes = resolvePlaces(session, listAffectedNodes(plan));
  await withStores(nodes, async (stores) => {
    const ports = buildEnginePorts(session, { nodes, stores, live: null });
    await preflightState(session, plan, ports);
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
 * Rejects a plan that was created for another cluster. Also rejects a cluster plan in a single-node session, and the reverse.
 * The root directory is not compared, so that a run can be resumed or rolled back wherever the node's files are mounted now.
 * @throws AppError `plan-invalid`
 */
export function refuseOtherTarget(session: Session, plan: Plan): void {
  // The UIDs in its guards and steps tie a repair to its cluster, however that is reached.
  if (plan.repair !== undefined) return;
  const { cluster } = session;
  if (cluster !== null) {
    if (plan.nodes === undefined || plan.cluster !== cluster.name)
      fail(plan.cluster, makeReason("it was made for cluster {}, not {}", plan.cluster, cluster.name));
    return;
  }
  if (plan.nodes !== undefined)
    fail(
      plan.cluster,
      makeReason("it is for the nodes of cluster {}: give its cluster.yaml with -f", plan.cluster),
    );
}

/** Rejects a plan that was made for another root directory. @throws AppError `plan-invalid` */
function refuseOtherRoot(session: Session, plan: Plan): void {
  if (session.cluster !== null || plan.repair !== undefined) return;
  const { root } = singlePlace(session);
  if (plan.root !== root) fail(plan.root, makeReason("it was made for the root {}, not {}", plan.root, root));
}

/**
 * Rejects a plan that cannot start because another run is unfinished. Call this before showing the plan to the operator.
 * @throws AppError `plan-invalid` if the plan was created for other nodes, `run-unfinished`, `run-unfinished-elsewhere`, `locked`
 */
export async function refuseWhileOpen(session: Session, plan: Plan): Promise<void> {
  refuseOtherTarget(session, plan);
  refuseOtherRoot(session, plan);
  await refuseUnfinishedRun(session, listAffectedNodes(plan));
}

/**
 * Rejects a new run while another one is unfinished. `names` lists the nodes whose state directories must be readable.
 * @throws AppError `run-unfinished`, `run-unfinished-elsewhere`, `locked`
 */
export async function refuseUnfinishedRun(session: Session, names: readonly string[] = []): Promise<void> {
  const isNeeded = ({ node }: { readonly node: string | null }): boolean =>
    node === null || names.includes(node);
  // Ignore unfinished runs that changed nothing. They are closed once the plan is approved.
  const findOpen = async (): Promise<ReturnType<typeof findOpenRun>> =>
    findOpenRun(
      (await findRuns(runPlaces(session), isNeeded)).filter(({ view }) => !hasTouchedNothing(view)),
    );
  const ports = statePorts(session, names);
  const open = await findOpen();
  if (open) {
    await checkLocksFree(ports);
    // A run is marked as ended before it releases its lock. If it is still unfinished now, it was interrupted.
    if ((await findOpen())?.run === open.run) {
      await refuseStrandedRun(session, { ...open, plan: await readRunPlan(runPlaces(session), open.run) });
      throw new AppError("run-unfinished", { run: open.run });
    }
  }
  try {
    await checkNoForeignOpenRun(ports);
  } catch (error) {
    // A run in progress also counts as unfinished. Prefer the `locked` error, which names the process that holds the lock.
    await checkLocksFree(ports);
    throw error;
  }
}

/** Closes the unfinished runs that changed nothing, because they need no decision from the operator. */
async function endUntouchedRuns(session: Session, options: RunOptions): Promise<void> {
  const places = runPlaces(session);
  // The required nodes were already checked, so none is required here.
  for (const { run, view } of await findRuns(places, () => false)) {
    if (!hasTouchedNothing(view)) continue;
    const plan = await readRunPlan(places, run);
    await withFilesOf(session, plan, (ports) => endUntouched(ports, run, options));
  }
}

/**
 * Checks the clock again before a run, because the plan may be old.
 * Returns the signs of clock skew that `--accept-clock` overrode.
 * @throws AppError `refused` if clock skew is suspected and `--accept-clock` was not given
 */
export async function checkClockForRun(
  session: Session,
  plan: Plan,
  { acceptClock = false }: RunOptions,
): Promise<readonly Refusal[]> {
  const clockRefusals = await findClockRefusals(session, plan);
  if (clockRefusals.length > 0 && !acceptClock) throw new AppError("refused", { refusals: clockRefusals });
  return clockRefusals;
}
