// Renders the output of `check` and the overview for a cluster that was checked with only a kubeconfig.
import { isCoverageGap } from "../../../core/checks/coverage-gaps.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { Severity } from "../../../core/model/checks/finding.ts";
import { cliMessages } from "../../cli-messages.ts";
import { safeText } from "../../escape.ts";
import { messagesFor } from "../../messages.ts";
import { painter, severityStyles } from "../color.ts";
import { wrapText } from "../wrap.ts";
import type { CheckTextOptions } from "./check-tables.ts";
import { inClusterParts, renderCoverage, renderFindings, renderNextStep } from "./check-text.ts";
import { renderFindingGroups, toolForContext } from "./finding-text.ts";
import { coverageLines } from "./in-cluster-summary.ts";

const maxOverviewFindings = 8;

/** Renders the complete output of `check` and `verify`, with a trailing newline. */
export function renderKubeconfigCheck(result: CheckResult, options: CheckTextOptions): string {
  const { lang, wide, targetArgs = [] } = options;
  const words = messagesFor(lang).inClusterCheck;
  const { check } = messagesFor(lang);
  const { context = null, server = "" } = result.inCluster?.connection ?? {};
  const cluster = safeText(result.cluster);
  const summary =
    result.findings.length === 0
      ? words.noProblems(cluster, check.date(result.at))
      : check.summary(countFindings(result), cluster, result.at, false);
  const listAll = wide
    ? ""
    : `${words.listAll(toolForContext({ ...result, targetArgs })("check -o wide"))}\n`;
  return [
    `${words.cluster(context && safeText(context), safeText(server))}\n`,
    ...inClusterParts(result, options),
    renderFindings(result, options),
    renderCoverage(result, options) +
      wrapLines([summary], options) +
      (renderNextStep(result, options) || listAll),
  ]
    .filter((part) => part !== "")
    .join("\n");
}

/** Renders the overview: the findings with the greatest effect, what was not checked, and the next command. */
export function renderKubeconfigOverview(result: CheckResult, options: CheckTextOptions): string {
  const { lang, color, targetArgs = [], width = Number.POSITIVE_INFINITY } = options;
  const words = messagesFor(lang).inClusterCheck;
  const { bare, nothingChanged } = cliMessages(lang);
  const context = { ...result, targetArgs };
  const { critical, warning } = countFindings(result);
  const healthy = result.findings.some(isCoverageGap)
    ? messagesFor(lang).check.partlyChecked
    : painter(color)("green", words.healthy);
  const head =
    critical + warning === 0
      ? healthy
      : painter(color)(
          severityStyles[critical > 0 ? "critical" : "warning"],
          words.problems(critical, warning),
        );
  const relevant = result.findings.filter((finding) => finding.severity !== "info" || isCoverageGap(finding));
  const sentences = renderFindingGroups(relevant.slice(0, maxOverviewFindings), context, lang).map(
    ({ sentence }) => wrapText(`  ${sentence}`, width, "    "),
  );
  const omitted = relevant.length - maxOverviewFindings;
  return [
    bare.head([head], [safeText(result.cluster)]),
    ...sentences,
    ...(omitted > 0 ? [`  ... +${omitted}`] : []),
    "",
    wrapLines([...coverageLines(result, lang), nothingChanged], options) +
      bare.look(toolForContext(context)("check")),
    renderNextStep(result, options),
  ].join("\n");
}

function countFindings({ findings }: CheckResult): Readonly<Record<Severity, number>> {
  const count = (wanted: Severity): number => findings.filter(({ severity }) => severity === wanted).length;
  return { critical: count("critical"), warning: count("warning"), info: count("info") };
}

function wrapLines(lines: readonly string[], { width = Number.POSITIVE_INFINITY }: CheckTextOptions): string {
  return lines.map((line) => `${wrapText(line, width)}\n`).join("");
}
