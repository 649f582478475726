// The timeline of one cluster.
import type { JSX } from "preact";
import type { ClusterRow } from "../../src/daemon/views/documents.ts";
import { dayMs } from "../dates.ts";
import { usePage } from "../page.ts";
import { type PointGroup, type Point, groupTimelinePoints, type Scale, todayAt } from "../timeline.ts";

const middle = 11;

export function Track({ row, scale }: { readonly row: ClusterRow; readonly scale: Scale }): JSX.Element {
  const { dates, width, lang } = usePage();
  const groups = groupTimelinePoints(row, scale);
  const later = row.marks.find(({ at, kind }) => kind === "leaf" && at > scale.now + scale.range * dayMs);
  const isFar = later !== undefined && later.at > scale.now + 3650 * dayMs;
  return (
    <svg class="track" aria-hidden="true" lang={lang}>
      {width === "phone" ? (
        <>
          <line class="grid-line" x1="0" x2="100%" y1={middle} y2={middle} />
          <line class="today-line" x1={`${todayAt}%`} x2={`${todayAt}%`} y1="1" y2="21" />
        </>
      ) : null}
      {groups.map((group) => (
        <Group key={group.from} group={group} scale={scale} />
      ))}
      {later === undefined || groups.some(({ points }) => points.some(({ x }) => x > 76)) ? null : (
        <text x="100%" y="15" text-anchor="end" class="halo">
          {isFar ? dates.year(later.at) : dates.day(later.at)} →
        </text>
      )}
    </svg>
  );
}

function Group({ group, scale }: { readonly group: PointGroup; readonly scale: Scale }): JSX.Element {
  const { dates, words } = usePage();
  const { points, from, to } = group;
  const [first] = points;
  const last = points.at(-1);
  if (first === undefined || last === undefined) return <></>;
  const name = scale.range === 3650 ? (at: number) => `${dates.month(at)} ${dates.year(at)}` : dates.day;
  const days = Math.floor((scale.now - from) / dayMs);
  const hasEnded = from <= scale.now;
  const label = hasEnded
    ? words.ended(days)
    : points.length === 1
      ? name(from)
      : `${name(from)} – ${name(to)}`;
  const isLate = last.x > 82;
  const [x, shift] =
    hasEnded && last.x < todayAt ? [todayAt, 8] : isLate ? [first.bar ?? first.x, -10] : [last.x, 10];
  return (
    <>
      {points.map((point) => (
        <Shape key={`${point.mark.kind}${point.mark.at}`} point={point} />
      ))}
      <text x={`${x}%`} dx={shift} y="15" text-anchor={isLate ? "end" : "start"} class={`halo ${first.ink}`}>
        {label}
      </text>
    </>
  );
}

function Shape({ point: { x, bar, ink, mark } }: { readonly point: Point }): JSX.Element {
  const { dates, words } = usePage();
  return (
    <>
      {bar === null ? null : (
        <>
          <line class="reserve" x1={`${bar}%`} x2={`${x}%`} y1={middle} y2={middle} />
          <line class="reserve" x1={`${bar}%`} x2={`${bar}%`} y1="6" y2="16" />
        </>
      )}
      <svg x={`${x}%`} y={middle} overflow="visible">
        <title>{words.markLabel(dates.day(mark.at), mark.count, mark.kind === "authority")}</title>
        {mark.kind === "authority" ? (
          <rect class={`mark ${ink}`} x="-5" y="-5" width="10" height="10" />
        ) : (
          <circle class={`mark ${ink}`} r="4.500" />
        )}
      </svg>
    </>
  );
}
