// Converts the diagnoses of backends into findings: one for each backend and problem, however many webhooks call it. Pure.
import type {
  AffectedBackend,
  RejectedBackend,
  RepairableBackend,
  BackendOutage,
} from "../../model/checks/backend-findings.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { formatRepairTarget, repairTargetFor, type TlsFault } from "../../model/cluster/in-cluster.ts";
import { formatWorkload } from "../../model/cluster/workload.ts";
import { distinct, distinctBy } from "../../model/distinct.ts";
import { expiresWithin } from "../../model/pki/validity.ts";
import type { Reason } from "../../model/reason.ts";
import {
  callersInScope,
  findOutage,
  findRenewalState,
  isReloading,
  listMissingSecrets,
  needsOperator,
} from "./backend-state.ts";
import type { BackendDiagnosis, CallerDiagnosis, CallerProblem } from "./diagnosis.ts";
import { mergeEffects, rankEffect, severityOfEffects } from "./effects.ts";
import type { InClusterFacts } from "./facts.ts";
import { objectFindingFactory } from "./object-finding.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "backend-certificate-expired": RejectedBackend;
    "backend-certificate-not-yet-valid": RejectedBackend;
    "backend-certificate-invalid": RejectedBackend;
    "backend-bundle-mismatch": RejectedBackend;
    /** `isOverdue`: the owner should have renewed the certificate by now. */
    "backend-certificate-expiring": RepairableBackend & {
      readonly notAfter: number;
      readonly isCa: boolean;
      readonly isOverdue: boolean;
    };
    /** `fault` is null while the API server accepts the pods' certificate. `notAfter` is set if that certificate expires soon. */
    "backend-pod-stale": RepairableBackend & {
      readonly pods: readonly string[];
      readonly fault: TlsFault | null;
      readonly notAfter: number | null;
    };
    /** `certificate` is `valid` only if every pod that receives calls was probed, and `ignored` with `insecureSkipTLSVerify`. */
    "backend-call-failed": AffectedBackend & {
      readonly reason: Reason;
      readonly certificate: "valid" | "ignored" | "unknown";
    };
    "backend-unavailable": AffectedBackend & { readonly why: BackendOutage };
    /** The backend has no pod, and its own webhook rejects the creation of one. */
    "backend-deadlocked": AffectedBackend & Pick<RepairableBackend, "remedy">;
    /** `missing` has the names of the Secrets that the pods require. `isLatent` is true while a pod is still Ready. */
    "backend-secret-missing": AffectedBackend & {
      readonly missing: readonly string[];
      readonly isLatent: boolean;
    };
  }
}

/** The callers of one finding, the most important first. */
type Group = readonly [CallerDiagnosis, ...CallerDiagnosis[]];

interface Context {
  readonly diagnosis: BackendDiagnosis;
  readonly facts: InClusterFacts;
  readonly withinMs: number;
}

export function backendFindings(
  diagnoses: readonly BackendDiagnosis[],
  facts: InClusterFacts,
  { withinMs }: { readonly withinMs: number },
): readonly AnyFinding[] {
  return diagnoses.flatMap((diagnosis) => {
    const callers = callersInScope(diagnosis).toSorted((a, b) => rankEffect(a.effect) - rankEffect(b.effect));
    const outage = outageFindings(callers, diagnosis);
    // A new certificate would not help a Service that does not exist.
    if (diagnosis.backend.state === "missing") return outage;
    const context = { diagnosis, facts, withinMs };
    const certificates = [...problemFindings(callers, diagnosis), ...expiryFindings(callers, context)];
    return [
      ...missingSecretFindings(callers, diagnosis),
      ...certificates,
      ...(outage.length > 0 ? outage : callFindings(callers, diagnosis)),
      ...(certificates.length > 0 ? [] : stalePodNotes(callers, context)),
    ];
  });
}

/** Groups the callers for which `select` returns the same value, and omits those for which it returns null. */
function groupCallers<T>(
  callers: readonly CallerDiagnosis[],
  select: (caller: CallerDiagnosis) => T | null,
): readonly (readonly [T, Group])[] {
  const groups = new Map<string, readonly [T, Group]>();
  for (const caller of callers) {
    const value = select(caller);
    if (value === null) continue;
    const key = JSON.stringify(value);
    const earlier = groups.get(key)?.[1];
    groups.set(key, [value, earlier === undefined ? [caller] : [...earlier, caller]]);
  }
  return [...groups.values()];
}

function describe(group: Group, { backend, owner, secret }: BackendDiagnosis) {
  const { ref } = group[0].caller;
  const affected: AffectedBackend = {
    backend: backend.address,
    target: repairTargetFor(ref),
    callers: group.map(({ caller }) => caller.ref),
    effects: mergeEffects(group.map(({ effect }) => effect)),
    owner,
    secret: secret?.object.metadata.ref ?? null,
    workloads: distinctBy(
      [...backend.workloads, ...backend.pods].map(({ workload }) => workload),
      formatWorkload,
    ),
  };
  return { affected, report: objectFindingFactory(formatRepairTarget(affected.target), ref.object) };
}

