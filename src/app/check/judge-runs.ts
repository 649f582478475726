// What is wrong with runs, from what is kept of them: one that was cut off or is at work, and what could not be read. Loaded only where there are runs.
import { fileAddress } from "../../core/model/address.ts";
import { type AppError, codedError, isAppError } from "../../core/model/errors.ts";
import type { AnyFinding, FindingParams, HolderLife, NodePlace } from "../../core/model/finding.ts";
import type { Actor } from "../../core/model/run.ts";
import { hasTouchedNothing, isOpen } from "../../engine/derive-run.ts";
import type { Span } from "../../core/policy/diagnose/knowledge.ts";
import { below, showRun } from "../../engine/runs.ts";
import { partOf } from "../../core/model/state-places.ts";
import { hasLiveSteps } from "../../core/plan/steps.ts";
import { systemClock } from "../../drivers/shared/world.ts";
import {
  heldLock,
  type HeldLock,
  type Keeping,
  type KeptRuns,
  lifeHere,
  openedOrRefusing,
  orError,
} from "../read/kept-runs.ts";
import { type FoundRun, openAmong, type RunFault, type RunPlace, surveyRuns } from "../run/run-copies.ts";
import { mainState, type Session } from "../session/session.ts";
import { whereOf } from "../session/where-of.ts";

export interface RunFindings {
  readonly findings: readonly AnyFinding[];
  /** Runs whose temporary files are their own: they are open, or their journals cannot tell. */
  readonly open: readonly string[];
  /** When the newest run that was proved on running processes began and ended, ms. */
  readonly proved: Span | null;
}

interface Judged {
  /** Where one and the same run may be known. */
  readonly places: readonly RunPlace[];
  /** Of every place that is written to under them. */
  readonly locks: readonly { readonly place: RunPlace; readonly lock: HeldLock | AppError | null }[];
  /** Set where the answer is about a cluster and the runs are one node's own. */
  readonly own?: NodePlace;
  /** Set where the answer is about one node and the runs are a cluster's: its name. */
  readonly cluster?: string;
  /** True where a running node is dialled only when that is said: below another root. */
  readonly isBelowRoot?: boolean;
}

type Known = Keeping & { readonly runs: KeptRuns };

/**
 * The open run over these places as the newest whole journal of all says, the operator's own (its node is empty then) or a copy; open runs
 * that are not this session's and work on one of its nodes; and what could not be read of any. Never rejects with a coded error.
 */
export async function judgeRuns(session: Session, read: readonly Keeping[]): Promise<RunFindings> {
  const known = read.filter((each): each is Known => each.runs !== null);
  const own = session.cluster === null ? await ofNode(session, read) : await ofCluster(session, known);
  return judgeAll([own, ...known.flatMap((node) => ofOthers(session, node))]);
}

/** Runs over several nodes, of which a node has copies: their staged files lie there and belong to them. */
export function judgeClusterRuns(session: Session, node: Keeping): Promise<RunFindings> {
  return judgeAll(node.runs === null ? [] : ofOthers(session, { ...node, runs: node.runs }));
}

function provedAmong(found: readonly FoundRun[]): Span | null {
  const spans = found.flatMap(
    ({ view: { state, steps, startedAt: from, endedAt: until } }): readonly Span[] =>
      state === "succeeded" && until !== null && hasProof(steps) ? [{ from, until }] : [],
  );
  return latest(spans);
}

function hasProof(steps: FoundRun["view"]["steps"]): boolean {
  return [...steps].some(([id, { proof }]) => id.endsWith("/prove-live") && proof !== null);
}

function latest(spans: readonly Span[]): Span | null {
  return spans.toSorted((a, b) => b.until - a.until)[0] ?? null;
}

