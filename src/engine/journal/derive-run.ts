// Derives the state of a run from its journal entries, without I/O. No other module folds entries into state.
import { assertNever } from "../../core/model/errors.ts";
import type { SlotId } from "../../core/model/pki/inventory.ts";
import type { StagePlan } from "../../core/model/plan/plan.ts";
import type { Stage } from "../../core/model/plan/stage.ts";
import type { RunId, RunState } from "../../core/model/run/run-state.ts";
import type {
  Actor,
  Archive,
  ObjectBackup,
  ChangeWindow,
  IssuedCertificateInfo,
  JournalEntry,
  Snapshot,
  StagedFile,
} from "../../core/model/run/run.ts";

export interface StepRecord {
  readonly intent: boolean;
  /** The result that the step recorded, usually a SHA-256 hash; null until it has taken effect. */
  readonly effect: string | null;
  readonly proof: string | null;
  readonly undoIntent: boolean;
  readonly undone: boolean;
  /** True if a rollback restarted the step's process and the process did not start again. The rollback finished anyway. */
  readonly isLost: boolean;
  /** The error code of the step's failure; reset to null when its restart begins again. */
  readonly failed: string | null;
  /** The reason why the run continued without completing this step, or null. */
  readonly skipReason: string | null;
  /** Ids of the process instances that the step began to stop; null until then. */
  readonly instances: readonly string[] | null;
  /** The `instances` of the first attempt. If one of them is still running, it was never stopped. */
  readonly original: readonly string[] | null;
}

export interface RunView {
  readonly run: RunId;
  readonly state: RunState;
  readonly planDigest: string;
  readonly actor: Actor;
  readonly ticket: string | null;
  readonly reason: string | null;
  /** The absolute path of the cluster file on the actor's machine, if the journal records it. */
  readonly clusterFile?: string;
  /** Start time in ms since the epoch. */
  readonly startedAt: number;
  /** End time in ms since the epoch; null while the run is open. */
  readonly endedAt: number | null;
  readonly steps: ReadonlyMap<string, StepRecord>;
  /** The latest staged version of each object, keyed by `formatAddress`. */
  readonly staged: ReadonlyMap<string, StagedFile>;
  readonly images: ReadonlyMap<string, ObjectBackup>;
  /** The key in `images` of each step's latest backup, by step ID. */
  readonly backupKeys: ReadonlyMap<string, string>;
  readonly issued: ReadonlyMap<SlotId, IssuedCertificateInfo>;
  readonly snapshots: readonly Snapshot[];
  /** All completed archives, oldest first. A resumed run writes the archive again. */
  readonly archives: readonly Archive[];
  /** True once everything is staged. From then on, a crashed run is resumed by rolling forward. */
  readonly allStaged: boolean;
  /** What triggered the rollback; null if there was none. */
  readonly rollback: "operator" | "failure" | null;
  readonly resumes: number;
  /** True if the run was resumed and worker nodes failed in the latest attempt. */
  readonly hasStuckWorkers: boolean;
  /** True if the journal was taken over from a node's copy. That copy may lack the latest entries. */
  readonly adopted: boolean;
  /** The change window that a command last set for the run; null if there is none. */
  readonly window: ChangeWindow | null;
  /** True once the nodes are renewed, in a run that then continues with stages that update Kubernetes API objects. */
  readonly areNodesDone: boolean;
  /** The later stages that have started, in order. */
  readonly stages: ReadonlyMap<Stage["id"], StageView>;
}

export interface StageView {
  readonly plan: StagePlan;
  readonly isEnded: boolean;
  /** The progress of the stage, in the same form as that of a whole run. */
  readonly view: RunView;
}

/** The value that the journal records in place of a process instance id if the process did not start again after a rollback. */
export const noSuccessor = "absent";

const noRecord: StepRecord = {
  intent: false,
  effect: null,
  proof: null,
  undoIntent: false,
  undone: false,
  isLost: false,
  failed: null,
  skipReason: null,
  instances: null,
  original: null,
};

const noWork = {
  steps: new Map(),
  staged: new Map(),
  images: new Map(),
  backupKeys: new Map(),
  issued: new Map(),
  snapshots: [],
  archives: [],
  allStaged: false,
  areNodesDone: false,
  stages: new Map(),
} satisfies Partial<RunView>;

/** Derives a run's state from its journal. Returns null if the `run-started` entry is missing: the run never started. */
export function deriveRun(entries: readonly JournalEntry[]): RunView | null {
  const [first, ...rest] = entries;
  if (first === undefined || first.body.type !== "run-started") return null;
  const { run, planDigest, actor, ticket, reason, clusterFile, window = null } = first.body;
  const begun: RunView = {
    run,
    planDigest,
    actor,
    ticket,
    reason,
    ...(clusterFile !== undefined && { clusterFile }),
    state: "running-or-crashed",
    startedAt: first.at,
    endedAt: null,
    ...noWork,
    rollback: null,
    resumes: 0,
    hasStuckWorkers: false,
    adopted: false,
    window,
  };
  return withEntries(begun, rest);
}

/**
 * Returns a function like {@link deriveRun} for a journal that is being appended to. Each call processes only the entries added
 * since the previous call.
 */
export function createIncrementalView(): (entries: readonly JournalEntry[]) => RunView | null {
  let seen = 0;
  let view: RunView | null = null;
  return (entries) => {
    view =
      view === null || seen > entries.length ? deriveRun(entries) : withEntries(view, entries.slice(seen));
    seen = entries.length;
    return view;
  };
}

/** Returns true if the run has not ended. Such a run is either still in progress or needs `resume` or `rollback`. */
export function isOpen(view: RunView): boolean {
  return view.state === "running-or-crashed" || view.state === "rolling-back";
}

