// The part of `check` and `verify` that covers the certificates inside the cluster.
import { findWorstSeverity } from "../../../core/checks/check.ts";
import { withStepForNamedCluster } from "../../../core/checks/nodes/named-cluster.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import { wholeCluster } from "../../../core/model/cluster/in-cluster.ts";
import { withInCluster } from "../../../core/plan/next-step/with-in-cluster.ts";
import { checkInCluster } from "../../../core/plan/repair/check-in-cluster.ts";
import {
  type InClusterRequest,
  readInClusterFacts,
  readSelectedCluster,
} from "../../snapshot/api/in-cluster.ts";
import { readRuns } from "../../snapshot/read-runs.ts";
import { type Target, type KubeconfigTarget, findOtherCluster } from "../../target/target.ts";
import { type CheckRequest, withNextStep } from "./check-result.ts";
import { type RunFindings, evaluateRuns } from "./run-findings.ts";

type InClusterCheckRequest = InClusterRequest & { readonly withinMs: number };

/** Checks the inside of the cluster that a kubeconfig selects, and calls `checkNodes` unless the target has no nodes. */
export async function checkSelectedCluster(
  target: Target,
  { at, withinMs, inCluster }: CheckRequest,
  checkNodes: () => Promise<CheckResult>,
): Promise<CheckResult> {
  const request = {
    at,
    withinMs,
    scope: wholeCluster,
    probes: true,
    signal: new AbortController().signal,
    ...inCluster,
  };
  if (target.kind === "kubeconfig") return checkWithoutNodes(target, request);
  const other = findOtherCluster(target);
  const [ofNodes, facts, runs] = await Promise.all([
    checkNodes(),
    readSelectedCluster(other ?? target, request),
    other && readRuns(other),
  ]);
  const result =
    runs && target.named
      ? withOtherRuns(withStepForNamedCluster(ofNodes, target.named), evaluateRuns(runs))
      : ofNodes;
  return withInCluster(result, checkInCluster(facts, request));
}

/**
 * Checks the cluster of a target that has only a kubeconfig. It also reports an unfinished repair.
 * @throws AppError `value-invalid`, and the errors of the kubeconfig
 */
async function checkWithoutNodes(
  target: KubeconfigTarget,
  request: InClusterCheckRequest,
): Promise<CheckResult> {
  const [{ facts, server }, { findings }] = await Promise.all([
    readInClusterFacts(target, request),
    readRuns(target).then(evaluateRuns),
  ]);
  const runs: CheckResult = {
    at: request.at,
    cluster: target.file?.name ?? (facts.connection?.context || server),
    profile: "",
    nodes: [],
    root: "/",
    certificates: [],
    authorities: [],
    findings,
    worst: findWorstSeverity(findings),
    skippedNodes: target.skippedNodes,
  };
  const acceptsUncheckedBackends = target.file?.acceptsUncheckedBackends === true;
  const input = { target, facts: null, withinMs: request.withinMs };
  return withInCluster(
    await withNextStep(runs, input),
    checkInCluster(facts, { ...request, acceptsUncheckedBackends }),
  );
}

/** Adds the unfinished repairs of another cluster to the result of a node. */
function withOtherRuns(ofNode: CheckResult, runs: RunFindings): CheckResult {
  // With `--state-dir`, both targets have the same runs.
  const known = new Set(ofNode.findings.map(({ code, name }) => `${code} ${name}`));
  const repairs = runs.findings.filter(({ code, name }) => !known.has(`${code} ${name}`));
  const findings = [...ofNode.findings, ...repairs];
  const [repair] = repairs;
  const isIdle = (ofNode.next?.code ?? "none") === "none";
  const next =
    isIdle && repair !== undefined && ({ next: { code: "resolve-finding", finding: repair } } as const);
  return { ...ofNode, findings, worst: findWorstSeverity(findings), ...next };
}
