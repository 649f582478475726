// Renders the events of a run as lines with a kubeadm-style `[phase]` prefix: one per phase and one per renewed certificate.
import { assertNever } from "../../../core/model/errors.ts";
import type { PhaseId } from "../../../core/model/plan/plan.ts";
import type { RunEvent } from "../../../core/model/run/event.ts";
import type { RepairEvent } from "../../../core/model/run/repair-event.ts";
import { safeData, safeText } from "../../escape.ts";
import { withoutStore } from "../../file-address.ts";
import type { Language } from "../../language.ts";
import { messagesFor, type Messages } from "../../messages.ts";
import { reasonText } from "../../reason-text.ts";
import { availabilityLine, endpointLine } from "../plans/availability-text.ts";
import { stageEventLine } from "../plans/stage-text.ts";
import { phaseName } from "./phase-name.ts";
import { repairEventLine } from "./repair-progress.ts";

type EventMessages = Messages["runs"]["events"];

export interface ProgressLine {
  /** The label in front of the line, which is the same in all languages. It can be empty. */
  readonly phase: string;
  readonly text: string;
}

export interface Progress {
  /** Returns the lines for an event. Events that are only counted produce no line until their phase ends. */
  linesFor(event: RunEvent): readonly ProgressLine[];
}

/** Formats one line of a run's progress output for a terminal. */
export function formatProgressLine({ phase, text }: ProgressLine): string {
  return phase === "" ? text : `[${phaseName(phase)}] ${text}`;
}

export interface ProgressOptions {
  readonly lang: Language;
  /** The state directory, in which runs store their backups. */
  readonly stateDirectory: string;
  /** The directory in which the nodes of a cluster store their backups, if it differs from `stateDirectory`. */
  readonly nodeDirectory?: string;
}

interface Counted {
  readonly phase: PhaseId;
  readonly steps: number;
  readonly done: number;
  readonly changed: number;
  /** The number of installed certificates that an external CA signed. */
  readonly installed: number;
}

interface State {
  readonly run: string;
  readonly phase: Counted | null;
  /** The number of objects restored since the rollback began. */
  readonly undone: number;
  readonly isRollingBack: boolean;
  /** The nodes that had not reported at the last readiness count. */
  readonly silent: readonly string[];
}

/**
 * Creates the progress reporter of a run. The reporter returns the line for a phase only when the next phase begins, so that the
 * line describes work that has been verified.
 */
export function createProgress({ lang, stateDirectory, nodeDirectory }: ProgressOptions): Progress {
  const { runs, live } = messagesFor(lang);
  const words = { text: runs.events, live: live.events };
  const folder = safeText(stateDirectory);
  const before = safeText(nodeDirectory ?? stateDirectory);
  let state: State = { run: "", phase: null, undone: 0, isRollingBack: false, silent: [] };
  return {
    linesFor(original) {
      const event = safeData(original);
      const lines = linesOf(event, state, { ...words, folder, before, lang });
      state = after(state, event);
      return lines;
    },
  };
}

interface Words {
  readonly text: EventMessages;
  readonly live: Messages["live"]["events"];
  readonly folder: string;
  readonly before: string;
  readonly lang: Language;
}

function labelled(phase: string, ...texts: readonly string[]): readonly ProgressLine[] {
  return texts.map((text) => ({ phase, text }));
}