/**
 * Returns true if the run is unfinished and has not made its first backup. Such a run has not written any certificate or temporary
 * file.
 */
export function hasTouchedNothing(view: RunView): boolean {
  return view.state === "running-or-crashed" && !view.allStaged && view.images.size === 0;
}

export function canBeUndone(view: RunView): boolean {
  return isOpen(view) || view.state === "succeeded";
}

/** Returns a map with one more or one changed value. */
type Put = <K, V>(map: ReadonlyMap<K, V>, key: K, value: V) => ReadonlyMap<K, V>;

/** Applies entries without changing `view`. Each map is copied at its first change only, so that the time is linear. */
function withEntries(view: RunView, entries: readonly JournalEntry[]): RunView {
  const copies = new Set<unknown>();
  const isCopy = <K, V>(map: ReadonlyMap<K, V>): map is Map<K, V> => copies.has(map);
  const put: Put = (map, key, value) => {
    const copy = isCopy(map) ? map : new Map(map);
    copies.add(copy);
    return copy.set(key, value);
  };
  return entries.reduce((current, entry) => withEntry(current, entry, put), view);
}

function withEntry(view: RunView, entry: JournalEntry, put: Put): RunView {
  const { inStage } = entry.body;
  if (inStage === undefined) return withOwnEntry(view, entry, put);
  return withStage(view, inStage, (stage) => ({ ...stage, view: withOwnEntry(stage.view, entry, put) }));
}

function withStage(view: RunView, id: Stage["id"], change: (stage: StageView) => StageView): RunView {
  const stage = view.stages.get(id);
  return stage === undefined ? view : { ...view, stages: new Map(view.stages).set(id, change(stage)) };
}

function withOwnEntry(view: RunView, { at, body }: JournalEntry, put: Put): RunView {
  const withStep = (step: string, change: Partial<StepRecord>, steps = view.steps): RunView => ({
    ...view,
    steps: put(steps, step, { ...(steps.get(step) ?? noRecord), ...change }),
  });
  switch (body.type) {
    case "run-started":
      return view;
    case "intent":
      return withStep(body.step, { intent: true, undone: false });
    case "before-image":
      return {
        ...view,
        images: put(view.images, body.image.object, body.image),
        backupKeys: put(view.backupKeys, body.step, body.image.object),
      };
    case "issued":
      return { ...view, issued: put(view.issued, body.issued.slot, body.issued) };
    case "staged":
      return { ...view, staged: put(view.staged, body.staged.object, body.staged) };
    case "snapshot":
      return {
        ...withStep(body.step, { effect: body.snapshot.sha256 }),
        // A snapshot that is taken again after a crash replaces the first one.
        snapshots: [...view.snapshots.filter(({ file }) => file !== body.snapshot.file), body.snapshot],
      };
    case "archived":
      return { ...view, archives: [...view.archives, body.archive] };
    case "bounce-begun":
      return withStep(body.step, {
        intent: true,
        instances: body.instances,
        original: view.steps.get(body.step)?.original ?? body.instances,
        failed: null,
        undone: false,
      });
    case "all-staged":
      return { ...view, allStaged: true };
    case "effect":
      return withStep(body.step, { effect: body.sha256 });
    case "proof":
      return withStep(body.step, { proof: body.sha256, skipReason: null });
    case "nodes-ready":
      return withStep(body.step, { proof: `${body.count.ready}/${body.count.of}` });
    case "failed":
      return {
        ...withStep(body.step, { failed: body.code }),
        hasStuckWorkers: view.resumes > 0 && body.code === "workers-failed",
      };
    case "resumed":
      return {
        ...view,
        resumes: view.resumes + 1,
        hasStuckWorkers: false,
        window: body.window ?? view.window,
      };
    case "endpoint-left":
    case "endpoint-joined":
      return view;
    case "adopted":
      return { ...view, adopted: true };
    case "rollback-started":
      return {
        ...view,
        state: "rolling-back",
        endedAt: null,
        hasStuckWorkers: false,
        rollback: view.rollback ?? body.cause,
      };
    case "undo-intent":
      return withStep(body.step, { undoIntent: true });
    case "undone": {
      // A step that was rolled back individually may be repeated by a resume.
      const reset = { undone: true, effect: null, instances: null, original: null };
      const steps = withoutProofs(view.steps, body.step, put);
      return withStep(body.step, { ...reset, isLost: body.sha256 === noSuccessor }, steps);
    }
    case "stage-started": {
      const stage = { plan: body.plan, isEnded: false, view: { ...view, ...noWork } };
      return { ...view, stages: new Map(view.stages).set(body.stage, stage) };
    }
    case "stage-ended":
      if (body.stage === "nodes") return { ...view, areNodesDone: true };
      return withStage(view, body.stage, (stage) => ({ ...stage, isEnded: true }));
    case "left":
      return withStep(body.step, { skipReason: body.reason });
    case "run-ended":
      return { ...view, state: body.outcome, endedAt: at };
    default:
      return assertNever(body);
  }
}

/** Clears a node's verifications and reloads after one of its steps was rolled back. Step ids start with the node's name. */
function withoutProofs(steps: RunView["steps"], undone: string, put: Put): RunView["steps"] {
  const node = undone.slice(0, undone.indexOf("/") + 1);
  let cleared = steps;
  for (const [id, record] of steps)
    if (id.startsWith(node))
      cleared = put(cleared, id, { ...record, proof: null, effect: afterUndo(record) });
  return cleared;
}

/** Clears the effect `reloaded`: a process that reloads automatically picks up the restored files too. */
function afterUndo({ effect }: StepRecord): string | null {
  return effect === "reloaded" ? null : effect;
}
