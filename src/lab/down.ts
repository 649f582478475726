// `lab down`: stops a lab's processes and removes its files.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type Lab, labBinDirectory, labFile, hostRootDirectory } from "./lab-file.ts";
import { stopLabProcesses } from "./processes.ts";

/** Stops and removes a lab, and returns the number of processes stopped. Unrelated files in its directory are kept. */
export async function labDown(lab: Lab): Promise<number> {
  const count = await stopLabProcesses(lab, () => true);
  for (const host of lab.hosts) {
    // Symlinks into the machine's /proc are removed, not followed.
    rmSync(join(hostRootDirectory(lab, host)), { recursive: true, force: true });
  }
  rmSync(labBinDirectory(lab), { recursive: true, force: true });
  rmSync(labFile(lab.directory), { force: true });
  return count;
}