function linesOf(
  event: RunEvent,
  state: State,
  { text, live, folder, before, lang }: Words,
): readonly ProgressLine[] {
  const finished = (): readonly ProgressLine[] =>
    labelled(state.phase?.phase ?? "", ...phaseLine(state, text, before));
  switch (event.type) {
    case "run-started":
      return labelled("renew", text.started(event.run));
    case "run-resumed":
      return labelled("resume", text.resumed(event.run));
    case "phase-started":
      return finished();
    case "proved":
      return labelled("renew", text.renewed(event.name, event.issued.serialHex, event.issued.notAfter));
    case "step-done":
    case "issued":
    case "undone":
      return [];
    case "reconfigured":
      return labelled(
        "configure",
        messagesFor(lang).reconfiguration.progress[event.what](
          event.name,
          event.reason && reasonText(event.reason, lang),
        ),
      );
    case "repair":
      return labelled(repairLabel(event, state), repairEventLine(event, lang));
    case "snapshot-taken": {
      const { file, bytes, form, hasV2Data, v2File } = event.snapshot;
      // The files of a stopped etcd member are copied on its own node.
      const holder = form === "cold-copy" ? event.node : event.snapshot.node;
      const place = holder === undefined ? folder : `${holder}:${before}`;
      const line = live.snapshot(`${place}/runs/${state.run}/${file}`, bytes, form);
      const v2 = v2File === undefined ? [] : [live.v2Saved(`${folder}/runs/${state.run}/${v2File}`)];
      return [...finished(), ...labelled("snapshot", line, ...v2, ...(hasV2Data ? [live.v2Data] : []))];
    }
    case "archived": {
      const { file, bytes } = event.archive;
      return [...finished(), ...labelled("archive", text.archived(file, bytes, event.recipients))];
    }
    case "process":
      return labelled(
        "restart",
        live.process[event.isDown ? "down" : event.isUnverified ? "unverified" : event.state](placed(event)),
      );
    case "live-proved":
      return labelled("prove", live.proved(event.served.length, event.wrote, event.node ?? null));
    case "leading":
      return labelled("prove", live.leading(event.consumers));
    case "node-started":
    case "node-done":
      return [
        ...finished(),
        ...labelled("roll", live.node[event.renewsNothing ? "node-updated" : event.type](event.node)),
      ];
    case "gate-passed":
      return [...finished(), ...labelled("gate", live.gate(event.demand, event.members))];
    case "nodes-ready":
      return [...finished(), ...labelled("ready", live.ready(event.count))];
    case "pods-awaited":
    case "availability-warning":
      return labelled("restart", availabilityLine(event, lang));
    case "endpoint":
      return labelled("roll", endpointLine(event, lang));
    case "worker-failed":
      return labelled(
        "workers",
        live.workerFailed(
          event.node,
          event.reason === undefined ? event.code : reasonText(event.reason, lang),
          event.outcome,
        ),
      );
    case "leader-moved":
      return labelled("roll", live.leaderMoved(event.from, event.to));
    case "run-adopted":
      return labelled(
        "resume",
        live.adopted(event.run, event.from, event.host),
        ...(event.hasSnapshot ? [live.snapshotElsewhere(event.host)] : []),
      );
    case "copies-missed":
      return labelled("copy", live.copiesMissed(event.nodes.join(", ")));
    case "stage-entered":
    case "object-updated":
    case "object-restored":
    case "workload":
      return [...finished(), ...labelled("api", stageEventLine(event, lang))];
    case "swept":
      return event.paths.length === 0 ? [] : labelled("sweep", text.swept(event.paths));
    case "step-failed":
      if (event.staysDown !== undefined) return labelled("restart", live.process.lost(event.staysDown));
      return [
        ...incompletePhaseLines(state, text),
        ...labelled("failed", text.failed(withoutStore(event.step), event.code)),
      ];
    case "rollback-started":
      return [...finished(), ...labelled("rollback", text.rollback(event.run, event.cause === "failure"))];
    case "untouched-ended":
      return labelled("", text.untouchedEnded(event.run));
    case "lock-not-released":
      return labelled("lock", text.lockNotReleased(event.code));
    case "run-ended":
      return [
        ...finished(),
        ...(state.undone > 0 ? labelled("rollback", text.restored(state.undone)) : []),
        ...(event.outcome === "succeeded" && state.silent.length > 0
          ? labelled("ready", live.stillSilent(state.silent))
          : []),
      ];
    default:
      return assertNever(event);
  }
}

