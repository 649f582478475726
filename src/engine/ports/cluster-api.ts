// The interface for updating Kubernetes API objects and restarting workloads after the nodes' certificates have changed.
import type { ApiObject, CustomResource, Field, ObjectRef } from "../../core/model/api-object.ts";
import type { PublishedCa, Workload } from "../../core/model/ca-copies.ts";
import type { ReasonOrText } from "../../core/model/reason.ts";
import type { ApiPlace, ObjectSelector, UncheckedItem } from "../../core/model/stage.ts";
import type { Timer } from "./live.ts";
import type { Pod } from "../../core/model/cluster/pod.ts";

export interface ObjectQuery extends ObjectSelector {
  /** A field selector that the API server evaluates. */
  readonly fieldSelector?: string;
  /** Defaults to the preferred version of the group. */
  readonly version?: string;
}

export interface RestartRequest {
  readonly workload: Workload;
  /** The UIDs of the pods to restart; null for all of them. */
  readonly pods: readonly string[] | null;
  /** The restart timestamp, in ms since the epoch. Repeating a restart with the same timestamp does not start a second rollout. */
  readonly markedAt: number;
}

/**
 * The operations that a run performs on Kubernetes API objects. All methods can reject with `api-refused` for a denied request,
 * with `endpoint-unreachable`, or with the abort signal's reason.
 */
export interface ClusterApi {
  /** Lists objects and calls `visit` for each, without keeping them in memory. Visits nothing if the resource type does not exist. */
  scan(query: ObjectQuery, visit: (object: ApiObject) => void): Promise<void>;
  /** Scans custom resources within a time limit. Returns those that could not be listed, and rejects only with the signal's reason. */
  scanCustom(
    resources: readonly CustomResource[],
    visit: (object: ApiObject) => void,
  ): Promise<readonly UncheckedItem[]>;
  read(object: ObjectRef): Promise<ApiObject | null>;
  /** Replaces the fields in one write. Returns false, with nothing written, if the object has changed since it was read. */
  write(object: ApiObject, fields: readonly Field[]): Promise<boolean>;
  /** Static, terminating and completed pods are excluded. */
  listPods(): Promise<{ readonly pods: readonly Pod[]; readonly published: readonly PublishedCa[] }>;
  /** Returns when the in-memory certificate of each aggregated API server in the namespace expires, by the UID of its pod. */
  readLoopbacks(namespace: string): Promise<ReadonlyMap<string, number>>;
  /**
   * Restarts a workload's pods within its disruption budgets. Returns null when the new pods are Ready, and otherwise the reason
   * why they are not.
   */
  restart(request: RestartRequest): Promise<ReasonOrText | null>;
  close(): void;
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
