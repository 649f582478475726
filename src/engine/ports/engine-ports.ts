// All interfaces (ports) through which the engine performs I/O. The engine never checks which implementation it is using.
import type { NodeName } from "../../core/model/address.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import type { Actor } from "../../core/model/run/run.ts";
import type { Profile } from "../../core/profile/profile.ts";
import type { Archives } from "./archives.ts";
import type { ClusterApis, ClusterApi } from "./cluster-api.ts";
import type { LoadBalancer } from "./endpoints.ts";
import type { RunEventSink, Clock, Failpoints, KeyGenerator, Randomness } from "./environment.ts";
import type { LiveNodes } from "./live.ts";
import type { StateDirectory, Processes } from "./state.ts";
import type { WritableStore } from "./store.ts";

export interface EnginePorts {
  /** The store for every address in the plan. To use several stores, pass one that delegates to them. */
  readonly store: WritableStore;
  readonly state: StateDirectory;
  /**
   * Where to take the lock instead of `state`, with one entry for each node that is written to. This makes operators with
   * separate state directories exclude each other.
   */
  readonly locks?: readonly LockPlace[];
  /** Copies of the plan and journal on the nodes, so that the run can be resumed from another machine. */
  readonly copies?: RunCopies;
  readonly processes: Processes;
  readonly clock: Clock;
  readonly randomness: Randomness;
  readonly keys: KeyGenerator;
  readonly failpoints: Failpoints;
  readonly audience: RunEventSink;
  /** Access to the running nodes; absent in a files-only run. */
  readonly live?: LiveNodes;
  /** Absent unless the cluster file has settings for it. */
  readonly loadBalancer?: LoadBalancer;
  /** The Kubernetes APIs that stages and steps connect to when they start; absent in a files-only run. */
  readonly apis?: ClusterApis;
  /**
   * The API that the plan's own steps change; absent if they change none, and in a files-only run. The run's signal does not abort
   * its requests, because an interrupted run still has to clean up.
   */
  readonly api?: ClusterApi;
  /** Writes encrypted archives; absent when the plan has none. */
  readonly archives?: Archives;
  /** Returns the profile that a plan was made with; null if this version does not have it. */
  readonly findPlanProfile: (plan: Plan) => Profile | null;
  readonly toolVersion: string;
}

export interface LockPlace {
  /** The node that has this state directory; null for an operator's state directory that belongs to no node. */
  readonly node: NodeName | null;
  readonly state: StateDirectory;
  /** True if the state directory is on the local machine. The operator's state directory always is. */
  readonly isHere?: boolean;
}

export interface RunCopies {
  /**
   * Updates the copies and returns the nodes that could not be written to. A node's failure is never thrown. `fence` is called
   * right before the writes. After a batch of workers, `idle` names the other workers, which are not retried if
   * their last update failed.
   */
  update(run: RunId, fence?: () => Promise<void>, idle?: ReadonlySet<NodeName>): Promise<readonly NodeName[]>;
  /**
   * Replaces the local journal with a node's copy if that is newer or there is no local one, and appends an `adopted` entry.
   * Returns null if the local journal is the newest. Call it under the lock, before opening an existing run.
   * @throws AppError `journal-damaged` if the newest copy cannot be determined; the error of a node that cannot be queried
   */
  adopt(run: RunId, claim: { readonly at: number; readonly token: number }): Promise<AdoptedRun | null>;
  /** Replaces the local journal with a node's newer copy if another machine has ended the run. Call it under the lock. */
  importEnded(run: RunId): Promise<boolean>;
}

export interface AdoptedRun {
  readonly run: RunId;
  readonly from: NodeName;
  readonly begunBy: Actor;
  /** True if the run took an etcd snapshot. The snapshot stays on the machine where the run was started. */
  readonly hasSnapshot: boolean;
}
