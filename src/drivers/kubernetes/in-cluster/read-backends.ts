// Reads the Service, pods and workloads of each backend, and probes its pods.
import { type BackendAddress, backendServerName } from "../../../core/model/in-cluster.ts";
import { type Json, objectOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { Backend, BackendPod, Labels, Served } from "../../../core/policy/in-cluster/facts.ts";
import { findWorkload, parseTime } from "../pod-inputs.ts";
import {
  formatLabelSelector,
  isActive,
  isReady,
  podName,
  podUid,
  readContainerStatuses,
  resolveTargetPort,
} from "../pods.ts";
import type { ApiReader } from "./api-reader.ts";
import { createLimit } from "./limit.ts";
import { objectsOf, parseLabels, valueAt } from "./parse-metadata.ts";
import { probePod, type ProbeTarget } from "./probe-pod.ts";
import { type ParsedWorkload, parseSecrets } from "./read-users.ts";

/** A probe of a pod on an unreachable node takes until the timeout, and a DaemonSet can have thousands of pods. */
const limits = { concurrency: 8, totalMs: 30_000 };

type Probe = (target: ProbeTarget) => Promise<Served>;

interface BackendContext {
  readonly reader: ApiReader;
  readonly probe: Probe;
  readonly workloads: Promise<readonly ParsedWorkload[]>;
}

export function readBackends(
  reader: ApiReader,
  addresses: readonly BackendAddress[],
  { probes, workloads }: Pick<BackendContext, "workloads"> & { readonly probes: boolean },
): Promise<readonly Backend[]> {
  const probe: Probe = probes
    ? createProbe(reader)
    : () => Promise.resolve({ state: "not-checked", reason: "pods were not probed" });
  return Promise.all(addresses.map((address) => readBackend(address, { reader, probe, workloads })));
}

function createProbe(reader: ApiReader): Probe {
  const limit = createLimit(limits.concurrency);
  let endsAt: number | undefined;
  return (target) =>
    limit(async () => {
      endsAt ??= performance.now() + limits.totalMs;
      const served: Served =
        performance.now() < endsAt
          ? await probePod(reader.client, target, reader.signal)
          : { state: "not-checked", reason: "no answer in time" };
      if (served.state === "not-checked")
        reader.record({
          what: `pods/portforward/${target.namespace}`,
          reason: served.reason,
          ...(served.isForbidden && { isForbidden: true }),
        });
      return served;
    });
}

async function readBackend(
  address: BackendAddress,
  { reader, probe, workloads }: BackendContext,
): Promise<Backend> {
  const empty = { address, pods: [], workloads: [] };
  // The operator's machine may resolve a URL to another server, and the URL is not trusted.
  if (address.kind === "url") return { ...empty, state: "external" };
  const { namespace, name } = address;
  const core = { group: "", version: "v1", namespace };
  const service = await reader.get({ ...core, resource: "services", name });
  if (!service) return { ...empty, state: service === null ? "missing" : "unknown" };
  const spec = objectOrEmpty(service["spec"]);
  const matchLabels = parseLabels(spec["selector"]);
  const labelSelector = formatLabelSelector({ matchLabels });
  if (spec["type"] === "ExternalName") return { ...empty, state: "external" };
  const ports = objectsOf(spec["ports"]).filter(({ port }) => port === address.port);
  const portState = ports.length === 0 && ({ lacksPort: true } as const);
  if (labelSelector === "") return { ...empty, ...portState, state: "external" };
  const listed = await reader.list({ ...core, resource: "pods", labelSelector, isRequired: true }, (pod) =>
    isActive(pod) ? pod : null,
  );
  const servicePort = ports.find(({ protocol = "TCP" }) => protocol === "TCP");
  const target = { namespace, serverName: backendServerName(address) };
  const pods = await Promise.all(
    listed.items.map(async (item): Promise<BackendPod> => {
      const pod = parseBackendPod(item, servicePort);
      if (pod.port === null)
        return { ...pod, served: { state: "not-checked", reason: "the pod has no such port" } };
      if (!hasRunningContainer(item))
        return { ...pod, served: { state: "not-checked", reason: "the pod is not running" } };
      return { ...pod, served: await probe({ ...target, name: pod.name, port: pod.port }) };
    }),
  );
  return {
    address,
    state: listed.state === "failed" ? "unknown" : "found",
    ...portState,
    pods,
    workloads: (await workloads)
      .map(({ template }) => template)
      .filter(
        ({ workload, podLabels }) => workload.namespace === namespace && hasLabels(podLabels, matchLabels),
      ),
  };
}

function parseBackendPod(pod: Json, servicePort: Json | undefined): Omit<BackendPod, "served"> {
  const starts = readContainerStatuses(pod["status"]).flatMap(
    (status) => parseTime(valueAt(status, "state", "running", "startedAt")) ?? [],
  );
  return {
    name: podName(pod),
    uid: podUid(pod),
    labels: parseLabels(valueAt(pod, "metadata", "labels")),
    workload: findWorkload(pod),
    isReady: isReady(pod),
    ...(starts.length > 0 && { startedAt: Math.min(...starts) }),
    port:
      servicePort === undefined
        ? null
        : resolveTargetPort(pod, servicePort["targetPort"] ?? servicePort["port"]),
    ...parseSecrets(pod),
  };
}

function hasRunningContainer({ status }: Json): boolean {
  return readContainerStatuses(status).some(({ state }) => "running" in objectOrEmpty(state));
}

function hasLabels(labels: Labels, wanted: Labels): boolean {
  return Object.entries(wanted).every(([key, value]) => labels[key] === value);
}
