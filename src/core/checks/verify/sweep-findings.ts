// Converts what the API reports about nodes, pods and logs into findings.
import { fileAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { ObservationResult, ClusterScan, ScannedLog } from "../../model/checks/verification.ts";
import type { Container, LiveFacts } from "../../model/cluster/live.ts";
import type { Workload } from "../../model/cluster/workload.ts";
import { dayMs } from "../../model/duration.ts";
import { isFailure } from "../../model/observation.ts";
import type { Reason } from "../../model/reason.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { findConsumerKind } from "../nodes/consumers.ts";
import { classifyFailure } from "./stopped-failures.ts";

/** The kubeconfig that was used to query the API, and the node that has it. */
export interface QuerySource {
  readonly path?: string;
  readonly askedOn?: string;
}

export type ClusterScanPart = "nodes" | "pods" | "logs" | "apiservices" | "ca-copies";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "node-not-ready": QuerySource & { readonly reason: Reason; readonly since: number | null };
    "pod-crashing": QuerySource & {
      readonly pod: string;
      readonly container: string;
      readonly restarts: number;
    };
    /** A pod that backs APIServices and has been running for a year or more. */
    "api-backend-old": QuerySource & {
      readonly pod: string;
      readonly apiServices: readonly string[];
      readonly runsSince: number;
      /** The Deployment, DaemonSet or StatefulSet that controls the pod. */
      readonly backend?: Workload;
    };
    "log-unauthorized": QuerySource & {
      readonly pod: string;
      readonly container: string;
      readonly count: number;
      /** The newest log line that reports the failure, truncated to 400 characters. */
      readonly line: string;
      /** Set if the failure has stopped, or may still stop because the control plane has just started. */
      readonly state?: "stopped" | "settling";
      /** The running container of a scheduler or controller manager. These read their kubeconfig once, and are safe to restart. */
      readonly running?: Container;
    };
    /** Part of the cluster-wide check failed, so problems in that part may have been missed. `path` is the kubeconfig that was used. */
    "sweep-incomplete": {
      readonly what: ClusterScanPart;
      readonly reason: Reason;
      readonly path?: string;
      /** `NAMESPACE/NAME` of the pod whose log could not be read. */
      readonly pod?: string;
      /** The resource, object or server that could not be searched for copies. */
      readonly resource?: string;
    };
  }
}

/** A pod's self-generated serving certificate lasts one year, and the CA that it read at startup may have been replaced since. */
const yearMs = 365 * dayMs;

/** The node whose API server was queried, and the path of its kubeconfig. */
interface QueriedNode {
  readonly node: string;
  readonly path?: string | undefined;
}

/** Returns the findings about the cluster's nodes, pods, logs and API backends. `at` is the time of the check in ms. */
export function sweepFindings(
  sweep: ObservationResult<ClusterScan>,
  { at, live = [], ...asker }: QueriedNode & { readonly at: number; readonly live?: readonly LiveFacts[] },
): readonly AnyFinding[] {
  if (sweep.state === "skipped") return [];
  if (isFailure(sweep)) return [incomplete(asker, "nodes", sweep)];
  const { nodes, containers, logs, apiBackends } = sweep.value;
  const sourceParams = asker.path === undefined ? {} : { path: asker.path, askedOn: asker.node };
  return [
    ...(nodes.state === "seen" ? nodes.value : [])
      .filter(({ isReady }) => !isReady)
      .map(({ name, reason, since }) =>
        findingFactoryFor(name, name)("node-not-ready", "warning", { reason, since, ...sourceParams }),
      ),
    ...(containers.state === "seen" ? containers.value : [])
      .filter(({ isCrashLooping }) => isCrashLooping)
      .map(({ pod, container, node: where, restarts }) =>
        findingFactoryFor(where, pod)("pod-crashing", "warning", {
          pod,
          container,
          restarts,
          ...sourceParams,
        }),
      ),
    ...(logs.state === "seen" ? logs.value : []).map((log) => {
      const { pod, container, count, line } = log;
      const state = classifyFailure(log, sweep.value, at);
      const severity = state === "failing" ? "warning" : "info";
      const running = findRestartable(live, log);
      return findingFactoryFor(log.node, pod)("log-unauthorized", severity, {
        pod,
        container,
        count,
        line,
        ...(state !== "failing" && { state }),
        ...(running && { running }),
        ...sourceParams,
      });
    }),
    ...(apiBackends.state === "seen" ? apiBackends.value : [])
      .filter(({ runsSince }) => at - runsSince >= yearMs)
      .map(({ node: where, ...params }) =>
        findingFactoryFor(where, params.pod)("api-backend-old", "warning", { ...params, ...sourceParams }),
      ),
    ...failed(asker, "nodes", nodes),
    ...failed(asker, "pods", containers),
    ...failed(asker, "logs", logs),
    ...failed(asker, "apiservices", apiBackends),
  ];
}

function findRestartable(live: readonly LiveFacts[], { node, container }: ScannedLog): Container | undefined {
  if (findConsumerKind(container)?.usesLeaderElection !== true) return undefined;
  return live.find(({ inventory }) => inventory.node === node)?.processes.get(container)?.container;
}

function failed(
  querySource: QueriedNode,
  part: ClusterScanPart,
  observation: ObservationResult<unknown> & { readonly pod?: string },
): readonly AnyFinding[] {
  return isFailure(observation) ? [incomplete(querySource, part, observation)] : [];
}

function incomplete(
  { node, path }: QueriedNode,
  part: ClusterScanPart,
  { reason, pod }: { readonly reason: Reason; readonly pod?: string },
): AnyFinding {
  return findingFactoryFor(node, part)("sweep-incomplete", "warning", {
    what: part,
    reason,
    ...(path !== undefined && { path }),
    ...(pod !== undefined && { pod }),
  });
}

function findingFactoryFor(node: string, name: string): ReturnType<typeof createFindingFactory> {
  return createFindingFactory({ id: `${node}/${name}`, node, name }, fileAddress(node, ""));
}
