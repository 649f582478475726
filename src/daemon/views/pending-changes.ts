// Renders the changes of a cluster that a user has approved, and that need another approval.
import type { Language } from "../../report/language.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { type ClusterRecord, listPlans } from "../model/records.ts";
import { countRequiredApprovals } from "../policy/authorization.ts";
import type { PendingChange } from "./documents.ts";
import { toApprovalsView, toPlanRow } from "./plan.ts";

export function listPendingChanges(
  record: ClusterRecord,
  now: number,
  lang: Language,
): readonly PendingChange[] {
  const { file } = record;
  const plans = listPlans(record)
    .filter(({ state, decision }) => state === "waiting" || (state === "approved" && decision?.isAutomatic))
    .flatMap((plan): readonly PendingChange[] => {
      if (!plan.approvals?.length) return [];
      const { id, title, approvals } = toPlanRow(plan, { now, scan: null, file }, lang);
      return approvals?.count ? [{ kind: "plan", id, title, approvals }] : [];
    });
  const followUp = toPendingFollowUp(record, lang);
  return followUp === null ? plans : [followUp, ...plans];
}

export function toPendingFollowUp({ followUp, file }: ClusterRecord, lang: Language): PendingChange | null {
  if (!followUp) return null;
  const { what: kind, run: id, approvals } = followUp;
  const view = toApprovalsView(approvals, countRequiredApprovals(file));
  // An approval that a crashed run had for its window counts together with one to resume it now.
  return {
    kind,
    id,
    title: serveMessages(lang).run.followUps[kind],
    approvals: { ...view, count: approvals.length },
  };
}
