// The selection of the sites of test/e2e/sites.test.ts.
import { expect, it } from "vitest";
import {
  generateSites,
  isPossible,
  listPairs,
  listValues,
  selectRotatedSites,
  selectSites,
  siteOptions,
} from "./e2e/sites/generate.ts";

it("covers every value with the twelve recorded sites, and repeats less than a tenth of their pairs", () => {
  const sites = selectSites("1:12");
  const pairs = sites.flatMap(listPairs);

  expect(sites.filter(isPossible)).toHaveLength(12);
  expect(new Set(sites.flatMap(listValues)).size).toBe(Object.values(siteOptions).flat().length);
  expect(new Set(pairs).size / pairs.length).toBeGreaterThan(0.9);
});

it("rotates three of the recorded sites, each of which can stay available", () => {
  const rotated = selectRotatedSites(selectSites("1:12"));

  expect(rotated.map(({ layout, masters, kubernetes }) => `${layout} ${masters} ${kubernetes}`)).toEqual([
    "kubeadm 5 1.34",
    "kubespray 3 1.34",
    "kubeadm 3 1.20",
  ]);
});

it("picks the same sites for the same seed only", () => {
  expect(generateSites(2, 2)).toEqual(generateSites(2, 2));
  expect(generateSites(2, 2)).not.toEqual(generateSites(3, 2));
});

it.each(["", "7", "7:0", "a:4"])("rejects the selection %j", (selection) => {
  expect(() => selectSites(selection)).toThrow("expected SEED:COUNT");
});
