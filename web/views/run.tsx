// The live view of a run: progress by node and step, the etcd quorum, and the verification results.
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { CellState, RunView } from "../../src/daemon/views/documents.ts";
import { linkTo, useDocument, usePage, addressWith } from "../page.ts";
import { Dependants } from "../parts/dependants.tsx";
import { DocumentPlaceholder } from "../parts/document-placeholder.tsx";
import { Icon, type Shape, type Tone } from "../parts/icon.tsx";
import { ApprovalCount } from "../parts/pending-changes.tsx";
import { ProblemMessage } from "../parts/problem-message.tsx";
import { RecommendedActions } from "../parts/recommended-actions.tsx";
import { Title } from "../parts/title.tsx";
import { useNow } from "../parts/use-now.ts";
import { RunActions } from "./run-actions.tsx";

export function Run({ id }: { readonly id: string }): JSX.Element {
  const page = usePage();
  const { words, dates } = page;
  const { value: run, problem, isGone } = useDocument<RunView>(`runs/${encodeURIComponent(id)}`);
  const now = useNow(1000);
  useAnnouncements(run);
  const currentId = run?.id ?? id;
  // The URL may hold the id of the journal. Updates are announced under that of the run.
  useEffect(() => {
    if (currentId !== id) page.go(addressWith(page, { view: "runs", id: currentId }), "replace");
  }, [page, id, currentId]);
  if (isGone === true) return <MissingRun />;
  if (run === null) return <DocumentPlaceholder title={words.run} problem={problem} />;
  const {
    cluster,
    startedAt,
    endedAt,
    by,
    approvers = [by],
    stoppedBy,
    pending,
    title,
    quorum,
    actions,
    nodes,
  } = run;
  const at = nodes.findIndex(({ cells: own }) => own.some(({ state }) => state === "now"));
  const place = nodes.length < 2 || at < 0 ? "" : words.nodeOf(nodes[at]?.node ?? "", at + 1, nodes.length);
  const length = words.length(((endedAt ?? now) - startedAt) / 1000);
  return (
    <>
      <p class="crumb">
        <a href={linkTo(page, { view: "runs" })}>{words.runs}</a> /{" "}
        <a href={linkTo(page, { id: cluster })}>{cluster}</a>
        {run.journalId === null ? "" : ` / ${run.journalId}`}
      </p>
      <ProblemMessage problem={problem} />
      <div class="head">
        <div>
          <Title
            text={
              run.isIncomplete
                ? words.incompleteAnswer(cluster)
                : run.isPaused
                  ? words.pausedAnswer(cluster)
                  : words.runAnswer[run.state](cluster, place, run.after !== null)
            }
          />
          <p class="facts">
            <span>{title}</span>
            <span>{words.startedBy(dates.moment(startedAt), approvers)}</span>
            {stoppedBy === undefined ? null : <span>{words.stoppedBy(stoppedBy)}</span>}
            <span>{endedAt === null ? words.since(length) : words.took(length)}</span>
            {run.after === null ? null : (
              <a href={linkTo(page, { view: "runs", id: run.after })}>{words.after}</a>
            )}
          </p>
          {pending === undefined ? null : (
            <p class="pending">
              {pending.title}
              {words.colon}
              <ApprovalCount approvals={pending.approvals} />
            </p>
          )}
        </div>
        <RunActions run={run} />
      </div>
      {actions.length === 0 ? null : (
        <section class="answer" aria-label={words.next}>
          <RecommendedActions actions={actions} />
        </section>
      )}
      {run.isPaused && run.after === null ? (
        <p>
          {words.afterPause} <a href={linkTo(page, { id: cluster })}>{words.toCluster}</a>
        </p>
      ) : null}
      <Dependants dependants={run.dependants} />
      {quorum === null ? null : <Quorum quorum={quorum} />}
      <Grid run={run} />
      <div class="two">
        <Proofs proofs={run.proofs} />
        <Log run={run} />
      </div>
    </>
  );
}

/** A queued run is removed if it is cancelled before it starts. */
function MissingRun(): JSX.Element {
  const page = usePage();
  const { words } = page;
  return (
    <div class="void">
      <Title text={words.runNotFound} />
      <p>{words.runNotFoundHint}</p>
      <p>
        <a class="button" href={linkTo(page, { view: "plans" })}>
          {words.plans}
        </a>
      </p>
    </div>
  );
}

/** Announces finished steps to screen readers. Individual log lines are not announced. */
function useAnnouncements(run: RunView | null): void {
  const { say, words } = usePage();
  const before = useRef<ReadonlySet<string> | null>(null);
  useEffect(() => {
    if (run === null) return;
    const ended = new Map<string, string>();
    for (const { node, cells } of run.nodes)
      cells.forEach(({ state }, index) => {
        const phase = run.phases[index] ?? "";
        if (state === "done") ended.set(`${node} ${index} done`, words.stepDone(node, phase));
        if (state === "failed") ended.set(`${node} ${index} failed`, words.stepFailed(node, phase));
      });
    const news = [...ended].filter(([key]) => before.current !== null && !before.current.has(key));
    const last = news.at(-1);
    if (last !== undefined) say(last[1]);
    before.current = new Set(ended.keys());
  }, [run, say, words]);
}

