// Implements `verify`: runs `check`, then verifies the running nodes, the etcd cluster and the API.
import { worstFirst, findWorstSeverity } from "../../../core/checks/check.ts";
import type { Facts } from "../../../core/checks/facts.ts";
import { withLoggedCalls } from "../../../core/checks/in-cluster/logged-calls.ts";
import { adaptToOpenRotations } from "../../../core/checks/nodes/open-rotation.ts";
import {
  etcdClusterFindings,
  etcdClusterProofs,
  buildEtcdReport,
} from "../../../core/checks/verify/cluster.ts";
import { withHungProcesses } from "../../../core/checks/verify/hung-processes.ts";
import { nodeProofs, sweepProofs } from "../../../core/checks/verify/proofs.ts";
import { sweepFindings } from "../../../core/checks/verify/sweep-findings.ts";
import { verify } from "../../../core/checks/verify/verify.ts";
import type { CheckResult } from "../../../core/model/checks/check.ts";
import type { VerificationResult, RunningState } from "../../../core/model/checks/verification.ts";
import { wholeCluster } from "../../../core/model/cluster/in-cluster.ts";
import type { LiveFacts } from "../../../core/model/cluster/live.ts";
import type { MemberReading } from "../../../core/model/cluster/quorum.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError } from "../../../core/model/errors.ts";
import { unknown } from "../../../core/model/observation.ts";
import { etcdAccess, etcdClient } from "../../../core/plan/common/etcd-access.ts";
import { decideRestarts } from "../../../core/plan/common/restarts.ts";
import { withInCluster } from "../../../core/plan/next-step/with-in-cluster.ts";
import { checkInCluster } from "../../../core/plan/repair/check-in-cluster.ts";
import {
  type ApiCheckResults,
  type ClusterHealth,
  type HealthRequest,
  hasListedNodes,
  readClusterHealth,
} from "../../snapshot/api/cluster-health.ts";
import { readApiOutage, readPeers } from "../../snapshot/evidence.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { Needs, Snapshot, SnapshotWithFacts } from "../../snapshot/snapshot.ts";
import { type Target, findOtherCluster } from "../../target/target.ts";
import { type CheckRequest, withNextStep } from "../check/check-result.ts";
import { checkTarget, evaluateSnapshot, withSelectedCluster } from "../check/check.ts";
import { evaluateCopies } from "./verify-copies.ts";

export type VerifyRequest = CheckRequest & Pick<HealthRequest, "isReadOnly" | "signal">;

export interface VerifyResult {
  /** The findings about both stored files and running processes. */
  readonly check: CheckResult;
  readonly proofs: readonly VerificationResult[];
}

/**
 * Verifies the target's nodes.
 * With a cluster file, an unreachable node is reported as a finding and does not affect the other nodes.
 * @throws AppError `needs-probe` in files-only mode, `profiles-differ`, or the error that prevents reading a single node
 */
export async function verifyTarget(target: Target, request: VerifyRequest): Promise<VerifyResult> {
  if (target.kind === "kubeconfig") return { check: await checkTarget(target, request), proofs: [] };
  const ofNodes = await verifyNodes(target, request);
  if (findOtherCluster(target) === null) return ofNodes;
  return { ...ofNodes, check: await withSelectedCluster(target, request, async () => ofNodes.check) };
}

function verifyNodes(target: Target, request: VerifyRequest): Promise<VerifyResult> {
  refuseFilesOnly(target);
  const { at, withinMs, signal } = request;
  const needs: Needs = {
    at,
    runs: true,
    recreationSources: "always",
    live: { processes: "probed", waitsForExpired: true, members: true },
  };
  return withSnapshot(target, needs, async (snapshot) => {
    signal.throwIfAborted();
    const { facts } = snapshot;
    const check = evaluateSnapshot(snapshot, withinMs);
    const input = { target, facts, withinMs, isVerified: true };
    if (facts === null) return { check: await withNextStep(check, input), proofs: [] };
    const scope = request.inCluster?.scope ?? wholeCluster;
    const health = await readClusterHealth({ ...snapshot, facts }, { ...request, scope });
    const { findings, proofs } = evaluateHealth({ ...snapshot, facts }, health, check);
    const worst = findWorstSeverity(findings);
    const mayHang = findings.some(({ code, params }) => code === "health-unknown" && params.isSilent);
    const [outage, peers] = await Promise.all([
      worst === "critical" || mayHang ? readApiOutage(snapshot, check.findings) : undefined,
      readPeers(snapshot, findings),
    ]);
    const ofNodes = await withNextStep({ ...check, findings, worst }, { ...input, outage, peers });
    const { inCluster, api } = health;
    // If the nodes could not be listed either, the API is down or this is a worker, which the findings above already cover.
    const isShown = inCluster !== null && (inCluster.isRead || hasListedNodes(api.sweep.answer));
    const options = { withinMs, acceptsUncheckedBackends: target.cluster?.acceptsUncheckedBackends === true };
    return {
      check: isShown
        ? withInCluster(ofNodes, checkInCluster(withLoggedCalls(inCluster.facts, findings), options))
        : ofNodes,
      proofs,
    };
  });
}

