// The context that every step handler receives: ports, plan, open journal and in-memory state.
import type { IssuedMaterial } from "../../core/codec/codec.ts";
import type { NodeName } from "../../core/model/address.ts";
import type { MinReady } from "../../core/model/cluster/readiness.ts";
import { AppError, type ErrorParams } from "../../core/model/errors.ts";
import type { SlotId } from "../../core/model/pki/inventory.ts";
import { encodeRefusal, type StoredRefusal } from "../../core/model/plan/encode-refusal.ts";
import type { Plan } from "../../core/model/plan/plan.ts";
import type { Refusal } from "../../core/model/plan/refusal.ts";
import type { ApiStage, StaleCopy } from "../../core/model/plan/stage.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { RollbackImpact } from "../../core/model/run/rollback-impact.ts";
import type { RunId } from "../../core/model/run/run-state.ts";
import type { ChangeWindow, StagedFile } from "../../core/model/run/run.ts";
import type { PrivateKey } from "../../core/pki/keys.ts";
import { nodesOfSteps } from "../../core/plan/common/steps.ts";
import type { RunView } from "../journal/derive-run.ts";
import type { Journal } from "../journal/journal.ts";
import type { Lock, LockHolder } from "../lock/lock.ts";
import type { Archives } from "../ports/archives.ts";
import type { ClusterApi } from "../ports/cluster-api.ts";
import type { EnginePorts } from "../ports/engine-ports.ts";
import type { RotatedKeys } from "../ports/key-objects.ts";
import type { EtcdTarget, LiveNodePorts } from "../ports/live.ts";
import type { ProcessInstance } from "../ports/node-processes.ts";
import type { Observation } from "../ports/store.ts";
import type { RunEvent } from "./events.ts";

export interface RunOptions {
  readonly ticket?: string | null;
  readonly reason?: string | null;
  /** The absolute path of the cluster file. It is journalled for the advice about an interrupted run. */
  readonly clusterFile?: string | undefined;
  /** Takes the lock even if its holder may be running; see `LockRequest`. */
  readonly breakLock?: boolean;
  /** For `resume` and `rollback`: takes the lock over, but only from this process. */
  readonly breakLockOf?: LockHolder;
  /**
   * Aborts the run. Before any file is replaced, the run is abandoned. Afterwards, the current certificate and key are both
   * replaced and the run stops as `interrupted`.
   */
  readonly signal?: AbortSignal;
  /** The period in which live changes may start. Outside it, the run is abandoned. Changes that started in time are finished. */
  readonly window?: ChangeWindow;
  /** True if the operator confirmed the clock despite signs of clock skew. */
  readonly acceptClock?: boolean;
  /** For `resume`: continues although the API's endpoint may be interrupted, even if the plan does not accept that. */
  readonly acceptOutage?: boolean;
  /** How many nodes must report Ready, overriding the plan; null requires none. */
  readonly minReady?: MinReady | null;
  /** The failed clock checks that the operator overrode. They are recorded in the journal. */
  readonly overruled?: readonly Refusal[];
  /** Keys whose generation has already started (see `startKeys`). */
  readonly keys?: RunMemory["keys"];
  /** The bytes of the plan's `supplied` contents, keyed by `formatAddress`. The run copies them, and the caller zeroes them. */
  readonly supplied?: ReadonlyMap<string, Uint8Array>;
  /** Reads the rotated keys after the nodes have changed. Without them, the stages that follow the keys are skipped. */
  readonly readKeys?: () => Promise<RotatedKeys | null>;
  /** True if `--yes` was given. */
  readonly isYes?: boolean;
  /** Prompts whether to update the certificate copies that `--copies all` finds after the plan was approved. */
  readonly approveCopies?: RunContext["approveCopies"];
  readonly onEvent?: (event: RunEvent) => void;
}

export type { ChangeWindow } from "../../core/model/run/run.ts";

export interface RunContext {
  readonly ports: EnginePorts;
  readonly plan: Plan;
  readonly run: RunId;
  readonly lock: Lock;
  readonly journal: Journal;
  readonly signal: AbortSignal | undefined;
  readonly window: ChangeWindow | undefined;
  /** Overrides the plan's number of Ready nodes; undefined keeps it. */
  readonly minReady: MinReady | null | undefined;
  /** True if the operator has accepted that the API's endpoint may be interrupted. */
  readonly acceptsInterruption: boolean;
  /** The wall clock and the monotonic clock when this context was created, in ms. Used to detect a clock step. */
  readonly begunAt: { readonly wallMs: number; readonly elapsedMs: number };
  readonly emit: (event: RunEvent) => void;
  /** The guarded objects as read, keyed by `formatAddress`. Empty if the run was resumed after `all-staged`. */
  readonly found: ReadonlyMap<string, Observation>;
  /** See `RunOptions.supplied`. */
  readonly supplied: ReadonlyMap<string, Uint8Array>;
  readonly readKeys: NonNullable<RunOptions["readKeys"]>;
  /** The node of every step, by id. */
  readonly nodes: ReadonlyMap<string, NodeName>;
  readonly memory: RunMemory;
  /** Prompts whether to update outdated certificate copies. If `isApproved` is true, only shows them. */
  readonly approveCopies: (copies: readonly StaleCopy[], isApproved: boolean) => Promise<boolean>;
  /** Set in a later stage. `journal` then holds only that stage's entries. */
  readonly stage?: { readonly definition: ApiStage; readonly api: ClusterApi };
}

