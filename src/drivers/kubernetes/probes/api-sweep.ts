// Scans the cluster through the API for nodes that are not Ready, crash-looping containers and authentication errors in recent
// logs.
import { serverLinePattern } from "../../../core/checks/diagnose/connection-parties.ts";
import type {
  ObservationResult,
  ClusterScan,
  ScannedContainer,
  ScannedLog,
  ScannedNode,
  ScannedBackend,
} from "../../../core/model/checks/verification.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import { isAppError, orError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { poll } from "../../../engine/ports/poll.ts";
import { systemTimer } from "../../system/system-timer.ts";
import { refusalStatus } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { listApiServices } from "../resources/api-services.ts";
import { allAddresses, readEndpoints } from "../resources/endpoints.ts";
import { type Node, listNodes } from "../resources/nodes.ts";
import { readPodLog, listPods, podPath, mainStart } from "../resources/pods.ts";
import { ignoreNotFound } from "../resources/read-all.ts";
import type { ShareLists } from "../shared-lists.ts";
import { classifyProbeError, withProbe, type Probe } from "./probe.ts";

/** The maximum number of containers whose logs are read, newest first. */
const maxLogs = 30;
const tailLines = 200;
const logLimit = 128 * 1024;
const lineLimit = 400;
/** The delays between attempts to read a log. */
const retryDelaysMs = [250, 750, 1500, 2500];

export interface SweepOptions {
  readonly signal?: AbortSignal;
  /** The time before which log lines are ignored, in milliseconds since the epoch. */
  readonly logsSince: number;
  readonly now: number;
  readonly share?: ShareLists;
}

/**
 * Reads the cluster's nodes, containers, recent logs and API extensions. API errors are part of the result.
 * @throws the signal's reason
 */
export function sweepApi(access: NodeLogin, options: SweepOptions): Promise<ObservationResult<ClusterScan>> {
  const { signal, share } = options;
  return attempted(
    () =>
      withProbe(access, [signal], (probe) =>
        scanCluster({ ...probe, client: share?.(probe.client) ?? probe.client }, options),
      ),
    signal,
  );
}

async function scanCluster(probe: Probe, { signal, logsSince, now }: SweepOptions): Promise<ClusterScan> {
  const { client, options } = probe;
  const [nodes, pods] = await Promise.all([
    attempted(async () => (await listNodes(client, options)).map(toScannedNode), signal),
    attempted(() => listPods(client, null, options), signal),
  ]);
  const newest = pods.state === "seen" ? newestOf(pods.value) : [];
  const sinceSeconds = Math.max(1, Math.ceil((now - logsSince) / 1000));
  const apiBackends =
    pods.state === "seen"
      ? await attempted(() => findApiBackends(probe, pods.value), signal)
      : ({ state: "skipped" } as const);
  const logs = await readLogs(probe, newest, { sinceSeconds, signal });
  return {
    nodes,
    containers:
      pods.state === "seen" ? { state: "seen", value: pods.value.flatMap(toScannedContainers) } : pods,
    logs: pods.state === "seen" ? logs : { state: "skipped" },
    logsRead: newest.length,
    apiBackends,
  };
}

async function attempted<T>(action: () => Promise<T>, signal?: AbortSignal): Promise<ObservationResult<T>> {
  try {
    return { state: "seen", value: await action() };
  } catch (error) {
    signal?.throwIfAborted();
    return classifyProbeError(error);
  }
}

function toScannedNode({ name, isReady, reason, since }: Node): ScannedNode {
  return { name, isReady, reason: foreignText(reason), since };
}

function toScannedContainers({ namespace, name: pod, node, containers }: Pod): readonly ScannedContainer[] {
  return containers.map(({ name, restarts, isCrashLooping }) => ({
    pod: `${namespace}/${pod}`,
    container: name,
    node,
    restarts,
    isCrashLooping,
  }));
}

