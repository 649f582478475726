// A machine whose power can be cut: ext4 images in private mount, PID and network namespaces. Its first process exits when its
// input is closed, even if the test is killed. The kernel then ends the other processes and releases the loop devices.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { finished, type ProcessResult } from "../../support/cli.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { programPath } from "../../support/prerequisites.ts";
import { listChildren } from "../../support/proc-file.ts";

export interface Disks {
  readonly mountPoints: readonly string[];
  /** A directory with one image for each mount point, named by its index. */
  readonly images: string;
}

export interface Cut {
  /** The moments at which a power failure leaves these disks. There are several if nothing was written between them. */
  readonly labels: readonly string[];
  readonly disks: Disks;
}

export interface Machine {
  /** Returns the path at which the test can access a path of the machine. */
  readonly path: (path: string) => string;
  /** Runs a program. It can call `sh /proc/1/cwd/cut.sh LABEL`, because the first process runs next to the images. */
  readonly run: (...command: readonly string[]) => Promise<ProcessResult>;
  /** Returns the disks as a power failure would leave them now. The machine keeps running. */
  readonly cut: (label: string) => Disks;
  readonly listCuts: () => readonly Cut[];
}

/** Moves each directory to a separate file system, because a sync on ext4 also commits the metadata of all other files. */
export function createDisks(mountPoints: readonly string[]): Disks {
  const images = freshFolder();
  for (const [index, point] of mountPoints.entries()) {
    mkdirSync(point, { recursive: true });
    const options = ["-q", "-b", "4096", "-N", "1024", "-J", "size=4", "-O", "^resize_inode", "-d", point];
    execFileSync(programPath("mkfs.ext4"), [...options, join(images, String(index)), "1G"]);
    rmSync(point, { recursive: true });
    mkdirSync(point);
  }
  return { mountPoints, images };
}

/** The mount options turn off the periodic commit, and the flush that ext4 adds for programs that rename without a sync. */
const init = `
index=0
for point; do
  mount -n -t ext4 -o loop,commit=3600,noauto_da_alloc,noatime,noinit_itable "images/$index" "$point"
  rmdir "$point/lost+found" 2>/dev/null && sync "$point"
  mountpoint -d "$point" >>devices
  index=$((index + 1))
done
ip link set lo up
echo ready
# While the shell waits for cat, it also reaps orphans.
cat
exit`;

/** Boots a machine from a copy of the disks, and turns it off after `use`. */
export async function withMachine<Result>(
  { mountPoints, images }: Disks,
  use: (machine: Machine) => Result | Promise<Result>,
): Promise<Result> {
  const home = freshFolder();
  execFileSync("cp", ["-r", "--sparse=always", images, join(home, "images")]);
  copyFileSync(join(import.meta.dirname, "cut.sh"), join(home, "cut.sh"));
  const env = { PATH: `${process.env["PATH"]}:/usr/sbin:/sbin`, LANG: "C", HOME: home };
  const namespaces = ["--mount", "--pid", "--net"];
  const boot = [...namespaces, "--fork", "--mount-proc", "sh", "-ec", init, "init", ...mountPoints];
  const child = spawn("unshare", boot, { cwd: home, env });
  const ended = finished(child);
  const listCuts = (): readonly Cut[] => readCuts(home, mountPoints);
  try {
    const failure = await Promise.race([once(child.stdout, "data").then(() => null), ended]);
    if (failure !== null) throw new Error(`failed to boot: ${failure.err}`);
    const enter = ["--target", String(listChildren(child.pid!)[0]), ...namespaces];
    return await use({
      path: (path) => `/proc/${child.pid}/root${path}`,
      run: (...command) =>
        finished(spawn("nsenter", [...enter, ...command], { env, stdio: ["ignore", "pipe", "pipe"] })),
      cut(label) {
        execFileSync("sh", [join(home, "cut.sh"), label]);
        return listCuts().at(-1)!.disks;
      },
      listCuts,
    });
  } finally {
    child.stdin.destroy();
    await ended;
    rmSync(join(home, "images"), { recursive: true });
  }
}

function readCuts(home: string, mountPoints: readonly string[]): readonly Cut[] {
  const states = new Map<string, readonly string[]>();
  for (const line of readFileSync(join(home, "cuts"), "utf8").trimEnd().split("\n")) {
    const [label = "", state = ""] = line.split(" ");
    states.set(state, [...(states.get(state) ?? []), label]);
  }
  return [...states].map(([state, labels]) => ({
    labels,
    disks: { mountPoints, images: join(home, state) },
  }));
}
