// Renders the text output of `check`: the certificate tables, the findings by severity, and a summary line.
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { Severity } from "../../../core/model/checks/finding.ts";
import { displayWidth } from "../../../core/model/display-width.ts";
import { safeData, safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { formatResidual } from "../../time.ts";
import { actionList } from "../action-text.ts";
import { painter, severityStyles } from "../color.ts";
import { wrapText } from "../wrap.ts";
import { authorityTable, certificateTable, otherTable, type CheckTextOptions } from "./check-tables.ts";
import { type FindingContext, type FindingGroup, renderFindingGroups } from "./finding-text.ts";
import { coverageLines } from "./in-cluster-summary.ts";
import { inClusterTables } from "./in-cluster-tables.ts";
import { kubeconfigTable } from "./kubeconfig-table.ts";
import { nextStepLines } from "./next-step-text.ts";
import { gapLines, searchScopeLines } from "./unchecked-text.ts";

/** Renders the complete output of `check`, with a trailing newline. */
export function renderCheck(result: CheckResult, options: CheckTextOptions): string {
  const messages = messagesFor(options.lang);
  const { wide, width } = options;
  const context = {
    result,
    messages,
    wide,
    paint: painter(options.color),
    ...(width === undefined ? {} : { width }),
  };
  const parts = [
    certificateTable(context),
    result.authorities.length > 0 ? authorityTable(context) : "",
    otherTable(context),
    kubeconfigTable(context),
    ...inClusterParts(result, options),
    renderFindings(result, options),
    `${renderCoverage(result, options)}${wrapText(summaryLine(result, options), options.width ?? Number.POSITIVE_INFINITY)}\n${renderNextStep(result, options)}`,
  ];
  return parts.filter((part) => part !== "").join("\n");
}

/** Returns the tables for the inside of the cluster, if it was checked. */
export function inClusterParts({ inCluster, at }: CheckResult, options: CheckTextOptions): readonly string[] {
  return inCluster === undefined ? [] : inClusterTables(inCluster, { ...options, at });
}

/** Renders what the check covered, and what could not be checked. Each line ends with a newline. */
export function renderCoverage(result: CheckResult, options: CheckTextOptions): string {
  const { lang, width = Number.POSITIVE_INFINITY } = options;
  return [...searchScopeLines(result, options), ...coverageLines(result, lang), ...gapLines(result, lang)]
    .map((line) => `${wrapText(line, width)}\n`)
    .join("");
}

/** Renders the findings, most severe first, grouped by code. */
export function renderFindings(result: CheckResult, options: CheckTextOptions): string {
  const groups = renderFindingGroups(result.findings, contextOf(result, options), options.lang);
  return groups.map((group) => `${groupLines(group, options).join("\n")}\n`).join("");
}

/** Returns the summary line: the number of findings by severity, the nodes, and the time of the check. */
export function summaryLine(
  result: CheckResult,
  options: Pick<CheckTextOptions, "lang"> & { readonly hasWritten?: boolean },
): string {
  const { lang } = options;
  const { check } = messagesFor(lang);
  const node = check.nodes(result.nodes.map(safeText));
  if (result.findings.length === 0) return healthySummaryLine(result, lang);
  const count = (severity: Severity): number =>
    result.findings.filter((finding) => finding.severity === severity).length;
  const counts = { critical: count("critical"), warning: count("warning"), info: count("info") };
  return check.summary(counts, node, result.at, options.hasWritten === true);
}

/** Renders the recommended next step of a check. Each line ends with a newline. */
export function renderNextStep(
  result: CheckResult,
  options: Pick<CheckTextOptions, "lang" | "targetArgs" | "width">,
): string {
  const { next, outage, worst } = result;
  // The overview advises the operator of a healthy worker to check the control plane. `check` omits that advice.
  if (next === undefined || (outage === undefined && (worst === null || worst === "info"))) return "";
  return [
    ...(outage === undefined ? [] : [messagesFor(options.lang).outage(safeData(outage))]),
    ...nextStepLines(next, contextOf(result, options), options.lang, options.width),
  ]
    .map((line) => `${line}\n`)
    .join("");
}

function healthySummaryLine(result: CheckResult, lang: Language): string {
  const { check } = messagesFor(lang);
  const node = check.nodes(result.nodes.map(safeText));
  const [first] = result.certificates
    .flatMap((row) => (row.notAfter === null ? [] : [{ name: row.name, notAfter: row.notAfter }]))
    .sort((a, b) => a.notAfter - b.notAfter);
  const line = check.allWell(result.certificates.length, result.authorities.length, node, result.at);
  if (first === undefined) return line;
  return (
    line + check.firstEnd(safeText(first.name), first.notAfter, formatResidual(first.notAfter - result.at))
  );
}

function contextOf(
  result: CheckResult,
  { targetArgs }: Pick<CheckTextOptions, "targetArgs">,
): FindingContext {
  return { ...result, ...(targetArgs === undefined ? {} : { targetArgs }) };
}

function groupLines(group: FindingGroup, options: CheckTextOptions): readonly string[] {
  const word = messagesFor(options.lang).check.severities[group.severity];
  const availableWidth = (options.width ?? Number.POSITIVE_INFINITY) - displayWidth(word);
  const line =
    painter(options.color)(severityStyles[group.severity], word) +
    wrapText(` ${group.sentence}`, availableWidth, "    ");
  return [line, ...actionList(group.actions, options, "    ")];
}
