// @ts-check
// Measures CPU time, which depends much less on the machine's load than elapsed time does.
import { readFileSync } from "node:fs";

/** Linux reports times to programs in this unit (USER_HZ), whatever the kernel's own tick is. */
const ticksPerSecond = 100;

/** Returns the CPU time of this process and of the descendants that it has waited for (proc_pid_stat(5), fields 14 to 17). */
export function cpuSeconds() {
  const stat = readFileSync("/proc/self/stat", "utf8");
  const fromThirdField = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fromThirdField.slice(11, 15).reduce((total, ticks) => total + Number(ticks), 0) / ticksPerSecond;
}
