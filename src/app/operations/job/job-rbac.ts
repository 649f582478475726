// Derives the RBAC rules of a renewal Job from a plan that renews everything, so that no resource is hard-coded.
import { dataResources, workloadResources } from "../../../core/model/address.ts";
import { type ObjectPath, parseHostedPath } from "../../../core/model/cluster/hosted-path.ts";
import type { LiveFacts } from "../../../core/model/cluster/live.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { allSteps } from "../../../core/plan/common/steps.ts";

/** The names of the Kubernetes objects that a renewal Job reads, and of those that it updates or restarts, grouped by kind. */
export interface JobTargets {
  readonly read: ReadonlyMap<ObjectPath["kind"], readonly string[]>;
  readonly written: ReadonlyMap<ObjectPath["kind"], readonly string[]>;
  /** Verbs on pods, for workloads that a rollout cannot restart. */
  readonly podVerbs: readonly string[];
  /** True if a disruption budget covers a workload. */
  readonly hasBudget?: boolean;
}

export function findJobTargets(plan: Plan, live: readonly LiveFacts[]): JobTargets {
  const processes = live.flatMap(({ inventory }) => inventory.processes);
  const pathsFor = (use: "read" | "written"): readonly string[] =>
    plan.guards.filter((guard) => guard.use === use).map(({ address }) => parseAddress(address).path);
  const restarted = allSteps(plan).flatMap((step) =>
    step.kind === "bounce"
      ? processes.flatMap(({ consumer, manifest }) => (consumer === step.consumer ? [manifest ?? ""] : []))
      : [],
  );
  const written = byKind([...pathsFor("written"), ...restarted]);
  const hasBudget = live
    .flatMap((one) => [...one.processes.values()])
    .some(({ startability }) => startability?.state === "can" && startability.hasBudget);
  return { read: byKind(pathsFor("read")), written, podVerbs: findPodVerbs(live, written), hasBudget };
}

/**
 * Returns the verbs that the Job needs on pods, which can be more than the current user needs. The Job cannot list nodes, so it
 * restarts an etcd pod with a hostPath volume in place. It also deletes StatefulSet pods that are not Ready.
 */
function findPodVerbs(live: readonly LiveFacts[], written: JobTargets["written"]): readonly string[] {
  const found = live.flatMap(({ processes }) => [...processes.values()]);
  const uses = (method: string): boolean =>
    found.some(({ startability }) => startability?.state === "can" && startability.method === method);
  return [
    ...(uses("in-place") || found.some(({ consumer }) => consumer === "etcd") ? ["patch"] : []),
    ...(uses("delete-pods") || written.has("statefulsets") ? ["delete"] : []),
  ];
}

function byKind(paths: readonly string[]): ReadonlyMap<ObjectPath["kind"], readonly string[]> {
  const names = new Map<ObjectPath["kind"], Set<string>>();
  for (const path of paths) {
    const at = parseHostedPath(path);
    if (at === null) continue;
    names.set(at.kind, (names.get(at.kind) ?? new Set()).add(at.name));
  }
  return new Map([...names].map(([kind, found]) => [kind, [...found].toSorted()]));
}

/**
 * Returns the RBAC rules of the Job's Role. `own` names the Secrets in which Perennial stores its runs. The Job searches every
 * Secret in the namespace for certificate copies, so the rules allow it to list, and thus read, all of them.
 */
export function rulesFor(
  { read, written, podVerbs, hasBudget }: JobTargets,
  own: readonly string[],
): readonly Json[] {
  const writes = (kind: ObjectPath["kind"]): readonly string[] => [
    ...new Set([...(written.get(kind) ?? []), ...(kind === "secrets" ? own : [])]),
  ];
  const onNamed = (kind: ObjectPath["kind"], verbs: readonly string[], names: readonly string[]): Json[] =>
    names.length === 0
      ? []
      : [{ apiGroups: [groupOf(kind)], resources: [kind], verbs, resourceNames: names.toSorted() }];
  return [
    ...dataResources.flatMap((kind) => [
      ...onNamed(kind, ["get", "patch"], writes(kind)),
      ...onNamed(
        kind,
        ["get"],
        (read.get(kind) ?? []).filter((name) => !writes(kind).includes(name)),
      ),
    ]),
    ...workloadResources.flatMap((kind) => onNamed(kind, ["patch"], writes(kind))),
    { apiGroups: [""], resources: [...dataResources], verbs: ["list"] },
    { apiGroups: ["apps"], resources: [...workloadResources], verbs: ["get", "list"] },
    { apiGroups: [""], resources: ["pods"], verbs: ["get", "list", ...podVerbs] },
    ...(hasBudget
      ? [
          { apiGroups: ["policy"], resources: ["poddisruptionbudgets"], verbs: ["list"] },
          { apiGroups: [""], resources: ["pods/eviction"], verbs: ["create"] },
        ]
      : []),
    // Port forwarding uses GET, but newer Kubernetes versions also require the `create` verb.
    { apiGroups: [""], resources: ["pods/portforward"], verbs: ["get", "create"] },
  ];
}

function groupOf(kind: ObjectPath["kind"]): string {
  return (dataResources as readonly string[]).includes(kind) ? "" : "apps";
}
