// The interface through which every run reads and changes a Kubernetes API.
import type { CallResult, CsrFacts, Served } from "../../core/checks/in-cluster/facts.ts";
import type { ApiObject, CustomResource, ObjectRef } from "../../core/model/cluster/api-object.ts";
import type { BackendAddress, CallerRef } from "../../core/model/cluster/in-cluster.ts";
import type { Pod } from "../../core/model/cluster/pod.ts";
import type { Workload } from "../../core/model/cluster/workload.ts";
import type { PublishedCa } from "../../core/model/pki/ca-copies.ts";
import type { ApiPlace, ObjectSelector, UncheckedItem } from "../../core/model/plan/stage.ts";
import type { Reason } from "../../core/model/reason.ts";
import type { Json } from "../../core/model/untrusted-json.ts";
import type { RequiredAccess } from "../../core/plan/repair/required-access.ts";
import type { KeyObjects } from "./key-objects.ts";
import type { Timer } from "./live.ts";

export interface ObjectQuery extends ObjectSelector {
  /** A field selector that the API server evaluates. */
  readonly fieldSelector?: string;
  /** Defaults to the preferred version of the group. */
  readonly version?: string;
}

export interface RestartRequest {
  readonly workload: Workload;
  /** The UIDs of the pods to restart; null for all of them. For an operator's pod, they include those of the same owner. */
  readonly pods: readonly string[] | null;
  /** Those of `pods` that hold an expired certificate. Disruption budgets do not protect them while they are not Ready. */
  readonly expiredPods?: readonly string[];
  /** The restart timestamp, in ms since the epoch. Repeating a restart with the same timestamp does not start a second rollout. */
  readonly markedAt: number;
  /** The pods on these nodes are left running. */
  readonly skippedNodes?: readonly string[] | undefined;
  /** Set for the repair of a webhook or an aggregated API. A workload without pods is then made to create them. */
  readonly backend?: BackendRestart;
  /** Set for a hosted control plane. The caller checks its health, so the last new pod is not waited for. */
  readonly isControlPlane?: true;
  /** Called before the first change if the disruption budgets can be neither read nor applied. */
  readonly onUnknownBudgets?: (reason: Reason) => void;
}

export type ServiceAddress = Extract<BackendAddress, { readonly kind: "service" }>;

export interface ProbedPod {
  /** The pod's UID. */
  readonly id: string;
  readonly name: string;
  readonly isReady: boolean;
  readonly served: Served;
}

export interface BackendRestart {
  /** The names of the Services through which the API server calls the pods. */
  readonly services: readonly string[];
  /** The configurations that refer to those Services. */
  readonly callers: readonly CallerRef[];
  /** If true, the restart fails instead of stopping the workload's last Ready pod. */
  readonly keepsReadyPod: boolean;
  /** Called before the first change, if there is anything to do. */
  readonly onStart: () => void;
  readonly signal: AbortSignal | undefined;
}

/**
 * The operations that a run performs on Kubernetes API objects. All methods can reject with `api-refused` for a denied request,
 * with `endpoint-unreachable`, or with the abort signal's reason.
 */
export interface ClusterApi extends ObjectApi, WorkloadApi, BackendApi, CsrApi, KeyObjects {
  readonly timer: Timer;
  /** @throws AppError `api-refused` for the first action that is not permitted */
  requireAccess(actions: readonly RequiredAccess[]): Promise<void>;
  close(): void;
}

export interface ObjectApi {
  /** Lists objects and calls `visit` for each, without keeping them in memory. Visits nothing if the resource type does not exist. */
  scan(query: ObjectQuery, visit: (object: ApiObject) => void): Promise<void>;
  /** Scans custom resources within a time limit. Returns those that could not be listed, and rejects only with the signal's reason. */
  scanCustom(
    resources: readonly CustomResource[],
    visit: (object: ApiObject) => void,
  ): Promise<readonly UncheckedItem[]>;
  /** Returns the fields of an object that hold PEM, as `scan` does. */
  read(object: ObjectRef): Promise<ApiObject | null>;
  /** Returns a whole object. It may contain private keys. */
  readJson(object: ObjectRef): Promise<Json | null>;
  /**
   * Applies a JSON patch. Returns false, with nothing written, if the object was deleted or has another version. Steps write
   * through `steps/api/write-objects.ts`, which backs up and journals.
   */
  write(object: ObjectRef, resourceVersion: string, patch: readonly Json[]): Promise<boolean>;
}

interface WorkloadApi {
  /** Static, terminating and completed pods are excluded. */
  listPods(): Promise<{ readonly pods: readonly Pod[]; readonly published: readonly PublishedCa[] }>;
  /** Returns when the in-memory certificate of each aggregated API server in the namespace expires, by the UID of its pod. */
  readLoopbacks(namespace: string): Promise<ReadonlyMap<string, number>>;
  /**
   * Restarts a workload's pods within its disruption budgets. Returns null when the new pods are Ready, and otherwise the reason
   * why they are not. Repeating a request completes an interrupted restart.
   */
  restart(request: RestartRequest): Promise<Reason | null>;
  /** Makes the kubelets update the Secret and ConfigMap volumes of the pods now, if that is permitted. */
  refreshVolumes(pods: readonly Pick<Pod, "namespace" | "name">[]): Promise<void>;
  /** Returns the permissions on pods that the restart of a backend needs if a handover is impossible. */
  listRestartAccess(
    workload: Workload,
    backend: Pick<BackendRestart, "keepsReadyPod">,
  ): Promise<readonly RequiredAccess[]>;
  /**
   * Undoes what an interrupted `restart` has left: gives retiring pods back to their ReplicaSet, removes its marks, and restores
   * the update strategy. Returns null, or why the strategy is not restored.
   */
  reinstate(
    request: Pick<RestartRequest, "workload"> & Pick<BackendRestart, "callers">,
  ): Promise<Reason | null>;
}

/** The servers behind webhooks and aggregated APIs. */
interface BackendApi {
  /** Lists the active pods that a Service selects. Unlike `probePods`, this includes those that a handover is retiring. */
  listBackendPods(address: ServiceAddress): Promise<readonly Pick<Pod, "namespace" | "name">[]>;
  /** Returns the active pods that a Service selects, with the certificates that they serve. */
  probePods(address: ServiceAddress): Promise<readonly ProbedPod[]>;
  /** Sends a request that changes nothing and makes the API server call the backend. `not-sent` means that nothing was proved. */
  call(caller: CallerRef): Promise<CallResult>;
}

interface CsrApi {
  /** Returns null if the API server reaches the node's kubelet, as `kubectl logs` requires, and otherwise the reason. */
  checkKubelet(node: string): Promise<Reason | null>;
  readCsrs(): Promise<CsrFacts>;
  /** Approves or denies a CSR as `readJson` returned it. Returns false, with nothing written, if it has changed since. */
  decideCsr(csr: Json, decision: "Approved" | "Denied"): Promise<boolean>;
}

export interface ClusterApis {
  /**
   * Connects with the currently stored credentials to the first ready API server that either serves `path` or reports that it does
   * not exist. Aborting `signal` also cancels all later calls.
   * @throws AppError the error of the last server
   */
  connect(place: ApiPlace, path: string, signal: AbortSignal | undefined): Promise<ClusterApi>;
  readonly timer: Timer;
}
