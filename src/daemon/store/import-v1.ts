// Imports the state directory of release 0.1, which kept plans, approvals and runs in files. The files are left in place.
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { defaultRenewalPolicy } from "../../core/model/cluster/renewal-policy.ts";
import { readFinishedOutput } from "../commands/run-output.ts";
import type { ClusterFile } from "../model/cluster-file.ts";
import type { StoredHistoryEvent } from "../model/events.ts";
import { fromLegacyStatus } from "../model/legacy-status.ts";
import { bareDigest, getPlanId } from "../model/plan-id.ts";
import type { PlanSummary } from "../model/plan-summary.ts";
import {
  type ClusterRecord,
  type Decision,
  findOpenPlan,
  type NotifiedStatus,
  type PlanRecord,
  type RunRecord,
  findPlanRejection,
} from "../model/records.ts";
import { deriveRunState, type RunLine, type RunOrder } from "../model/run.ts";
import { daemonUser, rejectionEnd } from "../policy/approval.ts";
import { createRecord } from "../policy/files.ts";
import { createRun, maxRuns, summarizeOutput, toRunScope } from "../policy/runs.ts";
import type { LegacyStatus } from "../views/documents.ts";
import type { FleetStore, FleetTransaction } from "./fleet-store.ts";
import { insertHistory } from "./history.ts";
import { savePlan, savePlanDocument } from "./plans.ts";
import { saveImportedAlert } from "./receivers.ts";
import { appendRunLines } from "./runs.ts";
import { readState, withWriteErrors } from "./state-file.ts";

/* oxlint-disable typescript/no-unsafe-type-assertion -- Release 0.1 wrote these files in these forms. */

/** The content of `plans/DIGEST.answer.json`. */
interface PlanV1 extends Pick<PlanRecord, "cluster" | "path" | "state" | "run"> {
  readonly facts: PlanSummary;
  readonly answer: Omit<Decision, "isAutomatic"> | null;
}

type HistoryEventV1 = Omit<StoredHistoryEvent, "status"> & { readonly standing: LegacyStatus | null };

interface ImportedPlan {
  readonly plan: PlanRecord;
  readonly document: string | null;
}

interface ImportedRun {
  readonly run: RunRecord;
  readonly lines: readonly RunLine[];
}

const marker = "imported";
const decisionSuffix = ".answer.json";

/** Returns the path of the SQLite database. Release 0.1 named it `history.db`, and that file is renamed. */
export function locateSqliteFile(directory: string): string {
  const [old, path] = [join(directory, "history.db"), join(directory, "state.db")];
  if (existsSync(path)) return path;
  // The journal moves first, so that the database is never opened without it.
  for (const suffix of ["-journal", ""])
    if (existsSync(old + suffix)) withWriteErrors(path, () => renameSync(old + suffix, path + suffix));
  return path;
}

/** Imports the clusters that the database does not know yet. Does nothing if the directory was imported before. */
export async function importV1State(
  store: FleetStore,
  { directory, files, site }: { directory: string; files: ReadonlyMap<string, ClusterFile>; site: string },
): Promise<void> {
  // Release 0.1 always created this directory, and later releases never do.
  if (!existsSync(join(directory, "plans")) || existsSync(join(directory, marker))) return;
  const plans = readPlans(join(directory, "plans"), files);
  const runs = readRuns(join(directory, "runs"), plans);
  const notified = (readState(join(directory, "notified.json")) ?? {}) as Readonly<Record<string, string>>;
  const waiting = (readState(join(directory, "history.waiting.json")) ?? []) as readonly HistoryEventV1[];
  const ids = new Set([
    ...files.keys(),
    ...plans.map(({ plan }) => plan.cluster),
    ...runs.map(({ run }) => run.order.cluster),
  ]);
  await store.write(async (transaction) => {
    for (const { standing, ...event } of waiting)
      await insertHistory(transaction.sql, { ...event, status: standing && fromLegacyStatus(standing) });
    for (const id of ids) {
      if (transaction.get(id) !== undefined) continue;
      const file = files.get(id);
      const record = {
        ...createRecord(file ?? describeMissingFile(id), site, transaction.now),
        isRemoved: file === undefined,
        notified: toNotified(file && Object.hasOwn(notified, id) ? notified[id] : undefined, file),
      };
      await importCluster(transaction, record, {
        plans: plans.filter(({ plan }) => plan.cluster === id),
        runs: runs.filter(({ run }) => run.order.cluster === id).slice(0, maxRuns),
      });
    }
  });
  withWriteErrors(directory, () => writeFileSync(join(directory, marker), ""));
}

