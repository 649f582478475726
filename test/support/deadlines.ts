// Changes the network deadlines of one test. `each-file.ts` lengthens them for all tests.
import { onTestFinished } from "vitest";
import type { DeadlineName } from "../../src/drivers/system/deadlines.ts";

/** Longer than the timeout of any test. A test that ends has therefore not waited for a deadline of this length. */
export const neverMs = 86_400_000;

/** Sets deadlines until the end of the test, also for the commands that it starts. */
export function setDeadlines(deadlines: Partial<Record<DeadlineName | "min", number>>): void {
  const before = process.env["PERENNIAL_DEADLINES"] ?? "";
  const entries = Object.entries(deadlines).map(([name, ms]) => `${name}=${ms}`);
  process.env["PERENNIAL_DEADLINES"] = [before, ...entries].filter(Boolean).join(",");
  onTestFinished(() => void (process.env["PERENNIAL_DEADLINES"] = before));
}
