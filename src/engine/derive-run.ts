// What the journal says of a run: pure, and the only place that knows how entries add up.
import type {
  Actor,
  Archive,
  BeforeImage,
  ChangeWindow,
  Issued,
  JournalEntry,
  RunId,
  RunState,
  Snapshot,
  Staged,
} from "../core/model/run.ts";
import type { SlotId } from "../core/model/inventory.ts";
import type { StagePlan } from "../core/model/plan.ts";
import type { Stage } from "../core/model/stage.ts";
import { assertNever } from "../core/model/errors.ts";

export interface StepRecord {
  readonly intent: boolean;
  /** sha256 the step left behind, null before. */
  readonly effect: string | null;
  readonly proof: string | null;
  readonly undoIntent: boolean;
  readonly undone: boolean;
  /** True for a process that was stopped to load its old files and has not come back: the rollback ended without it. */
  readonly isLost: boolean;
  /** Code of the error it failed with; null again once it was begun anew. */
  readonly failed: string | null;
  /** Why the run continued without it; null otherwise. */
  readonly leftBecause: string | null;
  /** Instances of a process that the step began to stop; null before. */
  readonly instances: readonly string[] | null;
  /** Those of its first beginning: one of them that still runs was never stopped. */
  readonly original: readonly string[] | null;
}

export interface RunView {
  readonly run: RunId;
  readonly state: RunState;
  readonly planDigest: string;
  readonly actor: Actor;
  readonly ticket: string | null;
  readonly reason: string | null;
  /** ms since the epoch. */
  readonly startedAt: number;
  /** null while the run is open. */
  readonly endedAt: number | null;
  readonly steps: ReadonlyMap<string, StepRecord>;
  /** Newest descriptor of each object (formatAddress). */
  readonly staged: ReadonlyMap<string, Staged>;
  readonly images: ReadonlyMap<string, BeforeImage>;
  readonly issued: ReadonlyMap<SlotId, Issued>;
  readonly snapshots: readonly Snapshot[];
  /** Every one that was complete, oldest first: a resumed run writes it again. */
  readonly archives: readonly Archive[];
  /** True from the point on which a crash is followed by going forward. */
  readonly allStaged: boolean;
  /** Who or what began to undo, null when the run was not undone. */
  readonly rollback: "operator" | "failure" | null;
  readonly resumes: number;
  /** True if workers failed in the latest attempt, and that was not the first one. */
  readonly hasStuckWorkers: boolean;
  /** True when more may have been done than the journal says: it goes on from a copy. */
  readonly adopted: boolean;
  /** The window that the run's commands gave it, the last one; null for none. */
  readonly window: ChangeWindow | null;
  /** True once the first stage of a run with several has ended. */
  readonly areNodesDone: boolean;
  /** The later stages that have started, in order. */
  readonly stages: ReadonlyMap<Stage["id"], StageView>;
}

export interface StageView {
  readonly plan: StagePlan;
  readonly isEnded: boolean;
  /** The stage's own steps, backups and barrier. */
  readonly view: RunView;
}

/** What `undone` says in place of the successor's id. */
export const noSuccessor = "absent";

const noRecord: StepRecord = {
  intent: false,
  effect: null,
  proof: null,
  undoIntent: false,
  undone: false,
  isLost: false,
  failed: null,
  leftBecause: null,
  instances: null,
  original: null,
};

const noWork = {
  steps: new Map(),
  staged: new Map(),
  images: new Map(),
  issued: new Map(),
  snapshots: [],
  archives: [],
  allStaged: false,
  areNodesDone: false,
  stages: new Map(),
} satisfies Partial<RunView>;