/** A run's id and plan, with access to the state directory that holds its backups. Reading them does not require the lock. */
export interface StoredRun extends Pick<RunContext, "plan" | "run"> {
  readonly ports: Pick<EnginePorts, "state" | "clock">;
}

/** The state of a run that is kept only in memory, because it includes private keys. */
export interface RunMemory {
  /** New keys, by id of their issue step. Generation starts first, and runs in the thread pool while files are backed up. */
  readonly keys: Map<string, Promise<PrivateKey>>;
  readonly material: Map<SlotId, IssuedMaterial>;
  /** Temporary etcd client credentials, by CA and common name. */
  readonly identities: Map<string, EtcdClient>;
  /** The new content of each object, keyed by `formatAddress`. Kept until it has been verified. */
  readonly composed: Map<string, Uint8Array>;
  /** The staged objects, including those that could not be recorded in the journal. */
  readonly staged: Map<string, StagedFile>;
  /** The files that a new backup of an API object must not overwrite. */
  readonly backupFiles: Set<string>;
  /** True once this process is about to change, or has changed, a file or other object that is in use. */
  liveTouched: boolean;
  /** The webhooks that this process has suspended and not restored yet, by the formatted name of their configuration. */
  readonly suspended: Map<string, readonly string[]>;
  /** True if the last step edited a `caBundle` or a failure policy, which the API servers may not have seen yet. */
  hasEditedCaller: boolean;
  /** The workers that failed in this process. */
  readonly failedWorkers: ErrorParams["workers-failed"]["failures"][number][];
  /**
   * For each static pod's restart step, by id: the pod's instances just before this process restarted the node's kubelet, and the
   * time when the kubelet was running again.
   */
  readonly beforeKubelet: Map<
    string,
    { readonly instances: readonly string[]; readonly kubeletUpMs: number }
  >;
  /** For each restart step whose manifest changes, by id: the containers just before this process replaced or restored it. */
  readonly beforeManifest: Map<string, readonly ProcessInstance[]>;
  /** The heartbeat of each node when this process first saw it after the API servers were back. */
  readonly firstHeartbeats: Map<string, string>;
  /** The nodes that this process has taken out of the API's endpoints, until it has verified their return. */
  readonly leftEndpoints: Map<NodeName, { readonly isRestored: boolean }>;
  /** True while a rollback restores expired etcd certificates. No quorum check could pass then, so they are skipped. */
  revivesExpired: boolean;
  /** True if the plan has the outage order, but this process has found no evidence of an outage. Nodes then take turns. */
  isOutageOver: boolean;
  /** The predicted effect of the rollback; null until one is prepared. */
  outlook: RollbackImpact | null;
}

/** Temporary etcd client credentials, created for one run. */
export interface EtcdClient extends NonNullable<EtcdTarget["identity"]> {
  /** When to replace the credentials, in ms since the epoch. */
  readonly renewAt: number;
}

export interface ContextParts {
  readonly plan: Plan;
  readonly run: RunId;
  readonly lock: Lock;
  readonly journal: Journal;
  readonly found?: ReadonlyMap<string, Observation>;
  /** Keys whose generation has already started. */
  readonly keys?: RunMemory["keys"];
}

export function createContext(
  ports: EnginePorts,
  options: RunOptions,
  { keys = new Map(), ...parts }: ContextParts,
): RunContext {
  const memory = {
    keys,
    material: new Map(),
    identities: new Map(),
    composed: new Map(),
    staged: new Map(),
    backupFiles: new Set(
      parts.journal
        .entries()
        .flatMap(({ body }) => (body.type === "before-image" ? (body.image.file ?? []) : [])),
    ),
    liveTouched: false,
    suspended: new Map(),
    hasEditedCaller: false,
    failedWorkers: [],
    beforeKubelet: new Map(),
    beforeManifest: new Map(),
    firstHeartbeats: new Map(),
    leftEndpoints: new Map(),
    revivesExpired: false,
    isOutageOver: false,
    outlook: null,
  };
  const { signal, window, minReady, approveCopies = async (_, isApproved) => isApproved } = options;
  const { clock } = ports;
  const begunAt = { wallMs: clock.now(), elapsedMs: clock.elapsedMs() };
  const tell = createEventReporter(ports, options);
  const nodes = nodesOfSteps(parts.plan);
  return {
    found: new Map(),
    ...parts,
    ports,
    signal,
    window,
    minReady,
    acceptsInterruption: options.acceptOutage === true || parts.plan.nodes?.acceptOutage === true,
    begunAt,
    emit: tell,
    readKeys: options.readKeys ?? (async () => null),
    supplied: options.supplied ?? new Map(),
    nodes,
    memory,
    approveCopies,
  };
}

