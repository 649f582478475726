// What the API server knows of nodes: the condition Ready, and when each kubelet was heard last.
//
// From 1.14 on a kubelet that is alive renews a lease in kube-node-lease every 10 s and writes its status only when that changes, at the latest
// every 5 minutes; before, it writes its status every 10 s (KEP-589). Both times are taken, as text: who wants to know whether it lives looks twice.
import type { NodeReport } from "../../core/model/readiness.ts";
import { type RegisteredNode, registeredNodeFromJson } from "../../core/model/registered-node.ts";
import type { NodesQuestion } from "../../engine/ports/live.ts";
import type { Dial } from "../shared/network/dial.ts";
import { type Json, arrayOf, objectOf, textOf } from "../../core/model/foreign-json.ts";
import { ReasonError, type ReasonOrText, makeReason } from "../../core/model/reason.ts";
import { listObjects } from "./api-objects.ts";
import { type AskApi, apiClient, complaint } from "./api-server.ts";
import { failureText } from "./probes.ts";

const nodesPath = "/api/v1/nodes";
const leasesPath = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const proxyMs = 3000;
const objectLimit = 2 ** 20;

type Answer = { readonly nodes: readonly NodeReport[] } | { readonly failure: ReasonOrText };

/** As `ApiServer.nodeReports`. */
export async function nodeReports(
  { name, ...access }: NodesQuestion & { readonly dial?: Dial | undefined },
  signal?: AbortSignal,
): Promise<Answer> {
  try {
    const ask = apiClient(access, signal);
    const [nodes, leases] = await Promise.all([
      objectsAt(ask, nodesPath, name),
      objectsAt(ask, leasesPath, name),
    ]);
    if (nodes === null)
      return name === null
        ? { failure: makeReason("{} is answered with {}", `GET ${nodesPath}`, "404") }
        : { nodes: [] };
    const renewed = new Map(
      (leases ?? []).map((lease) => [nameOf(lease), textOf(objectOf(lease["spec"])["renewTime"])]),
    );
    return { nodes: nodes.map((node) => reportOf(node, renewed)) };
  } catch (error) {
    signal?.throwIfAborted();
    return { failure: failureText(error) };
  }
}

/** Implements `ApiServer.isRejectedByKubelet`. A kubelet that cannot be reached has rejected nothing. */
export async function isRejectedByKubelet(
  {
    node,
    ...access
  }: Omit<NodesQuestion, "name"> & { readonly node: string; readonly dial?: Dial | undefined },
  signal?: AbortSignal,
): Promise<boolean> {
  try {
    const ask = apiClient(
      access,
      AbortSignal.any([AbortSignal.timeout(proxyMs), ...(signal ? [signal] : [])]),
    );
    return (await ask("GET", `${nodesPath}/${encodeURIComponent(node)}/proxy/healthz`)).status === 401;
  } catch {
    signal?.throwIfAborted();
    return false;
  }
}

/** Lists the nodes of the cluster; null if the API server does not respond or denies it. */
export async function listRegisteredNodes(
  access: Omit<NodesQuestion, "name">,
  signal: AbortSignal,
): Promise<readonly RegisteredNode[] | null> {
  try {
    return (await listObjects(apiClient(access, signal), nodesPath)).map(registeredNodeFromJson);
  } catch {
    signal.throwIfAborted();
    return null;
  }
}

/** null where there is no such thing: before 1.14 no leases, and no group of their kind. @throws Error with what the API refuses */
async function objectsAt(ask: AskApi, path: string, name: string | null): Promise<readonly Json[] | null> {
  const one = name === null ? `${path}?limit=1` : `${path}/${encodeURIComponent(name)}`;
  const answer = await ask("GET", one, undefined, objectLimit);
  if (answer.status === 404) return null;
  if (answer.status !== 200) throw new ReasonError(complaint(`GET ${path}`, answer));
  return name === null ? listObjects(ask, path) : [objectOf(JSON.parse(answer.body))];
}

function nameOf(object: Json): string {
  return textOf(objectOf(object["metadata"])["name"]);
}

function reportOf(node: Json, renewed: ReadonlyMap<string, string>): NodeReport {
  const name = nameOf(node);
  const condition = arrayOf(objectOf(node["status"])["conditions"])
    .map(objectOf)
    .find(({ type }) => type === "Ready");
  return {
    name,
    isReady: condition?.["status"] === "True",
    reason: textOf(condition?.["reason"]),
    heartbeat: `${renewed.get(name) ?? ""} ${textOf(condition?.["lastHeartbeatTime"])}`,
  };
}
