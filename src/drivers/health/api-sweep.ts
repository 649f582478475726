// Scans the cluster through the API for nodes that are not Ready, crash-looping containers and authentication errors in recent
// logs.
import { setTimeout as sleep } from "node:timers/promises";
import { byServer } from "../../core/policy/diagnose/ends-of-connection.ts";
import type { Looked, Sweep, SweptContainer, SweptLog, SweptNode } from "../../core/model/verification.ts";
import type { WriteProof } from "../../engine/ports/live.ts";
import type { Dial } from "../shared/network/dial.ts";
import { backendsOf } from "./api-backends.ts";
import { findWorkload } from "../shared/kubernetes/pod-inputs.ts";
import type { Workload } from "../../core/model/ca-copies.ts";
import { type Json, arrayOf, objectOf, textOf } from "../../core/model/foreign-json.ts";
import { ReasonError } from "../../core/model/reason.ts";
import { listObjects } from "./api-objects.ts";
import { type AskApi, apiClient, complaint } from "./api-server.ts";
import { type Answer, failureText } from "./probes.ts";

/** The maximum number of containers whose logs are read, newest first. */
const mostLogs = 30;
const tailLines = 200;
const logLimit = 128 * 1024;
const lineLimit = 200;
/** Pauses before a log is requested again. */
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
  access: Omit<WriteProof, "name"> & { readonly dial?: Dial | undefined },
  { signal, logsSince, now }: SweepOptions,
): Promise<Looked<Sweep>> {
  const client = await attempted(() => Promise.resolve(apiClient(access, signal)), signal);
  if (client.state !== "seen") return client;
  const ask = client.value;
  const [nodes, podObjects] = await Promise.all([
    attempted(async () => (await listObjects(ask, "/api/v1/nodes")).map(nodeOf), signal),
    attempted(() => listObjects(ask, "/api/v1/pods"), signal),
  ]);
  const pods =
    podObjects.state === "seen" ? { ...podObjects, value: podObjects.value.map(podOf) } : podObjects;
  const newest = pods.state === "seen" ? newestOf(pods.value) : [];
  const sinceSeconds = Math.max(1, Math.ceil((now - logsSince) / 1000));
  const apiBackends =
    pods.state === "seen"
      ? await attempted(() => backendsOf(ask, pods.value), signal)
      : ({ state: "skipped" } as const);
  const logs = await readLogs(ask, newest, { sinceSeconds, signal });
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

async function attempted<T>(action: () => Promise<T>, signal?: AbortSignal): Promise<Looked<T>> {
  try {
    return { state: "seen", value: await action() };
  } catch (error) {
    signal?.throwIfAborted();
    return { state: "failed", reason: failureText(error) };
  }
}

function nodeOf(item: Json): SweptNode {
  const ready = arrayOf(objectOf(item["status"])["conditions"])
    .map(objectOf)
    .find(({ type }) => type === "Ready");
  const since = Date.parse(textOf(ready?.["lastTransitionTime"]));
  return {
    name: textOf(objectOf(item["metadata"])["name"]),
    isReady: ready?.["status"] === "True",
    reason: textOf(ready?.["reason"]),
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
  readonly containers: readonly SweptContainer[];
}

function podOf(item: Json): Pod {
  const metadata = objectOf(item["metadata"]);
  const status = objectOf(item["status"]);
  const [namespace, name] = [textOf(metadata["namespace"]), textOf(metadata["name"])];
  const statuses = [...arrayOf(status["initContainerStatuses"]), ...arrayOf(status["containerStatuses"])].map(
    objectOf,
  );
  const running = arrayOf(status["containerStatuses"])
    .map((each) => Date.parse(textOf(objectOf(objectOf(objectOf(each)["state"])["running"])["startedAt"])))
    .filter((at) => !Number.isNaN(at));
  return {
    workload: findWorkload(item),
    namespace,
    name,
    node: textOf(objectOf(item["spec"])["nodeName"]),
    runsSince: running.length === 0 ? null : Math.min(...running),
    startedAt: Math.max(0, ...statuses.map(startOf)),
    containers: statuses.map((each) => ({
      pod: `${namespace}/${name}`,
      container: textOf(each["name"]),
      node: textOf(objectOf(item["spec"])["nodeName"]),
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
  const state = objectOf(status["state"]);
  if (objectOf(state["waiting"])["reason"] === "CrashLoopBackOff") return true;
  const { exitCode = 0 } = objectOf(state["terminated"]);
  return exitCode !== 0 && Number(status["restartCount"]) >= 2;
}

/** Returns the start time of the running container, or of its last terminated instance. */
function startOf(status: Json): number {
  const at = (state: unknown, how: string): number =>
    Date.parse(textOf(objectOf(objectOf(state)[how])["startedAt"])) || 0;
  return Math.max(at(status["state"], "running"), at(status["lastState"], "terminated"));
}

interface Target extends SweptContainer {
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
    .slice(0, mostLogs);
}

/**
 * Reads the logs sequentially to limit the load. Skips containers that have not started (400) or are gone (404). Any other error
 * makes the whole result a failure.
 */
async function readLogs(
  ask: AskApi,
  targets: readonly Target[],
  options: LogOptions,
): Promise<Sweep["logs"]> {
  const found: SweptLog[] = [];
  for (const target of targets) {
    const log = await attempted(() => readLog(ask, target, options), options.signal);
    if (log.state !== "seen") return { ...log, pod: target.pod };
    if (log.value !== null) found.push(log.value);
  }
  return { state: "seen", value: found };
}

interface LogOptions {
  readonly sinceSeconds: number;
  readonly signal: AbortSignal | undefined;
}

/** Returns the container's last failure as a client, or null if it logged none. */
async function readLog(
  ask: AskApi,
  { path, pod, container, node }: Target,
  { sinceSeconds, signal }: LogOptions,
): Promise<SweptLog | null> {
  const query = `?container=${encodeURIComponent(container)}&timestamps=true&tailLines=${tailLines}&sinceSeconds=${sinceSeconds}&limitBytes=${logLimit}`;
  const answer = await withRetries(() => ask("GET", path + query, undefined, logLimit), signal);
  if (answer.status === 400 || answer.status === 404) return null;
  if (answer.status !== 200) throw new ReasonError(complaint(`GET ${path}`, answer));
  const lines = answer.body.split("\n").filter(isOwnFailure);
  const line = lines.at(-1);
  return line === undefined ? null : { pod, container, node, count: lines.length, ...parseLogLine(line) };
}

/** Separates the timestamp that the kubelet puts in front of a line. */
function parseLogLine(text: string): Pick<SweptLog, "line" | "loggedAt"> {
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
async function withRetries(request: () => Promise<Answer>, signal: AbortSignal | undefined): Promise<Answer> {
  for (const delayMs of retryDelaysMs) {
    try {
      const answer = await request();
      if (answer.status < 500) return answer;
    } catch (error) {
      if (error instanceof Error && ["AbortError", "TimeoutError"].includes(error.name)) throw error;
    }
    await sleep(delayMs, undefined, { signal });
  }
  return request();
}

/**
 * Returns true if the line shows that its writer failed as a client: it got a 401 (client-go), or did not trust a server
 * (crypto/x509). A server that rejects a client's certificate logs the same x509 errors, and is healthy. If its line has a URL,
 * its own request failed, such as the TokenReview of an aggregated API server.
 */
function isOwnFailure(line: string): boolean {
  if (/\bUnauthorized\b/.test(line)) return true;
  if (byServer.test(line) && !line.includes("https://")) return false;
  return /x509: certificate (?:has expired|signed by unknown authority)/.test(line);
}