export function createEventReporter(ports: EnginePorts, options: RunOptions): (event: RunEvent) => void {
  return (event) => {
    ports.audience.emit(event);
    options.onEvent?.(event);
  };
}

export function currentRunView({ journal, run }: Pick<RunContext, "journal" | "run">): RunView {
  const view = journal.view();
  if (view === null) throw new AppError("run-unknown", { run });
  return view;
}

/**
 * Returns the interfaces for accessing the processes and services of the node that a step belongs to.
 * @throws AppError `step-failed` if the run only changes files
 */
export function livePortsForStep(
  context: Pick<RunContext, "ports" | "nodes">,
  { id }: { readonly id: string },
): LiveNodePorts {
  if (context.ports.live) return livePortsForNode(context, nodeOf(context, id));
  throw new AppError("step-failed", {
    step: id,
    reason: makeReason("needs-running-node"),
  });
}

/**
 * Returns the interfaces for accessing the processes and services of a running node.
 * @throws TypeError if the run only changes files
 */
export function livePortsForNode({ ports }: Pick<RunContext, "ports">, node: NodeName): LiveNodePorts {
  if (ports.live) return ports.live(node);
  throw new TypeError("only files are worked on");
}

/** Returns the node that a step belongs to. @throws TypeError if the step is not in the plan */
export function nodeOf({ nodes }: Pick<RunContext, "nodes">, step: string): NodeName {
  const node = nodes.get(step);
  if (node === undefined) throw new TypeError(`no step ${step} in the plan`);
  return node;
}

/**
 * Returns `{ node }` with the node of a step, to include in a progress event. Returns an empty object unless the run uses a
 * cluster file (multi-node configuration).
 */
export function eventNode(context: RunContext, step: string): { readonly node?: NodeName } {
  return context.plan.nodes ? { node: nodeOf(context, step) } : {};
}

/**
 * Returns the writer for encrypted archives.
 * @throws AppError `step-failed` if the run has no archive writer
 */
export function requireArchives(
  { ports }: Pick<RunContext, "ports">,
  { id }: { readonly id: string },
): Archives {
  if (ports.archives) return ports.archives;
  throw new AppError("step-failed", { step: id, reason: makeReason("encryption-unavailable") });
}

/**
 * Checks that the time `at` is within the maintenance window in which changes may start. When resuming, pass the id of the run,
 * which is included in the error.
 * @throws AppError `outside-window`
 */
export function checkWindow({ fromAt, toAt }: ChangeWindow, at: number, run?: RunId): void {
  if (at >= fromAt && at <= toAt) return;
  throw new AppError("outside-window", { fromAt, toAt, at, ...(run === undefined ? {} : { run }) });
}

/** Larger than any normal correction of a running clock. */
const stepToleranceMs = 5 * 60_000;

/**
 * Checks that the system clock has not jumped during the run. A jump would give new certificates wrong validity dates.
 * @throws AppError `clock-stepped`
 */
export function checkClock({ ports: { clock }, begunAt }: Pick<RunContext, "ports" | "begunAt">): void {
  const byMs = clock.now() - begunAt.wallMs - (clock.elapsedMs() - begunAt.elapsedMs);
  if (Math.abs(byMs) > stepToleranceMs) throw new AppError("clock-stepped", { byMs: Math.round(byMs) });
}

/** Returns the command options that are recorded in the journal. */
export function journalledOptions({ overruled = [], window, minReady }: RunOptions): {
  readonly clock?: readonly StoredRefusal[];
  readonly window?: ChangeWindow;
  readonly minReady?: MinReady | null;
} {
  return {
    ...(overruled.length > 0 ? { clock: overruled.map(encodeRefusal) } : {}),
    ...(window ? { window } : {}),
    ...(minReady === undefined ? {} : { minReady }),
  };
}

/**
 * Throws if the run was aborted. Call this function between changes, at points where the run can safely stop.
 * @throws AppError `interrupted`
 */
export function checkSignal({ signal }: Pick<RunContext, "signal">): void {
  if (signal?.aborted) throw new AppError("interrupted", { signal: nameOf(signal.reason) });
}

function nameOf(reason: unknown): string {
  return typeof reason === "string" ? reason : "abort";
}

/** Zeroes the buffers that may hold private keys. Key objects of the crypto library are left to the garbage collector. */
export function zeroSecrets({ memory, found }: RunContext): void {
  for (const observation of found.values()) if (observation.state === "present") observation.bytes.fill(0);
  for (const { keyPem } of [...memory.material.values(), ...memory.identities.values()]) keyPem.fill(0);
  for (const bytes of memory.composed.values()) bytes.fill(0);
  memory.material.clear();
  memory.identities.clear();
  memory.composed.clear();
}
