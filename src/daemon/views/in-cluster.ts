// Renders the problems, webhooks and aggregated APIs inside a cluster.
import {
  formatBackend,
  formatRepairTarget,
  repairTargetFor,
  callerStatuses,
} from "../../core/model/cluster/in-cluster.ts";
import { distinct } from "../../core/model/distinct.ts";
import { groupBy } from "../../core/model/group-by.ts";
import type { Action } from "../../report/catalog/action.ts";
import type { Language } from "../../report/language.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { renderFindingGroups } from "../../report/text/checks/finding-text.ts";
import { inLocalTime } from "../../report/time.ts";
import { getPlanId } from "../model/plan-id.ts";
import { isOpenPlan } from "../model/records.ts";
import { type InClusterScan, toFindingContext } from "../model/scan-result.ts";
import { earliest } from "../policy/findings.ts";
import { findWorstInCluster, suggestOperation } from "../policy/in-cluster.ts";
import type { Reconciled } from "../policy/reconcile.ts";
import type { InClusterView, ClusterRow } from "./documents.ts";
import { hasCriticalInCluster } from "./effect.ts";

/** These commands show a plan first. Other advice, such as deleting a Secret, is shown only with its explanation. */
const repairCodes: ReadonlySet<Action["code"]> = new Set([
  "backend-repair",
  "backend-repair-suspending",
  "csrs-approve",
]);

/**
 * Describes the problem with the greatest effect; the text is empty if there is none. The command is null if a problem of the
 * control plane comes first, or if Perennial cannot repair this one.
 */
export function describeWorstInCluster(
  { record: { scan, file }, assessment: { reason, severity } }: Reconciled,
  lang: Language,
): { readonly text: string; readonly command: string | null } {
  const finding = scan === null || severity === null ? null : findWorstInCluster(scan);
  if (scan === null || finding === null) return { text: "", command: null };
  const [shown] = inLocalTime(() =>
    renderFindingGroups([finding], toFindingContext(scan, file.targetArgs), lang),
  );
  const { asSentence, alsoInCluster } = serveMessages(lang);
  const text = asSentence(shown?.sentence ?? "");
  if (reason.code !== "in-cluster") return { text: alsoInCluster(text), command: null };
  return { text, command: shown?.actions.find(({ code }) => repairCodes.has(code))?.command ?? null };
}

/** Returns the repair or CSR approval that helps more than the row's `action`, with its open plan. */
export function toSuggestedOperation(source: Reconciled): ClusterRow["operation"] {
  const {
    record,
    assessment: { scan, reason, action },
  } = source;
  // An interrupted run blocks every other one.
  const isFirst = reason.code === "in-cluster" || (hasCriticalInCluster(source) && action?.kind !== "resume");
  const request = scan !== null && isFirst ? suggestOperation(scan) : null;
  if (request === null) return undefined;
  const plan = record.operationPlans.filter(isOpenPlan).find(({ summary }) => {
    const planned = summary.operation?.request;
    return (
      planned?.operation === request.operation && request.names.every((name) => planned.names.includes(name))
    );
  });
  return { request, plan: plan === undefined ? null : getPlanId(plan) };
}

export function toInClusterView({ callers, findings, findingCounts, omitted }: InClusterScan): InClusterView {
  const backends = groupBy(callers, ({ backend }) => formatBackend(backend));
  return {
    backends: [...backends].map(([address, rows]) => ({
      address,
      callers: distinct(rows.map(({ caller }) => formatRepairTarget(repairTargetFor(caller)))),
      status: callerStatuses.find((one) => rows.some(({ status }) => status === one)) ?? "healthy",
      notAfter: earliest(rows.map(({ notAfter }) => notAfter)),
    })),
    omittedCallers: omitted.callers,
    omittedFindings: findingCounts.reduce((sum, { count }) => sum + count, 0) - findings.length,
  };
}