function repairLabel({ what }: RepairEvent, { isRollingBack }: State): string {
  return isRollingBack ? "rollback" : what === "verified" ? "prove" : "repair";
}

/** Returns the process name, prefixed with its node if there are several: `m1 etcd`. */
function placed({ node, consumer }: Extract<RunEvent, { readonly type: "process" }>): string {
  return node === undefined ? consumer : `${node} ${consumer}`;
}

function after(state: State, event: RunEvent): State {
  switch (event.type) {
    case "run-started":
    case "run-resumed":
      return { ...state, run: event.run };
    case "phase-started":
      return {
        ...state,
        phase: { phase: event.phase, steps: event.steps, done: 0, changed: 0, installed: 0 },
      };
    case "step-done":
      return { ...state, phase: counted(state.phase, event) };
    case "stage-entered":
    case "object-updated":
    case "reconfigured":
    case "object-restored":
    case "workload":
    case "node-started":
    case "node-done":
    case "step-failed":
    case "run-ended":
      return { ...state, phase: null };
    case "rollback-started":
      return { ...state, phase: null, isRollingBack: true };
    case "undone":
      return { ...state, undone: state.undone + 1 };
    case "nodes-ready":
      return { ...state, silent: event.count.silent.map(({ node }) => node) };
    case "repair":
    case "issued":
    case "proved":
    case "snapshot-taken":
    case "archived":
    case "process":
    case "leading":
    case "live-proved":
    case "gate-passed":
    case "pods-awaited":
    case "availability-warning":
    case "endpoint":
    case "worker-failed":
    case "leader-moved":
    case "run-adopted":
    case "copies-missed":
    case "swept":
    case "untouched-ended":
    case "lock-not-released":
      return state;
    default:
      return assertNever(event);
  }
}

function counted(
  phase: Counted | null,
  { changed, step }: Extract<RunEvent, { readonly type: "step-done" }>,
): Counted | null {
  return (
    phase && {
      ...phase,
      done: phase.done + 1,
      changed: phase.changed + (changed ? 1 : 0),
      installed: phase.installed + (step.kind === "install" ? 1 : 0),
    }
  );
}

/** Phases whose steps each print a line, so that they need no summary line. */
const ownLines: ReadonlySet<PhaseId> = new Set([
  "prove",
  "snapshot",
  "archive",
  "roll",
  "gate",
  "restart",
  "workers",
  "ready",
  "prove-live",
]);

/** Returns the summary line of the finished phase, unless its steps have their own lines. */
function phaseLine({ phase, run }: State, text: EventMessages, directory: string): readonly string[] {
  // A resumed run skips the steps that were already done.
  if (phase === null || phase.done === 0 || ownLines.has(phase.phase)) return [];
  const { done, changed, installed } = phase;
  switch (phase.phase) {
    case "issue":
      if (installed > 0) return [text.phases.install(installed)];
      return [changed > 0 ? text.phases.issue(changed) : text.phases.take(done)];
    case "back-up":
      return [text.phases["back-up"](done, `${directory}/runs/${run}/before`)];
    case "stage":
      return [text.phases.stage(changed, done - changed)];
    case "swap":
      return [text.phases.swap(changed, done - changed)];
    case "remove":
      return [text.phases.remove(done)];
    case "prove":
    case "snapshot":
    case "archive":
    case "roll":
    case "gate":
    case "restart":
    case "workers":
    case "ready":
    case "prove-live":
    case "repair":
    case "configure":
      return [];
    default:
      return assertNever(phase.phase);
  }
}

/** Returns a line that reports how many steps of the failed phase were completed. */
function incompletePhaseLines({ phase }: State, text: EventMessages): readonly ProgressLine[] {
  return phase === null || phase.done === 0
    ? []
    : labelled(phase.phase, text.cutOff(phase.done, phase.steps));
}
