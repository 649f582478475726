// Prepares and judges a planned change of a running cluster.
import { expect } from "vitest";
import type { Cluster, LoadReport } from "./cluster.ts";
import { enterNewDirectory } from "./operator.ts";

const maxGapMs = 2000;

/** Writes a cluster file on m1, and returns a shell command that changes into its directory. */
export async function initOnM1(cluster: Cluster): Promise<string> {
  const enter = enterNewDirectory();
  await cluster.exec("m1", `${enter} && perennial init`);
  await cluster.mark();
  return enter;
}

export function expectNoRequestLost({ writers, errors }: LoadReport): void {
  for (const { name, writes, failed, longestGapMs } of writers) {
    expect(writes, name).toBeGreaterThan(0);
    expect(failed, `${name}\n${errors}`).toBe(0);
    // A long gap fails the test, but does not hide the results of its later checks.
    expect.soft(longestGapMs, name).toBeLessThanOrEqual(maxGapMs);
  }
}
