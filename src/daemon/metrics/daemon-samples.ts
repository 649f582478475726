// The metrics of the daemon's own state: statuses, plans, runs, the backlog of scans, and the process.
import { toolVersion } from "../../app/version.ts";
import { inSeconds, type Samples } from "../../report/metrics/metric-text.ts";
import { shellQuote } from "../../report/shell.ts";
import { isParsed } from "../model/cluster-file.ts";
import { getPlanId } from "../model/plan-id.ts";
import { type ClusterRecord, findOpenPlan } from "../model/records.ts";
import { earliest, isExpiryWarning } from "../policy/findings.ts";
import type { Reconciled } from "../policy/reconcile.ts";
import { scanDueAt } from "../policy/scans.ts";
import { listBlockingRuns } from "../policy/waves.ts";
import { findLatestStart } from "../views/plan.ts";
import { toSourceLabels } from "./scan-samples.ts";

/** Returns the samples that change only with the record or its assessment. */
export function listClusterSamples({ record, assessment }: Reconciled): Samples {
  const {
    file,
    scanning,
    runs: [run],
  } = record;
  const { id: cluster, labels, path } = file;
  const { status, severity, scan, scheduledSlots } = assessment;
  // During an expiry warning, `PerennialClusterNeedsAttention` is suppressed. Another problem must therefore keep that warning.
  const hasOtherProblem = severity !== null && assessment.detail?.code !== "starts";
  const isScheduled =
    !hasOtherProblem &&
    scheduledSlots.size > 0 &&
    scan?.findings.filter(isExpiryWarning).every(({ slot }) => scheduledSlots.has(slot));
  const source = toSourceLabels(cluster);
  const isUp = scan !== null && scanning.failure === null && isParsed(file);
  // As in kube-state-metrics, characters that a label name cannot have become underscores.
  const labelPairs = Object.entries(labels).map(
    ([key, value]) => [`label_${key.replace(/\W/g, "_")}`, value] as const,
  );
  return [
    ["perennial_cluster_status", [[{ cluster, status, severity: severity ?? "none" }, 1]]],
    ["perennial_cluster_info", [[{ cluster, quoted_path: shellQuote(path) }, 1]]],
    ["perennial_cluster_labels", [[{ cluster, ...Object.fromEntries(labelPairs) }, 1]]],
    ["perennial_cluster_file_up", [[{ path }, file.error === null ? 1 : 0]]],
    ["perennial_cluster_file_conflict", record.hasFileConflict ? [[{ cluster }, 1]] : []],
    // Until the first scan has finished, it has neither succeeded nor failed.
    ["x509_source_up", status === "unknown" ? [] : [[source, isUp ? 1 : 0]]],
    ["x509_source_errors_total", [[{ ...source, reason: "read_failed" }, scanning.totalFailures]]],
    [
      "perennial_run",
      run
        ? [[{ cluster, run: run.order.key, state: run.inferredState === null ? run.state : "ended" }, 1]]
        : [],
    ],
    [
      "perennial_run_started_timestamp_seconds",
      run ? [[{ cluster, run: run.order.key }, inSeconds(run.order.startedAt)]] : [],
    ],
    ["perennial_renewal_scheduled", isScheduled ? [[{ cluster }, 1]] : []],
    ["perennial_automatic_renewals_paused", listBlockingRuns(record).length > 0 ? [[{ cluster }, 1]] : []],
  ];
}

/** Returns the latest start of a plan that is awaiting approval, which depends on the current time. */
export function listPlanSamples({ record, assessment: { scan } }: Reconciled, now: number): Samples {
  const plan = findOpenPlan(record);
  if (plan === null || plan.state === "approved") return [];
  // A plan whose certificates have expired had to start when it was created.
  const startAt = findLatestStart(plan, { now, scan }) ?? plan.summary.madeAt;
  const labels = { cluster: record.file.id, plan: getPlanId(plan) };
  return [["perennial_plan_latest_start_timestamp_seconds", [[labels, inSeconds(startAt)]]]];
}

export interface DaemonState {
  readonly records: readonly ClusterRecord[];
  readonly now: number;
  readonly isDatabaseUp: boolean;
}

export function listDaemonSamples({ records, now, isDatabaseUp }: DaemonState): Samples {
  const due = records.map(scanDueAt).filter((at) => at !== null && at <= now);
  const { user, system } = process.cpuUsage();
  return [
    ["perennial_database_up", [[{}, isDatabaseUp ? 1 : 0]]],
    ["perennial_scan_backlog", [[{}, due.length]]],
    ["perennial_scan_delay_seconds", [[{}, inSeconds(now - (earliest(due) ?? now))]]],
    ["perennial_build_info", [[{ version: toolVersion, node_version: process.version }, 1]]],
    ["process_cpu_seconds_total", [[{}, (user + system) / 1e6]]],
    ["process_resident_memory_bytes", [[{}, process.memoryUsage.rss()]]],
    ["process_start_time_seconds", [[{}, inSeconds(Date.now() - process.uptime() * 1_000)]]],
  ];
}
