// Short dates in the time zone of this machine, for the dashboard. Everything else uses UTC (time.ts).
import { dayMs } from "../core/model/duration.ts";
import { dateParts, formatDayIso, inLocalTime } from "./time.ts";

/** The year is included if a date is further than this from now. */
const showYearAfterMs = 300 * dayMs;

export interface LocalTime {
  /** Formats a day as `Dec 29` or `12月29日`, with the year if it is far from now. */
  readonly day: (at: number) => string;
  /** Formats a time as `07:03`, preceded by the day unless it is today. */
  readonly moment: (at: number) => string;
  readonly isToday: (at: number) => boolean;
}

export function localTime(now: number, lang: "en" | "zh"): LocalTime {
  const isToday = (at: number): boolean => inLocalTime(() => formatDayIso(at) === formatDayIso(now));
  const day = (at: number): string => {
    const showsYear = Math.abs(at - now) > showYearAfterMs;
    const { year, month, monthName, day: date } = inLocalTime(() => dateParts(at));
    return lang === "zh"
      ? `${showsYear ? `${year}年` : ""}${month}月${date}日`
      : `${monthName} ${date}${showsYear ? `, ${year}` : ""}`;
  };
  const clock = (at: number): string => inLocalTime(() => dateParts(at)).clock;
  return {
    day,
    isToday,
    moment: (at) => (isToday(at) ? clock(at) : `${day(at)}${lang === "zh" ? " " : ", "}${clock(at)}`),
  };
}