const faultCodes = {
  expired: "backend-certificate-expired",
  "not-yet-valid": "backend-certificate-not-yet-valid",
  untrusted: "backend-bundle-mismatch",
  "empty-bundle": "backend-bundle-mismatch",
  "wrong-name": "backend-certificate-invalid",
  "key-mismatch": "backend-certificate-invalid",
  "empty-field": "backend-certificate-invalid",
  unusable: "backend-certificate-invalid",
} as const satisfies Record<TlsFault["code"], string>;

function problemFindings(
  callers: readonly CallerDiagnosis[],
  diagnosis: BackendDiagnosis,
): readonly AnyFinding[] {
  return groupCallers<CallerProblem>(callers, ({ problem }) => problem).map(([problem, group]) => {
    const { fault, cause, seenIn, isLatent, pods } = problem;
    const { affected, report } = describe(group, diagnosis);
    const severity = severityOfEffects(affected.effects, !isLatent);
    if (cause === "stale-pod")
      return report("backend-pod-stale", severity, { ...affected, cause, pods, fault, notAfter: null });
    const params: RejectedBackend = { ...affected, cause, fault, seenIn, isLatent };
    return report(faultCodes[fault.code], severity, params);
  });
}

function expiryFindings(
  callers: readonly CallerDiagnosis[],
  { diagnosis, facts, withinMs }: Context,
): readonly AnyFinding[] {
  const due = groupCallers(callers, ({ problem, firstToExpire: first }) => {
    if (problem !== null || first === null || !expiresWithin(first.certificate, facts.at, withinMs))
      return null;
    if (!needsOperator(diagnosis, first, facts)) return null;
    const isOverdue = findRenewalState(diagnosis, first.certificate, facts) === "overdue";
    return { notAfter: first.certificate.notAfter, isCa: first.isCa, isStale: first.isStale, isOverdue };
  });
  return due.map(([{ isStale, ...expiry }, group]) => {
    const { affected, report } = describe(group, diagnosis);
    const severity = severityOfEffects(affected.effects, false);
    return isStale
      ? report("backend-pod-stale", severity, stalePodParams(affected, diagnosis, expiry.notAfter))
      : report("backend-certificate-expiring", severity, { ...affected, ...expiry, cause: "certificate" });
  });
}

function stalePodParams(affected: AffectedBackend, { stalePods }: BackendDiagnosis, notAfter: number | null) {
  const pods = stalePods.map(({ name }) => name);
  return { ...affected, cause: "stale-pod", pods, fault: null, notAfter } as const;
}

/** Notes pods that do not reload their Secret, although the API server still accepts their certificate. */
function stalePodNotes(
  callers: readonly CallerDiagnosis[],
  { diagnosis, facts }: Context,
): readonly AnyFinding[] {
  if (diagnosis.stalePods.length === 0 || isReloading(diagnosis, facts.at)) return [];
  return groupCallers(callers, ({ caller }) => (caller.skipsVerification ? null : true)).map(([, group]) => {
    const { affected, report } = describe(group, diagnosis);
    return report("backend-pod-stale", "info", stalePodParams(affected, diagnosis, null));
  });
}

function missingSecretFindings(
  callers: readonly CallerDiagnosis[],
  diagnosis: BackendDiagnosis,
): readonly AnyFinding[] {
  const missing = listMissingSecrets(diagnosis.backend);
  const [first, ...others] = callers;
  if (missing.length === 0 || first === undefined) return [];
  const { affected, report } = describe([first, ...others], diagnosis);
  const isLatent = diagnosis.backend.pods.some(({ isReady }) => isReady);
  const severity = severityOfEffects(affected.effects, !isLatent);
  return [report("backend-secret-missing", severity, { ...affected, missing, isLatent })];
}

function outageFindings(
  callers: readonly CallerDiagnosis[],
  diagnosis: BackendDiagnosis,
): readonly AnyFinding[] {
  const outage = findOutage(diagnosis.backend);
  return groupCallers(callers, ({ caller }) => (caller.call.state === "succeeded" ? null : outage)).map(
    ([why, group]) => {
      const { affected, report } = describe(group, diagnosis);
      // An optional webhook is often scaled down on purpose, and no certificate is involved.
      const severity = severityOfEffects(affected.effects, true) === "critical" ? "critical" : "info";
      return diagnosis.isDeadlocked
        ? report("backend-deadlocked", severity, affected)
        : report("backend-unavailable", severity, { ...affected, why });
    },
  );
}

/** Reports the real requests that failed although no certificate is known to be at fault. */
function callFindings(
  callers: readonly CallerDiagnosis[],
  diagnosis: BackendDiagnosis,
): readonly AnyFinding[] {
  const states = distinct(
    diagnosis.backend.pods.filter(({ isReady }) => isReady).map(({ served }) => served.state),
  );
  const isProbed = states.length === 1 && states[0] === "served";
  const failed = groupCallers(callers, ({ caller, problem }) => {
    if (caller.call.state !== "failed" || problem?.isLatent === false) return null;
    return caller.skipsVerification ? "ignored" : isProbed ? "valid" : "unknown";
  });
  return failed.flatMap(([certificate, group]) => {
    const { call } = group[0].caller;
    if (call.state !== "failed") return [];
    const { affected, report } = describe(group, diagnosis);
    const params = { ...affected, reason: call.message, certificate } as const;
    return report("backend-call-failed", severityOfEffects(affected.effects, true), params);
  });
}
