// The overview of all clusters: which are down, which expire first, and which await approval.
import type { JSX } from "preact";
import type { ClusterRow, SearchHit, Overview as Document } from "../../src/daemon/views/documents.ts";
import { parseDateRange, formatHref, type Order, type Range } from "../address.ts";
import { useDocument, usePage } from "../page.ts";
import { Board } from "../parts/board.tsx";
import { Choice } from "../parts/choice.tsx";
import { Command } from "../parts/command.tsx";
import { formatLabels } from "../parts/labels.tsx";
import { Legend } from "../parts/legend.tsx";
import { ProblemMessage } from "../parts/problem-message.tsx";
import { Title } from "../parts/title.tsx";
import { countBetween } from "../timeline.ts";

export function Overview(): JSX.Element {
  const { words, address } = usePage();
  const { value: overview, problem } = useDocument<Document>("overview");
  if (overview === null)
    return (
      <div class="void" aria-busy={problem === null}>
        <Title text={words.reading} />
        <ProblemMessage problem={problem} />
      </div>
    );
  if (overview.clusters.length === 0) return <Empty overview={overview} />;
  const clusters = overview.clusters.filter(({ labels }) =>
    address.labels.every((label) => formatLabels(labels).includes(label)),
  );
  if (address.find !== "") return <Found overview={{ ...overview, clusters }} />;
  if (address.ends !== null) return <Ending overview={{ ...overview, clusters }} ends={address.ends} />;
  if (address.labels.length > 0)
    return (
      <Frame rows={clusters} now={overview.at}>
        <Title text={words.withLabels(clusters.length, address.labels)} />
        <p>
          <ShowAll />
        </p>
      </Frame>
    );
  return (
    <Frame rows={overview.clusters} now={overview.at}>
      <Title text={overview.headline} />
      <p class="quiet-text">{overview.lead}</p>
    </Frame>
  );
}

interface FrameProps {
  readonly rows: readonly ClusterRow[];
  readonly now: number;
  readonly hits?: ReadonlyMap<string, readonly SearchHit[]>;
  readonly children: JSX.Element | readonly JSX.Element[];
}

function Frame({ rows, now, hits, children }: FrameProps): JSX.Element {
  const { width } = usePage();
  // On a phone, the range selector goes below the list, so that the clusters that are down come first.
  const isPhone = width === "phone";
  return (
    <>
      <div class="head">
        <div>{children}</div>
        {isPhone ? null : <Tools />}
      </div>
      {rows.length === 0 ? null : <Board rows={rows} now={now} {...(hits === undefined ? {} : { hits })} />}
      {isPhone ? <Tools /> : null}
      <Legend />
    </>
  );
}

function Tools(): JSX.Element {
  const { words, address, go } = usePage();
  const ranges: readonly Range[] = [90, 365, 3650];
  const orders: readonly Order[] = ["urgency", "name"];
  return (
    <div class="tools">
      <Choice
        name={words.timeShown}
        value={address.range}
        options={ranges.map((range) => [range, words.ranges[range]])}
        onChoose={(range) => go({ ...address, range }, "replace")}
      />
      <Choice
        name={words.order}
        value={address.order}
        options={orders.map((order) => [order, words.orders[order]])}
        onChoose={(order) => go({ ...address, order }, "replace")}
      />
    </div>
  );
}

function ShowAll(): JSX.Element {
  const { words, address } = usePage();
  return (
    <a class="quiet" href={formatHref({ ...address, find: "", ends: null, labels: [] })}>
      {words.showAll}
    </a>
  );
}

function Ending({ overview, ends }: { readonly overview: Document; readonly ends: string }): JSX.Element {
  const { words, dates } = usePage();
  const [from = 0, to = 0] = (parseDateRange(ends) ?? []).map((day) => {
    const [year = 0, month = 1, date = 1] = day.split("-").map(Number);
    return dates.startOf(year, month - 1, date);
  });
  // Exclude certificates that expired earlier today, which are counted in the column for expired ones.
  const first = Math.max(from, dates.iso(from) === dates.iso(overview.at) ? overview.at : from);
  const rows = overview.clusters.filter((row) => countBetween([row], first, to) > 0);
  const count = countBetween(rows, first, to);
  return (
    <Frame rows={rows} now={overview.at}>
      <Title text={words.endBetween(dates.day(from), dates.day(to - 1), count, rows.length)} />
      <p>
        <ShowAll />
      </p>
    </Frame>
  );
}

const maxHits = 50;

function Found({ overview }: { readonly overview: Document }): JSX.Element {
  const { words, address } = usePage();
  const { value, problem } = useDocument<readonly SearchHit[]>(
    `search?q=${encodeURIComponent(address.find)}`,
  );
  const text = address.find.toLowerCase();
  const hits = new Map<string, SearchHit[]>();
  for (const hit of value ?? []) hits.set(hit.cluster, [...(hits.get(hit.cluster) ?? []), hit]);
  const isNamed = ({ id, kind }: ClusterRow): boolean =>
    [id, kind].some((word) => word.toLowerCase().includes(text));
  const rows = overview.clusters.filter((row) => hits.has(row.id) || isNamed(row));
  for (const { id } of rows) if (!hits.has(id)) hits.set(id, []);
  const count = value?.length ?? 0;
  const isWaiting = value === null && problem === null;
  const title =
    rows.length > 0
      ? words.found(count, rows.length, count >= maxHits)
      : isWaiting
        ? words.searching
        : words.nothingFound;
  return (
    <Frame rows={rows} now={overview.at} hits={hits}>
      <Title text={title} />
      <p class="quiet-text">
        {words.foundWith} <b>{address.find}</b> <ShowAll />
      </p>
      <ProblemMessage problem={problem} />
    </Frame>
  );
}

function Empty({ overview }: { readonly overview: Document }): JSX.Element {
  const { words } = usePage();
  // The clusters may only be missing because of the problem, which a banner explains.
  if (overview.problems.length > 0)
    return (
      <div class="void">
        <Title text={overview.headline} />
      </div>
    );
  return (
    <div class="void">
      <Title text={words.noClusters} />
      <p>
        {words.watches} <code>{overview.folder}</code>
      </p>
      <p>{words.writesOne}</p>
      <Command text={overview.firstCommand} />
      <p class="quiet-text">{words.appears}</p>
    </div>
  );
}
