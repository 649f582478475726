// Simulates the commands that plan and run. A run reports one event at a time, and then changes its cluster.
import { distinctBy } from "../../core/model/distinct.ts";
import type { RunEvent } from "../../core/model/run/event.ts";
import type { Clock } from "../clock.ts";
import type { Commands, Journal } from "../commands/commands.ts";
import { bareDigest } from "../model/plan-id.ts";
import type { PlanSummary } from "../model/plan-summary.ts";
import type { RunLine, RunOrder } from "../model/run.ts";
import type { ScanResult } from "../model/scan-result.ts";
import type { SimulatedRenewal } from "./fleet.ts";
import { renderSimulatedPlan, simulatePlan } from "./plans.ts";
import { listApplyEvents, listRollbackEvents } from "./run-events.ts";

export interface SimulatedRunsOptions {
  readonly clock: Clock;
  readonly stepMs: number;
  readonly scan: (cluster: string) => ScanResult;
  readonly renew: (cluster: string, renewal: SimulatedRenewal) => void;
  readonly rollBack: (cluster: string, journalId: string) => void;
  /** Returns a scan with the certificates that a renewal issues. */
  readonly preview: (cluster: string, renewal: SimulatedRenewal) => ScanResult;
  /** Records the journal id of the cluster's interrupted run, or null when a run has finished. */
  readonly setInterruptedRun: (cluster: string, run: string | null) => void;
}

interface SimulatedRun {
  readonly order: RunOrder;
  /** A run that resumes or rolls back another one has the same journal id. */
  readonly journalId: string;
  readonly plan: PlanSummary | undefined;
  /** Undefined for a rollback. */
  readonly renewal: SimulatedRenewal | undefined;
  /** The events that have not been reported yet. */
  readonly pending: RunEvent[];
  readonly lines: RunLine[];
  readonly listeners: Set<(line: RunLine) => void>;
  isStopRequested: boolean;
}

export function simulateRuns(options: SimulatedRunsOptions): Omit<Commands, "scan"> {
  const { clock, stepMs, scan } = options;
  const runs = new Map<string, SimulatedRun>();
  const plans = new Map<string, PlanSummary>();
  const prepare = (
    { what, cluster }: RunOrder,
    journalId: string,
    plan?: PlanSummary,
  ): Pick<SimulatedRun, "pending" | "renewal"> => {
    if (what === "resume") {
      const { pending = [], renewal } =
        [...runs.values()].findLast((run) => run.journalId === journalId && run.pending.length > 0) ?? {};
      return { renewal, pending: [{ type: "run-resumed", run: journalId }, ...pending] };
    }
    if (plan === undefined) return { renewal: undefined, pending: [...listRollbackEvents(journalId)] };
    const renewal = { journalId, at: clock.now(), names: plan.changes.map(({ name }) => name) };
    return { renewal, pending: [...listApplyEvents(plan, journalId, options.preview(cluster, renewal))] };
  };
  return {
    plan: ({ id }, request) => {
      const plan = simulatePlan(scan(id), request);
      if (plan === null) return Promise.resolve({ nothing: true });
      plans.set(bareDigest(plan.digest), plan);
      return Promise.resolve({ summary: plan, document: plan.digest });
    },
    listJournals: async ({ id }) => {
      const own = [...runs.values()].filter(({ order }) => order.cluster === id).toReversed();
      return distinctBy(own, ({ journalId }) => journalId).map(toJournal);
    },
    renderPlan: (digest, _path, lang) => {
      const plan = plans.get(bareDigest(digest));
      return plan === undefined ? null : renderSimulatedPlan(plan, lang);
    },
    start: (order) => {
      const [journalId, plan] = [order.run ?? order.key, plans.get(order.plan ?? "")];
      const run: SimulatedRun = {
        order,
        journalId,
        plan,
        ...prepare(order, journalId, plan),
        lines: [],
        listeners: new Set(),
        isStopRequested: false,
      };
      runs.set(order.key, run);
      clock.after(stepMs, () => advance(run, options));
      return Promise.resolve();
    },
    hasRun: (key) => runs.has(key),
    follow: ({ key }, listener) => {
      const run = runs.get(key);
      if (run === undefined) return () => {};
      for (const line of run.lines) listener(line);
      run.listeners.add(listener);
      return () => run.listeners.delete(listener);
    },
    stop: (key) => {
      const run = runs.get(key);
      if (run !== undefined) run.isStopRequested = true;
    },
    findProcess: () => null,
    deleteRunsExcept: () => {},
  };
}

/** As a real run does, one that is stopped before its files are staged ends without a change. */
function isAbandoned({ isStopRequested, pending }: SimulatedRun): boolean {
  return isStopRequested && pending.some((event) => event.type === "step-done" && event.phase === "stage");
}

function toJournal(run: SimulatedRun): Journal {
  const { order, journalId, plan, pending } = run;
  const result = order.what === "rollback" ? "rolled-back" : "succeeded";
  return {
    run: journalId,
    state: isAbandoned(run) ? "abandoned" : pending.length > 0 ? "running-or-crashed" : result,
    startedAt: order.startedAt,
    planDigest: plan?.digest ?? "",
    actor: { host: "", pid: 0 },
  };
}

/** Reports the next event, or ends the run. */
function advance(run: SimulatedRun, options: SimulatedRunsOptions): void {
  const { order, journalId, renewal, pending } = run;
  const { clock, stepMs, renew, rollBack, setInterruptedRun } = options;
  const at = clock.now();
  const isInterrupted = run.isStopRequested && pending[0]?.type === "step-done";
  const event = isInterrupted ? undefined : pending.shift();
  if (event !== undefined) {
    report(run, { at, event });
    clock.after(stepMs, () => advance(run, options));
    return;
  }
  if (!isInterrupted && renewal !== undefined) renew(order.cluster, renewal);
  if (order.what === "rollback") rollBack(order.cluster, journalId);
  const outcome = isAbandoned(run) ? "abandoned" : isInterrupted ? "interrupted" : "succeeded";
  setInterruptedRun(order.cluster, outcome === "interrupted" ? journalId : null);
  report(run, { at, result: { run: journalId, outcome, rolledBack: order.what === "rollback" } });
  report(run, { at, gone: true });
}

function report({ lines, listeners }: SimulatedRun, line: RunLine): void {
  lines.push(line);
  for (const listener of listeners) listener(line);
}
