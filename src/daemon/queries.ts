// Implements the read-only operations of the daemon.
import type { Language } from "../report/language.ts";
import type { Clock } from "./clock.ts";
import type { Commands } from "./commands/commands.ts";
import { getPlanId, planId } from "./model/plan-id.ts";
import { type ClusterRecord, type RunRecord, isOpenPlan, listPlans } from "./model/records.ts";
import { listOfferedWindows } from "./policy/authorization.ts";
import type { ClusterFilter, Queries } from "./service.ts";
import type { FleetStore } from "./store/fleet-store.ts";
import { listHistory } from "./store/history.ts";
import { findPlan, loadPlanDocument, selectPlans } from "./store/plans.ts";
import { loadRunLines } from "./store/runs.ts";
import type { Sql } from "./store/sql.ts";
import { toClusterView } from "./views/cluster.ts";
import { toHistoryEntry } from "./views/history.ts";
import { toOperationsView } from "./views/operations.ts";
import { toOverview } from "./views/overview.ts";
import { toPlanRow, toPlanView } from "./views/plan.ts";
import { toRunRow } from "./views/run-row.ts";
import type { RunOutput } from "./views/run-table.ts";
import { toRunView } from "./views/run.ts";
import { searchCertificates } from "./views/search.ts";

export interface QueryContext {
  readonly store: FleetStore;
  readonly clock: Clock;
  readonly commands: Pick<Commands, "renderPlan" | "propose">;
  readonly directory: string;
  /** Returns the problems of the daemon itself, such as a database outage. */
  readonly listProblems: (visible: readonly ClusterRecord[], lang: Language) => readonly string[];
}

const historyPageSize = 100;
const maxListedRuns = 200;

export function createQueries({ store, clock, commands, directory, listProblems }: QueryContext): Queries {
  const listAll = (filter?: ClusterFilter): readonly ClusterRecord[] =>
    store.list().filter(({ file }) => filter?.(file.labels) ?? true);
  const list = (filter?: ClusterFilter): readonly ClusterRecord[] =>
    listAll(filter).filter(({ isRemoved }) => !isRemoved);
  const visibility = (filter?: ClusterFilter) => (id: string) => {
    const labels = store.get(id)?.file.labels;
    return filter === undefined || (labels !== undefined && filter(labels));
  };
  const currentScan = (cluster: string) => {
    const record = store.get(cluster);
    return record === undefined ? null : store.assess(record).assessment.scan;
  };
  return {
    overview: (lang, filter) => {
      const clusters = list(filter).map(store.assess);
      const problems = listProblems(list(filter), lang);
      return toOverview(
        { now: clock.now(), clusters, directory, isLoaded: store.isLoaded(), problems },
        lang,
      );
    },
    cluster: (id, lang, filter) => {
      const record = store.get(id);
      if (record === undefined || record.isRemoved || !visibility(filter)(id)) return null;
      return {
        ...toClusterView(store.assess(record), clock.now(), lang),
        ...(commands.propose && { operations: toOperationsView(record, clock.now(), lang) }),
      };
    },
    labels: (id) => store.get(id)?.file.labels ?? null,
    targetArgs: (id) => store.get(id)?.file.targetArgs ?? [],
    search: (text, filter) => searchCertificates(list(filter), text),
    plans: (lang, filter) =>
      list(filter)
        .flatMap(listPlans)
        .filter((plan) => plan.state === "running" || isOpenPlan(plan))
        .map((plan) =>
          toPlanRow(
            plan,
            { now: clock.now(), scan: currentScan(plan.cluster), file: store.get(plan.cluster)?.file },
            lang,
          ),
        )
        .toSorted((a, b) => (a.latestStart ?? 0) - (b.latestStart ?? 0)),
    plan: async (id, lang, filter) => {
      const found = await store.database.read(async (sql) => {
        const plan = await findPlan(sql, id, visibility(filter));
        return plan && { plan, document: await loadPlanDocument(sql, getPlanId(plan)) };
      });
      if (found === null) return null;
      const { plan, document } = found;
      const now = clock.now();
      const file = store.get(plan.cluster)?.file;
      const windows = file === undefined ? [] : listOfferedWindows(file.policy, now);
      const printed =
        plan.summary.operation?.text[lang] ??
        (document === null ? null : commands.renderPlan(document, plan.path, lang));
      return toPlanView(plan, { now, scan: currentScan(plan.cluster), printed, windows, file }, lang);
    },
    runs: (lang, filter) =>
      listAll(filter)
        .flatMap((record) => record.runs.map((run) => ({ record, run })))
        .toSorted((a, b) => b.run.order.startedAt - a.run.order.startedAt)
        .slice(0, maxListedRuns)
        .map(({ record, run }) => toRunRow(record, run, lang)),
    run: async (id, lang, filter) => {
      const findRecord = () => listAll(filter).find((one) => findRun(one, id) !== undefined);
      // The run may have been started on another replica a moment ago. A known run stays readable while only writes fail.
      if (store.database.outage() === null || findRecord() === undefined) await store.refresh();
      const record = findRecord();
      const run = record && findRun(record, id);
      if (record === undefined || run === undefined) return null;
      const { cluster, plan: digest } = run.order;
      const { plans, output } = await store.database.read(async (sql) => ({
        plans: digest === null ? [] : await selectPlans(sql, "plans.id = ?", [planId({ cluster, digest })]),
        output: await loadOutput(sql, record, run),
      }));
      return toRunView({ record, run, plan: plans[0]?.summary ?? null, output, now: clock.now() }, lang);
    },
    history: async (query, lang, filter) => {
      const options = { ...query, limit: historyPageSize, isVisible: visibility(filter) };
      const events = await store.database.read((sql) => listHistory(sql, options));
      return {
        entries: events.map((event) => toHistoryEntry(event, lang)),
        before: events.length < historyPageSize ? null : (events.at(-1)?.id ?? null),
      };
    },
  };
}

/** The id of a journal, which the dashboard and the command line show, selects its latest run. */
function findRun({ runs }: ClusterRecord, id: string): RunRecord | undefined {
  return runs.find(({ order }) => order.key === id) ?? runs.find(({ progress }) => progress.journalId === id);
}

/** Loads the lines of a run, and those of the interrupted runs that it resumes. */
async function loadOutput(sql: Sql, record: ClusterRecord, run: RunRecord): Promise<RunOutput> {
  const { order } = run;
  const older = order.what === "resume" ? record.runs.slice(record.runs.indexOf(run) + 1) : [];
  const resumed = older.find(({ progress }) => progress.journalId === order.run);
  return {
    lines: await loadRunLines(sql, order.key),
    resumed: resumed === undefined ? null : await loadOutput(sql, record, resumed),
  };
}
