// Plans the repair of named webhooks, CRDs and APIServices, and the approval of kubelet CSRs (ADR 0033).
import type { AdmissionRequest } from "../../checks/in-cluster/admission.ts";
import { diagnoseBackends } from "../../checks/in-cluster/diagnose-backends.ts";
import type { BackendDiagnosis } from "../../checks/in-cluster/diagnosis.ts";
import type { Caller, InClusterFacts, StoredObject, Backend } from "../../checks/in-cluster/facts.ts";
import { reviewKubeletCsrs } from "../../checks/in-cluster/review-csrs.ts";
import { isSameCertificate, secretsIn } from "../../checks/in-cluster/serving-secret.ts";
import { isNamedWorkload } from "../../checks/restart/select-restart.ts";
import { certificateAt } from "../../codec/pem.ts";
import type { ObjectName } from "../../model/cluster/api-object.ts";
import type { RepairTarget } from "../../model/cluster/in-cluster.ts";
import { findNamingReason, groupByWorkload, formatWorkload } from "../../model/cluster/workload.ts";
import { distinct, distinctBy } from "../../model/distinct.ts";
import type {
  BackendRepair,
  Repair,
  RepairRefusal,
  RepairStep,
  AdoptedCa,
  ApproveCsrStep,
} from "../../model/plan/repair.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { formatName, parseName } from "../../pki/names.ts";
import {
  findBlockers,
  findFailingWebhooks,
  findSelfIntercepting,
  hasGap,
  restartRequests,
  updateRequests,
} from "./blockers.ts";
import { isKnownCa, verifyingCallers } from "./choose-method.ts";
import { planSuspension } from "./edits.ts";
import { findReplacedSecret } from "./mutable-copy.ts";
import { planGroup, type PlannedGroup } from "./plan-group.ts";
import { listGuards, orderSteps } from "./repair-steps.ts";
import { selectBackends, isNamedBy, listWorkloads, refuseUnread } from "./select-backends.ts";

export interface RepairRequest {
  readonly targets: readonly RepairTarget[];
  /** null keeps the lifetime of the current certificate, but at least a year. */
  readonly validitySeconds: number | null;
  readonly suspendsWebhooks: boolean;
  /** The workloads that `--restart` names. */
  readonly namedWorkloads?: readonly ObjectName[] | undefined;
}

export interface PlannedRepair extends Pick<Repair, "guards" | "backends" | "skippedCsrs"> {
  readonly steps: readonly RepairStep[];
}

/** @param all the diagnoses of `facts`, if the caller already has them */
export function planRepair(
  facts: InClusterFacts,
  { targets, validitySeconds, suspendsWebhooks, namedWorkloads = [] }: RepairRequest,
  all: readonly BackendDiagnosis[] = diagnoseBackends(facts),
): PlannedRepair | { readonly refusals: readonly RepairRefusal[] } {
  const csrs = planCsrs(
    targets.filter(({ kind }) => kind === "csr" || kind === "kubelet-csrs"),
    facts,
  );
  const results = targets.flatMap((target): readonly (PlannedGroup | RepairRefusal)[] => {
    if (target.kind === "csr" || target.kind === "kubelet-csrs") return [];
    const selected = selectBackends(target, all, facts);
    return "code" in selected
      ? [selected]
      : selected.map((one) => planGroup(one, { target, facts, all, validitySeconds }));
  });
  const planned = distinctBy(
    results.filter((one) => "method" in one),
    ({ issueStep }) => issueStep,
  );
  const groups = planned.map((group) => ({ ...group, ...classifyBlockers(group, { planned, all, facts }) }));
  const refusals = [
    ...results.filter((one) => "code" in one).map((one) => withDeadlock(one, all, facts)),
    ...groups.flatMap(({ target, suspended, others, reloaded }): readonly RepairRefusal[] => {
      if (others.length > 0)
        return [{ target, code: "blocked-by-other", webhooks: others.map(({ ref }) => ref) }];
      const workloads = findUnnamed(reloaded, namedWorkloads);
      if (workloads.length > 0) return [{ target, code: "needs-naming", workloads }];
      if (suspended.length === 0 || suspendsWebhooks) return [];
      return [{ target, code: "blocks-itself", webhooks: suspended.map(({ ref }) => ref) }];
    }),
    ...csrs.refusals,
  ];
  if (refusals.length > 0) return { refusals };
  const edits = groups.flatMap((group) => [...group.edits, ...group.suspended.flatMap(planSuspension)]);
  return {
    guards: listGuards(groups, edits),
    backends: groups.flatMap((group) => summarize(group, facts)),
    skippedCsrs: csrs.skippedCsrs,
    steps: [...orderSteps(groups, edits), ...csrs.steps],
  };
}

