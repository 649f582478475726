// The use case `apply`: does exactly what a plan says, on every node that it names, and on none when one of them would refuse.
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

/** Before anything is written every target, and the disk that keeps the run, are looked at for what would stop a write. */
export async function applyPlan(
  session: Session,
  plan: Plan,
  { maker = worldPorts().keys, ...options }: RunOptions & { readonly maker?: KeyGenerator | undefined },
): Promise<RunResult> {
  checkPlan(plan);
  await refuseWhileOpen(session, plan);
  // Nothing takes longer; a plan that is refused below has only wasted them.
  const keys = startKeys({ keys: maker }, plan);
  const overruled = await overruledDoubts(session, plan, options);
  await endUntouchedRuns(session, options);
  return withPlan(session, plan, async (ports, stores) => {
    await preflightState(session, plan, ports);
    await preflightFiles(plan, stores);
    await preflightProcesses(plan, ports);
    await preflightArchives(plan, ports.store);
    return runPlan(ports, plan, { ...options, overruled, keys });
  });
}

/** Whether it could be done now, with nothing changed. @throws AppError as {@link applyPlan} does before its first write */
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
 * A plan is for the nodes that it was made for. A run that was begun goes on, and back, wherever their files are mounted today.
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

/** What is approved for one directory is not begun on another. @throws AppError `plan-invalid` */
function refuseOtherRoot(session: Session, plan: Plan): void {
  if (session.cluster !== null) return;
  const { root } = theOnlyPlace(session);
  if (plan.root !== root) fail(plan.root, makeReason("it was made for the root {}, not {}", plan.root, root));
}

/**
 * For a plan that is not shown yet: it would be refused once it was read.
 * @throws AppError `plan-invalid` for one that was made for other places, `run-unfinished`, `run-unfinished-elsewhere`; `locked` for a run that goes on
 */
export async function refuseWhileOpen(session: Session, plan: Plan): Promise<void> {
  refuseOther(session, plan);
  refuseOtherRoot(session, plan);
  const names = nodesOf(plan);
  const isNeeded = ({ node }: { readonly node: string | null }): boolean =>
    node === null || names.includes(node);
  // Runs that have changed nothing are ended once the plan is agreed to.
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
    // One that goes on is open as well: its lock says who is at work.
    await refuseWhereHeld(ports);
    throw error;
  }
}

/** Nothing was changed by them, so that there is nothing to decide. */
async function endUntouchedRuns(session: Session, options: RunOptions): Promise<void> {
  const places = runPlaces(session);
  // Which nodes have to answer was decided before.
  for (const { run, view } of await findRuns(places, () => false)) {
    if (!hasTouchedNothing(view)) continue;
    const plan = await planOfRun(places, run);
    await withFilesOf(session, plan, (ports) => endUntouched(ports, run, options));
  }
}

/** A plan of yesterday is carried out by the clock of today. @throws AppError `refused` unless the operator accepts the clock */
export async function overruledDoubts(
  session: Session,
  plan: Plan,
  { acceptClock = false }: RunOptions,
): Promise<readonly Refusal[]> {
  const doubts = await doubtsOfNow(session, plan);
  if (doubts.length > 0 && !acceptClock) throw new AppError("refused", { refusals: doubts });
  return doubts;
}
