// Something that a command waits for. The debug log and the notices about long waits are both derived from activities.

/** One exchange with a host or server. */
type CallKind = "ssh-login" | "shell" | "connect" | "probe" | "request" | "api" | "sql" | "credential-plugin";

/** A condition that is polled, a series of reads, or a fixed delay. */
type ConditionKind =
  | "api-server"
  | "api-endpoint"
  | "endpoint-pause"
  | "virtual-ip"
  | "api-object"
  | "etcd-members"
  | "node-list"
  | "leaders"
  | "kubelets"
  | "pods"
  | "volumes"
  | "healthy"
  | "keys-loaded"
  | "signature";

/** Work whose progress is measured: etcd's data in bytes, and keys by number. */
type MeasuredKind = "etcd-data" | "new-keys";

export interface Progress {
  readonly done: number;
  /** Zero until it is known. */
  readonly total: number;
}

export interface Activity {
  readonly kind: CallKind | ConditionKind | MeasuredKind;
  readonly getProgress?: () => Progress;
  /** Names, paths and addresses. It is printed, so it must not contain a script, a query, a header or any content. */
  readonly subject?: string | undefined;
  readonly node?: string | undefined;
}

interface ActivityStart {
  readonly type: "start";
  /** Also identifies the activity: its end has the same object. */
  readonly activity: Activity;
}

interface ActivityEnd {
  readonly type: "end";
  readonly activity: Activity;
  readonly durationMs: number;
  /** A status or an error code, never a message. */
  readonly outcome: string;
}

export type ActivityEvent = ActivityStart | ActivityEnd;