/** Returns the workloads that the repair may have to restart, and that the operator must name first. */
function findUnnamed(reloaded: readonly BackendDiagnosis[], named: readonly ObjectName[]) {
  const members = reloaded.flatMap(({ backend }) => [...backend.workloads, ...backend.pods]);
  return groupByWorkload(members).flatMap(({ workload }) => {
    const reason = findNamingReason(workload);
    return reason === null || isNamedWorkload(workload, named) ? [] : [{ workload, reason }];
  });
}

interface Blockers {
  /** The webhooks that cannot be repaired before this group, so that only suspending them helps. */
  readonly suspended: readonly Caller[];
  /** The webhooks that can and must be repaired first. */
  readonly others: readonly Caller[];
  /** True if a webhook of the group intercepts its own pods, and stays in force. */
  readonly keepsReadyPod: boolean;
}

function classifyBlockers(
  group: PlannedGroup,
  {
    planned,
    all,
    facts,
  }: {
    readonly planned: readonly PlannedGroup[];
    readonly all: readonly BackendDiagnosis[];
    readonly facts: InClusterFacts;
  },
): Blockers {
  const requests = [
    ...group.edits.flatMap(({ object }) => updateRequests(object, facts)),
    ...group.reloaded.flatMap(({ backend }) => restartRequests(backend, facts)),
  ];
  const ownFailing = group.diagnoses.flatMap(findFailingWebhooks);
  const suspended: Caller[] = [];
  const others: Caller[] = [];
  for (const diagnosis of all) {
    const repair = planned.find(({ diagnoses }) => diagnoses.includes(diagnosis));
    // Its bundles are written first, and then it works again.
    if (repair?.reloaded.length === 0 && diagnosis.backend.pods.some(({ isReady }) => isReady)) continue;
    const blockers = findBlockers(findFailingWebhooks(diagnosis), requests);
    // Two webhooks can block each other's repair. Advising to repair the other one first would be a loop.
    const isDeadlock = findBlockers(ownFailing, likelyRequests(diagnosis, facts)).length > 0;
    (repair !== undefined || isDeadlock ? suspended : others).push(...blockers);
  }
  const intercepting = group.reloaded.flatMap((one) => findSelfIntercepting(one, facts));
  const deadlocking = group.reloaded.flatMap((one) =>
    hasGap(one.backend) ? findSelfIntercepting(one, facts) : [],
  );
  const allSuspended = distinct([...suspended, ...deadlocking]);
  return {
    suspended: allSuspended,
    others,
    keepsReadyPod: intercepting.some((one) => !allSuspended.includes(one)),
  };
}

/** Returns the requests with which any tool would replace a backend's certificate. */
function likelyRequests(
  { secret, backend }: BackendDiagnosis,
  facts: InClusterFacts,
): ReturnType<typeof restartRequests> {
  if (backend.state !== "found") return [];
  return [
    ...(secret === null ? [] : updateRequests(secret.object.metadata, facts)),
    ...restartRequests(backend, facts),
  ];
}

function summarize(group: PlannedGroup & Blockers, facts: InClusterFacts): readonly BackendRepair[] {
  const { diagnoses, reloaded, method, secret, suspended } = group;
  const adoptedCa = findAdoptedCa(group, facts.stored);
  const replacedSecret = findReplacedSecret(secret.object.metadata.ref, facts);
  return diagnoses.map(({ backend, callers, owner }, index) => ({
    address: backend.address,
    method: method.name,
    callers: callers.map(({ caller, effect, problem }) => ({
      caller: caller.ref,
      effect,
      fault: problem?.fault ?? null,
      ...(problem?.isLatent === true && { isLatent: true }),
    })),
    secret: secret.object.metadata.ref,
    ...(index === 0 && replacedSecret !== null && { replacedSecret }),
    notAfter: secret.leaf.notAfter,
    owner,
    ...(secret.isInferred && { isSecretInferred: true }),
    ...(adoptedCa !== null && { adoptedCa }),
    suspended: index === 0 ? suspended.map(({ ref }) => ref) : [],
    ...(reloaded.some((one) => one.backend === backend) &&
      hasGap(backend) &&
      callers.some(({ caller, problem }) => problem?.isLatent !== false && !suspended.includes(caller)) && {
        isInterrupted: true,
      }),
  }));
}

