// The layout of the timeline. Positions are percentages of its width, so that resizing needs no rendering.
import type { ClusterRow, ExpiryMark } from "../src/daemon/views/documents.ts";
import type { Range } from "./address.ts";
import { type DateFormats, dayMs } from "./dates.ts";
import { hasOutdatedScan, toDisplayStatus } from "./status.ts";

/** The position of today. Expired certificates are drawn to its left. */
export const todayAt = 8;
const lastAt = 98;

export interface Scale {
  readonly now: number;
  readonly range: Range;
}

export function timelinePosition(at: number, { now, range }: Scale): number {
  const days = (at - now) / dayMs;
  const place = todayAt + (days / range) * (lastAt - todayAt);
  if (days < 0) return Math.max(1, Math.min(place, todayAt - 1.6));
  return Math.round(place * 100) / 100;
}

/** Returns the times of the grid lines: the start of each month, half month (90-day range) or year (10-year range). */
export function computeTicks({ now, range }: Scale, dates: DateFormats): readonly number[] {
  const [year, month] = dates.parts(now);
  const all =
    range === 3650
      ? Array.from({ length: 11 }, (_, index) => dates.startOf(year + index, 0, 1))
      : Array.from({ length: 13 }, (_, index) => [
          dates.startOf(year, month + index, 1),
          ...(range === 90 ? [dates.startOf(year, month + index, 15)] : []),
        ]).flat();
  return all.filter((at) => at > now && at < now + range * dayMs);
}

export interface Column {
  readonly from: number;
  readonly to: number;
  /** The position of the column's left edge. */
  readonly x: number;
  readonly label: string;
  /** The start of a combined label ("Dec" in "Dec–Jan"), if it fits only on a wide screen. */
  readonly prefix: string;
  readonly count: number;
}

/** The column width that "Dec–Jan" needs on screens wider than 1400 px. */
const twoNames = 9.5;

/** Returns the header columns, one for each tick. Narrow columns are merged, and a slim layout shows a year as quarters. */
export function computeColumns(
  rows: readonly ClusterRow[],
  { scale, dates, isSlim }: { readonly scale: Scale; readonly dates: DateFormats; readonly isSlim: boolean },
): readonly Column[] {
  const { now, range } = scale;
  const name = range === 3650 ? dates.year : range === 90 ? dates.day : dates.month;
  // Include the whole last day, so that the count matches the result of the date filter.
  const [year, month, day] = dates.parts(now + range * dayMs);
  const end = dates.startOf(year, month, day + 1);
  const ticks = computeTicks(scale, dates);
  const begins: { at: number; last: number }[] = [{ at: now, last: now }];
  for (const at of ticks) {
    const before = begins.at(-1);
    if (before === undefined) continue;
    const isInQuarter = isSlim && range === 365 && dates.parts(at)[1] % 3 !== 0;
    const isNarrow =
      timelinePosition(at, scale) - timelinePosition(before.at, scale) < 6 ||
      timelinePosition(at, scale) > 94;
    if (isNarrow || isInQuarter) before.last = at;
    else begins.push({ at, last: at });
  }
  return begins.map(({ at, last }, index) => {
    const to = begins[index + 1]?.at ?? end;
    const isJoined = name(at) !== name(last);
    const x = timelinePosition(at, scale);
    const first = isJoined ? name(at).replace(/月$/, "") : "";
    const isTight = index === 0 && !isSlim;
    const label = isJoined ? `${isTight ? "" : first}–${name(last)}` : name(at);
    const prefix = isTight && timelinePosition(to, scale) - x > twoNames ? first : "";
    return { from: at, to, x, label, prefix, count: countBetween(rows, at, to) };
  });
}

export function countBetween(rows: readonly ClusterRow[], from: number, to: number): number {
  let count = 0;
  for (const { marks } of rows)
    for (const mark of marks) if (mark.at >= from && mark.at < to) count += mark.count;
  return count;
}

export type MarkerColor = "down" | "due" | "live" | "old" | "self" | "";

export interface Point {
  readonly x: number;
  readonly mark: ExpiryMark;
  readonly ink: MarkerColor;
  /** The position of the automatic renewal, or null if none is drawn, as when the renewal needs approval. */
  readonly bar: number | null;
}

/** A group of points that are too close for separate date labels, and share one. */
export interface PointGroup {
  readonly points: readonly Point[];
  readonly from: number;
  readonly to: number;
}

/** The approximate width of a date label. */
const labelRoom = 13;
/** Points closer than this are merged into one marker. */
const shapeRoom = 2.2;

export function groupTimelinePoints(row: ClusterRow, scale: Scale): readonly PointGroup[] {
  const { now, range } = scale;
  const shown = row.marks.filter(({ at }) => at <= now + range * dayMs);
  const first = shown.find(({ renewsAt }) => renewsAt === null);
  const groups: Point[][] = [];
  for (const mark of shown) {
    const point: Point = {
      x: timelinePosition(mark.at, scale),
      mark,
      ink: chooseMarkerColor(row, mark, { now, first }),
      bar:
        mark.renewsAt !== null && mark.renewsAt > now && range !== 3650
          ? timelinePosition(mark.renewsAt, scale)
          : null,
    };
    const group = groups.at(-1);
    const before = group?.at(-1);
    if (group === undefined || before === undefined || (point.bar ?? point.x) - before.x > labelRoom) {
      groups.push([point]);
    } else if (point.x - before.x < shapeRoom && before.ink === point.ink && before.mark.kind === mark.kind) {
      const count = before.mark.count + mark.count;
      group[group.length - 1] = { ...before, mark: { ...before.mark, count } };
    } else group.push(point);
  }
  return groups.map((points) => ({
    points,
    from: points[0]?.mark.at ?? 0,
    to: points.at(-1)?.mark.at ?? 0,
  }));
}

/** Chooses a marker's color. Color means that action is needed, so certificates that expire long after the first have none. */
function chooseMarkerColor(
  row: ClusterRow,
  mark: ExpiryMark,
  { now, first }: { readonly now: number; readonly first: ExpiryMark | undefined },
): MarkerColor {
  const status = toDisplayStatus(row);
  if (hasOutdatedScan(status)) return "old";
  if (mark.at <= now) return "down";
  if (mark.renewsAt !== null) return "self";
  if (mark.kind === "leaf" && status === "running") return "live";
  const isFirst = first !== undefined && mark.at - first.at < 30 * dayMs;
  return status === "due" && isFirst ? "due" : "";
}
