// `perennial check`.
import { basename } from "node:path";
import type { CheckRequest } from "../../../app/queries/check/check-result.ts";
import { checkTarget, checkCollected, hasSelectedCluster } from "../../../app/queries/check/check.ts";
import { toolVersion } from "../../../app/version.ts";
import { withSharedAuthorities } from "../../../core/checks/nodes/shared-authorities.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import { dayMs } from "../../../core/model/duration.ts";
import { checkToJson } from "../../../report/json/check-json.ts";
import { messagesFor } from "../../../report/messages.ts";
import { renderCheck } from "../../../report/text/checks/check-text.ts";
import { exitCodeOfFindings, exitCodes } from "../../exit-codes.ts";
import { commandLine } from "../../options/command-line.ts";
import { parseDuration, parseTimestampOption } from "../../options/durations.ts";
import {
  refuseScope,
  type ScopeOptions,
  withScopeArguments,
  parseScope,
} from "../../options/in-cluster-options.ts";
import { type NodeOptions, nodeArguments } from "../../options/options.ts";
import { loadFactsNode, parseProfileChoice } from "../../options/requests.ts";
import {
  type QueryResult,
  type ClusterOutcomes,
  combineOutcomes,
  eachTarget,
  singleOutcome,
  printOutcomes,
  loadKubeconfigText,
} from "../../options/targets.ts";
import type { Io } from "../../terminal/io.ts";
import { whileReading } from "../../terminal/status-line.ts";

export interface CheckOptions extends NodeOptions, ScopeOptions {
  readonly at?: string;
  readonly facts?: string;
  readonly within: string;
  readonly output: string;
}

/** Runs `check`. Returns exit code 3 if any finding is a warning or critical. */
export async function runCheck(options: CheckOptions, io: Io): Promise<number> {
  const now = io.now();
  const at = options.at === undefined ? now : parseTimestampOption(options.at);
  const withinMs = parseDuration(options.within) * 1000;
  const { facts: file, output } = options;
  // The API server's current health is irrelevant with `--at`, and metrics do not include a next step.
  const skipsProbe = options.at !== undefined || output === "prometheus";
  if (file !== undefined) refuseScope(options, io);
  const found =
    file === undefined
      ? await checkTargets(options, { at, withinMs, skipsProbe }, io)
      : singleOutcome(
          answered(
            await checkCollected(await loadFactsNode(file, io, options), parseProfileChoice(options), {
              at,
              withinMs,
            }),
          ),
          nodeArguments(options),
        );
  const compared = compareClusters(found);
  if (output === "prometheus") return printMetrics(compared, at, io);
  const text = { lang: io.lang, wide: output === "wide", color: io.hasColor };
  const width = io.width === null ? {} : { width: io.width };
  const kubeconfigText = await loadKubeconfigText(compared, (result) => result);
  const forms = {
    output,
    kind: "CertificateExpirationInfoList",
    at,
    data: (result: CheckResult, targetArgs: readonly string[], exitCode: number) =>
      checkToJson(result, {
        version: toolVersion,
        exitCode,
        targetArgs: withScopeArguments(targetArgs, options),
      }),
    text: (result: CheckResult, targetArgs: readonly string[]) =>
      (kubeconfigText(result)?.renderKubeconfigCheck ?? renderCheck)(result, {
        ...text,
        ...width,
        targetArgs: withScopeArguments(targetArgs, options),
      }) +
      adviceForToday(result, { aheadMs: at - now, withinMs }, withScopeArguments(targetArgs, options), io),
  };
  return printOutcomes(compared, forms, io);
}

/**
 * Returns the closing line of a check of a future date, whose advice would do nothing today. The line names the check that covers
 * the same certificates now.
 */
function adviceForToday(
  result: CheckResult,
  { aheadMs, withinMs }: { readonly aheadMs: number; readonly withinMs: number },
  targetArgs: readonly string[],
  io: Io,
): string {
  if (aheadMs <= 0 || exitCodeOfFindings(result.worst) === exitCodes.ok) return "";
  const days = Math.ceil((aheadMs + withinMs) / dayMs);
  const command = commandLine(["check", "--within", `${days}d`], targetArgs);
  return `${messagesFor(io.lang).check.adviceForToday(command)}\n`;
}

/** Reads the nodes even if `--kubeconfig` or `--context` names another cluster, and reports which cluster it read. */
function checkTargets(
  options: CheckOptions,
  request: CheckRequest,
  io: Io,
): Promise<ClusterOutcomes<CheckResult>> {
  return eachTarget(options, io, async (target) => {
    if (!hasSelectedCluster(target)) refuseScope(options, io);
    const inCluster = parseScope(options, target, io);
    return answered(await whileReading(io, () => checkTarget(target, { ...request, inCluster })));
  });
}

/** Adds the findings that only a comparison of clusters reveals, such as a shared CA. */
function compareClusters(found: ClusterOutcomes<CheckResult>): ClusterOutcomes<CheckResult> {
  const results = found.answers.flatMap((one) => ("answer" in one ? [one.answer] : []));
  if (results.length < 2) return found;
  const compared = withSharedAuthorities(results);
  return combineOutcomes(
    found.answers.map((one) => {
      if (!("answer" in one)) return one;
      return { ...one, ...answered(compared[results.indexOf(one.answer)] ?? one.answer) };
    }),
  );
}

/** Prints the metrics of all clusters as one document, because each metric may be described only once. */
async function printMetrics(found: ClusterOutcomes<CheckResult>, at: number, io: Io): Promise<number> {
  const { renderPrometheus } = await import("../../../report/metrics/prometheus.ts");
  const read = found.answers.filter((one) => "answer" in one);
  // kubeadm names every cluster `kubernetes`. Use the file name if names collide, so that the series stay distinct.
  const results = read.map(({ answer, path }) =>
    read.some((other) => other.path !== path && other.answer.cluster === answer.cluster)
      ? { ...answer, cluster: basename(path) }
      : answer,
  );
  const unread = found.answers.filter((one) => "error" in one);
  io.out(renderPrometheus(results, unread, at));
  return found.exitCode;
}

function answered(answer: CheckResult): QueryResult<CheckResult> {
  return { answer, exitCode: exitCodeOfFindings(answer.worst) };
}
