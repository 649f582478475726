// The use case `apply`: runs a plan exactly as written. It changes no node if the preflight checks fail on any of them.
import { AppError } from "../../core/model/errors.ts";
import type { Plan } from "../../core/model/plan.ts";
import type { Refusal } from "../../core/model/refusal.ts";
import { makeReason } from "../../core/model/reason.ts";
import { checkPlan } from "../../engine/check-plan.ts";
import { hasTouchedNothing } from "../../engine/derive-run.ts";
import { endUntouched } from "../../engine/end-untouched.ts";
import { readGuards } from "../../engine/guards.ts";
import { refuseWhereHeld } from "../../engine/cluster-lock.ts";
import type { RunOptions } from "../../engine/run-context.ts";
import { runPlan } from "../../engine/run-plan.ts";
import { startKeys } from "../../engine/steps/issue.ts";
import type { RunResult } from "../../engine/run-result.ts";
import { refuseIfOpenElsewhere } from "../../engine/runs-elsewhere.ts";
import { preflightArchives } from "./archive-of-plan.ts";
import { doubtsOfNow } from "../read/clock-witnesses.ts";
import { preflightFiles } from "./file-preflight.ts";
import { preflightProcesses } from "./process-preflight.ts";
import { rememberPaths } from "./remember-paths.ts";
import { findRuns, openAmong, planOfRun, runPlaces } from "./run-copies.ts";
import { type Session, theOnlyPlace } from "../session/session.ts";
import {
  nodesOf,
  placesOf,
  portsOf,
  statePorts,
  withFilesOf,
  withPlan,
  withStores,
  worldPorts,
} from "../session/session-ports.ts";
import { preflightState } from "./state-preflight.ts";
import type { KeyGenerator } from "../../engine/ports/world.ts";
import { refuseStrandedRun } from "./stranded-run.ts";

export { checkWindow, type ChangeWindow, type RunOptions } from "../../engine/run-context.ts";
export type { RunResult } from "../../engine/run-result.ts";

/** Runs a plan. Before the first write, it checks the clock, the state directory, and every target file, process and archive. */
export async function applyPlan(
  session: Session,
  plan: Plan,
  { maker = worldPorts().keys, ...options }: RunOptions & { readonly maker?: KeyGenerator | undefined },
): Promise<RunResult> {
  checkPlan(plan);
  await refuseWhileOpen(session, plan);
  // Key generation is the slowest part, so start it early. The keys are discarded if the plan is refused below.
  const keys = startKeys({ keys: maker }, plan);
  const overruled = await overruledDoubts(session, plan, options);
  await endUntouchedRuns(session, options);
  return withPlan(session, plan, async (ports, stores) => {
    await preflightState(session, plan, ports);
    await preflightFiles(plan, stores);
    await preflightProcesses(plan, ports);
    await preflightArchives(plan, ports.store);
    // Before the run, so that this also holds for a run that is interrupted and resumed.
    await rememberPaths(session, plan);
    return runPlan(ports, plan, { ...options, overruled, keys });
  });
}

/**
 * Checks whether a plan could be applied now. Changes nothing. @throws AppError as {@link applyPlan} does before its first write
 */
export async function tryPlan(session: Session, plan: Plan, options: RunOptions): Promise<void> {
  checkPlan(plan);
  await refuseWhileOpen(session, plan);
  await overruledDoubts(session, plan, options);
  const nodes = placesOf(session, nodesOf(plan));
  await withStores(nodes, async (stores) => {
    const ports = portsOf(session, { nodes, stores, live: null });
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
 * Rejects a plan that was made for another cluster, or for a cluster instead of a single node or vice versa. The root is not
 * compared, so that a run can be resumed or rolled back wherever the files are mounted now.
 * @throws AppError `plan-invalid`
 */
export function refuseOther(session: Session, plan: Plan): void {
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
  if (session.cluster !== null) return;
  const { root } = theOnlyPlace(session);
  if (plan.root !== root) fail(plan.root, makeReason("it was made for the root {}, not {}", plan.root, root));
}

/**
 * Rejects a plan that cannot start because another run is open. Call this before showing the plan to the operator.
 * @throws AppError `plan-invalid` if it was made for other nodes, `run-unfinished`, `run-unfinished-elsewhere`, `locked`
 */
export async function refuseWhileOpen(session: Session, plan: Plan): Promise<void> {
  refuseOther(session, plan);
  refuseOtherRoot(session, plan);
  const names = nodesOf(plan);
  const isNeeded = ({ node }: { readonly node: string | null }): boolean =>
    node === null || names.includes(node);
  // Ignore runs that changed nothing. They are closed once the plan is approved.
  const findOpen = async (): Promise<ReturnType<typeof openAmong>> =>
    openAmong((await findRuns(runPlaces(session), isNeeded)).filter(({ view }) => !hasTouchedNothing(view)));
  const ports = statePorts(session, names);
  const open = await findOpen();
  if (open) {
    await refuseWhereHeld(ports);
    // A run releases its lock only after it has ended, so it was interrupted only if it is still open now.
    if ((await findOpen())?.run === open.run) {
      await refuseStrandedRun(session, { ...open, plan: await planOfRun(runPlaces(session), open.run) });
      throw new AppError("run-unfinished", { run: open.run });
    }
  }
  try {
    await refuseIfOpenElsewhere(ports);
  } catch (error) {
    // A run in progress is open too. Prefer the `locked` error, which names its holder.
    await refuseWhereHeld(ports);
    throw error;
  }
}

/** Closes the open runs that changed nothing, which need no decision from the operator. */
async function endUntouchedRuns(session: Session, options: RunOptions): Promise<void> {
  const places = runPlaces(session);
  // The required nodes were already checked, so none is required here.
  for (const { run, view } of await findRuns(places, () => false)) {
    if (!hasTouchedNothing(view)) continue;
    const plan = await planOfRun(places, run);
    await withFilesOf(session, plan, (ports) => endUntouched(ports, run, options));
  }
}

/**
 * Checks the clock again, because the plan may be old. Returns the doubts that `--accept-clock` overrides.
 * @throws AppError `refused` if there are doubts and the operator has not accepted the clock
 */
export async function overruledDoubts(
  session: Session,
  plan: Plan,
  { acceptClock = false }: RunOptions,
): Promise<readonly Refusal[]> {
  const doubts = await doubtsOfNow(session, plan);
  if (doubts.length > 0 && !acceptClock) throw new AppError("refused", { refusals: doubts });
  return doubts;
}