/** Adds the findings about processes, etcd and the API to those of `check`, and returns what was verified. Pure. */
function evaluateHealth(
  snapshot: SnapshotWithFacts,
  { api, readOnlyNodes, copies: search }: ClusterHealth,
  check: CheckResult,
): Pick<CheckResult, "findings"> & Pick<VerifyResult, "proofs"> {
  const { target, facts, live } = snapshot;
  const read = snapshot.members.length === 0 ? [] : [...snapshot.members, ...listAbsentMembers(snapshot)];
  const states = live.map((own) => withHungProcesses(toRunningState(facts, own, read, api)));
  const copies = evaluateCopies(snapshot, search);
  // Without a cluster file only one member was queried, which is not enough to evaluate the etcd cluster.
  const clusterMembers = target.kind === "cluster" ? read : [];
  const members = states.filter(({ client }) => client !== undefined);
  const member = members.find(({ etcd }) => etcd.state === "seen") ?? members[0];
  const findings = worstFirst([
    ...[...states, ...readOnlyNodes].flatMap((state) => verify(facts, state)),
    ...etcdClusterFindings(clusterMembers, member?.client),
    ...sweepFindings(api.sweep.answer, {
      node: api.sweep.node,
      path: api.admins.get(api.sweep.node)?.path,
      at: facts.at,
      live,
    }),
    // If the API is down, `sweepCluster` has already reported that.
    ...(copies.isUnreached && !hasListedNodes(api.sweep.answer)
      ? []
      : adaptToOpenRotations(copies.findings, facts)),
    ...check.findings,
  ]);
  const proofs = [
    ...[...states, ...readOnlyNodes].flatMap((state) => proofsOf(facts, state, target)),
    ...etcdClusterProofs(clusterMembers),
    // Without a running node, `sweepCluster` was not called.
    ...(live.length === 0 ? [] : sweepProofs(api.sweep.answer, facts.at)),
    ...copies.proofs,
  ];
  return { findings, proofs };
}

/** Returns the member status "unreachable" for each etcd node that could not be read. */
function listAbsentMembers({ unread }: Snapshot): readonly MemberReading[] {
  return unread.flatMap(({ place: { node }, name, error }) =>
    node?.roles.includes("etcd")
      ? [{ node: name, answer: { unreachable: unknown(toFailureReason(error)) } }]
      : [],
  );
}

/** Rejects nodes in files-only mode, because verification needs running processes. */
function refuseFilesOnly({ places }: Target): void {
  const trees = places.filter(({ canConnect }) => !canConnect);
  if (trees.length === 0) return;
  throw new AppError("needs-probe", { nodes: trees.flatMap(({ nodeName }) => nodeName ?? []) });
}

function toRunningState(
  facts: Facts,
  live: LiveFacts,
  read: readonly MemberReading[],
  { writes, admins, isReadOnly }: ApiCheckResults,
): RunningState {
  const name = live.inventory.node;
  return {
    live,
    restarts: decideRestarts({ facts, live, changed: new Set() }),
    etcd: buildEtcdReport(read, name),
    write: writes.get(name) ?? {
      state: "skipped",
      because: isReadOnly ? "read-only" : "no-identity",
    },
    admin: admins.get(name),
    ...etcdClient(name, etcdAccess(facts, live), live.processes.get("etcd")?.container),
    // The search for failing components is reported once for the whole cluster.
    sweep: { state: "skipped" },
  };
}

/** Returns a node's verification results, omitting those for components that it does not run. */
function proofsOf(
  facts: Facts,
  state: RunningState,
  { kind: targetKind }: Target,
): readonly VerificationResult[] {
  const { node, processes } = state.live.inventory;
  const has = (consumer: string): boolean => processes.some((each) => each.consumer === consumer);
  return nodeProofs(facts, state)
    .filter(({ kind }) => (kind !== "etcd" || has("etcd")) && (kind !== "write" || has("kube-apiserver")))
    .map((proof) => (targetKind !== "cluster" ? proof : { ...proof, node }));
}
