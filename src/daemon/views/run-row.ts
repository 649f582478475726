// Renders a run as a row of the list of runs.
import type { Language } from "../../report/language.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import type { ClusterRecord, RunRecord } from "../model/records.ts";
import { findSuccessor } from "../policy/runs.ts";
import type { RunRow } from "./documents.ts";
import { toPendingFollowUp } from "./pending-changes.ts";

export function toRunRow(record: ClusterRecord, run: RunRecord, lang: Language): RunRow {
  const { order, state, inferredState, progress, endedAt, stoppedBy } = run;
  const pending = record.followUp?.run === order.key && toPendingFollowUp(record, lang);
  return {
    id: order.key,
    journalId: progress.journalId,
    cluster: order.cluster,
    state: inferredState === null ? state : "ended",
    ...(state === "succeeded" && progress.isIncomplete && { isIncomplete: true }),
    ...(progress.isPaused && { isPaused: true }),
    title: runTitle(run, lang),
    by: order.by,
    ...(order.approvers && { approvers: order.approvers }),
    ...(stoppedBy !== undefined && (state === "stopped" || state === "cancelled") && { stoppedBy }),
    ...(pending && { pending }),
    startedAt: order.startedAt,
    endedAt,
    after: findSuccessor(record, run)?.order.key ?? null,
  };
}

function runTitle({ order, scope }: RunRecord, lang: Language): string {
  const messages = serveMessages(lang).run;
  if (order.what === "rollback") return messages.undo(order.run ?? "");
  if (order.what === "resume") return messages.resume;
  if (order.request) return serveMessages(lang).operation.title(order.request);
  if (scope?.isApiOnly) return messages.update;
  const { certificates = 0, authorities = [], restarts = [] } = scope ?? {};
  return certificates + authorities.length === 0
    ? messages.restart(restarts)
    : messages.renew(certificates, authorities);
}
