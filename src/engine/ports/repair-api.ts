// The interface through which a run repairs webhooks and aggregated APIs, and approves CSRs (ADR 0033).
import type { ObjectRef } from "../../core/model/api-object.ts";
import type { Workload } from "../../core/model/ca-copies.ts";
import type { BackendAddress, CallerRef } from "../../core/model/in-cluster.ts";
import type { ReasonOrText } from "../../core/model/reason.ts";
import type { Json } from "../../core/model/untrusted-json.ts";
import type { RequiredAccess } from "../../core/plan/repair/required-access.ts";
import type { CallResult, CsrFacts, Served } from "../../core/policy/in-cluster/facts.ts";
import type { Timer } from "./live.ts";

export type ServiceAddress = Extract<BackendAddress, { readonly kind: "service" }>;

export interface ProbedPod {
  /** The pod's UID. */
  readonly id: string;
  readonly name: string;
  readonly isReady: boolean;
  readonly served: Served;
}

export interface BackendRestart {
  readonly workload: Workload;
  /** The IDs of the pods to replace. Those of other workloads are ignored. */
  readonly pods: readonly string[];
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
 * All methods can reject with `api-refused` or `endpoint-unreachable`. Requests are not aborted by the run's signal, because an
 * interrupted run still has to restore failure policies. A write is retried for a while if an admission webhook cannot be called.
 */
export interface RepairApi {
  readonly timer: Timer;
  /** @throws AppError `api-refused` for the first action that is not permitted */
  requireAccess(actions: readonly RequiredAccess[]): Promise<void>;
  /** Returns an object, or null. It may contain private keys. Each `caBundle` is returned without the mark of `restart`. */
  read(object: ObjectRef): Promise<Json | null>;
  /** Applies a JSON patch. Returns false, with nothing written, if the object has changed since `read` returned `current`. */
  write(object: ObjectRef, current: Json, patch: readonly Json[]): Promise<boolean>;
  /** Returns the active pods that a Service selects, with the certificates that they serve. */
  probePods(address: ServiceAddress): Promise<readonly ProbedPod[]>;
  /** Makes the kubelets update the Secret volumes of a Service's pods now, if that is permitted. */
  refreshVolumes(address: ServiceAddress): Promise<void>;
  /**
   * Replaces pods, creates the pods of a workload that has none, and completes an interrupted restart. Returns null when the new
   * pods are Ready, and otherwise the reason why they are not.
   * @throws the signal's reason
   */
  restart(request: BackendRestart): Promise<ReasonOrText | null>;
  /** Undoes what an interrupted `restart` has left: gives retiring pods back to their ReplicaSet, and removes its marks. */
  reinstate(request: Pick<BackendRestart, "workload" | "callers">): Promise<void>;
  /** Sends a request that changes nothing and makes the API server call the backend. `not-sent` means that nothing was proved. */
  call(caller: CallerRef): Promise<CallResult>;
  readCsrs(): Promise<CsrFacts>;
  /** Approves a CSR as `read` returned it. Returns false, with nothing written, if it has changed since. */
  approveCsr(csr: Json): Promise<boolean>;
}
