// Reads the proc file system for a process that may exit at any moment.
import { readFileSync } from "node:fs";

/**
 * Returns the content of `/proc/PID/NAME`, or an empty string if the process has exited. Checking that the file exists is not
 * enough, because the process can exit before or during the read.
 */
export function readProcFile(pid: number | string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ESRCH") return "";
    throw error;
  }
}

export function listChildren(pid: number): readonly number[] {
  return readProcFile(pid, `task/${pid}/children`).split(" ").filter(Boolean).map(Number);
}
