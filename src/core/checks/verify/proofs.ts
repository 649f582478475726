// Builds the table that `verify` prints: the result of each check of a running node, with its evidence.
import type {
  ObservationResult,
  VerificationResult,
  VerificationEvidence,
  RunningState,
  ClusterScan,
} from "../../model/checks/verification.ts";
import type { LiveFacts, ProcessSlot, ServingEndpoint } from "../../model/cluster/live.ts";
import { type Failure, isFailure } from "../../model/observation.ts";
import { isExpired } from "../../model/pki/validity.ts";
import { type Reason, foreignText, makeReason } from "../../model/reason.ts";
import type { Facts } from "../facts.ts";
import { classifyFailure } from "./stopped-failures.ts";
import { isStored, shownEndpoint, storedFor } from "./verify.ts";

const notQueried = { code: "not-asked" } as const satisfies VerificationEvidence;

/** Returns the verification results of one node: its processes in dependency order, then etcd and the API. */
export function nodeProofs(facts: Facts, state: RunningState): readonly VerificationResult[] {
  const { live, write } = state;
  const etcd = withUnknownRead(state.etcd);
  return [
    ...live.inventory.processes.flatMap((component) => [
      processProof(state, component),
      ...component.endpoints.map((endpoint) => servedProof(facts, live, endpoint)),
      ...(component.unreachablePorts ?? []).map((port): VerificationResult => ({
        kind: "served",
        subject: `${component.consumer} :${port}`,
        outcome: "skipped",
        evidence: { ...notQueried, because: "pod-ip-only" },
      })),
    ]),
    toVerificationResult("etcd", "etcd", etcd, ({ version, hasLeader, alarms, readFailure }) => [
      hasLeader && alarms.length === 0 && readFailure === null,
      { code: "etcd-read", version },
    ]),
    toVerificationResult("write", "kube-apiserver", write, () => [true, { code: "wrote" }]),
  ];
}

/** Treats a member as unknown if its read has no result, and its status shows no problem. */
function withUnknownRead(etcd: RunningState["etcd"]): RunningState["etcd"] {
  if (etcd.state !== "seen") return etcd;
  const { hasLeader, readFailure } = etcd.value;
  return hasLeader && readFailure?.state === "unknown" ? readFailure : etcd;
}

function processProof(
  { live, restarts }: RunningState,
  { consumer, reads, isOther }: ProcessSlot,
): VerificationResult {
  const seen = live.processes.get(consumer);
  const proof = { kind: "process", subject: consumer } as const;
  const through = seen?.through ?? "";
  if (seen?.state === "running" && seen.healthFailure === null) {
    const { startedAt } = seen;
    const old = restarts.flatMap((decision) =>
      decision.consumer === consumer
        ? decision.reasons.flatMap((reason) => {
            if (reason.code === "manual-restart") return reason.newer ?? [];
            return reason.code === "started-before" ? [reason.slot] : [];
          })
        : [],
    );
    return { ...proof, outcome: "proved", evidence: { code: "runs", startedAt, through, reads, old } };
  }
  const isUnseen = seen === undefined || seen.state === "unknown";
  const reason = isUnseen ? foreignText(through) : (seen.healthFailure?.reason ?? describeState(seen.state));
  // A process that no profile lists may be stopped on purpose, or be a job that has finished.
  const isIdle = isOther === true && seen?.hasFailed !== true;
  return {
    ...proof,
    outcome: isUnseen || isIdle || seen.healthFailure?.state === "unknown" ? "skipped" : "failed",
    evidence: { code: "reason", reason },
  };
}

function servedProof(facts: Facts, live: LiveFacts, endpoint: ServingEndpoint): VerificationResult {
  const served = live.served.get(endpoint.id);
  const proof = { kind: "served", subject: `${endpoint.consumer} ${shownEndpoint(endpoint)}` } as const;
  if (served === undefined) return { ...proof, outcome: "skipped", evidence: notQueried };
  if (isFailure(served)) return { ...proof, ...describeFailure(served) };
  const stored = storedFor(facts, endpoint);
  const same = stored === null ? null : isStored(stored, served);
  const { serialHex, notAfter } = served;
  return {
    ...proof,
    outcome: same !== false && !isExpired(served, facts.at) ? "proved" : "failed",
    evidence: { code: "serves", serialHex, notAfter, isStored: same },
  };
}

function describeFailure({ state, reason }: Failure): Pick<VerificationResult, "outcome" | "evidence"> {
  return { outcome: state === "unknown" ? "skipped" : "failed", evidence: { code: "reason", reason } };
}

function toVerificationResult<T>(
  kind: VerificationResult["kind"],
  subject: string,
  observation: ObservationResult<T>,
  evaluate: (value: T) => readonly [boolean, VerificationEvidence],
): VerificationResult {
  if (observation.state === "skipped") {
    const { because } = observation;
    const evidence = because === undefined ? notQueried : { ...notQueried, because };
    return { kind, subject, outcome: "skipped", evidence };
  }
  if (isFailure(observation)) return { kind, subject, ...describeFailure(observation) };
  const [isHealthy, evidence] = evaluate(observation.value);
  // A check that counted no items has verified nothing.
  if (evidence.code === "counted" && evidence.count === 0)
    return { kind, subject, outcome: "skipped", evidence };
  return { kind, subject, outcome: isHealthy ? "proved" : "failed", evidence };
}

export function sweepProofs(
  sweep: ObservationResult<ClusterScan>,
  at: number,
): readonly VerificationResult[] {
  if (sweep.state !== "seen")
    return [toVerificationResult("nodes", "nodes", sweep, () => [true, notQueried])];
  const { nodes, containers, logs, logsRead } = sweep.value;
  const states = logs.state === "seen" ? logs.value.map((log) => classifyFailure(log, sweep.value, at)) : [];
  const failing = states.filter((state) => state === "failing").length;
  const isUndecided = failing === 0 && states.includes("settling");
  return [
    toVerificationResult("nodes", "nodes", nodes, (all) =>
      counted(all.length, all.filter(({ isReady }) => !isReady).length),
    ),
    toVerificationResult("pods", "pods", containers, (all) =>
      counted(
        new Set(all.map(({ pod }) => pod)).size,
        new Set(all.filter(({ isCrashLooping }) => isCrashLooping).map(({ pod }) => pod)).size,
      ),
    ),
    toVerificationResult("logs", "logs", isUndecided ? { state: "skipped", because: "settling" } : logs, () =>
      counted(logsRead, failing),
    ),
  ];
}

function counted(count: number, faulty: number): readonly [boolean, VerificationEvidence] {
  return [faulty === 0, { code: "counted", count, faulty }];
}

function describeState(state: string): Reason {
  return state === "absent" ? makeReason(state) : foreignText(state);
}
