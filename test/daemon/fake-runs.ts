// The runs of the clusters in fake-fleet.ts.
import { operationTraits } from "../../src/core/model/plan/operation-request.ts";
import type { Clock } from "../../src/daemon/clock.ts";
import type { Journal, RunCommands } from "../../src/daemon/commands/commands.ts";
import type { RunLine, RunOrder } from "../../src/daemon/model/run.ts";
import type { FakeCluster } from "./fake-fleet.ts";
import { dayMs } from "./simulated.ts";

export const actor = { host: "daemon", pid: 1 };

type Ending = FakeCluster["interruption" | "onStop"];

/** Changes the cluster as the run would, and returns the run's output. */
function endRun(cluster: FakeCluster, order: RunOrder, ending: Ending, at: number): readonly RunLine[] {
  const { what, request } = order;
  const run = order.run ?? order.key;
  const updateJournal = (change: Partial<Journal>): void => {
    cluster.journals = cluster.journals.map((one) => (one.run === run ? { ...one, ...change } : one));
  };
  const error = (code: string): RunLine => ({
    at,
    error: { code, message: { en: code, zh: code }, next: { en: [], zh: [] } },
  });
  const result = (outcome: string): RunLine => ({ at, result: { run, outcome, rolledBack: false } });
  if (ending === "abandoned" && what === "apply") {
    updateJournal({ state: "abandoned" });
    return [error("interrupted"), result("abandoned")];
  }
  if (ending !== null) {
    updateJournal({ state: "running-or-crashed" });
    return ending === "killed"
      ? [{ at, event: { type: "run-started", run, steps: 1 } }]
      : [error("interrupted"), result("interrupted")];
  }
  const reaches = request && operationTraits[request.operation].goal;
  if (cluster.runError !== null) {
    if (what === "apply") updateJournal({ state: "abandoned", ...(reaches && { reaches }) });
    return [error(cluster.runError)];
  }
  if (request === undefined)
    cluster.expiries = cluster.expiries.map(() => at + (what === "rollback" ? 20 : 365) * dayMs);
  updateJournal({ state: what === "rollback" ? "rolled-back" : "succeeded", ...(reaches && { reaches }) });
  return [result("succeeded")];
}

/** Runs take `runMs`, and continue while no daemon follows them. */
export function fakeRuns(getCluster: (id: string) => FakeCluster, clock: Clock): RunCommands {
  const runs = new Map<
    string,
    { order: RunOrder; lines: RunLine[]; listeners: Set<(line: RunLine) => void> }
  >();
  const finish = (key: string, ending: Ending): void => {
    const [{ order, lines, listeners }, at] = [runs.get(key)!, clock.now()];
    if (lines.length > 0) return;
    const cluster = getCluster(order.cluster);
    lines.push(...endRun(cluster, order, ending, at), { at, gone: true });
    cluster.run = null;
    for (const listener of listeners) lines.forEach((line) => listener(line));
  };
  return {
    start: async (order) => {
      runs.set(order.key, { order, lines: [], listeners: new Set() });
      const cluster = getCluster(order.cluster);
      const journal = { run: order.key, startedAt: clock.now(), planDigest: `sha256:${order.plan}`, actor };
      cluster.run = order;
      if (order.run === null)
        cluster.journals = [{ ...journal, state: "running-or-crashed" }, ...cluster.journals];
      clock.after(cluster.runMs, () => finish(order.key, cluster.interruption));
    },
    hasRun: (key) => runs.has(key),
    follow: ({ key }, listener) => {
      const { lines, listeners } = runs.get(key)!;
      lines.forEach((line) => listener(line));
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    stop: (key) => {
      const { onStop } = getCluster(runs.get(key)!.order.cluster);
      if (onStop !== null) finish(key, onStop);
    },
    findProcess: () => null,
    deleteRunsExcept: () => {},
  };
}
