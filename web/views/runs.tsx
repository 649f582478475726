// The list of runs, with running ones first.
import type { JSX } from "preact";
import type { RunRow } from "../../src/daemon/views/documents.ts";
import { linkTo, useDocument, usePage } from "../page.ts";
import { DocumentPlaceholder } from "../parts/document-placeholder.tsx";
import { Icon, getRunShape } from "../parts/icon.tsx";
import { ApprovalCount } from "../parts/pending-changes.tsx";
import { Title } from "../parts/title.tsx";

export function Runs(): JSX.Element {
  const { words } = usePage();
  const { value: runs, problem } = useDocument<readonly RunRow[]>("runs");
  if (runs === null) return <DocumentPlaceholder title={words.runs} problem={problem} />;
  const isOpen = ({ state }: RunRow): boolean => state === "running";
  const shown = [...runs].sort((a, b) => Number(isOpen(b)) - Number(isOpen(a)) || b.startedAt - a.startedAt);
  return (
    <>
      <div class="head">
        <div>
          <Title text={words.runsHead(runs.filter(isOpen).length)} />
          <p class="quiet-text">{runs.length === 0 ? words.noRuns : words.runsLead}</p>
        </div>
      </div>
      {shown.length === 0 ? null : (
        <table class="list">
          <thead>
            <tr>
              <th>{words.cluster}</th>
              <th>{words.run}</th>
              <th>{words.start}</th>
              <th>{words.state}</th>
            </tr>
          </thead>
          <tbody>
            {shown.map((run) => (
              <Line key={run.id} run={run} />
            ))}
          </tbody>
        </table>
      )}
    </>
  );
}

function Line({ run }: { readonly run: RunRow }): JSX.Element {
  const page = usePage();
  const { words, dates } = page;
  const { id, cluster, state, title, by, approvers = [by], pending, startedAt, endedAt } = run;
  const [shape, tone] = getRunShape(state, run.isIncomplete);
  return (
    <tr>
      <td class="together">
        <a data-step href={linkTo(page, { view: "runs", id })}>
          <b>{cluster}</b>
        </a>
      </td>
      <td>
        {title}
        {pending === undefined ? null : (
          <p>
            {pending.title}
            {words.colon}
            <ApprovalCount approvals={pending.approvals} />
          </p>
        )}
      </td>
      <td class="quiet-text">
        {words.startedBy(dates.moment(startedAt), approvers)}
        {endedAt === null ? "" : `${words.clause}${words.took(words.length((endedAt - startedAt) / 1000))}`}
      </td>
      <td class="together">
        <Icon shape={shape} tone={tone} />{" "}
        {run.isIncomplete ? words.incomplete : run.isPaused ? words.pausedRun : words.runStates[state]}
      </td>
    </tr>
  );
}
