// The selection of the sites of test/e2e/sites.test.ts.
import { expect, it } from "vitest";
import {
  generateSites,
  isPossible,
  listPairs,
  listValues,
  selectSites,
  siteOptions,
} from "./e2e/sites/generate.ts";

it("covers every value, and nine of ten pairs, with the twelve recorded sites", () => {
  const sites = selectSites("1:12");
  const sizes: readonly number[] = Object.values(siteOptions).map((values) => values.length);
  const values = sizes.reduce((sum, size) => sum + size);
  const pairs = sizes.reduce((sum, size) => sum + size * (values - size), 0) / 2;

  expect(sites.filter(isPossible)).toHaveLength(12);
  expect(new Set(sites.flatMap(listValues)).size).toBe(values);
  expect(new Set(sites.flatMap(listPairs)).size / pairs).toBeGreaterThan(0.9);
});

it("picks the same sites for the same seed only", () => {
  expect(generateSites(2, 2)).toEqual(generateSites(2, 2));
  expect(generateSites(2, 2)).not.toEqual(generateSites(3, 2));
});

it.each(["", "7", "7:0", "a:4"])("rejects the selection %j", (selection) => {
  expect(() => selectSites(selection)).toThrow("expected SEED:COUNT");
});
