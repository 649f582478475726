// Finds the webhooks that would reject a write that a repair needs, because they fail now or during their own restart.
import { type AdmissionRequest, mayIntercept } from "../../checks/in-cluster/admission.ts";
import { findOutage } from "../../checks/in-cluster/backend-state.ts";
import type { BackendDiagnosis } from "../../checks/in-cluster/diagnosis.ts";
import type { Backend, Caller, InClusterFacts, ObjectMetadata } from "../../checks/in-cluster/facts.ts";
import { formatWorkload } from "../../model/cluster/workload.ts";
import { distinct } from "../../model/distinct.ts";

/** Returns the fail-closed webhooks of a backend that the API server cannot call. */
export function findFailingWebhooks({ backend, callers }: BackendDiagnosis): readonly Caller[] {
  const isDown = findOutage(backend) !== null;
  return callers.flatMap(({ caller, problem }) =>
    caller.admission?.failurePolicy === "Fail" && (isDown || problem?.isLatent === false) ? [caller] : [],
  );
}

/** Checks whether a restart leaves a backend without a Ready pod. Its workloads are restarted one after another. */
export function hasGap({ workloads, pods }: Backend): boolean {
  const serving = distinct(
    pods.flatMap(({ isReady, workload }) => (isReady ? formatWorkload(workload) : [])),
  );
  return (
    serving.length === 1 &&
    workloads.some(
      ({ workload, hasRestartGap }) => hasRestartGap && serving.includes(formatWorkload(workload)),
    )
  );
}

/** Returns the fail-closed webhooks of a backend that would keep its pods from being replaced while none is Ready. */
export function findSelfIntercepting(
  { backend, callers }: BackendDiagnosis,
  facts: InClusterFacts,
): readonly Caller[] {
  // The workload itself is updated while the old pods still serve.
  const requests = restartRequests(backend, facts).filter(({ resource }) =>
    backend.workloads.every(({ workload }) => resource !== `${workload.kind}s`),
  );
  const failClosed = callers.flatMap(({ caller }) =>
    caller.admission?.failurePolicy === "Fail" ? caller : [],
  );
  return findBlockers(failClosed, requests);
}

export function findBlockers(
  webhooks: readonly Caller[],
  requests: readonly AdmissionRequest[],
): readonly Caller[] {
  return webhooks.filter(
    ({ admission }) => admission !== null && requests.some((one) => mayIntercept(admission, one)),
  );
}

/** Returns the request that updates an object. There is none for a webhook configuration, which no webhook intercepts. */
export function updateRequests(
  { ref, labels }: ObjectMetadata,
  facts: InClusterFacts,
): readonly AdmissionRequest[] {
  if (ref.group === "admissionregistration.k8s.io") return [];
  const namespace =
    ref.namespace === null ? null : { labels: facts.namespaceLabels.get(ref.namespace) ?? null };
  return [{ group: ref.group, resource: ref.resource, operations: ["UPDATE"], namespace, labels }];
}

/** Returns the requests that Perennial, the controllers and the kubelet send while a backend's pods are replaced. */
export function restartRequests(
  { address, workloads, pods }: Backend,
  facts: InClusterFacts,
): readonly AdmissionRequest[] {
  if (address.kind !== "service") return [];
  const namespace = { labels: facts.namespaceLabels.get(address.namespace) ?? null };
  const operations = ["CREATE", "UPDATE", "DELETE"];
  const podLabels = [...workloads.map((one) => one.podLabels), ...pods.map(({ labels }) => labels)];
  return [
    ...workloads.flatMap(({ workload: { kind }, labels, podLabels: inherited }) => [
      { group: "apps", resource: `${kind}s`, operations: ["UPDATE"], namespace, labels },
      {
        group: "apps",
        resource: kind === "deployment" ? "replicasets" : "controllerrevisions",
        operations,
        namespace,
        labels: inherited,
      },
    ]),
    ...podLabels.flatMap((labels) => [
      { group: "", resource: "pods", operations, namespace, labels },
      { group: "", resource: "pods", subresource: "status", operations: ["UPDATE"], namespace, labels },
    ]),
    { group: "", resource: "pods", subresource: "binding", operations: ["CREATE"], namespace, labels: {} },
    { group: "", resource: "endpoints", operations: ["UPDATE"], namespace, labels: null },
    {
      group: "discovery.k8s.io",
      resource: "endpointslices",
      operations: ["UPDATE"],
      namespace,
      labels: null,
    },
  ];
}
