// Renders the page of a run from its record and its output.
import { clusterStateDirectory } from "../../core/model/run/state-paths.ts";
import { adviseStages } from "../../report/catalog/stages/advice.ts";
import type { Language } from "../../report/language.ts";
import { messagesFor } from "../../report/messages.ts";
import { actionLines, localizeActions } from "../../report/text/action-text.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { unhandledItemLines } from "../../report/text/plans/stage-text.ts";
import { createProgress } from "../../report/text/runs/events-text.ts";
import { phaseName } from "../../report/text/runs/phase-name.ts";
import { inLocalTime } from "../../report/time.ts";
import { toolCommand } from "../../report/tool-command.ts";
import { planId } from "../model/plan-id.ts";
import type { PlanSummary } from "../model/plan-summary.ts";
import type { ClusterRecord, RunRecord } from "../model/records.ts";
import { listStageOutcomes, findDependants, findTraits } from "../model/run.ts";
import { countRequiredApprovals } from "../policy/authorization.ts";
import { findRollbackRisk, type RollbackRisk } from "../policy/follow-ups.ts";
import { hasFinalState } from "../policy/journals.ts";
import { canRollBack, findJournalToUndo } from "../policy/runs.ts";
import type { RunView } from "./documents.ts";
import { withoutBypasses } from "./guarded-commands.ts";
import { toRunRow } from "./run-row.ts";
import {
  buildTable,
  deriveQuorum,
  includeEarlierLines,
  listColumns,
  listEvents,
  listVerifications,
  type RunOutput,
} from "./run-table.ts";

export interface RunDetails {
  readonly record: ClusterRecord;
  readonly now: number;
  readonly run: RunRecord;
  /** Null for a rollback, and for a resumed run that was started from the command line. */
  readonly plan: PlanSummary | null;
  readonly output: RunOutput;
}

export function toRunView(details: RunDetails, lang: Language): RunView {
  const { record, run } = details;
  const { order, process } = run;
  const dependants = findDependants(details.output.lines);
  const trustsOldKeys = findTraits(order)?.rollback === "trusts-old-keys";
  const risk = findRollbackRisk(record, run, details.now);
  const row = toRunRow(record, run, lang);
  const tool = toolCommand(["-f", order.path]);
  const isRunning = row.state === "running";
  return {
    ...row,
    plan: order.plan === null ? null : planId({ cluster: order.cluster, digest: order.plan }),
    ...describeProgress(details, lang),
    log: renderLog(details, lang).map((entry) => ({ ...entry, label: phaseName(entry.phase) })),
    ...(row.after === null && row.state !== "cancelled"
      ? withoutBypasses(record, describeNextSteps(details, lang))
      : { next: [], actions: [] }),
    canStop: isRunning,
    stop: isRunning && process !== null && !run.isStopRequested ? `kill -INT ${process.pid}` : null,
    host: process?.host ?? null,
    resume: row.state === "stopped" && row.after === null ? tool("resume") : null,
    undo: canRollBack(record, run)
      ? tool(`rollback ${findJournalToUndo(run) ?? ""}${trustsOldKeys ? " --trust-old-keys" : ""}`)
      : null,
    ...(risk && { undoRisk: describeRollbackRisk(risk, lang) }),
    requiredApprovals: countRequiredApprovals(record.file),
    ...(dependants && { dependants: dependants.map(({ name, text }) => ({ name, text: text[lang] })) }),
  };
}

function describeRollbackRisk(risk: RollbackRisk, lang: Language): string {
  const { operation, run } = serveMessages(lang);
  if (risk.code === "restores-expired") return run.restoresExpired(risk.names, risk.isOutage);
  return risk.code === "reverts-repair" ? run.revertsRepair : operation.rollback[risk.code];
}

function wasRefused({ run: { progress }, output }: RunDetails): boolean {
  return (
    progress.errorCodes.length > 0 && progress.journalId === null && listEvents(output.lines).length === 0
  );
}

