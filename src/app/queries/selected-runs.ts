// Reads the runs of a node together with the repairs of another cluster that its kubeconfig selects.
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import { distinctBy } from "../../core/model/distinct.ts";
import type { RunLiveness, RunSummary } from "../../core/model/run/run.ts";
import { readRunDetails } from "../../engine/journal/runs.ts";
import { summarizeRun } from "../operations/run/run-summary.ts";
import { listRunSummaries } from "../operations/run/runs.ts";
import { readClusterRunStates, readRunStates } from "../snapshot/run-states.ts";
import { findRuns, runPlaces } from "../target/run-copies.ts";
import { type Target, findOtherCluster, mainState } from "../target/target.ts";
import { evaluateRuns } from "./check/run-findings.ts";

/** Lists the runs of the target and of the other cluster that its kubeconfig selects, newest first. */
export async function listSelectedRuns(target: Target): Promise<readonly RunSummary[]> {
  const own = await listRunSummaries(target);
  const other = findOtherCluster(target);
  if (other === null) return own;
  // With `--state-dir`, both targets have the same runs.
  return mergeRuns(own, await listRunSummaries(other));
}

/** Also lists the runs of other machines, from their copies on the nodes. The newest copy of a journal gives the state. */
export async function listRunsWithCopies(target: Target): Promise<readonly RunSummary[]> {
  const found = await findRuns(runPlaces(target));
  const copied = await Promise.all(
    found
      .filter(({ from, isSummary }) => from.node !== null && !isSummary)
      .map(async ({ from, run }) => summarizeRun(await readRunDetails(from.state, run))),
  );
  return mergeRuns(copied, await listSelectedRuns(target));
}

function mergeRuns(preferred: readonly RunSummary[], others: readonly RunSummary[]): readonly RunSummary[] {
  return distinctBy([...preferred, ...others], ({ run }) => run).toSorted(
    (a, b) => b.startedAt - a.startedAt,
  );
}

/** Returns the target that stores `run`, which is a run ID or `last`. */
export async function findTargetOfRun(target: Target, run: string): Promise<Target> {
  const other = findOtherCluster(target);
  if (other === null) return target;
  const id = run === "last" ? (await listSelectedRuns(target))[0]?.run : run;
  return (await listRunSummaries(other)).some((summary) => summary.run === id) ? other : target;
}

/** Returns findings about the unfinished cluster-wide runs that include a single node. */
export async function clusterRunsOn(target: Target): Promise<readonly AnyFinding[]> {
  return evaluateRuns(await readClusterRunStates(target)).findings;
}

/** Tells from the lock whether the unfinished one of `runs` is running. It has no entry if this machine cannot check the holder. */
export async function readRunLiveness(target: Target, runs: readonly RunSummary[]): Promise<RunLiveness> {
  const liveness = new Map<string, "running" | "interrupted">();
  if (!runs.some(({ state }) => state === "running-or-crashed" || state === "rolling-back")) return liveness;
  const { findings } = evaluateRuns(await readRunStates(target, [], mainState(target)));
  if (findings.some(({ code }) => code === "runs-unreadable")) return liveness;
  for (const { code, params } of findings) {
    if (code === "run-unfinished") liveness.set(params.run, "interrupted");
    if (code === "run-locked" && params.life === "alive") liveness.set(params.run, "running");
  }
  return liveness;
}
