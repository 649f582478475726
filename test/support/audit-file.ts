// Set-up of every test file on this machine: records its CPU time, and fails it if the real state directory has changed.
import { appendFileSync } from "node:fs";
import { afterAll, expect } from "vitest";
import { cpuSeconds } from "../../scripts/cpu-time.mjs";
import { watchState } from "./machine-state.ts";

// A worker runs one file at a time. These hooks are registered first, so they run after the file has stopped its servers.
const [name, started, listChanges] = [expect.getState().testPath, cpuSeconds(), watchState()];

afterAll(() => {
  const log = process.env["PERENNIAL_TEST_CPU"];
  if (log !== undefined)
    appendFileSync(log, `${JSON.stringify({ name, seconds: cpuSeconds() - started })}\n`);
  const changes = listChanges();
  if (changes.length > 0)
    throw new Error(
      `this file, or one that ran beside it, wrote to ${changes.slice(-5).join(", ")}. Pass --state-dir with a temporary directory.`,
    );
});
