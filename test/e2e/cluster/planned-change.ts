// Prepares and judges a planned change of a running cluster.
import { expect } from "vitest";
import type { Cluster } from "./cluster.ts";
import { describeLoad, findViolations, type LoadLimits, type LoadReport } from "./load-report.ts";
import { enterNewDirectory } from "./operator.ts";

/** Writes a cluster file on m1, and returns a shell command that changes into its directory. */
export async function initOnM1(cluster: Cluster): Promise<string> {
  const enter = enterNewDirectory();
  await cluster.exec("m1", `${enter} && perennial init`);
  await cluster.mark();
  return enter;
}

/** Asserts the guarantee of a rolling run. A violation fails the test, but does not hide the results of its later checks. */
export function expectAvailable(report: LoadReport, limits?: LoadLimits): void {
  console.log(describeLoad(report));
  expect.soft(findViolations(report, limits)).toEqual([]);
}
