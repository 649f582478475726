// The part of `check` and `verify` that covers the certificates inside the cluster.
import type { CheckResult } from "../../../core/model/check.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { InClusterResult } from "../../../core/model/in-cluster-result.ts";
import { checkInCluster } from "../../../core/plan/repair/check-in-cluster.ts";
import { findWorstSeverity } from "../../../core/policy/check.ts";
import { withInCluster } from "../../../core/plan/with-in-cluster.ts";
import { emptyFacts } from "../../../drivers/kubernetes/in-cluster/read-in-cluster.ts";
import { runFindings } from "./run-findings.ts";
import { withNextStep } from "./with-next-step.ts";
import type { ReadNodes } from "../../operations/renew/plan-stages.ts";
import type { Session } from "../../target/target.ts";
import {
  type InClusterRequest,
  readInClusterFacts,
  readThroughNodes,
} from "../../snapshot/api/in-cluster.ts";

export { withInCluster };

const mainResources = [
  "validatingwebhookconfigurations.admissionregistration.k8s.io",
  "mutatingwebhookconfigurations.admissionregistration.k8s.io",
  "apiservices.apiregistration.k8s.io",
  "secrets",
  "configmaps",
];

export interface InClusterCheckRequest extends InClusterRequest {
  readonly withinMs: number;
}

/**
 * Checks the cluster of a session that has only a kubeconfig. It also reports an unfinished repair.
 * @throws AppError `value-invalid`, and the errors of the kubeconfig
 */
export async function checkWithoutNodes(
  session: Session,
  request: InClusterCheckRequest,
): Promise<CheckResult> {
  const [{ facts, server }, { findings }] = await Promise.all([
    readInClusterFacts(session, request),
    runFindings(session, []),
  ]);
  const runs: CheckResult = {
    at: request.at,
    cluster: session.kubeconfigFile?.name ?? facts.connection?.context ?? server,
    profile: "",
    nodes: [],
    root: "/",
    certificates: [],
    authorities: [],
    findings,
    worst: findWorstSeverity(findings),
    skippedNodes: session.skippedNodes ?? { because: "not-a-node" },
  };
  const input = { session, facts: null, withinMs: request.withinMs };
  return withInCluster(await withNextStep(runs, input), checkInCluster(facts, request));
}

/**
 * Adds to the result of a node what {@link checkWithoutNodes} finds in `other`, the session of another cluster.
 * @throws AppError `value-invalid`
 */
export async function withOtherCluster(
  ofNode: CheckResult,
  other: Session,
  request: InClusterCheckRequest,
): Promise<CheckResult> {
  const [inCluster, runs] = await Promise.all([checkWithKubeconfig(other, request), runFindings(other, [])]);
  // With `--state-dir`, both sessions have the same runs.
  const known = new Set(ofNode.findings.map(({ code, name }) => `${code} ${name}`));
  const repairs = runs.findings.filter(({ code, name }) => !known.has(`${code} ${name}`));
  const findings = [...ofNode.findings, ...repairs];
  const [repair] = repairs;
  const isIdle = (ofNode.next?.code ?? "none") === "none";
  const next =
    isIdle && repair !== undefined && ({ next: { code: "resolve-finding", finding: repair } } as const);
  return withInCluster({ ...ofNode, findings, worst: findWorstSeverity(findings), ...next }, inCluster);
}

/**
 * Checks the inside of a node's cluster with the operator's kubeconfig. Unusable credentials are a finding, so that the node's own
 * result is still printed.
 * @throws AppError `value-invalid`
 */
export async function checkWithKubeconfig(
  session: Session,
  request: InClusterCheckRequest,
): Promise<InClusterResult> {
  try {
    return checkInCluster((await readInClusterFacts(session, request)).facts, request);
  } catch (error) {
    if (!isAppError(error, "kubeconfig-unusable")) throw error;
    const item = { what: error.params.path, reason: toFailureReason(error), isRequired: true } as const;
    return checkInCluster({ ...emptyFacts(request), unchecked: [item] }, request);
  }
}

/**
 * Checks the inside of a cluster with a node's admin kubeconfig. If the API cannot be queried, `isRead` is false and the
 * result lists the objects as not checked.
 * @throws AppError `value-invalid`; the signal's reason
 */
export async function checkThroughNodes(
  session: Session,
  nodes: ReadNodes,
  request: InClusterCheckRequest,
): Promise<{ readonly result: InClusterResult; readonly isRead: boolean }> {
  try {
    const { facts } = await readThroughNodes(session, nodes, request);
    return { result: checkInCluster(facts, request), isRead: true };
  } catch (error) {
    request.signal.throwIfAborted();
    if (!isAppError(error) || isAppError(error, "value-invalid")) throw error;
    const reason = toFailureReason(error);
    const unchecked = mainResources.map((what) => ({ what, reason, isRequired: true }) as const);
    return { result: checkInCluster({ ...emptyFacts(request), unchecked }, request), isRead: false };
  }
}
