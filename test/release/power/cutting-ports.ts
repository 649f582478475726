// Replaces drivers/system/system-ports.ts in a test bundle. At each failpoint, it saves the machine's disks and continues.
import { execFileSync } from "node:child_process";
import type { Failpoints } from "../../../src/engine/ports/environment.ts";

export * from "../../../src/drivers/system/system-ports.ts";

export function failpointsFromEnvironment(): Failpoints {
  return { hit: (point) => void execFileSync("sh", ["/proc/1/cwd/cut.sh", point]) };
}