function describeProgress(
  details: RunDetails,
  lang: Language,
): Pick<RunView, "phases" | "nodes" | "quorum" | "proofs"> {
  const { run, plan, output } = details;
  // No steps are pending in a run that never started, or that ended outside the daemon.
  if (
    plan === null ||
    wasRefused(details) ||
    run.state === "cancelled" ||
    run.inferredState !== null ||
    (run.isLost && hasFinalState(run))
  )
    return { phases: [], nodes: [], quorum: null, proofs: [] };
  const lines = includeEarlierLines(plan, output);
  const isRunning = run.state === "running";
  // After a failure, the state of the members is unknown.
  const knowsQuorum = plan.members > 0 && (isRunning || run.state === "succeeded");
  return {
    phases: listColumns(plan).map((column) => serveMessages(lang).run.columns[column]),
    nodes: buildTable({ plan, output, startedAt: run.order.startedAt, isRunning }, lang),
    quorum: knowsQuorum ? deriveQuorum(plan, lines) : null,
    proofs: listVerifications(plan, lines),
  };
}

/** Returns the errors of a run and the changes to API objects that it did not make, each with its advice. */
function describeNextSteps(details: RunDetails, lang: Language): Pick<RunView, "next" | "actions"> {
  const { run, output } = details;
  const messages = serveMessages(lang).run;
  const targetArgs = ["-f", run.order.path];
  const tool = toolCommand(targetArgs);
  if (run.inferredState !== null) {
    const command = tool(`runs show ${run.progress.journalId ?? "last"}`);
    return {
      next: [`${messages.elsewhere}${messagesFor(lang).check.colon}${command}`],
      actions: [{ text: messages.elsewhere, command }],
    };
  }
  const errors = output.lines.flatMap((line) => ("error" in line ? [line.error] : []));
  const outcomes = listStageOutcomes(output.lines);
  const remaining = unhandledItemLines(outcomes, { lang, targetArgs, at: run.order.startedAt });
  const advice = adviseStages(outcomes, tool);
  const notes = wasRefused(details) ? [messages.notBegun] : [];
  const toActions = (texts: readonly string[]) => texts.map((text) => ({ text }));
  return {
    next: [
      ...errors.flatMap(({ message, next }) => [message[lang], ...next[lang]]),
      ...remaining,
      ...actionLines(advice, lang),
      ...notes,
    ],
    actions: [
      ...errors.flatMap(({ message, next, actions }) => [
        { text: message[lang] },
        ...(actions === undefined ? toActions(next[lang]) : localizeActions(actions, lang)),
      ]),
      ...toActions([...notes, ...remaining]),
      ...localizeActions(advice, lang),
    ],
  };
}

type LogEntry = Omit<RunView["log"][number], "label">;

function renderLog({ run, plan, output: { lines } }: RunDetails, lang: Language): readonly LogEntry[] {
  const progress = createProgress({
    lang,
    // The run chooses the directory, and `runs show` prints it.
    stateDirectory: "…",
    nodeDirectory: clusterStateDirectory(plan?.cluster ?? run.order.cluster),
  });
  const messages = serveMessages(lang).run;
  const hasOutcome =
    run.state === "cancelled" || run.progress.hasResult || run.progress.errorCodes.length > 0;
  const entries = lines.flatMap((line) => {
    const { at } = line;
    // The signal that cancelled a run is no failure.
    if (
      run.state === "cancelled" &&
      ("error" in line || ("event" in line && line.event.type === "step-failed"))
    )
      return [];
    if ("error" in line) return [{ at, phase: "failed", text: line.error.message[lang] }];
    if ("gone" in line) return hasOutcome ? [] : [{ at, phase: "failed", text: messages.cutOff }];
    if ("note" in line) return [{ at, phase: "", text: line.note[lang] }];
    if ("result" in line || "stages" in line) return [];
    return inLocalTime(() => progress.linesFor(line.event)).map(({ phase, text }) => ({ at, phase, text }));
  });
  if (!run.isLost) return entries;
  return [
    ...entries,
    {
      at: run.endedAt ?? 0,
      phase: hasFinalState(run) ? "" : "failed",
      text: messages.lost(run.process?.host ?? ""),
    },
  ];
}
