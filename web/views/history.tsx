// The history view: runs, approvals and rejections of plans, and external changes.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { HistoryEntry, HistoryPage } from "../../src/daemon/views/documents.ts";
import type { Address } from "../address.ts";
import { linkTo, useDocument, usePage } from "../page.ts";
import { DocumentPlaceholder } from "../parts/document-placeholder.tsx";
import { Icon, shapes, getRunShape, type Shape, type Tone } from "../parts/icon.tsx";
import { ProblemMessage } from "../parts/problem-message.tsx";
import { Title } from "../parts/title.tsx";
import { useAction } from "../parts/use-action.ts";
import { prefix } from "../prefix.ts";
import { toDisplayStatus } from "../status.ts";

export function History({ cluster, user }: Pick<Address, "cluster" | "user">): JSX.Element {
  const page = usePage();
  const { words, api, dates, lang } = page;
  const only = new URLSearchParams({
    ...(cluster !== null && { cluster }),
    ...(user !== null && { user }),
  }).toString();
  const { value: first, problem } = useDocument<HistoryPage>(only === "" ? "history" : `history?${only}`);
  const [older, setOlder] = useState<readonly HistoryPage[]>([]);
  const action = useAction();
  if (first === null) return <DocumentPlaceholder title={words.whatHappened} problem={problem} />;
  const before = (older.at(-1) ?? first).before;
  const more = (): void =>
    action.run(async () => {
      const found = await api.get(`history?${only === "" ? "" : `${only}&`}before=${before}&lang=${lang}`);
      setOlder([...older, found as HistoryPage]);
    });
  // New entries shift the pages, which may then overlap, so remove duplicates.
  const entries = new Map([first, ...older].flatMap((one) => one.entries).map((entry) => [entry.id, entry]));
  const days = new Map<string, HistoryEntry[]>();
  for (const entry of [...entries.values()].sort((a, b) => b.id - a.id)) {
    const day = dates.iso(entry.at);
    days.set(day, [...(days.get(day) ?? []), entry]);
  }
  return (
    <>
      <div class="head">
        <div>
          <Title text={words.whatHappened} />
          <p class="quiet-text">
            {words.historyLead}
            {cluster === null ? null : (
              <>
                {words.space}
                {words.of(cluster)} <a href={linkTo(page, { view: "history" })}>{words.showAll}</a>
              </>
            )}
          </p>
        </div>
        <Filter query={only} />
      </div>
      <ProblemMessage problem={problem} />
      {entries.size === 0 ? <p>{words.noHistory}</p> : null}
      {[...days].map(([day, own]) => (
        <section key={day} class="part">
          <h2>{dates.day(own[0]?.at ?? 0)}</h2>
          <table class="events">
            <tbody>
              {own.map((entry) => (
                <Line key={entry.id} entry={entry} />
              ))}
            </tbody>
          </table>
        </section>
      ))}
      {before === null ? null : (
        <p class="part">
          <button type="button" class="button" aria-disabled={action.isBusy} onClick={more}>
            {words.older}
          </button>
        </p>
      )}
      <ProblemMessage problem={action.problem} />
    </>
  );
}

function Filter({ query }: { readonly query: string }): JSX.Element {
  const { words, address, lang, go } = usePage();
  const [user, setUser] = useState(address.user ?? "");
  const submit = (event: Event): void => {
    event.preventDefault();
    go({ ...address, user: user.trim() || null });
  };
  return (
    <form class="history-filter" onSubmit={submit}>
      <label class="field">
        {words.user}
        <input
          value={user}
          autocomplete="off"
          onInput={({ currentTarget }) => setUser(currentTarget.value)}
        />
      </label>
      <button class="button">{words.applyFilter}</button>
      <a class="button" download href={`${prefix}/api/history/export?lang=${lang}&${query}`}>
        {words.exportHistory}
      </a>
    </form>
  );
}

function getShape({ status, runState, isIncomplete, ...entry }: HistoryEntry): readonly [Shape, Tone] {
  if (runState !== undefined) return getRunShape(runState, isIncomplete);
  // The only other entry with an outcome is a refused request.
  return shapes[status === null ? "due" : toDisplayStatus({ ...entry, status })];
}

function Line({ entry }: { readonly entry: HistoryEntry }): JSX.Element {
  const page = usePage();
  const { dates, words } = page;
  const { at, cluster, text, more, outcome, run } = entry;
  const [shape, tone] = getShape(entry);
  return (
    <tr>
      <td class="quiet-text">{dates.time(at)}</td>
      <td>
        {cluster === "" ? null : (
          <a data-step href={linkTo(page, run === null ? { id: cluster } : { view: "runs", id: run })}>
            <b>{cluster}</b>
          </a>
        )}
      </td>
      <td>
        <p>{text}</p>
        {more.length === 0 ? null : (
          <details class="which-ones">
            <summary>{words.moreFindings(more.length)}</summary>
            {more.map((one) => (
              <p key={one}>{one}</p>
            ))}
          </details>
        )}
      </td>
      <td class="together">
        {outcome === "" ? null : (
          <>
            <Icon shape={shape} tone={tone} /> {outcome}
          </>
        )}
      </td>
    </tr>
  );
}
