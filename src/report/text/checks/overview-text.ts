// Renders the one-screen overview that `perennial` prints without a command.
import { isCoverageGap } from "../../../core/checks/coverage-gaps.ts";
import { sortImpacts } from "../../../core/checks/diagnose/impact.ts";
import { breaksClients } from "../../../core/checks/kubeconfigs/verdicts.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { Diagnosis } from "../../../core/model/checks/diagnosis.ts";
import { cliMessages } from "../../cli-messages.ts";
import { type DiagnoseMessages, diagnoseMessages } from "../../diagnose-messages.ts";
import { safeData, safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { painter, severityStyles } from "../color.ts";
import { wrapText } from "../wrap.ts";
import { evidenceText } from "./diagnose-text.ts";
import { renderFindingGroups, toolForContext } from "./finding-text.ts";
import { coverageLines } from "./in-cluster-summary.ts";
import { nextStepLines } from "./next-step-text.ts";
import { formatProblemCounts } from "./overview-counts.ts";
import { describeRecovery, type RecoveryInput } from "./overview-recovery.ts";
import { notVerifiedLine, otherNodesLine, searchScopeLines } from "./unchecked-text.ts";

const maxLines = 8;
const maxHarms = 6;

export interface OverviewOptions {
  readonly lang: Language;
  readonly hasColor: boolean;
  /** The terminal width in columns, or null if the output is not a terminal. */
  readonly width: number | null;
  /** The command-line arguments that selected the nodes. Suggested commands repeat them. */
  readonly targetArgs?: readonly string[];
  /** See {@link RecoveryInput}. */
  readonly isWorker?: boolean;
  /** True if one control-plane node was read, and the cluster may have other nodes. */
  readonly hasPeers?: boolean;
  /** See {@link RecoveryInput}. */
  readonly controlPlaneSlots?: ReadonlySet<string>;
}

/** Renders the overview: the most severe findings, their impact, the recovery and the next command. */
export function renderOverview(
  result: CheckResult,
  diagnoses: readonly Diagnosis[],
  options: OverviewOptions,
): string {
  const messages = cliMessages(options.lang);
  const paint = painter(options.hasColor);
  const { at } = result;
  const context = {
    ...result,
    ...(options.targetArgs === undefined ? {} : { targetArgs: options.targetArgs }),
  };
  const tool = toolForContext(context);
  const meaning = diagnoseMessages(options.lang);
  const clock = safeData(diagnoses).filter(({ cause }) => cause === "clock-wrong");
  const { outage } = result;
  const heads = [
    ...(outage === undefined
      ? []
      : [paint(severityStyles.critical, messagesFor(options.lang).outage(safeData(outage)))]),
    ...formatProblemCounts(result.findings, options),
    ...clock.map(({ subject }) => paint(severityStyles.critical, meaning.causes["clock-wrong"](subject))),
  ];
  // A healthy result also lists what was not checked.
  const urgent = result.findings.filter(
    (finding) => finding.severity !== "info" || (heads.length === 0 && isCoverageGap(finding)),
  );
  const width = options.width ?? Number.POSITIVE_INFINITY;
  const lines = renderFindingGroups(urgent, context, options.lang).map(({ sentence }) =>
    wrapText(`  ${sentence}`, width, "    "),
  );
  const shown =
    lines.length > maxLines ? [...lines.slice(0, maxLines), `  ... +${lines.length - maxLines}`] : lines;
  const situation = {
    findings: result.findings,
    diagnoses,
    next: result.next ?? ({ code: "none" } as const),
    isWorker: options.isWorker ?? false,
    isCluster: tool.isCluster || result.runsWorkloads === true,
    controlPlaneSlots: options.controlPlaneSlots ?? new Set<string>(),
  };
  const notVerified =
    result.inCluster === undefined
      ? notVerifiedLine(tool, options.lang)
      : messagesFor(options.lang).inClusterCheck.processesNotChecked(tool("verify"));
  const healthy = result.findings.some(isCoverageGap)
    ? messagesFor(options.lang).check.partlyChecked
    : paint("green", messages.bare.well);
  const isClockOnlySuspect = clock.every(({ step }) => step.code === "compare-clock");
  return [
    messages.bare.head(heads.length === 0 ? [healthy] : heads, result.nodes.map(safeText)),
    // If the clock is only suspect, a finding already shows this evidence.
    ...clock.flatMap(({ evidence }) =>
      (isClockOnlySuspect ? [] : evidence).map((one) =>
        wrapText(`  ${evidenceText(one, meaning, at)}`, width, "    "),
      ),
    ),
    ...shown,
    ...impactLines(situation, meaning, result).map((line) => wrapText(line, width, "  ")),
    "",
    ...(situation.isWorker ? [wrapText(messages.bare.worker, width, "  ")] : []),
    ...nextStepLines(situation.next, context, options.lang, width),
    ...(options.hasPeers === true && situation.next.code === "none"
      ? [otherNodesLine(tool, "", options.lang)]
      : []),
    ...coverageLines(result, options.lang).map((line) => wrapText(line, width, "  ")),
    ...searchScopeLines(result, options).map((line) => wrapText(line, width, "  ")),
    ...(heads.length === 0 ? [notVerified] : []),
    messages.bare.look(tool("check")),
    messages.nothingChanged,
    "",
  ].join("\n");
}

/** Returns the lines about affected and unaffected functions and about the recovery. Empty if there are no diagnoses. */
function impactLines(
  situation: RecoveryInput,
  messages: DiagnoseMessages,
  { at, runsWorkloads: isInPods }: CheckResult,
): readonly string[] {
  const { diagnoses } = situation;
  const nonClockDiagnoses = diagnoses.filter(({ cause }) => cause !== "clock-wrong");
  if (diagnoses.length === 0) return [];
  const isOnlyExpiring =
    nonClockDiagnoses.every(({ cause }) => cause === "certificate-expiring") &&
    !situation.findings.some((one) => one.severity !== "info" && breaksClients(one, at));
  const impacts = sortImpacts(nonClockDiagnoses.flatMap((one) => one.harms)).filter(
    (impact) => impact !== "unknown" && (impact !== "soon" || isOnlyExpiring),
  );
  const unaffected = [...new Set(nonClockDiagnoses.flatMap((one) => one.spares))].filter(
    (one) => one !== "now" || isOnlyExpiring,
  );
  const more = impacts.length > maxHarms ? [messages.otherHarms(impacts.length - maxHarms)] : [];
  const list = (words: readonly string[]): string => words.join(messages.separator);
  const recovery = describeRecovery(situation, messages);
  return [
    "",
    ...(impacts.length > 0
      ? [
          messages.harmed(
            list([...impacts.slice(0, maxHarms).map((impact) => messages.harms[impact]), ...more]),
          ),
        ]
      : nonClockDiagnoses.some(({ certificates }) => certificates.length > 0)
        ? [messages.harmed(messages.unknownFileImpact)]
        : []),
    ...(unaffected.length > 0
      ? [messages.unharmed(list(unaffected.map((one) => messages.spares[one])))]
      : []),
    ...(recovery === null
      ? []
      : [
          ...recovery.sentences,
          ...(recovery.restarts ? [isInPods ? messages.orderInPods : messages.order] : []),
        ]),
  ];
}
