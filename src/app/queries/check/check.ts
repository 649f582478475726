// Implements `check`: lists the certificates of all readable nodes, and reports problems, unreachable nodes and unfinished runs.
import { issuedUserFindings } from "../../../core/checks/certificates/issued-users.ts";
import { worstFirst, findWorstSeverity } from "../../../core/checks/check.ts";
import { namedClusterFinding, withStepForNamedCluster } from "../../../core/checks/nodes/named-cluster.ts";
import { fileAddress } from "../../../core/model/address.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { AnyFinding } from "../../../core/model/checks/finding.ts";
import type { NodeRole, NodeConnection } from "../../../core/model/cluster/cluster.ts";
import { codedError, type CodedError } from "../../../core/model/errors.ts";
import { readApiOutage, readPeers } from "../../snapshot/evidence.ts";
import { withDiscovery } from "../../snapshot/gather.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { NodeSnapshot, Snapshot, UnreadNode } from "../../snapshot/snapshot.ts";
import { formatReach } from "../../target/format-reach.ts";
import type { ReadableNode } from "../../target/place.ts";
import type { ProfileChoice } from "../../target/profile-registry.ts";
import { type Target, singlePlace } from "../../target/target.ts";
import { checkResult, type CheckRequest, withNextStep } from "./check-result.ts";
import { evaluateRuns, oldBackupsFinding } from "./run-findings.ts";

declare module "../../../core/model/checks/finding.ts" {
  interface FindingParams {
    "left-over-temporary": { readonly path: string };
    /** `where` is the target, such as `ops@10.0.0.12` or `/mnt/m2`; empty for the local machine. */
    "node-unreachable": {
      readonly reach: NodeConnection["kind"];
      readonly where: string;
      readonly roles: readonly NodeRole[];
      readonly error: CodedError;
    };
  }
}

/** What the findings about files and runs, and their next step, are derived from. */
export const checkNeeds = { runs: true, clockGaps: true, recreationSources: "if-lost" } as const;

/**
 * Returns the certificates of a target, the problems found and the recommended next step.
 * @throws AppError `profiles-differ`, or the error that prevents reading a single node
 */
export async function checkTarget(target: Target, request: CheckRequest): Promise<CheckResult> {
  const { named } = target;
  const result = await withSelectedCluster(target, request, () =>
    withSnapshot(
      target,
      { ...checkNeeds, issuedUsers: true, oldBackups: true, at: request.at, afterRead: "disconnect" },
      async (snapshot) => {
        const ofNodes = await checkSnapshot(snapshot, request);
        return named ? withStepForNamedCluster(ofNodes, named) : ofNodes;
      },
    ),
  );
  // Put this finding first, because it states which cluster the other findings are about.
  return named ? { ...result, findings: [namedClusterFinding(named), ...result.findings] } : result;
}

/** Returns the result of `checkNodes` if the target has nodes, and the findings inside a cluster that a kubeconfig selects. */
export async function withSelectedCluster(
  target: Target,
  request: CheckRequest,
  checkNodes: () => Promise<CheckResult>,
): Promise<CheckResult> {
  if (!hasSelectedCluster(target)) return checkNodes();
  return (await import("./check-in-cluster.ts")).checkSelectedCluster(target, request, checkNodes);
}

/** Checks whether a kubeconfig selects a cluster whose inside a check covers. */
export function hasSelectedCluster(target: Target): boolean {
  return target.kind === "kubeconfig" || (target.kind === "node" && target.selected !== undefined);
}

/** Checks the output of `collect`. */
export function checkCollected(
  node: ReadableNode,
  choice: ProfileChoice,
  { at, withinMs }: CheckRequest,
): Promise<CheckResult> {
  return withDiscovery(node, choice, async (discovery) => {
    const facts = await discovery.readFacts({ ...checkNeeds, at });
    const result = checkResult(facts, { withinMs, root: "/" });
    const { searchPeers } = await import("../../snapshot/peers.ts");
    const { peers } = await searchPeers({ facts, discovery }, result.findings);
    return withNextStep(result, { target: null, facts, withinMs, peers });
  });
}

/** Returns the findings of a snapshot, and the next step for the evidence that they call for. */
export async function checkSnapshot(
  snapshot: Snapshot,
  { withinMs, skipsProbe = false }: Omit<CheckRequest, "at">,
): Promise<CheckResult> {
  const result = evaluateSnapshot(snapshot, withinMs);
  const [outage, peers] = await Promise.all([
    skipsProbe ? undefined : readApiOutage(snapshot, result.findings),
    readPeers(snapshot, result.findings),
  ]);
  return withNextStep(result, { ...snapshot, withinMs, outage, peers });
}

/** Returns the certificates in a snapshot, and the problems with its nodes, files and runs. Pure. */
export function evaluateSnapshot(snapshot: Snapshot, withinMs: number): CheckResult {
  const { target, facts, at, nodes, unread } = snapshot;
  const { cluster } = target;
  const root = cluster ? "/" : singlePlace(target).root;
  const stored: CheckResult =
    facts === null
      ? { ...nothingRead, at, profile: cluster?.profile ?? "" }
      : checkResult(facts, { withinMs, root });
  const runs = evaluateRuns(
    snapshot.runs,
    unread.map(({ name }) => name),
  );
  const findings = worstFirst([
    ...unread.map(unreachableNodeFinding),
    ...runs.findings,
    ...(snapshot.oldBackups ?? []).map(oldBackupsFinding),
    ...nodes.flatMap((node) => leftOverTemporaries(node, runs.open)),
    ...stored.findings,
    ...(facts === null
      ? []
      : issuedUserFindings(
          facts,
          nodes.flatMap(({ issuedUsers }) => issuedUsers),
        )),
  ]);
  const described = cluster && { cluster: cluster.name, nodes: cluster.nodes.map(({ name }) => name) };
  return { ...stored, ...described, findings, worst: findWorstSeverity(findings) };
}

/** Reports temporary files, except those of unfinished runs, which `resume` and `rollback` need. */
export function leftOverTemporaries(
  { name: node, temporaries }: NodeSnapshot,
  openRuns: readonly string[],
): readonly AnyFinding[] {
  return temporaries
    .filter(({ run }) => !openRuns.includes(run))
    .map(({ path }) => ({
      code: "left-over-temporary",
      severity: "warning",
      node,
      slot: null,
      name: path,
      address: fileAddress(node, path),
      params: { path },
    }));
}

const nothingRead = {
  cluster: "",
  nodes: [],
  root: "/",
  certificates: [],
  authorities: [],
  findings: [],
  worst: null,
} as const;

/**
 * Returns the finding that reports an unreachable node. It is a warning for a worker. For any other node it is critical, because
 * the control plane may be down.
 */
export function unreachableNodeFinding({ place: { node }, name, error }: UnreadNode): AnyFinding {
  const { roles, reach } = node ?? { roles: [], reach: { kind: "local" as const } };
  const isWorker = roles.length > 0 && roles.every((role) => role === "worker");
  return {
    code: "node-unreachable",
    severity: isWorker ? "warning" : "critical",
    node: name,
    slot: null,
    name,
    address: fileAddress(name, "/"),
    params: { reach: reach.kind, where: formatReach(reach), roles, error: codedError(error) },
  };
}
