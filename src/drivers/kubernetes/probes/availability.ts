// Reads the pods of some nodes, with their Services and disruption budgets. Only those nodes and the namespaces of their pods are
// read, and lists come from the API server's cache, which indexes pods by node.
import { matchesSelector } from "../../../core/checks/in-cluster/admission.ts";
import type { Availability, NodePods, PodGroup } from "../../../core/model/cluster/availability.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { distinct } from "../../../core/model/distinct.ts";
import type { Reason } from "../../../core/model/reason.ts";
import type { AvailabilityRequest } from "../../../engine/ports/live.ts";
import { refusalStatus } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { createLimit } from "../in-cluster/limit.ts";
import { listDisruptionBudgets } from "../resources/disruption-budgets.ts";
import { listServiceEndpoints } from "../resources/endpoint-slices.ts";
import { type Node, nodesPath, parseNode } from "../resources/nodes.ts";
import { listPods } from "../resources/pods.ts";
import { describeProbeError, type Probe, withProbe } from "./probe.ts";

/** Each concurrent request needs a connection, which may be a tunnel. */
const concurrency = 4;
const cached = { isCached: true, isCompressed: true } as const;

interface NodeWithPods {
  readonly node: Node;
  readonly pods: readonly Pod[];
}

/** Implements `ApiServer.availability`. */
export async function readAvailability(
  { nodes, scope, ...login }: AvailabilityRequest & NodeLogin,
  signal?: AbortSignal,
): Promise<Availability | { readonly failure: Reason }> {
  try {
    return await withProbe(login, [signal], async ({ client, options: defaults }) => {
      // An API server that has just restarted asks for a retry until its cache is filled.
      const { ignoresRetryAfter: _, ...options } = defaults;
      const probe = { client, options };
      const limit = createLimit(concurrency);
      const found = (await Promise.all(nodes.map((name) => limit(() => readNode(probe, name))))).flat();
      const grouped = scope === "groups" ? found.flatMap(({ pods }) => pods) : [];
      return { nodes: found.map(toNodePods), ...(await readGroups(probe, grouped)) };
    });
  } catch (error) {
    signal?.throwIfAborted();
    return { failure: describeProbeError(error) };
  }
}

async function readNode({ client, options }: Probe, name: string): Promise<readonly NodeWithPods[]> {
  const item = await client.get(`${nodesPath}/${encodeURIComponent(name)}`, options);
  if (item === null) return [];
  const pods = await listPods(client, null, {
    ...options,
    ...cached,
    fieldSelector: `spec.nodeName=${name}`,
  });
  return [{ node: parseNode(item), pods: pods.filter(({ isActive }) => isActive) }];
}

function toNodePods({ node: { name, isReady, kubeletVersion }, pods }: NodeWithPods): NodePods {
  return {
    node: name,
    isReady,
    kubeletVersion,
    pods: pods.map((pod) => ({
      name: formatPod(pod),
      isReady: pod.isReady,
      changedAt: pod.readinessChangedAt,
      probeSeconds: pod.probeSeconds,
    })),
  };
}

/** Returns the groups that contain one of `pods`. A list that is forbidden or not served does not hide the others. */
async function readGroups(probe: Probe, pods: readonly Pod[]): Promise<Omit<Availability, "nodes">> {
  const limit = createLimit(concurrency);
  const refusals: Reason[] = [];
  const skipRefused = (error: unknown): readonly PodGroup[] => {
    if (refusalStatus(error) !== 403 && refusalStatus(error) !== 404) throw error;
    refusals.push(describeProbeError(error));
    return [];
  };
  const reads = distinct(pods.map(({ namespace }) => namespace)).flatMap((namespace) => {
    const own = pods.filter((pod) => pod.namespace === namespace);
    return [readServices, readBudgets].map((read) =>
      limit(() => read(probe, namespace, own)).catch(skipRefused),
    );
  });
  const groups = (await Promise.all(reads)).flat();
  return { groups, ...(refusals[0] !== undefined && { unread: refusals[0] }) };
}

async function readServices(
  { client, options }: Probe,
  namespace: string,
  pods: readonly Pod[],
): Promise<readonly PodGroup[]> {
  const endpoints = await listServiceEndpoints(client, namespace, { ...options, ...cached });
  const names = new Set(pods.map(formatPod));
  return distinct(endpoints.flatMap(({ service, target }) => (names.has(target) ? service : []))).map(
    (name) => {
      const members = splitByReadiness(
        endpoints.filter(({ service }) => service === name),
        ({ target }) => target,
      );
      return {
        kind: "service",
        name: `${namespace}/${name}`,
        ...members,
        spare: Math.max(0, members.ready.size - 1),
      };
    },
  );
}

async function readBudgets(
  { client, options }: Probe,
  namespace: string,
  pods: readonly Pod[],
): Promise<readonly PodGroup[]> {
  const budgets = await listDisruptionBudgets(client, namespace, { ...options, ...cached });
  return budgets.flatMap(({ metadata, spec: { selector }, status }) => {
    const selected = pods.filter(({ labels }) => selector !== null && matchesSelector(selector, labels));
    if (selected.length === 0) return [];
    return {
      kind: "poddisruptionbudget",
      name: `${namespace}/${metadata.name}`,
      ...splitByReadiness(selected, formatPod),
      spare: status.disruptionsAllowed,
    };
  });
}

function splitByReadiness<T extends { readonly isReady: boolean }>(
  members: readonly T[],
  format: (member: T) => string,
): Pick<PodGroup, "ready" | "unready"> {
  return {
    ready: new Set(members.filter(({ isReady }) => isReady).map(format)),
    unready: new Set(members.filter(({ isReady }) => !isReady).map(format)),
  };
}

function formatPod({ namespace, name }: Pod): string {
  return `${namespace}/${name}`;
}
