// Resolves the name of a webhook, CRD or APIService to the backends that a repair changes.
import type { BackendDiagnosis, ServingSecret } from "../../checks/in-cluster/diagnosis.ts";
import type { Backend, Caller, InClusterFacts } from "../../checks/in-cluster/facts.ts";
import { type RepairTarget, repairTargetFor } from "../../model/cluster/in-cluster.ts";
import { groupByWorkload, type Workload } from "../../model/cluster/workload.ts";
import { distinct } from "../../model/distinct.ts";
import type { RepairRefusal } from "../../model/plan/repair.ts";

/** The backends that load one Secret. They are repaired together, because a new certificate affects all of them. */
export interface BackendGroup {
  readonly secret: ServingSecret;
  readonly diagnoses: readonly BackendDiagnosis[];
}

export type NamedTarget = Extract<RepairTarget, { readonly name: string }>;

/** The resources that configure callers. If one is unread, a new CA could miss a `caBundle`. */
export const callerResources = [
  "validatingwebhookconfigurations",
  "mutatingwebhookconfigurations",
  "customresourcedefinitions",
  "apiservices",
];

/** Returns the backends to repair. If a configuration calls several and only some fail, the healthy ones are left alone. */
export function selectBackends(
  target: NamedTarget,
  diagnoses: readonly BackendDiagnosis[],
  facts: InClusterFacts,
): RepairRefusal | readonly BackendDiagnosis[] {
  const unread = refuseUnread(target, facts, callerResources);
  if (unread !== null) return unread;
  const ofKind = facts.callers.filter(({ ref }) => repairTargetFor(ref).kind === target.kind);
  const isNamed = (caller: Caller): boolean => isNamedBy(target, caller);
  if (!ofKind.some(isNamed))
    return { target, code: "not-found", known: distinct(ofKind.map(({ ref }) => ref.object.name)) };
  const named = diagnoses.filter(({ callers }) =>
    callers.some(({ caller }) => isNamed(caller) && !caller.skipsVerification),
  );
  if (named.length === 0) return { target, code: "not-verified" };
  const failing = named.filter(
    ({ callers, isDeadlocked }) => isDeadlocked || callers.some(({ problem }) => problem !== null),
  );
  if (failing.length > 0) return failing;
  const inCluster = named.filter(({ backend }) => backend.state !== "external");
  return inCluster.length > 0 ? inCluster : named;
}

/** Checks whether a target names a caller's configuration or its entry. */
export function isNamedBy(target: RepairTarget, { ref }: Caller): boolean {
  return (
    "name" in target &&
    repairTargetFor(ref).kind === target.kind &&
    [ref.object.name, ref.webhook].includes(target.name)
  );
}

/** Refuses the repair if one of `resources` could not be read, in the whole cluster or in `namespace`. */
export function refuseUnread(
  target: RepairTarget,
  { unchecked }: InClusterFacts,
  resources: readonly string[],
  namespace?: string,
): RepairRefusal | null {
  const item = unchecked.find(({ what }) => {
    const [resource = "", where = namespace] = what.split("/");
    return resources.includes(resource.split(".")[0] ?? "") && where === namespace;
  });
  return item === undefined ? null : { target, code: "not-read", what: item.what, reason: item.reason };
}

export function listWorkloads({ pods, workloads }: Backend): readonly Workload[] {
  return groupByWorkload([...workloads, ...pods]).map(({ workload }) => workload);
}
