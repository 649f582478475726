// Programs of a control plane that run outside of containers, with the words that they were started with. Of this machine they are read without
// a shell, since `check` waits for it. INPUTS: /proc (proc(5)). OUTPUTS: none.
import { readdirSync, readlinkSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { parseRunning } from "../../core/kubeconfig/running-commands.ts";
import { AppError } from "../../core/model/errors.ts";
import type { RunningCommand } from "../../core/model/processes.ts";
import { running } from "../../core/shell/shell.gen.ts";
import type { Host } from "../shared/ssh/host.ts";
import { travelling } from "../shared/ssh/quote.ts";
import { readOrEmpty } from "../shared/processes.ts";

/** Those of others, and of containers, are left out; empty where there is no /proc. */
export function runningCommands(proc: string): readonly RunningCommand[] {
  return entriesOf(proc).flatMap((entry): readonly RunningCommand[] => {
    const folder = join(proc, entry);
    const words = wordsIn(readOrEmpty(join(folder, "cmdline")));
    if (!/^(?:kube|etcd|hyperkube)/.test(basename(words[0] ?? ""))) return [];
    if (isInPod(folder) || hasOtherRoot(folder)) return [];
    const variables = Object.entries(environmentIn(readOrEmpty(join(folder, "environ"))));
    return [
      {
        pid: Number(entry),
        words,
        folder: folderOf(folder),
        environment: new Map(variables.filter(([name]) => name.startsWith("ETCD_"))),
        unit: /\/([^/\n]+\.service)$/m.exec(readOrEmpty(join(folder, "cgroup")))?.[1] ?? null,
      },
    ];
  });
}

function entriesOf(proc: string): readonly string[] {
  try {
    return readdirSync(proc).filter((entry) => /^\d+$/.test(entry));
  } catch {
    return [];
  }
}

/** Only root sees where the processes of others are. */
function folderOf(process: string): string {
  try {
    return readlinkSync(join(process, "cwd"));
  } catch {
    return "";
  }
}

/** A process in a container of another node has a root directory of its own. Whose root we may not see is not told apart. */
function hasOtherRoot(folder: string): boolean {
  const [theirs, ours] = [placeOf(join(folder, "root")), placeOf("/")];
  return theirs !== null && theirs !== ours;
}

/** Device and inode; null when it is not known. */
function placeOf(path: string): string | null {
  try {
    const { dev, ino } = statSync(path);
    return `${dev}:${ino}`;
  } catch {
    return null;
  }
}

/** The kubelet puts pods below `kubepods`, whatever its cgroup driver and version. */
function isInPod(folder: string): boolean {
  return /kubepods/.test(readOrEmpty(join(folder, "cgroup")));
}

function wordsIn(text: string): readonly string[] {
  return text === "" ? [] : text.replace(/\0$/, "").split("\0");
}

function environmentIn(text: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    wordsIn(text).flatMap((word) => {
      const equals = word.indexOf("=");
      return equals > 0 ? [[word.slice(0, equals), word.slice(equals + 1)]] : [];
    }),
  );
}

/** The same of a host, by the function that `perennial collect` has. Rejects with what the host rejects with. */
export async function runningCommandsOn(host: Host): Promise<readonly RunningCommand[]> {
  const { code, stdout, stderr } = await host.sh(`${travelling(running)}running\nexit 0\n`);
  if (code !== 0) throw new AppError("command-failed", { command: "sh", reason: `${host.name}: ${stderr}` });
  return parseRunning(Buffer.from(stdout).toString("utf8"));
}
