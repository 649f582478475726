// `lab down` for a multi-host lab: kills its processes, which ends their namespaces, then removes its network link and its files.
import { spawnSync } from "node:child_process";
import { readFileSync, realpathSync, rmSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseMountinfo } from "../core/formats/mountinfo.ts";
import { AppError } from "../core/model/errors.ts";
import { makeReason } from "../core/model/reason.ts";
import { type Lab, type LabNetwork, labFile, hostRootDirectory } from "./lab-file.ts";
import { type LabProcess, findLabProcesses, signalLabProcess } from "./processes.ts";

const timeoutMs = 10_000;

/**
 * Stops and removes a multi-host lab, and returns the number of processes killed.
 * @throws AppError `input-unreadable` if something is mounted below the lab's directory
 */
export async function hostsDown(lab: Lab, { link }: LabNetwork): Promise<number> {
  const count = await killAll(lab);
  if (link !== null) await removeLink(link);
  refuseMounts(lab.directory);
  for (const host of lab.hosts) rmSync(hostRootDirectory(lab, host), { recursive: true, force: true });
  for (const name of ["ssh", "cluster.yaml", "balancer.log"]) {
    rmSync(join(lab.directory, name), { recursive: true, force: true });
  }
  rmSync(labFile(lab.directory), { force: true });
  return count;
}

/** Sends SIGKILL to the lab's processes until none is left, and returns their number. */
async function killAll(lab: Lab): Promise<number> {
  const ended = new Set<string>();
  const end = performance.now() + timeoutMs;
  // Require two empty scans, because a just-forked child does not have the lab's id yet.
  for (let empty = 0; empty < 2 && performance.now() < end;) {
    const found = findLabProcesses(lab);
    empty = found.length === 0 ? empty + 1 : 0;
    for (const one of found) {
      ended.add(keyOf(one));
      signalLabProcess(one, "SIGKILL");
    }
    await sleep(50);
  }
  return ended.size;
}

function keyOf({ pid, start }: LabProcess): string {
  return `${pid}/${start}`;
}

/** Removes the link, unless it disappears by itself, as it does shortly after the last process in its peer's namespace exits. */
async function removeLink(link: string): Promise<void> {
  const end = performance.now() + 2000;
  while (link in networkInterfaces() && performance.now() < end) await sleep(50);
  if (link in networkInterfaces()) spawnSync("ip", ["link", "del", link]);
}

/**
 * Fails if anything is mounted below the lab, so that it is not deleted. A host's mounts should be visible only in its namespace.
 */
function refuseMounts(directory: string): void {
  const real = realpathSync(directory);
  const below = parseMountinfo(readFileSync("/proc/self/mountinfo", "utf8"))
    .map(({ point }) => point)
    .find((path) => path.startsWith(`${real}/`));
  if (below !== undefined) {
    const reason = makeReason("contains-mount", { path: below });
    throw new AppError("input-unreadable", { path: directory, reason });
  }
}
