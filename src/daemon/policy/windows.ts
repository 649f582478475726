// Converts weekly maintenance windows to timestamps, also where a clock change skips or repeats an hour.
import type { WeeklyWindow } from "../../core/model/cluster/renewal-policy.ts";
import { dayMs } from "../../core/model/duration.ts";

export interface TimeWindow {
  readonly fromAt: number;
  readonly toAt: number;
}

const minuteMs = 60_000;

/** Returns the current windows and those of the next `days` days, earliest first. Overlapping windows are not merged. */
export function listWindows(windows: readonly WeeklyWindow[], now: number, days = 8): readonly TimeWindow[] {
  const spans = windows.flatMap((window) => {
    // The zone's date may differ from the UTC date.
    const today = Math.floor((now + offsetAt(window.zone, now)) / dayMs);
    return Array.from({ length: days + 1 }, (_, index) => today - 1 + index).flatMap((day) => {
      // Day 0, 1 January 1970, was a Thursday.
      if (!window.days.includes((((day + 4) % 7) + 7) % 7)) return [];
      const end = window.to > window.from ? window.to : window.to + 24 * 60;
      const at = (minutes: number): number => toTimestamp(window.zone, day * dayMs + minutes * minuteMs);
      const span = { fromAt: at(window.from), toAt: at(end) };
      return span.toAt > now && span.toAt > span.fromAt ? [span] : [];
    });
  });
  return spans.toSorted((a, b) => a.fromAt - b.fromAt);
}

/** Returns the zone's offset from UTC in ms. */
export function offsetAt(zone: string | null, at: number): number {
  const parts = getFormat(zone).formatToParts(at);
  const value = (type: Intl.DateTimeFormatPartTypes): number =>
    Number(parts.find((part) => part.type === type)?.value);
  const wall = Date.UTC(
    value("year"),
    value("month") - 1,
    value("day"),
    value("hour"),
    value("minute"),
    value("second"),
  );
  return wall - Math.floor(at / 1000) * 1000;
}

/** Returns the first timestamp at which the local time is `wall`, which is encoded as if it were UTC. */
function toTimestamp(zone: string | null, wall: number): number {
  const [before, after] = [offsetAt(zone, wall - dayMs), offsetAt(zone, wall + dayMs)];
  const matches = [before, after]
    .map((offset) => wall - offset)
    .filter((at) => at + offsetAt(zone, at) === wall);
  if (matches.length > 0) return Math.min(...matches);
  // A clock change skips this local time. Search for the time of the change.
  let [low, high] = [wall - Math.max(before, after), wall - Math.min(before, after)];
  while (high - low > 1000) {
    const middle = Math.floor((low + high) / 2000) * 1000;
    if (offsetAt(zone, middle) === before) low = middle;
    else high = middle;
  }
  return high;
}

/** Creating a format is much slower than using it, so there is one for each zone. */
const getFormat = memoize(
  (zone) =>
    new Intl.DateTimeFormat("en-US", {
      ...(zone === null ? {} : { timeZone: zone }),
      hourCycle: "h23",
      year: "numeric",
      month: "numeric",
      day: "numeric",
      hour: "numeric",
      minute: "numeric",
      second: "numeric",
    }),
);

function memoize<T>(create: (key: string | null) => T): (key: string | null) => T {
  const cache = new Map<string | null, T>();
  return (key) => {
    const found = cache.get(key) ?? create(key);
    cache.set(key, found);
    return found;
  };
}
