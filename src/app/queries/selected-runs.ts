// Reads the runs of a node together with the repairs of another cluster that its kubeconfig selects.
import { distinctBy } from "../../core/model/distinct.ts";
import type { RunSummary } from "../../core/model/run.ts";
import type { Session } from "../target/target.ts";
import { listRunSummaries } from "../operations/run/runs.ts";

/** Lists the runs of the session and of its `otherCluster`, newest first. */
export async function listSelectedRuns(session: Session): Promise<readonly RunSummary[]> {
  const own = await listRunSummaries(session);
  if (session.otherCluster === undefined) return own;
  // With `--state-dir`, both sessions have the same runs.
  const all = distinctBy(
    [...own, ...(await listRunSummaries(session.otherCluster.session))],
    ({ run }) => run,
  );
  return all.toSorted((a, b) => b.startedAt - a.startedAt);
}

/** Returns the session that stores `run`, which is a run ID or `last`. */
export async function findSessionOfRun(session: Session, run: string): Promise<Session> {
  const other = session.otherCluster?.session;
  if (other === undefined) return session;
  const id = run === "last" ? (await listSelectedRuns(session))[0]?.run : run;
  return (await listRunSummaries(other)).some((summary) => summary.run === id) ? other : session;
}
