// Renders what the last scan of a cluster could not check, and why.
import type { Language } from "../../report/language.ts";
import { serveMessages } from "../../report/text/checks/cluster-status-text.ts";
import { renderFindingGroups } from "../../report/text/checks/finding-text.ts";
import { toFindingContext } from "../model/scan-result.ts";
import { listScanGaps } from "../policy/findings.ts";
import type { Reconciled } from "../policy/reconcile.ts";

/** The cluster's page lists all findings. */
const maxCauses = 2;

/** Returns one sentence for each cause. Optional gaps qualify a healthy status, and would only distract from any other. */
export function describeGaps(
  { record: { scan, file, scanning }, assessment: { status } }: Reconciled,
  lang: Language,
): readonly string[] {
  if (scan === null || scanning.failure !== null || status === "running") return [];
  const findings = listScanGaps(scan)
    .filter(({ isRequired }) => isRequired || status === "healthy")
    .map(({ finding }) => finding);
  return renderFindingGroups(findings, toFindingContext(scan, file.targetArgs), lang)
    .slice(0, maxCauses)
    .map(({ sentence }) => serveMessages(lang).asSentence(sentence));
}