/** null for a journal without its first entry: the run never began. */
export function deriveRun(entries: readonly JournalEntry[]): RunView | null {
  const [first, ...rest] = entries;
  if (first === undefined || first.body.type !== "run-started") return null;
  const { run, planDigest, actor, ticket, reason, window = null } = first.body;
  const begun: RunView = {
    run,
    planDigest,
    actor,
    ticket,
    reason,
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
  return rest.reduce(withEntry, begun);
}

/** The view of one journal that grows: each entry is looked at once. */
export function growingView(): (entries: readonly JournalEntry[]) => RunView | null {
  let seen = 0;
  let view: RunView | null = null;
  return (entries) => {
    view =
      view === null || seen > entries.length
        ? deriveRun(entries)
        : entries.slice(seen).reduce(withEntry, view);
    seen = entries.length;
    return view;
  };
}

/** True when the run waits for `resume` or `rollback`. */
export function isOpen(view: RunView): boolean {
  return view.state === "running-or-crashed" || view.state === "rolling-back";
}

/** Cut off before the first before-image was kept: nothing live was changed, and nothing lies beside it. */
export function hasTouchedNothing(view: RunView): boolean {
  return view.state === "running-or-crashed" && !view.allStaged && view.images.size === 0;
}

export function canBeUndone(view: RunView): boolean {
  return isOpen(view) || view.state === "succeeded";
}

function withEntry(view: RunView, entry: JournalEntry): RunView {
  const { inStage } = entry.body;
  if (inStage === undefined) return withOwnEntry(view, entry);
  return withStage(view, inStage, (stage) => ({ ...stage, view: withOwnEntry(stage.view, entry) }));
}

function withStage(view: RunView, id: Stage["id"], change: (stage: StageView) => StageView): RunView {
  const stage = view.stages.get(id);
  return stage === undefined ? view : { ...view, stages: new Map(view.stages).set(id, change(stage)) };
}

function withOwnEntry(view: RunView, { at, body }: JournalEntry): RunView {
  switch (body.type) {
    case "run-started":
      return view;
    case "intent":
      return withStep(view, body.step, { intent: true, undone: false });
    case "before-image":
      return { ...view, images: new Map(view.images).set(body.image.object, body.image) };
    case "issued":
      return { ...view, issued: new Map(view.issued).set(body.issued.slot, body.issued) };
    case "staged":
      return { ...view, staged: new Map(view.staged).set(body.staged.object, body.staged) };
    case "snapshot":
      return {
        ...withStep(view, body.step, { effect: body.snapshot.sha256 }),
        // One that is taken again after a crash lies in the place of the first.
        snapshots: [...view.snapshots.filter(({ file }) => file !== body.snapshot.file), body.snapshot],
      };
    case "archived":
      return { ...view, archives: [...view.archives, body.archive] };
    case "bounce-begun":
      return withStep(view, body.step, {
        intent: true,
        instances: body.instances,
        original: view.steps.get(body.step)?.original ?? body.instances,
        failed: null,
        undone: false,
      });
    case "all-staged":
      return { ...view, allStaged: true };
    case "effect":
      return withStep(view, body.step, { effect: body.sha256 });
    case "proof":
      return withStep(view, body.step, { proof: body.sha256, leftBecause: null });
    case "nodes-ready":
      return withStep(view, body.step, { proof: `${body.count.ready}/${body.count.of}` });
    case "failed":
      return {
        ...withStep(view, body.step, { failed: body.code }),
        hasStuckWorkers: view.resumes > 0 && body.code === "workers-failed",
      };
    case "resumed":
      return {
        ...view,
        resumes: view.resumes + 1,
        hasStuckWorkers: false,
        window: body.window ?? view.window,
      };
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
      return withStep(view, body.step, { undoIntent: true });
    case "undone":
      // A step that was taken back alone may be done again by a resume.
      return withStep(withoutProofs(view, body.step), body.step, {
        undone: true,
        isLost: body.sha256 === noSuccessor,
        effect: null,
        instances: null,
        original: null,
      });
    case "stage-started": {
      const stage = { plan: body.plan, isEnded: false, view: { ...view, ...noWork } };
      return { ...view, stages: new Map(view.stages).set(body.stage, stage) };
    }
    case "stage-ended":
      if (body.stage === "nodes") return { ...view, areNodesDone: true };
      return withStage(view, body.stage, (stage) => ({ ...stage, isEnded: true }));
    case "left":
      return withStep(view, body.step, { leftBecause: body.reason });
    case "run-ended":
      return { ...view, state: body.outcome, endedAt: at };
    default:
      return assertNever(body);
  }
}

/** What was proved, or loaded without a restart, holds no longer once a step of the node was taken back. Steps are named after their node. */
function withoutProofs(view: RunView, undone: string): RunView {
  const node = undone.slice(0, undone.indexOf("/") + 1);
  const steps = [...view.steps].map(([id, record]): readonly [string, StepRecord] =>
    id.startsWith(node) ? [id, { ...record, proof: null, effect: afterUndo(record) }] : [id, record],
  );
  return { ...view, steps: new Map(steps) };
}

/** Who has read its new files by itself has read the old ones again since. */
function afterUndo({ effect }: StepRecord): string | null {
  return effect === "reloaded" ? null : effect;
}

function withStep(view: RunView, step: string, change: Partial<StepRecord>): RunView {
  const record = { ...(view.steps.get(step) ?? noRecord), ...change };
  return { ...view, steps: new Map(view.steps).set(step, record) };
}
