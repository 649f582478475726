// Scans the cluster through the API for nodes that are not Ready, crash-looping containers and authentication errors in recent
// logs.
import { setTimeout as sleep } from "node:timers/promises";
import { serverLinePattern } from "../../core/policy/diagnose/connection-parties.ts";
import type {
  ObservationResult,
  ClusterScan,
  ScannedContainer,
  ScannedLog,
  ScannedNode,
} from "../../core/model/verification.ts";
import type { WriteCheckRequest } from "../../engine/ports/live.ts";
import type { Dial } from "../shared/network/dial.ts";
import { findApiBackends } from "./api-backends.ts";
import { findWorkload } from "../kubernetes/pod-inputs.ts";
import { agentOver } from "../kubernetes/client/transport.ts";
import type { Workload } from "../../core/model/ca-copies.ts";
import { type Json, arrayOrEmpty, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { ReasonError } from "../../core/model/reason.ts";
import { listObjects } from "./api-objects.ts";
import { type SendApiRequest, createApiClient, describeApiFailure } from "./api-server.ts";
import { type ProbeResponse, describeRequestError } from "./probes.ts";

/** The maximum number of containers whose logs are read, newest first. */
const maxLogs = 30;
const tailLines = 200;
const logLimit = 128 * 1024;
const lineLimit = 200;
/** The delays between attempts to read a log. */
const retryDelaysMs = [250, 750, 1500, 2500];

export interface SweepOptions {
  readonly signal?: AbortSignal;
  /** The time before which log lines are ignored, in milliseconds since the epoch. */
  readonly logsSince: number;
  readonly now: number;
}

/**
 * Reads the cluster's nodes, containers, recent logs and API extensions. API errors are part of the result.
 * @throws the signal's reason
 */
export async function sweepApi(
  access: Omit<WriteCheckRequest, "name"> & { readonly dial?: Dial | undefined },
  options: SweepOptions,
): Promise<ObservationResult<ClusterScan>> {
  const { signal } = options;
  const agent = agentOver(access.dial);
  try {
    const client = await attempted(
      () => Promise.resolve(createApiClient({ ...access, agent }, signal)),
      signal,
    );
    return client.state === "seen" ? await scanCluster(client.value, options) : client;
  } finally {
    agent.destroy();
  }
}

async function scanCluster(
  send: SendApiRequest,
  { signal, logsSince, now }: SweepOptions,
): Promise<ObservationResult<ClusterScan>> {
  const [nodes, podObjects] = await Promise.all([
    attempted(async () => (await listObjects(send, "/api/v1/nodes")).map(nodeOf), signal),
    attempted(() => listObjects(send, "/api/v1/pods"), signal),
  ]);
  const pods =
    podObjects.state === "seen" ? { ...podObjects, value: podObjects.value.map(podOf) } : podObjects;
  const newest = pods.state === "seen" ? newestOf(pods.value) : [];
  const sinceSeconds = Math.max(1, Math.ceil((now - logsSince) / 1000));
  const apiBackends =
    pods.state === "seen"
      ? await attempted(() => findApiBackends(send, pods.value), signal)
      : ({ state: "skipped" } as const);
  const logs = await readLogs(send, newest, { sinceSeconds, signal });
  return {
    state: "seen",
    value: {
      nodes,
      containers:
        pods.state === "seen"
          ? { state: "seen", value: pods.value.flatMap(({ containers }) => containers) }
          : pods,
      logs: pods.state === "seen" ? logs : { state: "skipped" },
      logsRead: newest.length,
      apiBackends,
    },
  };
}

async function attempted<T>(action: () => Promise<T>, signal?: AbortSignal): Promise<ObservationResult<T>> {
  try {
    return { state: "seen", value: await action() };
  } catch (error) {
    signal?.throwIfAborted();
    return { state: "failed", reason: describeRequestError(error) };
  }
}

function nodeOf(item: Json): ScannedNode {
  const ready = arrayOrEmpty(objectOrEmpty(item["status"])["conditions"])
    .map(objectOrEmpty)
    .find(({ type }) => type === "Ready");
  const since = Date.parse(stringOrEmpty(ready?.["lastTransitionTime"]));
  return {
    name: stringOrEmpty(objectOrEmpty(item["metadata"])["name"]),
    isReady: ready?.["status"] === "True",
    reason: stringOrEmpty(ready?.["reason"]),
    since: Number.isNaN(since) ? null : since,
  };
}

interface Pod {
  readonly workload: Workload;
  readonly namespace: string;
  readonly name: string;
  readonly node: string;
  /** The start time of the oldest running container, in milliseconds since the epoch; null if none is running. */
  readonly runsSince: number | null;
  /** The start time of the newest container, in milliseconds since the epoch. */
  readonly startedAt: number;
  readonly containers: readonly ScannedContainer[];
}

function podOf(item: Json): Pod {
  const metadata = objectOrEmpty(item["metadata"]);
  const status = objectOrEmpty(item["status"]);
  const [namespace, name] = [stringOrEmpty(metadata["namespace"]), stringOrEmpty(metadata["name"])];
  const statuses = [
    ...arrayOrEmpty(status["initContainerStatuses"]),
    ...arrayOrEmpty(status["containerStatuses"]),
  ].map(objectOrEmpty);
  const running = arrayOrEmpty(status["containerStatuses"])
    .map((each) =>
      Date.parse(
        stringOrEmpty(objectOrEmpty(objectOrEmpty(objectOrEmpty(each)["state"])["running"])["startedAt"]),
      ),
    )
    .filter((at) => !Number.isNaN(at));
  return {
    workload: findWorkload(item),
    namespace,
    name,
    node: stringOrEmpty(objectOrEmpty(item["spec"])["nodeName"]),
    runsSince: running.length === 0 ? null : Math.min(...running),
    startedAt: Math.max(0, ...statuses.map(startOf)),
    containers: statuses.map((each) => ({
      pod: `${namespace}/${name}`,
      container: stringOrEmpty(each["name"]),
      node: stringOrEmpty(objectOrEmpty(item["spec"])["nodeName"]),
      restarts: typeof each["restartCount"] === "number" ? each["restartCount"] : 0,
      isCrashLooping: status["phase"] !== "Failed" && isCrashLooping(each),
    })),
  };
}

/**
 * Checks whether a container is in a crash loop. During the back-off, the 1.34 kubelet mostly reports it as terminated, not
 * waiting.
 */
function isCrashLooping(status: Json): boolean {
  const state = objectOrEmpty(status["state"]);
  if (objectOrEmpty(state["waiting"])["reason"] === "CrashLoopBackOff") return true;
  const { exitCode = 0 } = objectOrEmpty(state["terminated"]);
  return exitCode !== 0 && Number(status["restartCount"]) >= 2;
}

/** Returns the start time of the running container, or of its last terminated instance. */
function startOf(status: Json): number {
  const at = (state: unknown, detail: string): number =>
    Date.parse(stringOrEmpty(objectOrEmpty(objectOrEmpty(state)[detail])["startedAt"])) || 0;
  return Math.max(at(status["state"], "running"), at(status["lastState"], "terminated"));
}

interface Target extends ScannedContainer {
  readonly path: string;
}

/**
 * Selects the containers whose logs are read, newest pods first. Pods in kube-system have priority because they depend on the
 * API.
 */
function newestOf(pods: readonly Pod[]): readonly Target[] {
  const rank = ({ namespace }: Pod): number => (namespace === "kube-system" ? 0 : 1);
  return pods
    .toSorted((a, b) => rank(a) - rank(b) || b.startedAt - a.startedAt)
    .flatMap(({ namespace, name, containers }) =>
      containers.map((each) => ({
        ...each,
        path: `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(name)}/log`,
      })),
    )
    .slice(0, maxLogs);
}

/**
 * Reads the logs sequentially to limit the load. Skips containers that have not started (400) or are gone (404). Any other error
 * makes the whole result a failure.
 */
async function readLogs(
  send: SendApiRequest,
  targets: readonly Target[],
  options: LogOptions,
): Promise<ClusterScan["logs"]> {
  const found: ScannedLog[] = [];
  for (const target of targets) {
    const log = await attempted(() => readLog(send, target, options), options.signal);
    if (log.state !== "seen") return { ...log, pod: target.pod };
    if (log.value !== null) found.push(log.value);
  }
  return { state: "seen", value: found };
}

interface LogOptions {
  readonly sinceSeconds: number;
  readonly signal: AbortSignal | undefined;
}

/** Returns the last log line in which the container reports an authentication or certificate error of its own request, or null. */
async function readLog(
  send: SendApiRequest,
  { path, pod, container, node }: Target,
  { sinceSeconds, signal }: LogOptions,
): Promise<ScannedLog | null> {
  const query = `?container=${encodeURIComponent(container)}&timestamps=true&tailLines=${tailLines}&sinceSeconds=${sinceSeconds}&limitBytes=${logLimit}`;
  const response = await withRetries(() => send("GET", path + query, undefined, logLimit), signal);
  if (response.status === 400 || response.status === 404) return null;
  if (response.status !== 200) throw new ReasonError(describeApiFailure(`GET ${path}`, response));
  const lines = response.body.split("\n").filter(isOwnFailure);
  const line = lines.at(-1);
  return line === undefined ? null : { pod, container, node, count: lines.length, ...parseLogLine(line) };
}

/** Separates the timestamp that the kubelet puts in front of a line. */
function parseLogLine(text: string): Pick<ScannedLog, "line" | "loggedAt"> {
  const [prefix = ""] = /^\d{4}-\d\d-\d\dT\S+ /.exec(text) ?? [];
  const loggedAt = Date.parse(prefix.trim());
  return {
    line: text.slice(prefix.length, prefix.length + lineLimit),
    loggedAt: Number.isNaN(loggedAt) ? null : loggedAt,
  };
}

/**
 * Repeats a request after a server error or a closed connection. Right after a renewal the API server drops its connections to
 * the kubelets, and a kubelet may be restarting. A timeout is not repeated.
 */
async function withRetries(
  request: () => Promise<ProbeResponse>,
  signal: AbortSignal | undefined,
): Promise<ProbeResponse> {
  for (const delayMs of retryDelaysMs) {
    try {
      const response = await request();
      if (response.status < 500) return response;
    } catch (error) {
      if (error instanceof Error && ["AbortError", "TimeoutError"].includes(error.name)) throw error;
    }
    await sleep(delayMs, undefined, { signal });
  }
  return request();
}

/**
 * A failed call to a webhook or an aggregated API in the cluster. Those are probed directly, and the line would remain after a
 * repair.
 */
const backendCallPattern = /webhook.*https:\/\/[\w.-]+\.svc[:/]|failed to retrieve openAPI spec/;

/**
 * Returns true if a log line shows that the logging process failed as a client: it got a 401 (client-go) or did not trust a server
 * (crypto/x509). A healthy server logs the same x509 errors when it rejects a client's certificate. A URL in the line shows that
 * the process's own request failed, such as the TokenReview of an aggregated API server.
 */
function isOwnFailure(line: string): boolean {
  if (/\bUnauthorized\b/.test(line)) return true;
  if (backendCallPattern.test(line)) return false;
  if (serverLinePattern.test(line) && !line.includes("https://")) return false;
  return /x509: certificate (?:has expired|signed by unknown authority)/.test(line);
}
