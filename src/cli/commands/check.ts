// `perennial check`.
import { basename } from "node:path";
import { checkResult } from "../../app/queries/check/check-result.ts";
import { checkPlaces, type CheckRequest } from "../../app/queries/check/check.ts";
import { gather } from "../../app/snapshot/gather.ts";
import type { Session } from "../../app/target/target.ts";
import { toolVersion } from "../../app/version.ts";
import type { CheckResult } from "../../core/model/check.ts";
import type { NamedCluster } from "../../core/model/named-cluster.ts";
import { namedClusterFinding, withStepForNamedCluster } from "../../core/policy/named-cluster.ts";
import { withSharedAuthorities } from "../../core/policy/shared-authorities.ts";
import { checkToJson } from "../../report/check-json.ts";
import { renderCheck } from "../../report/check-text.ts";
import { checkNodesAndApi, checkOnlyApi, loadKubeconfigText } from "../check-with-api.ts";
import { parseDuration, parseTimestampOption } from "../durations.ts";
import { exitCodeOfFindings } from "../exit-codes.ts";
import { refuseScope, type ScopeOptions, withScopeArguments } from "../in-cluster-options.ts";
import type { Io } from "../io.ts";
import { type NodeOptions, nodeArguments } from "../options.ts";
import { loadFactsNode, parseProfileChoice } from "../requests.ts";
import {
  type QueryResult,
  type ClusterOutcomes,
  combineOutcomes,
  eachSession,
  guardCluster,
  singleOutcome,
  printOutcomes,
} from "../targets.ts";
import { whileReading } from "../status-line.ts";
import { withNextStep } from "../../app/queries/check/with-next-step.ts";

export interface CheckOptions extends NodeOptions, ScopeOptions {
  readonly at?: string;
  readonly facts?: string;
  readonly within: string;
  readonly output: string;
}

/** Runs `check`. Returns exit code 3 if any finding is a warning or critical. */
export async function runCheck(options: CheckOptions, io: Io): Promise<number> {
  const at = options.at === undefined ? io.now() : parseTimestampOption(options.at);
  const withinMs = parseDuration(options.within) * 1000;
  const { facts: file, output } = options;
  // The API server's current health is irrelevant with `--at`, and metrics do not include a next step.
  const skipsProbe = options.at !== undefined || output === "prometheus";
  if (file !== undefined) refuseScope(options, io);
  const found =
    file === undefined
      ? await checkSessions(options, { at, withinMs, skipsProbe }, io)
      : singleOutcome(
          answered(await checkFacts(file, { at, withinMs, options }, io)),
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
      }),
  };
  return printOutcomes(compared, forms, io);
}

/** Reads the nodes even if `--kubeconfig` or `--context` names another cluster, and reports which cluster it read. */
function checkSessions(
  options: CheckOptions,
  request: CheckRequest,
  io: Io,
): Promise<ClusterOutcomes<CheckResult>> {
  const compared = new Map<Session, NamedCluster | null>();
  const guard = async (session: Session, own: NodeOptions): Promise<void> => {
    compared.set(session, await guardCluster(session, own, io));
  };
  return eachSession({ ...options, guard }, io, async (session) => {
    const named = compared.get(session);
    const checkNodes = async (): Promise<CheckResult> => {
      const result = await checkPlaces(session, request);
      return named ? withStepForNamedCluster(result, named) : result;
    };
    const withApi = { at: request.at, withinMs: request.withinMs, options, io };
    const result = await whileReading(io, () =>
      session.kubeconfigOnly === undefined
        ? checkNodesAndApi(session, withApi, checkNodes)
        : checkOnlyApi(session, withApi),
    );
    if (!named) return answered(result);
    // Put this finding first, because it states which cluster the other findings are about.
    return answered({ ...result, findings: [namedClusterFinding(named), ...result.findings] });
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
  const { renderPrometheus } = await import("../../report/prometheus.ts");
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

interface FactsCheckOptions {
  readonly at: number;
  readonly withinMs: number;
  readonly options: CheckOptions;
}

async function checkFacts(
  file: string,
  { at, withinMs, options }: FactsCheckOptions,
  io: Io,
): Promise<CheckResult> {
  const collected = { node: await loadFactsNode(file, io, options), choice: parseProfileChoice(options) };
  const { facts } = await gather(collected.node, collected.choice, at, {
    recreationSourcesOnlyIfLost: true,
  });
  return withNextStep(checkResult(facts, { withinMs, root: "/" }), {
    session: null,
    facts,
    withinMs,
    collected,
  });
}
