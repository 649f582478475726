// Set-up of every test file: the temporary directory, the fetched programs, RSA keys from a stock (quick-keys.cjs), and one seed
// for all property tests, so that a failure is reproducible.
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect } from "vitest";
import { addFetchedProgramsToPath } from "../../scripts/programs.mjs";
import { isReason } from "../../src/core/model/reason.ts";
import { blockFixtureHosts } from "./fixture-hosts.cjs";
import { longDeadlines } from "./long-deadlines.cjs";
import { useStock } from "./quick-keys.cjs";

// Reset the directory, because an earlier test file may have called `useDisk`.
process.env["TMPDIR"] = process.env["PERENNIAL_TEST_FOLDER"];
// Real clusters are tested with the real deadlines.
if (!expect.getState().testPath?.includes("/test/e2e/")) {
  process.env["PERENNIAL_DEADLINES"] = longDeadlines;
  blockFixtureHosts();
}
addFetchedProgramsToPath();
useStock(join(tmpdir(), "keys"));
fc.configureGlobal({ seed: 20_261_221 });

// An expectation may give a reason in its stored form, which is the contract. Two reasons are compared as data.
expect.addEqualityTesters([
  (a: unknown, b: unknown) => {
    const [reason, other] = isReason(a) ? [a, b] : [b, a];
    return isReason(reason) && typeof other === "string" ? String(reason) === other : undefined;
  },
]);

// Vitest would compare byte arrays element by element, which takes seconds for a tree of files.
expect.addEqualityTesters([
  (a: unknown, b: unknown) =>
    a instanceof Uint8Array && b instanceof Uint8Array && a.constructor === b.constructor
      ? Buffer.compare(a, b) === 0
      : undefined,
]);
