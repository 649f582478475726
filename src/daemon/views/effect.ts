// Renders the two short texts of a row in the overview: the effect on the cluster, and a note.
import { distinct } from "../../core/model/distinct.ts";
import { dayMs } from "../../core/model/duration.ts";
import type { ClusterStatusDetail } from "../../report/catalog/serve/cluster-status.ts";
import type { Language } from "../../report/language.ts";
import {
  serveMessages,
  statusDetailText,
  statusHeadline,
} from "../../report/text/checks/cluster-status-text.ts";
import type { ScanResult } from "../model/scan-result.ts";
import { earliest } from "../policy/findings.ts";
import { countInClusterProblems, findFailingRequests, findWorstInCluster } from "../policy/in-cluster.ts";
import { hasVerifiedOutage, mayBeNeeded } from "../policy/outage.ts";
import type { Reconciled } from "../policy/reconcile.ts";
import type { ClusterRow } from "./documents.ts";

/** The details that state what a user or the daemon has done. The others are only on the cluster's page. */
const notedDetails: ReadonlySet<ClusterStatusDetail["code"]> = new Set([
  "held",
  "rejected",
  "starts",
  "window-too-late",
  "cancelled",
  "once-more",
  "run-failed",
  "paused",
  "rotation-open",
  "warnings",
]);

/** Checks whether a current scan found a critical problem inside a cluster whose control plane works. */
export function hasCriticalInCluster({ record, assessment: { status, scan } }: Reconciled): boolean {
  const isCurrent = (status === "due" || status === "unreachable") && record.scanning.failure === null;
  return isCurrent && countInClusterProblems(scan, ["critical"]) > 0;
}

export function summarizeStatus(
  source: Reconciled,
  now: number,
  lang: Language,
): Pick<ClusterRow, "effect" | "note"> {
  const { reason, detail } = source.assessment;
  const messages = serveMessages(lang);
  const headline = statusHeadline(reason, now, lang);
  const effect = describeEffect(source, now, lang) ?? headline;
  const state = detail !== null && notedDetails.has(detail.code) ? statusDetailText(detail, now, lang) : "";
  const cause = reason.code === "partly-checked" ? "" : headline;
  const [, ...notes] = distinct([
    effect,
    state || cause,
    detail?.code === "no-plan" ? messages.effects.noPlan : "",
  ]);
  return { effect, note: messages.joinSentences(notes) };
}

/** Returns null if the headline already states the effect. */
function describeEffect(source: Reconciled, now: number, lang: Language): string | null {
  const { effects } = serveMessages(lang);
  const { status, reason, scan } = source.assessment;
  if (status === "healthy" || status === "running") return null;
  if (scan !== null && (hasCriticalInCluster(source) || reason.code === "in-cluster"))
    return describeInClusterEffect(scan, lang);
  if (reason.code === "partly-checked") return effects.partlyChecked;
  if (reason.code === "node-silent") return effects.nodesUnknown(reason.nodes.length);
  if (scan === null || (status !== "due" && status !== "down")) return effects.unknown;
  if (status === "down")
    return hasVerifiedOutage(scan, source.record.file.isLive) ? effects.down : effects.failing;
  if (reason.code === "ends" || reason.code === "authority-ends") {
    const isNeeded = scan.certificates.some(
      (one) =>
        one.notAfter !== null &&
        Math.abs(one.notAfter - reason.at) < dayMs &&
        (one.kind === "authority" || mayBeNeeded(one, scan)),
    );
    return effects[isNeeded ? "failsWithoutRenewal" : "clientsFailWithoutRenewal"](reason.at, now);
  }
  if (reason.code === "not-restarted") {
    const at = earliest(
      scan.served.map(({ isStored, notAfter }) => (isStored === false && notAfter > now ? notAfter : null)),
    );
    return at === null ? effects.mayFail : effects.failsWithoutRestart(at, now);
  }
  if (reason.code === "run-open") return effects.blocked;
  return reason.code === "process-down" ? effects.nodesAffected : effects.mayFail;
}

function describeInClusterEffect(scan: ScanResult, lang: Language): string {
  const { effects } = serveMessages(lang);
  const [failing, worst] = [findFailingRequests(scan), findWorstInCluster(scan)];
  if (failing !== null) return effects.requests(failing);
  if (worst?.code === "kubelet-csr-pending") return effects.kubeletCalls;
  const isSkipped = scan.inCluster?.callers.some(
    ({ status, effect }) => status === "failing" && effect === "policy-skipped",
  );
  if (isSkipped || worst?.code === "webhook-suspended") return effects.webhookSkipped;
  return worst !== null && "effects" in worst.params ? effects.backendAtRisk : effects.workloadsMayFail;
}
