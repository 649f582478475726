// Reads the Service, pods and workloads of each backend, and probes its pods.
import type { Backend, BackendPod, Labels, Served } from "../../../core/checks/in-cluster/facts.ts";
import { type BackendAddress, backendServerName } from "../../../core/model/cluster/in-cluster.ts";
import { resolveTargetPort, type Pod } from "../../../core/model/cluster/pod.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { type KubeClient, refusalStatus } from "../client/client.ts";
import { parsePod, mainStart } from "../resources/pods.ts";
import { formatLabelSelector } from "../resources/schema.ts";
import { parseService } from "../resources/services.ts";
import type { ApiReader } from "./api-reader.ts";
import { handshake, toHandshakeError } from "./handshake.ts";
import { createLimit } from "./limit.ts";
import { findSecrets, type ParsedWorkload } from "./read-users.ts";

/** A probe of a pod on an unreachable node takes until the timeout, and a DaemonSet can have thousands of pods. */
const concurrency = 8;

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
    : () => Promise.resolve({ state: "not-checked", reason: makeReason("pods-not-probed") });
  return Promise.all(addresses.map((address) => readBackend(address, { reader, probe, workloads })));
}

function createProbe(reader: ApiReader): Probe {
  const limit = createLimit(concurrency);
  let endsAt: number | undefined;
  return (target) =>
    limit(async () => {
      endsAt ??= performance.now() + getDeadlineMs("allPodProbes");
      const served: Served =
        performance.now() < endsAt
          ? await probePod(reader.client, target, reader.signal)
          : { state: "not-checked", reason: makeReason("timed-out") };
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
  const { spec } = parseService(service);
  const matchLabels = spec.selector;
  const labelSelector = formatLabelSelector({ matchLabels });
  if (spec.type === "ExternalName") return { ...empty, state: "external" };
  const ports = spec.ports.filter(({ port }) => port === address.port);
  const portState = ports.length === 0 && ({ lacksPort: true } as const);
  if (labelSelector === "") return { ...empty, ...portState, state: "external" };
  const listed = await reader.list({ ...core, resource: "pods", labelSelector, isRequired: true }, parsePod);
  const servicePort = ports.find(({ protocol }) => protocol === "TCP");
  const target = { namespace, serverName: backendServerName(address) };
  const pods = await Promise.all(
    listed.items
      .filter(({ isActive }) => isActive)
      .map(async (item): Promise<BackendPod> => {
        const pod = toBackendPod(item, servicePort?.targetPort ?? servicePort?.port);
        if (pod.port === null)
          return { ...pod, served: { state: "not-checked", reason: makeReason("pod-port-missing") } };
        if (!item.containers.some(({ role, isRunning }) => role === "main" && isRunning))
          return { ...pod, served: { state: "not-checked", reason: makeReason("pod-not-running") } };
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

function toBackendPod(pod: Pod, targetPort: number | string | undefined): Omit<BackendPod, "served"> {
  const { name, uid, labels, workload, isReady } = pod;
  const startedAt = mainStart(pod);
  return {
    name,
    uid,
    labels,
    workload,
    isReady,
    ...(startedAt !== null && { startedAt }),
    port: targetPort === undefined ? null : resolveTargetPort(pod, targetPort),
    ...findSecrets(pod),
  };
}

function hasLabels(labels: Labels, wanted: Labels): boolean {
  return Object.entries(wanted).every(([key, value]) => labels[key] === value);
}

interface ProbeTarget {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
  /** The name to send as SNI. Use the one that the API server sends, because a server can choose its certificate by it. */
  readonly serverName: string;
}

/**
 * Returns `not-checked` if the port-forward is forbidden or cannot be established, because that says nothing about the pod.
 * @throws the signal's reason
 */
export async function probePod(
  client: KubeClient,
  target: ProbeTarget,
  signal?: AbortSignal,
): Promise<Served> {
  const { namespace, name, port, serverName } = target;
  try {
    const connect = () => client.connect({ namespace, name, port }, signal ?? new AbortController().signal);
    const stream = await connect().catch((error: unknown) => {
      // An API server closes its connections to the kubelets when it notices its renewed client certificate.
      if (refusalStatus(error) === 500) return connect();
      throw error;
    });
    return await handshake(stream, serverName, signal);
  } catch (error) {
    signal?.throwIfAborted();
    if (error instanceof TypeError) throw error;
    // The tunnel reports AppErrors, and TLS reports system errors.
    const isFromPod =
      !isAppError(error) ||
      (isAppError(error, "endpoint-unreachable") &&
        error.params.reason === "refused" &&
        error.params.endpoint.startsWith("pod "));
    const failure = toHandshakeError(error, { host: name, port });
    const reason = toFailureReason(failure);
    if (isFromPod && isAppError(failure, "endpoint-unreachable") && failure.params.reason === "not-tls")
      return { state: "failed", reason, isPlaintext: true };
    const isForbidden = refusalStatus(error) === 403;
    return { state: isFromPod ? "failed" : "not-checked", reason, ...(isForbidden && { isForbidden }) };
  }
}
