// Reads the status of nodes from the API server: the Ready condition and each kubelet's last heartbeat. Since 1.14, a kubelet
// renews a lease in kube-node-lease every 10 s and writes its status on changes, or at least every 5 minutes. Older kubelets
// write their status every 10 s (KEP-589). The heartbeat combines both timestamps as text; callers compare two readings to see
// whether the kubelet is alive.
import type { NodeReport } from "../../../core/model/cluster/readiness.ts";
import { type RegisteredNode, registeredNode } from "../../../core/model/cluster/registered-node.ts";
import type { Reason } from "../../../core/model/reason.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import type { NodeReportsRequest } from "../../../engine/ports/live.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import { refusalStatus, type WatchEvent } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { leasesPath, parseLease } from "../resources/leases.ts";
import { listNodes, type Node, nodesPath, parseNode } from "../resources/nodes.ts";
import { ignoreNotFound, readAll } from "../resources/read-all.ts";
import { awaitChanges, prepareWatch } from "./await-changes.ts";
import { describeProbeError, describeRefusal, failAs, withProbe, type Probe } from "./probe.ts";

const nodeLeasesPath = leasesPath("kube-node-lease");

type NodeReportsResult = { readonly nodes: readonly NodeReport[] } | { readonly failure: Reason };

/** Returns the readiness and heartbeat of one node, or of all nodes if `name` is null. Implements `ApiServer.nodeReports`. */
export async function readNodeReports(
  request: NodeReportsRequest & NodeLogin,
  signal?: AbortSignal,
): Promise<NodeReportsResult> {
  try {
    return await withProbe(request, [signal], (probe) => followNodes(probe, request));
  } catch (error) {
    signal?.throwIfAborted();
    return { failure: describeProbeError(error) };
  }
}

async function followNodes(probe: Probe, { name, wait }: NodeReportsRequest): Promise<NodeReportsResult> {
  const watches =
    wait &&
    (await Promise.all([prepareWatch(probe, nodesPath, name), prepareWatch(probe, nodeLeasesPath, name)]));
  const [listedNodes, listedLeases] = await Promise.all([
    readObjects(probe, nodesPath, name, parseNode),
    readObjects(probe, nodeLeasesPath, name, parseLease),
  ]);
  if (listedNodes === null && name === null)
    return { failure: describeRefusal(`GET ${nodesPath}`, { status: 404 }) };
  const nodes = new Map(listedNodes?.map((node) => [node.name, node]));
  const leases = new Map(listedLeases?.map((lease) => [lease.metadata.name, lease]));
  const now = probe.client.respondedAt();
  const report = (): readonly NodeReport[] =>
    Array.from(nodes.values(), (node) => toReport(node, leases.get(node.name), now));
  const onNode = ({ object, isDeleted }: WatchEvent): void => {
    const node = parseNode(object);
    if (isDeleted) nodes.delete(node.name);
    else nodes.set(node.name, node);
  };
  const onLease = ({ object }: WatchEvent): void => {
    const lease = parseLease(object);
    leases.set(lease.metadata.name, lease);
  };
  if (wait && watches)
    await awaitChanges(
      [
        [watches[0], onNode],
        [watches[1], onLease],
      ],
      () => wait.until(report()),
      wait.timeoutMs,
    );
  return { nodes: report() };
}

function toReport(
  { name, isReady, reason, heartbeat }: Node,
  lease: ReturnType<typeof parseLease> | undefined,
  now: number | null,
): NodeReport {
  // An API server sets this time, whereas `renewTime` comes from the node's clock. Like `now`, it is rounded down to a second.
  const writtenAt = lease?.metadata.managedFields.find(({ manager }) => manager === "kubelet")?.time ?? null;
  return {
    name,
    isReady,
    reason,
    heartbeat: `${lease?.spec.renewTime ?? ""} ${heartbeat}`,
    ...(now !== null && writtenAt !== null && writtenAt <= now && { heartbeatAgeMs: now - writtenAt + 1000 }),
  };
}

/**
 * Checks whether a kubelet rejects the API server's credentials with 401. Returns false if the kubelet is unreachable. Implements
 * `ApiServer.isRejectedByKubelet`.
 */
export async function isRejectedByKubelet(
  { node, ...access }: NodeLogin & { readonly node: string },
  signal?: AbortSignal,
): Promise<boolean> {
  try {
    await withProbe(access, [timeoutSignal(getDeadlineMs("apiOptional")), signal], ({ client, options }) =>
      client.text(`${nodesPath}/${encodeURIComponent(node)}/proxy/healthz`, options),
    );
    return false;
  } catch (error) {
    signal?.throwIfAborted();
    return refusalStatus(error) === 401;
  }
}

/** Lists the nodes of the cluster. Returns null if the API server does not respond or denies the request. */
export async function listRegisteredNodes(
  access: NodeLogin,
  signal: AbortSignal,
): Promise<readonly RegisteredNode[] | null> {
  try {
    const nodes = await withProbe(access, [signal], ({ client, options }) => listNodes(client, options));
    return nodes.map(({ name, labels, addresses }) =>
      registeredNode({
        name,
        labels: new Map(Object.entries(labels)),
        addresses: addresses.map(({ type, address }) => [type, address]),
      }),
    );
  } catch {
    signal.throwIfAborted();
    return null;
  }
}

/**
 * Fetches one object, or all if `name` is null. Returns null on 404, as for node leases before 1.14.
 * @throws Error if the API server rejects the request
 */
async function readObjects<T>(
  { client, options }: Probe,
  path: string,
  name: string | null,
  parse: (item: Json) => T,
): Promise<readonly T[] | null> {
  if (name === null) return readAll(client, path, parse, options).catch(ignoreNotFound);
  const item = await client
    .get(`${path}/${encodeURIComponent(name)}`, options)
    .catch((error: unknown) => failAs(`GET ${path}`, error));
  return item && [parse(item)];
}
