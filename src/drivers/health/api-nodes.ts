// Reads the status of nodes from the API server: the Ready condition and each kubelet's last heartbeat. Since 1.14, a kubelet
// renews a lease in kube-node-lease every 10 s and writes its status on changes, or at least every 5 minutes. Older kubelets
// write their status every 10 s (KEP-589). The heartbeat combines both timestamps as text; callers compare two readings to see
// whether the kubelet is alive.
import type { NodeReport } from "../../core/model/readiness.ts";
import { type RegisteredNode, registeredNodeFromJson } from "../../core/model/registered-node.ts";
import type { NodeReportsRequest } from "../../engine/ports/live.ts";
import type { Dial } from "../shared/network/dial.ts";
import { type Json, arrayOrEmpty, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { ReasonError, type ReasonOrText, makeReason } from "../../core/model/reason.ts";
import { listObjects } from "./api-objects.ts";
import { type SendApiRequest, createApiClient, describeApiFailure } from "./api-server.ts";
import { describeRequestError } from "./probes.ts";
import { timeoutSignal } from "../shared/timeout-signal.ts";

const nodesPath = "/api/v1/nodes";
const leasesPath = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const proxyMs = 3000;
const objectLimit = 2 ** 20;

type NodeReportsResult = { readonly nodes: readonly NodeReport[] } | { readonly failure: ReasonOrText };

/** Returns the readiness and heartbeat of one node, or of all nodes if `name` is null. Implements `ApiServer.nodeReports`. */
export async function readNodeReports(
  { name, ...access }: NodeReportsRequest & { readonly dial?: Dial | undefined },
  signal?: AbortSignal,
): Promise<NodeReportsResult> {
  try {
    const send = createApiClient(access, signal);
    const [nodes, leases] = await Promise.all([
      objectsAt(send, nodesPath, name),
      objectsAt(send, leasesPath, name),
    ]);
    if (nodes === null)
      return name === null
        ? { failure: makeReason("{} is answered with {}", `GET ${nodesPath}`, "404") }
        : { nodes: [] };
    const renewed = new Map(
      (leases ?? []).map((lease) => [
        nameOf(lease),
        stringOrEmpty(objectOrEmpty(lease["spec"])["renewTime"]),
      ]),
    );
    return { nodes: nodes.map((node) => reportOf(node, renewed)) };
  } catch (error) {
    signal?.throwIfAborted();
    return { failure: describeRequestError(error) };
  }
}

/**
 * Checks whether a kubelet rejects the API server's credentials with 401. Returns false if the kubelet is unreachable. Implements
 * `ApiServer.isRejectedByKubelet`.
 */
export async function isRejectedByKubelet(
  {
    node,
    ...access
  }: Omit<NodeReportsRequest, "name"> & { readonly node: string; readonly dial?: Dial | undefined },
  signal?: AbortSignal,
): Promise<boolean> {
  try {
    const send = createApiClient(
      access,
      AbortSignal.any([timeoutSignal(proxyMs), ...(signal ? [signal] : [])]),
    );
    return (await send("GET", `${nodesPath}/${encodeURIComponent(node)}/proxy/healthz`)).status === 401;
  } catch {
    signal?.throwIfAborted();
    return false;
  }
}

/** Lists the nodes of the cluster. Returns null if the API server does not respond or denies the request. */
export async function listRegisteredNodes(
  access: Omit<NodeReportsRequest, "name">,
  signal: AbortSignal,
): Promise<readonly RegisteredNode[] | null> {
  try {
    return (await listObjects(createApiClient(access, signal), nodesPath)).map(registeredNodeFromJson);
  } catch {
    signal.throwIfAborted();
    return null;
  }
}

/**
 * Fetches one object, or all if `name` is null. Returns null on 404, as for node leases before 1.14.
 * @throws Error if the API server rejects the request
 */
async function objectsAt(
  send: SendApiRequest,
  path: string,
  name: string | null,
): Promise<readonly Json[] | null> {
  const one = name === null ? `${path}?limit=1` : `${path}/${encodeURIComponent(name)}`;
  const response = await send("GET", one, undefined, objectLimit);
  if (response.status === 404) return null;
  if (response.status !== 200) throw new ReasonError(describeApiFailure(`GET ${path}`, response));
  return name === null ? listObjects(send, path) : [objectOrEmpty(JSON.parse(response.body))];
}

function nameOf(object: Json): string {
  return stringOrEmpty(objectOrEmpty(object["metadata"])["name"]);
}

function reportOf(node: Json, renewed: ReadonlyMap<string, string>): NodeReport {
  const name = nameOf(node);
  const condition = arrayOrEmpty(objectOrEmpty(node["status"])["conditions"])
    .map(objectOrEmpty)
    .find(({ type }) => type === "Ready");
  return {
    name,
    isReady: condition?.["status"] === "True",
    reason: stringOrEmpty(condition?.["reason"]),
    heartbeat: `${renewed.get(name) ?? ""} ${stringOrEmpty(condition?.["lastHeartbeatTime"])}`,
  };
}