async function judgeAll(cases: readonly Judged[]): Promise<RunFindings> {
  // Of this machine's clock: a lock is as old as it is whatever instant was asked about.
  const now = systemClock.now();
  const judged = await Promise.all(cases.map((each) => judge(each, now)));
  return {
    findings: withoutRepeats(judged.flatMap(({ findings }) => findings)),
    open: judged.flatMap(({ open }) => open),
    proved: latest(judged.flatMap(({ proved }) => proved ?? [])),
  };
}

async function ofNode(session: Session, read: readonly Keeping[]): Promise<Judged> {
  const [{ place: node, name, runs } = { place: session.places[0], name: "", runs: null }] = read;
  const place: RunPlace = { node: name, state: stateOf(session) };
  // Who keeps his runs elsewhere takes the lock there all the same.
  const lock =
    runs === null && node ? await orError(heldLock(node.state(""), lifeHere)) : (runs?.lock ?? null);
  return { places: [place], locks: [{ place, lock }], isBelowRoot: hasTree(session) };
}

async function ofCluster(session: Session, known: readonly Known[]): Promise<Judged> {
  const main: RunPlace = { node: null, state: stateOf(session) };
  const part = partOf(session.cluster?.name ?? "");
  const copies = known
    .map(({ place, name, runs }) => ({ place, node: name, state: below(runs.state, part) }))
    // Who works on one of the nodes has his own part there: it is no copy.
    .filter(({ place, state }) => place.isFar === true || state.path !== main.state.path);
  return {
    places: [main, ...copies],
    locks: [
      { place: main, lock: await orError(heldLock(main.state, lifeHere)) },
      ...known.map(({ name, runs }) => ({ place: { node: name, state: runs.state }, lock: runs.lock })),
    ],
    isBelowRoot: hasTree(session),
  };
}

/** The node's own runs beside a cluster's, and those of other clusters. */
function ofOthers({ cluster }: Session, { place, name, runs }: Known): readonly Judged[] {
  const { state, clusters, lock } = runs;
  const isBelowRoot = place.root !== "/";
  const at = (found: RunPlace): Judged => ({ places: [found], locks: [{ place: found, lock }], isBelowRoot });
  const reach = place.node?.reach;
  return [
    ...(reach ? [{ ...at({ node: name, state }), own: { reach: reach.kind, where: whereOf(reach) } }] : []),
    ...clusters
      .filter((other) => other !== cluster?.name)
      .map((other) => ({ ...at({ node: name, state: below(state, partOf(other)) }), cluster: other })),
  ];
}

function stateOf(session: Session): RunPlace["state"] {
  return openedOrRefusing(() => mainState(session), session.stateDirectory);
}

function hasTree({ places }: Session): boolean {
  return places.some(({ root }) => root !== "/");
}

/** A holder that cannot be looked up counts as at work for so long: the copies of a journal grow at the end of each node only. */
const heardMs = 30 * 60_000;

async function judge(judged: Judged, now: number): Promise<RunFindings> {
  const { places, locks, own } = judged;
  const { found, faults } = await surveyRuns(places);
  const ofOwn = own === undefined ? {} : { own };
  const open = openAmong(found);
  const lockFaults = locks.flatMap(({ place, lock }) =>
    isAppError(lock) ? [{ place, run: null, error: lock }] : [],
  );
  const held = locks.flatMap(({ lock }) => (lock === null || isAppError(lock) ? [] : [lock]));
  const ended = new Set(found.filter(({ view }) => !isOpen(view)).map(({ run }) => run));
  const unknown = faults.flatMap(({ run }) => (run === null || ended.has(run) ? [] : [run]));
  return {
    findings: withoutRepeats([
      ...(open ? [openFinding(open, holderAmong(held), { now, whose: await whoseIs(open, judged) })] : []),
      ...[...faults, ...lockFaults].map((fault) =>
        faultFinding(fault, { isEnded: fault.run !== null && ended.has(fault.run), ofOwn }),
      ),
    ]),
    open: [...(open ? [open.run] : []), ...unknown],
    proved: provedAmong(found),
  };
}

