// `npm test` covers each value of a table, and CI each combination.
import { expect, it } from "vitest";
import { combinations, sampleSize } from "./cases.ts";

it("pairs each value once, or with every other", () => {
  expect(combinations([1, 2, 3], ["a", "b"], false).join(" ")).toBe("1,a 2,b 3,a");
  expect(combinations([1, 2], ["a", "b", "c"], false).join(" ")).toBe("1,a 1,c 2,b");
  expect(combinations([1, 2], ["a", "b"], true).join(" ")).toBe("1,a 1,b 2,a 2,b");
});

it("tries at least one seed, or all", () => {
  expect([sampleSize(130, false), sampleSize(3, false), sampleSize(130, true)]).toEqual([13, 1, 130]);
});
