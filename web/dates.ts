// Formats dates in the dashboard's language and in the daemon's time zone, to match the times in the daemon's messages.
import type { Language } from "./address.ts";

/** The dashboard imports no code from src, so it has its own definition. */
export const dayMs = 86_400_000;

export interface DateFormats {
  /** Formats as "Dec 30", with the year if the date is more than 300 days from today. */
  readonly day: (at: number) => string;
  /** Formats as "03:08". */
  readonly time: (at: number) => string;
  /** Formats as "03:08" for today, and as "Dec 30, 03:08" for other days. */
  readonly moment: (at: number) => string;
  readonly second: (at: number) => string;
  readonly month: (at: number) => string;
  readonly year: (at: number) => string;
  /** Formats as `2027-02-01`. */
  readonly iso: (at: number) => string;
  /** Returns the timestamp at which a day starts. Months after December roll over into later years. */
  readonly startOf: (year: number, month: number, day: number) => number;
  /** Returns the year, the month (January is 0) and the day. */
  readonly parts: (at: number) => readonly [year: number, month: number, day: number];
}

export function createDateFormats(lang: Language, zone: string): DateFormats {
  const locale = lang === "zh" ? "zh-CN" : "en-US";
  const format = (options: Intl.DateTimeFormatOptions): ((at: number) => string) => {
    const formatter = new Intl.DateTimeFormat(locale, { timeZone: zone, ...options });
    return (at) => formatter.format(at);
  };
  const near = format({ month: "short", day: "numeric" });
  const far = format({ year: "numeric", month: "short", day: "numeric" });
  const time = format({ hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
  const isoDay = new Intl.DateTimeFormat("sv-SE", { timeZone: zone });
  const isoSecond = new Intl.DateTimeFormat("sv-SE", {
    timeZone: zone,
    dateStyle: "short",
    timeStyle: "medium",
  });
  const iso = (at: number): string => isoDay.format(at);
  const day = (at: number): string => (Math.abs(at - Date.now()) > 300 * dayMs ? far(at) : near(at));
  /** Returns the time zone's offset from UTC at a timestamp, in milliseconds. */
  const offsetAt = (at: number): number =>
    Date.parse(`${isoSecond.format(at).replace(" ", "T")}Z`) - Math.floor(at / 1000) * 1000;
  return {
    day,
    time,
    moment: (at) =>
      iso(at) === iso(Date.now()) ? time(at) : `${day(at)}${lang === "zh" ? " " : ", "}${time(at)}`,
    second: format({ hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" }),
    month: format({ month: "short" }),
    year: format({ year: "numeric" }),
    iso,
    startOf: (year, month, date) => {
      const asUtc = Date.UTC(year, month, date);
      return asUtc - offsetAt(asUtc - offsetAt(asUtc));
    },
    parts: (at) => {
      const [year = 0, month = 1, date = 1] = iso(at).split("-").map(Number);
      return [year, month - 1, date];
    },
  };
}
