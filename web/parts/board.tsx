// The list of all clusters, grouped by status, on a shared timeline.
import type { JSX } from "preact";
import { useMemo, useRef } from "preact/hooks";
import type { ClusterRow, SearchHit } from "../../src/daemon/views/documents.ts";
import { usePage } from "../page.ts";
import { type DisplayStatus, statusOrder, toDisplayStatus, isUrgent } from "../status.ts";
import type { Scale } from "../timeline.ts";
import { Axis } from "./axis.tsx";
import { Row } from "./row.tsx";
import { useStableOrder } from "./use-stable-order.ts";

const minuteMs = 60_000;
/** The number of rows above which only the visible ones are painted. */
const longFrom = 60;

interface Section {
  readonly group: DisplayStatus | null;
  readonly ids: readonly string[];
}

interface BoardProps {
  readonly rows: readonly ClusterRow[];
  readonly now: number;
  /** The search results, by cluster. */
  readonly hits?: ReadonlyMap<string, readonly SearchHit[]>;
}

export function Board({ rows, now, hits }: BoardProps): JSX.Element {
  const { words, address } = usePage();
  // Round to the minute. Every response has a different time, which would otherwise render all rows again.
  const scale: Scale = { now: Math.floor(now / minuteMs) * minuteMs, range: address.range };
  const isPlain = hits !== undefined || address.order === "name";
  const wanted = useMemo(
    () => sectionsOf(rows, { isPlain, isByName: address.order === "name" }),
    [rows, isPlain, address.order],
  );
  const wish = `${address.order} ${address.ends ?? ""} ${address.find} ${address.labels.join()}`;
  const { shown, hold } = useStableOrder(wanted, wish);
  // A removed cluster keeps its row until the list may be reordered.
  const known = useRef(new Map<string, ClusterRow>()).current;
  for (const row of rows) known.set(row.id, row);
  return (
    <div class={rows.length > longFrom ? "board long" : "board"} {...hold}>
      <Axis rows={rows} scale={scale} />
      {shown.map(({ group, ids }) => {
        const list = (
          <ul class="rows">
            {ids.map((id) => {
              const row = known.get(id);
              return row === undefined ? null : <Row key={id} row={row} scale={scale} hits={hits?.get(id)} />;
            })}
          </ul>
        );
        if (group === null) return list;
        return (
          <section key={group} aria-labelledby={`group-${group}`}>
            <div class="group">
              <h2 id={`group-${group}`} class={isUrgent(group) ? "down" : ""}>
                {words.statuses[group]} <span>{ids.length}</span>
              </h2>
            </div>
            {list}
          </section>
        );
      })}
    </div>
  );
}

/** Groups the rows by status, or returns one section if `isPlain`. The daemon has already sorted them by urgency. */
function sectionsOf(
  rows: readonly ClusterRow[],
  { isPlain, isByName }: { readonly isPlain: boolean; readonly isByName: boolean },
): readonly Section[] {
  if (isPlain) {
    const own = isByName ? [...rows].sort((a, b) => (a.id < b.id ? -1 : 1)) : rows;
    return [{ group: null, ids: own.map(({ id }) => id) }];
  }
  return statusOrder.flatMap((group) => {
    const ids = rows.filter((row) => toDisplayStatus(row) === group).map(({ id }) => id);
    return ids.length === 0 ? [] : [{ group, ids }];
  });
}