/** Returns when a container of the pod last started, even if it has terminated since. */
function latestStart({ containers }: Pod): number {
  return containers.reduce((latest, one) => Math.max(latest, one.startedAt ?? 0, one.lastStartedAt ?? 0), 0);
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
    .toSorted((a, b) => rank(a) - rank(b) || latestStart(b) - latestStart(a))
    .flatMap((pod) => toScannedContainers(pod).map((each) => ({ ...each, path: `${podPath(pod)}/log` })))
    .slice(0, maxLogs);
}

/**
 * Reads the logs sequentially to limit the load. Skips containers that have not started (400) or are gone (404). Any other error
 * makes the whole result a failure.
 */
async function readLogs(
  probe: Probe,
  targets: readonly Target[],
  options: LogOptions,
): Promise<ClusterScan["logs"]> {
  const found: ScannedLog[] = [];
  for (const target of targets) {
    const log = await attempted(() => readLog(probe, target, options), options.signal);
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
  { client, options }: Probe,
  { path, pod, container, node }: Target,
  { sinceSeconds, signal }: LogOptions,
): Promise<ScannedLog | null> {
  const query = `?container=${encodeURIComponent(container)}&timestamps=true&tailLines=${tailLines}&sinceSeconds=${sinceSeconds}&limitBytes=${logLimit}`;
  const log = await withRetries(() => readPodLog(client, path + query, options), signal);
  const lines = log.slice(0, logLimit).split("\n").filter(isOwnFailure);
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
async function withRetries(request: () => Promise<string>, signal: AbortSignal | undefined): Promise<string> {
  const isTemporary = (error: unknown): boolean =>
    !(isAppError(error, "endpoint-unreachable") && error.params.reason === "timeout") &&
    (refusalStatus(error) ?? 500) >= 500;
  const { last } = await poll(() => orError(request()), {
    timer: systemTimer,
    signal,
    timeoutMs: Infinity,
    intervalMs: (_, { attempt }) => retryDelaysMs[attempt - 1] ?? 0,
    until: (result, { attempt }) =>
      !isAppError(result) || !isTemporary(result) || attempt > retryDelaysMs.length,
  });
  if (isAppError(last)) throw last;
  return last;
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

/**
 * Returns the running pods that are endpoints of an APIService's Service.
 * These API extensions read the front-proxy CA and generate their own certificate at startup.
 * @throws Error if the API server rejects a request
 */
async function findApiBackends(probe: Probe, pods: readonly Pod[]): Promise<readonly ScannedBackend[]> {
  const byPod = new Map<string, string[]>();
  for (const [service, names] of await readServices(probe)) {
    for (const pod of await podsBehind(probe, service)) byPod.set(pod, [...(byPod.get(pod) ?? []), ...names]);
  }
  return pods.flatMap((one): readonly ScannedBackend[] => {
    const { namespace, name, node, workload } = one;
    const runsSince = mainStart(one);
    const pod = `${namespace}/${name}`;
    const names = byPod.get(pod);
    return names === undefined || runsSince === null
      ? []
      : [
          {
            pod,
            node,
            runsSince,
            apiServices: names.toSorted(),
            ...(workload.kind !== "pod" && { backend: workload }),
          },
        ];
  });
}

/** Maps each Service (`NAMESPACE/NAME`) to the APIServices that use it. Empty if the API server has no aggregation layer. */
async function readServices({ client, options }: Probe): Promise<ReadonlyMap<string, readonly string[]>> {
  const services = new Map<string, string[]>();
  for (const { metadata, spec } of (await listApiServices(client, options).catch(ignoreNotFound)) ?? []) {
    if (!spec.service?.name) continue;
    const service = `${spec.service.namespace}/${spec.service.name}`;
    services.set(service, [...(services.get(service) ?? []), metadata.name]);
  }
  return services;
}

/** Lists the pods behind a Service. Includes pods that are not Ready, because an outdated certificate may be the cause. */
async function podsBehind({ client, options }: Probe, service: string): Promise<readonly string[]> {
  const [namespace = "", name = ""] = service.split("/");
  const pods = allAddresses(await readEndpoints(client, { namespace, name }, options))
    .filter(({ targetRef }) => targetRef.kind === "Pod")
    .map(({ targetRef }) => `${targetRef.namespace || namespace}/${targetRef.name}`);
  return [...new Set(pods)];
}
