// The settings and the status of a Deployment, DaemonSet or StatefulSet.
import type { PodTemplate } from "./pod.ts";
import type { ControllerKind, Workload } from "./workload.ts";

export interface Controller {
  readonly workload: Workload & { readonly kind: ControllerKind };
  readonly uid: string;
  readonly resourceVersion: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The annotations whose names start with `perennial/`. */
  readonly marks: Readonly<Record<string, string>>;
  /** The label selector of its pods, as a query. */
  readonly selector: string;
  readonly template: PodTemplate;
  /** The names of the template's main containers. */
  readonly containerNames: readonly string[];
  /** The template's `nodeSelector`, as a query. */
  readonly nodeSelector: string;
  /** True if the pods mount a PersistentVolumeClaim, which may be attachable to only one node. */
  readonly hasClaim: boolean;
  /** True if anti-affinity or a host port can keep two of its pods from sharing a node. */
  readonly excludesOwnPods: boolean;
  /** The desired number of pods. */
  readonly replicas: number;
  /** True if `spec.replicas` is 0. */
  readonly isScaledDown: boolean;
  readonly isPaused: boolean;
  /** True if an operator or a GitOps controller may revert a change of the spec at any moment. */
  readonly isReconciled: boolean;
  /** True if the strategy is `Recreate`. */
  readonly isRecreated: boolean;
  readonly allowsSurge: boolean;
  /** A number or a percentage. */
  readonly maxSurge: number | string;
  /** A number or a percentage. */
  readonly maxUnavailable: number | string;
  readonly partition: number;
  readonly minReadySeconds: number;
  readonly progressDeadlineSeconds: number | null;
  readonly status: {
    /** False until the controller has seen the current spec. */
    readonly isObserved: boolean;
    readonly total: number;
    readonly updated: number;
    /** null if the controller reports no number. */
    readonly ready: number | null;
    readonly available: number;
    /** The controller's message if the rollout has exceeded its progress deadline. */
    readonly stalled: string | null;
  };
}
