// The table of network deadlines, and how tests change it.
import { expect, it } from "vitest";
import { getDeadlineMs } from "../../../src/drivers/system/deadlines.ts";

const read = (text?: string): readonly number[] =>
  (["expiredProbe", "probe", "localClock", "peerClock", "sql"] as const).map((name) =>
    getDeadlineMs(name, { PERENNIAL_DEADLINES: text }),
  );

it("has shorter deadlines for expired processes and local clocks", () => {
  expect(read()).toEqual([500, 3000, 600, 2000, 20_000]);
});

it("lengthens the deadlines below min, and prefers the last value for a name", () => {
  expect(read("probe=1,min=9000,probe=50")).toEqual([9000, 50, 9000, 9000, 20_000]);
});

it.each(["prob=1", "probe=1s", "probe", "toString=1"])("rejects %s", (text) => {
  expect(() => read(text)).toThrow(expect.objectContaining({ code: "value-invalid" }));
});

it("is lengthened in tests", () => {
  expect(getDeadlineMs("probe")).toBe(10_000);
});
