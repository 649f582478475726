// Estimates an upper bound for the disk space that a run needs in its state directory, before anything is written.
import type { NodeName } from "../../model/address.ts";
import { parseAddress } from "../../model/parse-address.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { encodePlan } from "../../model/run/encode-records.ts";
import { allSteps, planOfNode, removeSteps, swapSteps } from "./steps.ts";

export interface StateSpace {
  readonly bytes: number;
  /** The number of files and directories, for file systems that limit inodes. */
  readonly files: number;
}

/** The maximum growth of a file when it gets a new certificate and key. A kubeconfig holds both, in base64. */
const growthBytes = 8 * 1024;

/** The journal space for one step, from its intent to its rollback, excluding the step's own fields. */
const entriesBytes = 1024;

/** A reserve for resume and rollback journals, backup labels, the lock and file system overhead. */
const marginBytes = 64 * 1024;
const marginFiles = 16;

/**
 * The disk space and number of files that acquiring and releasing the run lock needs, including the lock's directory and its
 * parents.
 */
export const lockStateSpace: StateSpace = { bytes: 32 * 1024, files: 8 };

/**
 * Estimates the space for backups, the plan, the journal and staged files. Staged files are stored next to their targets, which
 * are usually on the same file system. `sizes` maps the address of each existing object to its size. Every file and directory is
 * rounded up to whole blocks of `blockBytes`.
 */
export function estimateStateSpace(
  plan: Plan,
  sizes: ReadonlyMap<string, number>,
  blockBytes: number,
): StateSpace {
  const onDisk = (bytes: number): number => Math.ceil(bytes / blockBytes) * blockBytes;
  const objects = [...swapSteps(plan), ...removeSteps(plan)].map(({ object }) => object);
  const files = objects.flatMap((object) => {
    const size = sizes.get(object) ?? 0;
    return [size, size + growthBytes];
  });
  const directories = countBackupDirectories(objects);
  const records = [bytesOf(encodePlan(plan)), journalBytes(plan)];
  const bytes = [...files, ...records].reduce((sum, size) => sum + onDisk(size), 0);
  return {
    bytes: bytes + directories * blockBytes + marginBytes,
    files: files.length + records.length + directories + marginFiles,
  };
}

/** Estimates the space for the backups on one node of a cluster. Its copies of the plan and the journal are optional. */
export function estimateNodeSpace(plan: Plan, node: NodeName): StateSpace {
  const own = planOfNode(plan, node);
  const objects = [...swapSteps(own), ...removeSteps(own)].map(({ object }) => object);
  const files = objects.length + countBackupDirectories(objects);
  return { bytes: files * growthBytes + marginBytes, files: files + marginFiles };
}

/** Counts the backup directories: `before`, one for each node, and those along each path. */
function countBackupDirectories(objects: readonly string[]): number {
  const directories = new Set(["before"]);
  for (const object of objects) {
    const { node, path } = parseAddress(object);
    const names = path.split("/").slice(1, -1);
    for (let depth = 0; depth <= names.length; depth++)
      directories.add(`${node}/${names.slice(0, depth).join("/")}`);
  }
  return directories.size;
}

function journalBytes(plan: Plan): number {
  return allSteps(plan).reduce((sum, step) => sum + entriesBytes + 2 * bytesOf(step), 0);
}

/** Returns the size of a value as formatted in plan.json. */
function bytesOf(value: unknown): number {
  return new TextEncoder().encode(JSON.stringify(value, null, 2)).length;
}