function Quorum({ quorum }: { readonly quorum: NonNullable<RunView["quorum"]> }): JSX.Element {
  const { words } = usePage();
  const { members, healthy, needed } = quorum;
  const step = 38;
  return (
    <div class="quorum">
      <svg aria-hidden="true" width={members * step} height="34">
        {Array.from({ length: members }, (_, index) => (
          <rect
            key={index}
            class={index < healthy ? "mark" : "mark old"}
            x={index * step + 1}
            y="1"
            width={step - 6}
            height="9"
          />
        ))}
        <path class="brace" d={`M1 15v3h${needed * step - 6}v-3`} />
        <text x={(needed * step - 6) / 2} y="32" text-anchor="middle">
          {words.needed(needed)}
        </text>
      </svg>
      <p>
        <b>{words.quorum(healthy, members)}</b>
        {words.space}
        {healthy < needed ? words.noQuorum(needed) : words.mayStop(needed, healthy - needed)}
      </p>
    </div>
  );
}

const cells: Record<CellState, readonly [Shape, Tone]> = {
  "to-come": ["todo", "quiet"],
  now: ["live", "live"],
  done: ["ok", "quiet"],
  failed: ["down", "down"],
};

function Grid({ run: { phases, nodes } }: { readonly run: RunView }): JSX.Element | null {
  const { words } = usePage();
  if (nodes.length === 0) return null;
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={words.node}>
      <table class="run-grid">
        <thead>
          <tr>
            <th>{words.node}</th>
            {phases.map((phase) => (
              <th key={phase}>{phase}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {nodes.map(({ node, cells: own }) => {
            // Find the current phase, the only one that is shown on a phone.
            const started = own.findIndex(({ state }) => state === "now" || state === "failed");
            const done = own.filter(({ state }) => state === "done").length;
            const current =
              started >= 0 ? started : Math.min(done === own.length ? done - 1 : done, own.length - 1);
            return (
              <tr key={node}>
                <th scope="row">{node}</th>
                {own.map(({ state, text, seconds }, index) => (
                  <td
                    key={phases[index]}
                    class={index === current ? "current" : ""}
                    data-label={phases[index]}
                  >
                    <Icon shape={cells[state][0]} tone={cells[state][1]} />
                    <span class={`cell-text ${cells[state][1] === "quiet" ? "quiet-text" : cells[state][1]}`}>
                      {state === "done" && seconds !== null
                        ? words.length(seconds)
                        : state === "now" && text === ""
                          ? words.cells.now
                          : text}
                    </span>
                    <span class="unseen">{words.cells[state]}</span>
                  </td>
                ))}
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

const outcomes: Record<RunView["proofs"][number]["outcome"], readonly [Shape, Tone]> = {
  proved: ["ok", ""],
  failed: ["down", "down"],
  "to-come": ["todo", "quiet"],
};

function Proofs({ proofs }: { readonly proofs: RunView["proofs"] }): JSX.Element | null {
  const { words } = usePage();
  if (proofs.length === 0) return null;
  return (
    <section class="part">
      <h2>{words.proof}</h2>
      <table class="proofs">
        <thead>
          <tr>
            <th>{words.listener}</th>
            <th>{words.was}</th>
            <th>{words.is}</th>
            <th>
              <span class="unseen">{words.state}</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {proofs.map(({ node, subject, was, wasEnds, is, isEnds, outcome }) => (
            <tr key={`${node} ${subject}`}>
              <td>
                {node} {subject}
              </td>
              <td class="quiet-text">
                <Presented serial={was} ends={wasEnds} />
              </td>
              {/* A planned certificate is not served yet, so show no serial. */}
              <td class={outcome === "to-come" ? "quiet-text" : ""}>
                {outcome === "to-come" ? words.outcomes[outcome] : <Presented serial={is} ends={isEnds} />}
              </td>
              <td>
                <Icon shape={outcomes[outcome][0]} tone={outcomes[outcome][1]} />
                <span class="unseen">{words.outcomes[outcome]}</span>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** Renders a served certificate: a serial prefix to identify it, and the expiry date to show whether it is the new one. */
function Presented({ serial, ends }: { readonly serial: string; readonly ends: number | null }): JSX.Element {
  const { words, dates } = usePage();
  return (
    <>
      {ends === null ? null : (ends < Date.now() ? words.endedOn : words.endsOn)(dates.day(ends))}{" "}
      <code>{serial.slice(0, 8)}</code>
    </>
  );
}

/** Renders the run's log, which scrolls to new lines unless the user has scrolled up. */
function Log({ run: { log } }: { readonly run: RunView }): JSX.Element | null {
  const { words, dates } = usePage();
  const box = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (box.current !== null && isAtEnd.current) box.current.scrollTop = box.current.scrollHeight;
  }, [log]);
  if (log.length === 0) return null;
  const onScroll = (): void => {
    const { scrollTop, scrollHeight, clientHeight } = box.current ?? {
      scrollTop: 0,
      scrollHeight: 0,
      clientHeight: 0,
    };
    isAtEnd.current = scrollHeight - scrollTop - clientHeight < 24;
  };
  return (
    <section class="part">
      <h2>{words.log}</h2>
      <div class="log" ref={box} onScroll={onScroll} tabIndex={0} role="region" aria-label={words.log}>
        {log.map(({ at, label, text }, index) => (
          <div key={index}>
            <span>{dates.second(at)}</span> {label === "" ? text : `[${label}] ${text}`}
          </div>
        ))}
      </div>
    </section>
  );
}