/** A state directory that cannot be opened says so to every question. */
function withoutRepeats(findings: readonly AnyFinding[]): readonly AnyFinding[] {
  const told = new Map(findings.map((finding) => [textOf(finding), finding]));
  return [...told.values()];
}

function textOf({ node, code, name, params }: AnyFinding): string {
  return JSON.stringify([node, code, name, params]);
}

type OfOwn = Pick<FindingParams["run-unfinished"], "own">;
type Whose = Omit<FindingParams["run-unfinished"], "run">;

/** What decides which command goes on with it. */
async function whoseIs(open: FoundRun, { own, cluster, isBelowRoot }: Judged): Promise<Whose> {
  const { actor, startedAt } = open.view;
  return {
    ...(own === undefined ? {} : { own }),
    ...(cluster === undefined
      ? {}
      : { cluster: { name: cluster, user: whoIs(actor), host: actor.host, startedAt } }),
    ...(isBelowRoot === true && (await isOfLiveNode(open)) ? { needsProbe: true as const } : {}),
  };
}

/** `resume` and `rollback` tell when the plan cannot be read. */
async function isOfLiveNode({ from, run }: FoundRun): Promise<boolean> {
  const details = await orError(showRun(from.state, run));
  return !isAppError(details) && hasLiveSteps(details.plan);
}

function openFinding(
  open: FoundRun,
  held: HeldLock | null,
  { now, whose }: { readonly now: number; readonly whose: Whose },
): AnyFinding {
  const { run, view } = open;
  const subject = subjectOf(open.from, run);
  if (held === null) {
    const params = {
      run,
      ...whose,
      ...(hasTouchedNothing(view) ? { isUntouched: true as const } : {}),
      ...(view.hasStuckWorkers && { hasStuckWorkers: true as const }),
    };
    return { ...subject, code: "run-unfinished", severity: "critical", params };
  }
  const { holder, sinceAt, what } = held.record;
  const heardAt = Math.max(open.heardAt, sinceAt);
  const isHeard = now - heardAt < heardMs;
  const life: HolderLife = held.life === "alive" ? "alive" : isHeard ? "heard" : "silent";
  const { host, pid } = holder;
  return {
    ...subject,
    code: "run-locked",
    severity: life === "silent" ? "critical" : "warning",
    params: { run, ...whose, what, holder: whoIs(holder), host, pid, sinceAt, heardAt, life },
  };
}

/** Who is dead for one of the places, which his machine may be, is dead for all of them. */
function holderAmong(held: readonly HeldLock[]): HeldLock | null {
  const idOf = ({ holder }: HeldLock["record"]): string =>
    [holder.host, holder.bootId, holder.pid, holder.processStart].join(" ");
  const dead = new Set(held.filter(({ life }) => life === "dead").map(({ record }) => idOf(record)));
  const others = held.filter(({ record }) => !dead.has(idOf(record)));
  const newest = others.toSorted((a, b) => b.record.token - a.record.token);
  return newest.find(({ life }) => life === "alive") ?? newest[0] ?? null;
}

function whoIs({ user, sudoUser }: Actor): string {
  return sudoUser === null ? user : `${user} (${sudoUser})`;
}

function faultFinding(
  { place, run, error }: RunFault,
  { isEnded, ofOwn }: { readonly isEnded: boolean; readonly ofOwn: OfOwn },
): AnyFinding {
  const coded = codedError(error);
  if (run === null)
    return {
      ...subjectOf(place, "runs"),
      code: "runs-unreadable",
      severity: "warning",
      params: { error: coded },
    };
  return {
    ...subjectOf(place, run),
    code: "journal-unreadable",
    severity: isEnded ? "warning" : "critical",
    params: { run, ...ofOwn, error: coded, isEnded },
  };
}

function subjectOf(
  { node, state }: RunPlace,
  name: string,
): Pick<AnyFinding, "node" | "slot" | "name" | "address"> {
  const named = node ?? "";
  return { node: named, slot: null, name, address: fileAddress(named, state.path) };
}
