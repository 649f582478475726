import * as fc from "fast-check";
import { expect, it } from "vitest";
import { offsetAt, listWindows } from "../../src/daemon/policy/windows.ts";
import { sampleSize } from "../support/cases.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const everyDay = [0, 1, 2, 3, 4, 5, 6];
const zones = [
  "UTC",
  "Asia/Shanghai",
  "Europe/Berlin",
  "America/New_York",
  "Australia/Lord_Howe",
  "Pacific/Apia",
];

/** Returns the local time in minutes since midnight. */
function localMinutes(zone: string, at: number): number {
  return Math.floor((((at + offsetAt(zone, at)) % 86_400_000) + 86_400_000) / minuteMs) % (24 * 60);
}

it("starts every window at its local time, or at the clock change that skips that time", async () => {
  const window = fc.record({
    days: fc.uniqueArray(fc.constantFrom(...everyDay), { minLength: 1 }),
    from: fc.integer({ min: 0, max: 24 * 60 - 1 }),
    to: fc.integer({ min: 0, max: 24 * 60 - 1 }),
    zone: fc.constantFrom(...zones),
  });
  const now = fc.integer({ min: Date.UTC(2024, 0, 1), max: Date.UTC(2040, 0, 1) });
  await fc.assert(
    fc.property(window, now, (own, at) => {
      fc.pre(own.from !== own.to);
      const spans = listWindows([own], at);
      expect(spans.length).toBeGreaterThan(0);
      for (const { fromAt, toAt } of spans) {
        expect(toAt).toBeGreaterThan(Math.max(at, fromAt));
        expect(toAt - fromAt).toBeLessThanOrEqual(25 * hourMs);
        const jump = offsetAt(own.zone, fromAt) - offsetAt(own.zone, fromAt - 1000);
        const missed = localMinutes(own.zone, fromAt) - own.from;
        expect(missed === 0 || (jump > 0 && missed > 0 && missed * minuteMs <= jump)).toBe(true);
      }
    }),
    { seed: 7, numRuns: sampleSize(300) },
  );
});

it("keeps a window at its local time across both clock changes of a year", () => {
  const window = { days: [0], from: 2 * 60 + 30, to: 4 * 60, zone: "Europe/Berlin" };
  const first = (now: number) => listWindows([window], now)[0];
  // On March 30th 2031 clocks go from 02:00 to 03:00; on October 26th 02:30 comes twice.
  expect(first(Date.UTC(2031, 2, 29))).toEqual({
    fromAt: Date.UTC(2031, 2, 30, 1),
    toAt: Date.UTC(2031, 2, 30, 2),
  });
  expect(first(Date.UTC(2031, 9, 25))).toEqual({
    fromAt: Date.UTC(2031, 9, 26, 0, 30),
    toAt: Date.UTC(2031, 9, 26, 3),
  });
});

it("ends a window on the next day if its end is before its start", () => {
  const window = { days: [6], from: 22 * 60, to: 2 * 60, zone: "UTC" };
  const saturday = Date.UTC(2031, 2, 1);
  expect(listWindows([window], saturday + 25 * hourMs)[0]).toEqual({
    fromAt: saturday + 22 * hourMs,
    toAt: saturday + 26 * hourMs,
  });
});
