// Reads the CPU time and memory of groups of processes from a proc file system.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** USER_HZ of Linux. */
const ticksPerSecond = 100;

/** Returns the directories of all processes. */
export function listProcesses(proc: string): readonly string[] {
  return readdirSync(proc)
    .filter((name) => /^\d+$/.test(name))
    .map((name) => join(proc, name));
}

/** Returns the directories of the processes `pids` and of their descendants. */
export function listProcessTrees(pids: readonly number[]): readonly string[] {
  const roots = new Set(pids.map((pid) => `/proc/${pid}`));
  const parents = new Map(listProcesses("/proc").map((path) => [path, `/proc/${readStat(path)[1]}`]));
  const isInTree = (path: string | undefined): boolean =>
    path !== undefined && (roots.has(path) || isInTree(parents.get(path)));
  return [...parents.keys()].filter(isInTree);
}

/** Returns the CPU time of the processes, including that of their children that have exited. */
export function sumCpuSeconds(processes: readonly string[]): number {
  return sum(processes.flatMap((path) => readStat(path).slice(11, 15).map(Number))) / ticksPerSecond;
}

/** Returns the resident memory of the processes. Mapped files, mainly Node.js itself, are shared and so counted once. */
export function sumMemoryMib(processes: readonly string[]): number {
  const sizes = processes.map((path) => {
    const text = readOrEmpty(join(path, "smaps_rollup"));
    const kib = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1] ?? 0);
    return { anonymous: kib("Pss_Anon"), files: kib("Rss") - kib("Anonymous") };
  });
  return (
    (sum(sizes.map(({ anonymous }) => anonymous)) + Math.max(0, ...sizes.map(({ files }) => files))) / 1024
  );
}

/** Returns the CPU time and the peak memory of one process without its children, or null if it has exited. */
export function readOwnUsage(path: string): { cpuMs: number; peakMib: number } | null {
  const cpuMs = (sum(readStat(path).slice(11, 13).map(Number)) * 1000) / ticksPerSecond;
  const peakKib = /^VmHWM:\s+(\d+) kB$/m.exec(readOrEmpty(join(path, "status")))?.[1];
  return peakKib === undefined ? null : { cpuMs, peakMib: Number(peakKib) / 1024 };
}

/** Returns the fields of `stat` that follow the command name. */
function readStat(path: string): readonly string[] {
  const stat = readOrEmpty(join(path, "stat"));
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    // The process has exited.
    return "";
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
