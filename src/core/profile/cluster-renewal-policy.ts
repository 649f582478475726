// The `renewalPolicy` section of a cluster file, which specifies how `perennial serve` renews the cluster.
import * as v from "valibot";
import {
  type ConfigSchema,
  either,
  isText,
  list,
  mapping,
  matching,
  nonEmptyList,
  oneOf,
  parsed,
  problem,
  text,
} from "../config/config-schema.ts";
import {
  defaultRenewalPolicy,
  minLifetimeSeconds,
  type RenewalPolicy,
  type WeeklyWindow,
} from "../model/cluster/renewal-policy.ts";
import { tryParseDurationMs } from "../model/duration.ts";
import { isZone } from "./time-zones.ts";

/** The days of the week, indexed like the result of `Date.getDay`. */
const dayNames = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
const weekdays = dayNames.map((name) => name.slice(0, 3));
const formerModes = new Map<string, "manual" | "auto">([
  ["ask", "manual"],
  ["alone", "auto"],
]);
const beforeExamples = ["30d", "720h", "25%"];

const weeklyWindow: ConfigSchema<WeeklyWindow> = v.pipe(
  mapping({
    days: v.optional(nonEmptyList(oneOf(weekdays, (name) => weekdays[dayNames.indexOf(name)]))),
    from: parsed(tryParseMinutes, "not-of-form", ["02:00", "23:30"]),
    // A window that ends at 00:00 ends on the next day.
    to: parsed((value) => tryParseMinutes(value.replace(/^24:00/, "00:00")), "not-of-form", [
      "05:00",
      "24:00",
    ]),
    zone: v.optional(matching(isZone, "not-a-zone", ["Asia/Shanghai", "Europe/Berlin", "UTC"])),
  }),
  v.transform(({ days = weekdays, from, to, zone = null }) => ({
    days: days.map((day) => weekdays.indexOf(day)),
    from,
    to,
    zone,
  })),
);

const shareBefore = parsed(tryParseShare, "not-of-form", beforeExamples);

const durationBefore = v.pipe(
  text,
  // Rejects `3m`, which is meant as months, and would renew three minutes before expiry.
  v.check(
    (value) => (tryParseDurationMs(value) ?? Infinity) >= minLifetimeSeconds * 1000,
    problem("too-short", beforeExamples),
  ),
  v.transform((value): unknown => value),
  parsed(tryParseDurationMs, "not-a-duration", beforeExamples),
  v.transform((ms) => ({ ms })),
);

export const renewalPolicy: ConfigSchema<RenewalPolicy> = v.pipe(
  mapping({
    renew: v.optional(oneOf(["manual", "auto"], (name) => formerModes.get(name))),
    authorities: v.optional(list(text)),
    before: v.optional(either((input) => isText(input) && input.endsWith("%"), shareBefore, durationBefore)),
    windows: v.optional(list(weeklyWindow)),
    afterCrash: v.optional(oneOf(["wait", "resume"])),
    kubeletCsrs: v.optional(oneOf(["manual", "auto"])),
  }),
  v.transform((fields): RenewalPolicy => ({
    // Stored state and JSON output keep the values of earlier releases.
    leaves: fields.renew === "auto" ? "alone" : "ask",
    authorities: fields.authorities ?? [],
    before: fields.before ?? defaultRenewalPolicy.before,
    windows: fields.windows ?? [],
    afterCrash: fields.afterCrash ?? "wait",
    ...(fields.kubeletCsrs === "auto" && { approvesKubeletCsrs: true }),
  })),
);

/** Parses a percentage from 1% to less than 100%. */
function tryParseShare(value: string): { readonly share: number } | null {
  const percent = /^([1-9]\d?(?:\.\d+)?) ?%$/.exec(value)?.[1];
  return percent === undefined ? null : { share: Number(percent) / 100 };
}

/** Parses `HH:MM` or `HH:MM:00` as minutes since midnight. */
function tryParseMinutes(value: string): number | null {
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)(?::00)?$/.exec(value) ?? [];
  return hours === undefined ? null : Number(hours) * 60 + Number(minutes);
}
