// Starts the slowest test files first, so that no single worker is still busy with one at the end.
import type { TestSpecification } from "vitest/node";
import { BaseSequencer } from "vitest/node";

/** Path prefixes, slowest files first. Labs wait for clusters, crash tests try every step, and commands generate keys. */
const longest = [
  "test/e2e/",
  "test/release/",
  "test/lab/faults",
  "test/lab/hosts",
  "test/lab/one-host",
  "test/compatibility/operations",
  "test/compatibility/address-change",
  "test/cli/reissue-secret.integration",
  "test/lab/",
  "test/advice-loop/",
  "test/package/",
  "test/crash/",
  "test/drivers/ssh/",
  "test/cli/",
  "test/engine/",
  "test/report/",
  "test/drivers/runtime/",
];

function rank({ moduleId }: TestSpecification): number {
  const at = longest.findIndex((prefix) => moduleId.includes(`/${prefix}`));
  return at < 0 ? longest.length : at;
}

/** Sorts test files by rank. Within a rank it keeps vitest's order, which uses earlier durations or else file sizes. */
export class SlowTestsSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return sorted.toSorted((one, other) => rank(one) - rank(other));
  }
}
