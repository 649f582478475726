// Formats timestamps and durations. It avoids `Intl`, which takes longer to load than a command takes to run.
import { dayMs } from "../core/model/duration.ts";

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

let isLocal = false;

/**
 * Calls `render`, during which dates are written in the time zone of this machine and without `UTC`. `render` must be
 * synchronous.
 */
export function inLocalTime<T>(render: () => T): T {
  const before = isLocal;
  isLocal = true;
  try {
    return render();
  } finally {
    isLocal = before;
  }
}

/** Returns the date whose UTC fields are the ones to print. */
function printedDate(at: number): Date {
  return new Date(isLocal ? at - new Date(at).getTimezoneOffset() * minuteMs : at);
}

/** Formats `at` (ms since the epoch) in kubeadm's layout `Jan 02, 2006 15:04 MST`. Uses UTC except within {@link inLocalTime}. */
export function formatDate(at: number): string {
  const date = printedDate(at);
  const day = String(date.getUTCDate()).padStart(2, "0");
  return `${months[date.getUTCMonth()] ?? ""} ${day}, ${yearOf(date)} ${clockOf(date)}${isLocal ? "" : " UTC"}`;
}

/** Formats a day as `Nov 22, 2027`. */
export function formatDay(at: number): string {
  return formatDate(at).slice(0, "Nov 22, 2027".length);
}

/** Formats a day as `2027-11-22`. */
export function formatDayIso(at: number): string {
  return formatDateIso(at).slice(0, "2027-11-22".length);
}

/** Formats a timestamp as `2027-11-22 15:35 UTC`, for Chinese messages. */
export function formatDateIso(at: number): string {
  const date = printedDate(at);
  const [month, day] = [date.getUTCMonth() + 1, date.getUTCDate()].map((n) => String(n).padStart(2, "0"));
  return `${yearOf(date)}-${month ?? ""}-${day ?? ""} ${clockOf(date)}${isLocal ? "" : " UTC"}`;
}

/** Returns the parts of a date as they are printed. `month` counts from 1, `clock` is `15:35`. */
export function dateParts(at: number) {
  const date = printedDate(at);
  const month = date.getUTCMonth();
  return {
    year: yearOf(date),
    month: month + 1,
    monthName: months[month] ?? "",
    day: date.getUTCDate(),
    clock: clockOf(date),
  };
}

/** Formats a timestamp as RFC 3339 with whole seconds, like kubeadm's JSON: `2027-11-22T14:21:27Z`. */
export function formatTimestamp(at: number): string {
  return new Date(at).toISOString().replace(/\.\d+Z$/, "Z");
}

/** Formats a duration like Kubernetes' duration.ShortHumanDuration: `364d`, `9y`, or `<invalid>` if it is below -1 s. */
export function formatResidual(spanMs: number): string {
  const seconds = Math.trunc(spanMs / 1000);
  if (seconds < -1) return "<invalid>";
  if (seconds < 0) return "0s";
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.trunc(seconds / 60)}m`;
  const hours = Math.trunc(seconds / 3600);
  if (hours < 24) return `${hours}h`;
  return hours < 24 * 365 ? `${Math.trunc(hours / 24)}d` : `${Math.trunc(hours / 24 / 365)}y`;
}

export interface Span {
  readonly count: number;
  readonly unit: "minute" | "hour" | "day";
}

/** Rounds the absolute value of a duration down to the largest unit of which it has at least two. */
function roundSpan(spanMs: number): Span {
  const span = Math.abs(spanMs);
  if (span >= 2 * dayMs) return { count: Math.floor(span / dayMs), unit: "day" };
  if (span >= 2 * hourMs) return { count: Math.floor(span / hourMs), unit: "hour" };
  return { count: Math.floor(span / minuteMs), unit: "minute" };
}

/** Formats a duration in English, such as `386 days` or `1 minute`. */
export function spanEn(spanMs: number): string {
  const { count, unit } = roundSpan(spanMs);
  return `${count} ${unit}${count === 1 ? "" : "s"}`;
}

/** Formats a duration in Chinese, such as `386 天` or `1 分钟`. */
export function spanZh(spanMs: number): string {
  const { count, unit } = roundSpan(spanMs);
  return `${count} ${{ minute: "分钟", hour: "小时", day: "天" }[unit]}`;
}

function yearOf(date: Date): string {
  return String(date.getUTCFullYear()).padStart(4, "0");
}

function clockOf(date: Date): string {
  return `${String(date.getUTCHours()).padStart(2, "0")}:${String(date.getUTCMinutes()).padStart(2, "0")}`;
}

/** Returns a `--window` value for the two hours that start at `at`. */
export function nextWindow(at: number): string {
  const text = (timestamp: number): string => new Date(timestamp).toISOString().replace(/:\d\d\.\d+Z$/, "Z");
  return `${text(at)}/${text(at + 2 * 3_600_000)}`;
}
