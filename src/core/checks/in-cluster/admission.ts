// Determines which requests make the API server call a backend, and what happens to them if the call fails.
import { formatResource, type Resource } from "../../model/cluster/api-object.ts";
import type { CallEffect } from "../../model/cluster/in-cluster.ts";
import { distinct } from "../../model/distinct.ts";
import type { AdmissionSettings, Caller, Labels, LabelSelector } from "./facts.ts";

/** The resources whose writes a cluster needs most, in that order. */
const essentialResources = ["*", "pods", "nodes", "leases.coordination.k8s.io", "secrets"];

/** Returns a smaller number for a resource that is more important to the cluster. */
export function rankResource(resource: string): number {
  const rank = essentialResources.indexOf(resource);
  return rank === -1 ? essentialResources.length : rank;
}

export function findCallEffect({ ref, admission, versions }: Caller): CallEffect {
  const { name } = ref.object;
  if (ref.kind === "conversion")
    return versions > 1 ? { code: "conversion-fails", resource: name } : { code: "none" };
  if (admission === null) {
    const [version, ...group] = name.split(".");
    return { code: "api-unavailable", groupVersion: `${group.join(".")}/${version}` };
  }
  const { rules, failurePolicy, namespaceSelector, objectSelector, hasMatchConditions } = admission;
  const resources = distinct(
    rules.flatMap((rule) =>
      rule.apiGroups.flatMap((group) => rule.resources.map((one) => describeResource(group, one))),
    ),
  );
  if (resources.length === 0) return { code: "none" };
  return {
    code: failurePolicy === "Fail" ? "requests-rejected" : "policy-skipped",
    operations: distinct(rules.flatMap(({ operations }) => operations)),
    resources: resources.toSorted((a, b) => rankResource(a) - rankResource(b)),
    isPartial: hasMatchConditions || !selectsAll(namespaceSelector) || !selectsAll(objectSelector),
  };
}

function describeResource(group: string, pattern: string): string {
  const resource = pattern === "*/*" ? "*" : pattern;
  return group === "*" ? resource : formatResource({ group, resource });
}

function selectsAll({ matchLabels, matchExpressions }: LabelSelector): boolean {
  return Object.keys(matchLabels).length + matchExpressions.length === 0;
}

export interface AdmissionRequest extends Resource {
  readonly operations: readonly string[];
  readonly subresource?: string;
  /** null for a cluster-scoped object. The labels are null if they are unknown, and then match every selector. */
  readonly namespace: { readonly labels: Labels | null } | null;
  readonly labels: Labels | null;
}

/** Checks whether the API server may send a request to a webhook. Match conditions are assumed to hold. */
export function mayIntercept(admission: AdmissionSettings, request: AdmissionRequest): boolean {
  return (
    admission.rules.some((rule) => matchesRule(rule, request)) &&
    matchesSelector(admission.namespaceSelector, request.namespace?.labels ?? null) &&
    matchesSelector(admission.objectSelector, request.labels)
  );
}

function matchesRule(rule: AdmissionSettings["rules"][number], request: AdmissionRequest): boolean {
  const has = (patterns: readonly string[], value: string): boolean =>
    patterns.includes("*") || patterns.includes(value);
  const matchesResource = (pattern: string): boolean => {
    const [resource = "", subresource = ""] = pattern.split("/");
    return has([resource], request.resource) && has([subresource], request.subresource ?? "");
  };
  return (
    has([rule.scope], request.namespace === null ? "Cluster" : "Namespaced") &&
    request.operations.some((operation) => has(rule.operations, operation)) &&
    has(rule.apiGroups, request.group) &&
    rule.resources.some(matchesResource)
  );
}

export function matchesSelector(
  { matchLabels, matchExpressions }: LabelSelector,
  labels: Labels | null,
): boolean {
  if (labels === null) return true;
  const values = new Map(Object.entries(labels));
  return (
    Object.entries(matchLabels).every(([key, value]) => values.get(key) === value) &&
    matchExpressions.every(({ key, operator, values: listed }) => {
      const value = values.get(key);
      const isListed = value !== undefined && listed.includes(value);
      if (operator === "In" || operator === "NotIn") return isListed === (operator === "In");
      return (value !== undefined) === (operator === "Exists");
    })
  );
}
