// The interface for finding, stopping and restarting a node's processes that hold certificates in memory.
import type { Container, Startability } from "../../core/model/cluster/live.ts";
import type { Reason } from "../../core/model/reason.ts";

/** One instance of a process that loads certificates. Each restart creates an instance with a new id. */
export interface ProcessInstance {
  /** The container's id, or `PID@START` of a process outside containers. */
  readonly id: string;
  readonly state: "running" | "exited";
  /** Start time in ms since the epoch; null if it never started or the runtime does not report it. */
  readonly startedAt: number | null;
  /** The image tag or digest that the runtime reports; null outside containers. */
  readonly image: string | null;
  /** The process id on the node, not in the container; null if it has exited or the runtime does not report it. */
  readonly pid: number | null;
  /** The UID of the container's pod. For a static pod, it changes with the manifest. */
  readonly podUid?: string;
}

export interface ProcessObservation {
  readonly consumer: string;
  /** The source, for display: `cri unix:///run/containerd/containerd.sock`, `docker`, `systemd kubelet.service`, `process`. */
  readonly through: string;
  /** The instances, newest first, including exited ones. An empty list is not an error. */
  readonly instances: readonly ProcessInstance[];
  /** The container, if the consumer is a pod that was found through a container runtime. */
  readonly container?: Container;
  /** Set if the consumer is turned off: no supervisor starts it until it is enabled again. */
  readonly isOff?: true;
  /** Set for a systemd unit in the state `failed`, as opposed to one that was stopped or has finished. */
  readonly hasFailed?: true;
}

export interface ProcessQueryOptions {
  readonly signal?: AbortSignal;
}

export interface StopOptions {
  /** Seconds between SIGTERM and SIGKILL. etcd needs 60. */
  readonly graceSeconds: number;
  readonly signal?: AbortSignal;
}

export interface ReviveOptions {
  /** Timeout for the operation, without the time that systemd needs to stop a unit. Afterwards nothing is left moved away or half stopped. */
  readonly timeoutSeconds: number;
  /** For a systemd unit: runs `systemctl daemon-reload` first. */
  readonly reloadsUnit?: true;
  /** For a systemd unit: the seconds between SIGTERM and SIGKILL. By default, the unit decides. */
  readonly graceSeconds?: number;
  /** For a systemd unit: waits only until the old process has stopped, and not until the new one reports that it is ready. */
  readonly skipsReadiness?: true;
  /** For a workload: the IDs of the instances that hold an expired certificate. */
  readonly expiredInstances?: readonly string[];
  readonly signal?: AbortSignal;
}

/**
 * Controls the processes of one node. Contract:
 * (1) Consumers (processes that load certificates) are named as in the profile (`etcd`, `kube-apiserver`, `kubelet`). A name that
 *     was not passed when this object was opened is a TypeError.
 * (2) A missing process is an empty list, and a failed query is `process-unknowable`. The two are never confused. A runtime that
 *     does not know the consumer does not hide another runtime that does.
 * (3) A pod's sandbox, a pod created through the API and a pod of the same name in another namespace are not the consumer.
 *     Containers of two different pods are `process-ambiguous`, and nothing is stopped.
 * (4) `stop` always sends SIGTERM first, and resolves only when every instance seen before has exited. Exited instances are removed
 *     if the runtime allows it, and their sandbox is stopped. Otherwise the kubelet's back-off would delay the next start by up
 *     to 5 minutes (pkg/kubelet/kuberuntime, doBackOff). A successor that the kubelet has started meanwhile is left running.
 *     `stop` throws `process-not-found` if there is no instance, and `process-not-stopped` if one keeps running.
 * (5) `revive` makes the supervisor start a new instance, whether or not one is running. It does not wait until the consumer
 *     serves; the caller polls until the id changes. It throws `process-not-revived` on failure. A manifest that it moves away is
 *     always restored, even if this process dies.
 * (6) `stop` and `revive` may be repeated after a crash at any point.
 * (7) Every wait has a timeout. `signal` is checked before each effect, and an effect in progress is allowed to finish.
 */
export interface NodeProcesses {
  /** Returns true if the consumer is restarted automatically after a stop, as the kubelet does with static pods. */
  restartsAutomatically(consumer: string): boolean;
  observe(consumer: string, options?: ProcessQueryOptions): Promise<ProcessObservation>;
  /** Checks whether `revive` could start the consumer. Called before anything is written. Throws `process-unknowable`. */
  startability(consumer: string): Promise<Startability>;
  /** Stops the consumer and returns the ids of the instances that are gone. */
  stop(consumer: string, options: StopOptions): Promise<readonly string[]>;
  revive(consumer: string, options: ReviveOptions): Promise<void>;
  /**
   * Returns true if the kubelet is about to start the exited process without help. That is the case if the kubelet started too
   * recently to have a long back-off, and its version is slow until the API server responds. Removing a container at this point
   * would make the start fail.
   */
  isAboutToStart?(consumer: string): Promise<boolean>;
  /** Describes what the consumer's supervisor is still waiting for; null if all is ready. Absent if it does not report this. */
  describeWait?(consumer: string, options?: ProcessQueryOptions): Promise<Reason | null>;
  /** Returns the time that the grace period and the probes of a workload allow for replacing all its pods. */
  restartSeconds?(consumer: string): Promise<number>;
  /** Checks whether a Deployment still has the strategy `Recreate` from an interrupted `revive`. Throws `process-unknowable`. */
  hasChangedStrategy?(consumer: string): Promise<boolean>;
  /** Restores the files that an interrupted `revive` moved away, and returns their paths. Defaults to all consumers. */
  restore(consumer?: string): Promise<readonly string[]>;
}
