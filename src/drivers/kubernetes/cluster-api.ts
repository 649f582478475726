// Implements the engine's port to a Kubernetes API.
import type { ClusterApi } from "../../engine/ports/cluster-api.ts";
import type { Clock, Failpoints } from "../../engine/ports/environment.ts";
import type { Timer } from "../../engine/ports/live.ts";
import type { KubeClient } from "./client/client.ts";
import { withAdmissionRetry } from "./client/retry-admission.ts";
import { openRepairObjects } from "./in-cluster/repair-objects.ts";
import { sendTestCall } from "./in-cluster/test-call.ts";
import { openKeyObjects } from "./key-objects.ts";
import { readLoopbacks } from "./loopback.ts";
import { openObjects } from "./objects.ts";
import { listPodInputs } from "./pod-inputs.ts";
import { listRestartAccess, reinstateWorkload, restartWorkload } from "./restart/restart-workload.ts";

export interface ClusterApiOptions {
  readonly timer: Timer;
  readonly clock: Clock;
  readonly failpoints: Failpoints;
  /** The options with which kubectl connects as the same user, for advice. */
  readonly kubectl: readonly string[];
  readonly signal?: AbortSignal | undefined;
  /** If true, a write is retried for a while if an admission webhook cannot be called. */
  readonly retriesAdmission?: boolean;
}

export function openClusterApi(plainClient: KubeClient, options: ClusterApiOptions): ClusterApi {
  const { timer, signal, retriesAdmission = false } = options;
  const client = retriesAdmission ? withAdmissionRetry(plainClient, timer) : plainClient;
  const requestOptions = signal === undefined ? {} : { signal };
  return {
    ...openObjects(client, requestOptions),
    ...openRepairObjects({ ...options, client }),
    ...openKeyObjects(client, requestOptions),
    timer,
    listPods: () => listPodInputs(client, requestOptions),
    readLoopbacks: (namespace) => readLoopbacks(client, namespace, requestOptions),
    restart: (request) => restartWorkload({ ...options, client }, request),
    listRestartAccess: (workload, backend) => listRestartAccess(client, workload, backend),
    reinstate: (request) => reinstateWorkload({ ...options, client }, request),
    call: (caller) => sendTestCall(plainClient, caller),
    close: () => client.close(),
  };
}