async function importCluster(
  { sql, put, now }: FleetTransaction,
  record: ClusterRecord,
  { plans, runs }: { plans: readonly ImportedPlan[]; runs: readonly ImportedRun[] },
): Promise<void> {
  const { status, severity } = record.notified;
  if (severity !== null)
    await saveImportedAlert(
      sql,
      { cluster: record.file.id, site: record.site },
      { status, severity, startsAt: now },
    );
  for (const { plan, document } of plans) {
    await savePlan(sql, plan);
    if (document !== null) await savePlanDocument(sql, getPlanId(plan), document);
  }
  for (const { run, lines } of runs) await appendRunLines(sql, run.order.key, { lines, from: 0 });
  const current =
    plans.findLast(({ plan }) => plan.state === "running" || findOpenPlan({ plan }) !== null) ?? plans.at(-1);
  const latest = current?.plan ?? null;
  await put({
    ...record,
    plan: latest,
    rejection: findPlanRejection(latest),
    runs: runs.map(({ run }) => run),
  });
}

/** Returns the plans, oldest first. */
function readPlans(directory: string, files: ReadonlyMap<string, ClusterFile>): readonly ImportedPlan[] {
  const names = readdirSync(directory).filter((name) => name.endsWith(decisionSuffix));
  const plans = names.flatMap((name): readonly ImportedPlan[] => {
    const stored = readState(join(directory, name)) as PlanV1 | null;
    if (stored === null) return [];
    const { facts: summary, answer, cluster, path, state, run } = stored;
    const decision = answer && {
      ...answer,
      // The name alone does not tell, because the service account is usually called `perennial` too.
      isAutomatic: answer.by === daemonUser && answer.ticket === "" && answer.startAt !== null,
      untilAt: answer.startAt === null ? rejectionEnd({ summary }, answer.at) : answer.untilAt,
    };
    const target = files.get(cluster)?.target ?? null;
    const documentPath = join(directory, `${name.slice(0, -decisionSuffix.length)}.json`);
    const document = existsSync(documentPath) ? readFileSync(documentPath, "utf8") : null;
    return [{ plan: { summary, cluster, path, target, state, decision, hold: null, run }, document }];
  });
  return plans.toSorted((a, b) => a.plan.summary.madeAt - b.plan.summary.madeAt);
}

/** Returns the runs, newest first. The latest run of a cluster stays running if release 0.1 did not record its end. */
function readRuns(directory: string, plans: readonly ImportedPlan[]): readonly ImportedRun[] {
  const seen = new Set<string>();
  return (existsSync(directory) ? readdirSync(directory) : [])
    .toSorted()
    .toReversed()
    .flatMap((key): readonly ImportedRun[] => {
      const order = readState(join(directory, key, "order.json")) as RunOrder | null;
      if (order === null) return [];
      const summary = plans.find(({ plan }) => bareDigest(plan.summary.digest) === order.plan)?.plan.summary;
      const isAutomatic = order.by === daemonUser && order.ticket === "";
      const run = {
        ...createRun(order, summary ? toRunScope(summary) : null, isAutomatic),
        heartbeatAt: order.startedAt,
      };
      const isLatest = !seen.has(order.cluster);
      seen.add(order.cluster);
      if (isLatest && !existsSync(join(directory, key, "settled"))) return [{ run, lines: [] }];
      const lines = readFinishedOutput(join(directory, key, "events.jsonl"), order.path);
      const ended = { state: deriveRunState(order, lines), endedAt: lines.at(-1)?.at ?? order.startedAt };
      return [
        { run: { ...run, ...ended, isAcknowledged: true, progress: summarizeOutput(lines, 0) }, lines },
      ];
    });
}

/** Converts an entry of `notified.json`, such as `due 1 open`. */
function toNotified(text: string | undefined, file: ClusterFile | undefined): NotifiedStatus {
  const legacy = fromLegacyStatus((text?.split(" ")[0] ?? "well") as LegacyStatus);
  // Release 0.1 reported an invalid file as unreachable.
  const status = legacy === "unreachable" && file?.error ? "invalid" : legacy;
  return { status, severity: status === "healthy" ? null : status === "down" ? "critical" : "warning" };
}

function describeMissingFile(id: string): ClusterFile {
  return {
    id,
    path: "",
    targetArgs: [],
    labels: {},
    policy: defaultRenewalPolicy,
    target: null,
    isLive: false,
    error: null,
  };
}
