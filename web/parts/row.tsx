// One row of the cluster list: name, status, timeline and action.
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { ClusterRow, SearchHit } from "../../src/daemon/views/documents.ts";
import { linkTo, type Page, usePage } from "../page.ts";
import { toDisplayStatus, isUrgent } from "../status.ts";
import type { Scale } from "../timeline.ts";
import { Icon, shapes } from "./icon.tsx";
import { Labels } from "./labels.tsx";
import { PendingChanges } from "./pending-changes.tsx";
import { RowAction } from "./row-action.tsx";
import { ScanAge } from "./scan-age.tsx";
import { Track } from "./track.tsx";

interface RowProps {
  readonly row: ClusterRow;
  readonly scale: Scale;
  /** The search results in this cluster. */
  readonly hits?: readonly SearchHit[] | undefined;
}

/** Renders a cluster's row. The result is memoized, because there may be a thousand rows. */
export function Row({ row, scale, hits }: RowProps): JSX.Element {
  const page = usePage();
  const { words, dates, width, address, session } = page;
  const drawn = [row, hits, scale.now, scale.range, words, dates, width, address, session];
  return useMemo(() => draw(page, { row, scale, hits }), drawn);
}

function draw(page: Page, { row, scale, hits }: RowProps): JSX.Element {
  const { words } = page;
  const status = toDisplayStatus(row);
  const [shape, tone] = shapes[status];
  const isDown = isUrgent(status) && hits === undefined;
  const isQuiet = hits === undefined && (row.status === "healthy" || status === "unknown");
  return (
    <li class={isDown ? "row is-down" : "row"}>
      <Icon shape={shape} tone={tone} />
      <div class="which">
        <span class="unseen">{words.statuses[status]}: </span>
        <a id={`c-${row.id}`} data-step href={linkTo(page, { id: row.id })}>
          {row.id}
        </a>
        <small>{row.kind}</small>
        <Labels labels={row.labels} />
      </div>
      <div class={isQuiet ? "what quiet-text" : "what"}>
        {hits === undefined ? <Why row={row} isDown={isDown} /> : <Hits row={row} hits={hits} />}
      </div>
      <div class="when">
        <Track row={row} scale={scale} />
      </div>
      <div class="do">{hits === undefined ? <RowAction row={row} /> : null}</div>
    </li>
  );
}

function Why({ row, isDown }: { readonly row: ClusterRow; readonly isDown: boolean }): JSX.Element {
  const { words } = usePage();
  return (
    <>
      {isDown ? <b>{row.effect}</b> : row.effect}
      {row.note === "" ? null : (
        <span class={isDown ? "" : "quiet-text"}>
          {words.space}
          {row.note}
        </span>
      )}
      {words.space}
      <small class="scan-age">
        <ScanAge row={row} />
      </small>
      <PendingChanges row={row} />
    </>
  );
}

const maxHits = 3;

function Hits({ row, hits }: { readonly row: ClusterRow; readonly hits: readonly SearchHit[] }): JSX.Element {
  const page = usePage();
  const { words, address } = page;
  if (hits.length === 0) return <Why row={row} isDown={false} />;
  return (
    <ul>
      {hits.slice(0, maxHits).map((hit) => (
        <li key={`${hit.node} ${hit.name} ${hit.matched}`} class="hit">
          <a href={linkTo(page, { id: row.id, open: hit.name })}>
            {hit.matched === hit.name ? <Marked text={hit.name} words={address.find} /> : hit.name}
          </a>
          <small>
            {hit.node}
            {hit.matched === hit.name ? null : (
              <>
                {" "}
                <Marked text={hit.matched} words={address.find} />
              </>
            )}
          </small>
        </li>
      ))}
      {hits.length > maxHits ? <li class="quiet-text">{words.more(hits.length - maxHits)}</li> : null}
    </ul>
  );
}

/** Highlights the search term in a text, and truncates a long text around the match. */
function Marked({ text, words }: { readonly text: string; readonly words: string }): JSX.Element {
  const at = text.toLowerCase().indexOf(words.toLowerCase());
  if (at < 0) return <>{text.length > 40 ? `${text.slice(0, 24)}…` : text}</>;
  const end = at + words.length;
  return (
    <>
      {at > 24 ? `…${text.slice(at - 16, at)}` : text.slice(0, at)}
      <mark>{text.slice(at, end)}</mark>
      {text.length > end + 32 ? `${text.slice(end, end + 24)}…` : text.slice(end)}
    </>
  );
}