/** Finds the CA that a repair takes from a Secret into a `caBundle`, although no caller trusted it before. */
function findAdoptedCa(group: PlannedGroup, stored: readonly StoredObject[]): AdoptedCa | null {
  const ca = findReusedCa(group);
  const isAdded = group.edits.some(({ purpose }) => purpose === "add-ca");
  if (ca === null || !isAdded || isKnownCa(ca, verifyingCallers(group))) return null;
  const { object } = group.secret;
  const source = [object, ...secretsIn(stored, object.metadata.ref.namespace ?? "")].find(({ fields }) =>
    fields.some(({ certificates }) => certificates.some((one) => isSameCertificate(one, ca))),
  );
  return {
    subject: formatName(parseName(ca.subjectDer)),
    sha256: sha256Hex(ca.der),
    secret: (source ?? object).metadata.ref,
  };
}

/** Returns the CA that the method depends on and does not create. A renewed CA counts, because it keeps its key. */
function findReusedCa({ method }: PlannedGroup): Certificate | null {
  if ("anchor" in method) return method.anchor;
  if (!("issuer" in method) || method.issuer.kind === "new") return null;
  return certificateAt(Buffer.from(method.issuer.certificate), 0);
}

/** Returns the refusal with its `deadlock`, if its target calls a backend that is deadlocked. */
function withDeadlock(
  refusal: RepairRefusal,
  all: readonly BackendDiagnosis[],
  facts: InClusterFacts,
): RepairRefusal {
  const backends = all.flatMap(({ backend, callers, isDeadlocked }) =>
    isDeadlocked && callers.some(({ caller }) => isNamedBy(refusal.target, caller)) ? [backend] : [],
  );
  if (backends.length === 0) return refusal;
  const requests = backends.flatMap((one) => [...restartRequests(one, facts), ...secretRequests(one, facts)]);
  const webhooks = findBlockers(all.flatMap(findFailingWebhooks), requests).flatMap(({ ref, admission }) =>
    admission === null || ref.webhook === null
      ? []
      : [{ object: ref.object, name: ref.webhook, index: admission.index }],
  );
  const workloads = distinctBy(backends.flatMap(listWorkloads), formatWorkload);
  return { ...refusal, deadlock: { webhooks, workloads } };
}

/** Returns the requests with which an operator or the server itself replaces a certificate, in a Secret that may be unknown. */
function secretRequests({ address }: Backend, facts: InClusterFacts): readonly AdmissionRequest[] {
  if (address.kind !== "service") return [];
  const namespace = { labels: facts.namespaceLabels.get(address.namespace) ?? null };
  const operations = ["CREATE", "UPDATE", "DELETE"];
  return [{ group: "", resource: "secrets", operations, namespace, labels: null }];
}

interface PlannedCsrs extends Pick<Repair, "skippedCsrs"> {
  readonly steps: readonly ApproveCsrStep[];
  readonly refusals: readonly RepairRefusal[];
}

/**
 * Plans the approval of kubelet serving CSRs.
 * A CSR that does not match its node is refused if the operator named it, and skipped otherwise.
 */
function planCsrs(targets: readonly RepairTarget[], facts: InClusterFacts): PlannedCsrs {
  const reviews = targets.length === 0 ? [] : reviewKubeletCsrs(facts.csrs);
  const refusals = targets.flatMap((target): readonly RepairRefusal[] => {
    const unread = refuseUnread(target, facts, ["certificatesigningrequests"]);
    if (unread !== null) return [unread];
    if (target.kind === "kubelet-csrs") return [];
    const review = reviews.find(({ name }) => name === target.name);
    if (review === undefined) return [{ target, code: "not-found", known: reviews.map(({ name }) => name) }];
    return review.objection === null ? [] : [{ target, code: "csr-rejected", objection: review.objection }];
  });
  const selected = distinctBy(
    targets.flatMap((target) =>
      reviews.filter(({ name }) => target.kind === "kubelet-csrs" || name === target.name),
    ),
    ({ name }) => name,
  );
  // Earlier releases reject a step with an identity, so it is stored only where the review depends on it.
  const unaided = selected.length === 0 ? [] : reviewKubeletCsrs({ ...facts.csrs, identities: new Map() });
  const dependent = new Set(unaided.flatMap(({ uid, objection }) => (objection === null ? [] : uid)));
  return {
    refusals,
    steps: selected.flatMap(({ name, uid, node, names, objection }) => {
      if (objection !== null || node === null) return [];
      const identity = dependent.has(uid) && facts.csrs.identities?.get(node);
      return [
        { kind: "approve-csr", id: `approve/${name}`, name, uid, node, names, ...(identity && { identity }) },
      ];
    }),
    skippedCsrs: selected.flatMap(({ name, objection }) => (objection === null ? [] : [{ name, objection }])),
  };
}
