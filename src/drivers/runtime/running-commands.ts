// Lists the control-plane processes that run outside containers, with their command lines, from /proc (proc(5)). On the local
// machine this uses no shell, to keep `check` fast.
import { readdirSync, readlinkSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { parseRunning } from "../../core/formats/running-commands.ts";
import type { NetworkFacts } from "../../core/model/cluster/moved-node.ts";
import type { RunningCommand } from "../../core/model/cluster/processes.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { running } from "../../core/shell/shell.gen.ts";
import { networkScript, parseNetwork } from "../network/network-facts.ts";
import type { Host } from "../system/host.ts";
import { readOrEmpty } from "../system/processes.ts";
import { minifyShell } from "../system/quote.ts";

/** Matches a command line that may name a certificate, a kubeconfig or a configuration file. `grep -E` uses it too. */
const fileOption = "cert|kubeconfig|[.](crt|cer|pem|conf|cfg|ya?ml|toml|ini|json)";

/**
 * Shell code that prints the processes that match `fileOption`, in the format of the shell function `running`. `perennial collect`
 * omits these processes, because their arguments may hold passwords.
 */
const runningOthers = String.raw`for cmdline in $(grep -lE '${fileOption}' /proc/[0-9]*/cmdline 2>/dev/null); do
  of=${"$"}{cmdline%/cmdline}
  case $in_pods in *"$of/cgroup"*) continue ;; esac
  grep -q kubepods "$of/cgroup" 2>/dev/null && continue
  [ "$(stat -L -c '%d:%i' "$of/root" 2>/dev/null || echo "$ours")" = "$ours" ] || continue
  echo "process ${"$"}{of#/proc/}"
  sed -n 's|^Uid:[^0-9]*\([0-9]*\).*|uid \1|p; s|^[0-9].*/\([^/]*\.service\)$|unit \1|p' "$of/status" "$of/cgroup" 2>/dev/null
  echo "folder $(readlink "$of/cwd" 2>/dev/null | tr -d '\012')"
  tr '\000\012' '\012 ' 2>/dev/null <"$cmdline" | sed 's/^/word /'
  echo
done`;

/**
 * Lists the local processes outside containers that are Kubernetes or etcd programs, or whose arguments may refer to a
 * certificate. Returns an empty list if there is no /proc.
 */
export function listRunningCommands(proc: string): readonly RunningCommand[] {
  return entriesOf(proc).flatMap((entry): readonly RunningCommand[] => {
    const directory = join(proc, entry);
    const args = wordsIn(readOrEmpty(join(directory, "cmdline")));
    const hasOption = new RegExp(fileOption).test(args.join(" "));
    if (!hasOption && !/^(?:kube|etcd|hyperkube)/.test(basename(args[0] ?? ""))) return [];
    const uid = hasOption ? /^Uid:\s+(\d+)/m.exec(readOrEmpty(join(directory, "status")))?.[1] : undefined;
    if (isInPod(directory) || hasOtherRoot(directory)) return [];
    const variables = Object.entries(environmentIn(readOrEmpty(join(directory, "environ"))));
    return [
      {
        pid: Number(entry),
        words: args,
        folder: readWorkingDirectory(directory),
        environment: new Map(variables.filter(([name]) => name.startsWith("ETCD_"))),
        unit: /\/([^/\n]+\.service)$/m.exec(readOrEmpty(join(directory, "cgroup")))?.[1] ?? null,
        ...(uid === undefined ? {} : { uid: Number(uid) }),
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

/** Returns a process's working directory, or "" if it is unreadable. Only root can read it for other users' processes. */
function readWorkingDirectory(process: string): string {
  try {
    return readlinkSync(join(process, "cwd"));
  } catch {
    return "";
  }
}

/** Checks whether a process has a different root directory, as in another node's container. False if its root is not readable. */
function hasOtherRoot(directory: string): boolean {
  const [processRoot, ownRoot] = [readFileIdentity(join(directory, "root")), readFileIdentity("/")];
  return processRoot !== null && processRoot !== ownRoot;
}

/** Returns the device and inode of a path, or null if it cannot be read. */
function readFileIdentity(path: string): string | null {
  try {
    const { dev, ino } = statSync(path);
    return `${dev}:${ino}`;
  } catch {
    return null;
  }
}

/** Checks whether a process is in a pod. The kubelet puts pods under `kubepods` with every cgroup driver and version. */
function isInPod(directory: string): boolean {
  return /kubepods/.test(readOrEmpty(join(directory, "cgroup")));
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

export interface HostState {
  /** The same selection as {@link listRunningCommands}. */
  readonly commands: readonly RunningCommand[];
  readonly network: NetworkFacts | null;
}

/** Reads the processes and the addresses of a remote host in one round trip. */
export async function readHostState(host: Host): Promise<HostState> {
  const { code, stdout, stderr } = await host.sh(
    `${networkScript}\n${minifyShell(running)}running\n${runningOthers}\nexit 0\n`,
    { label: "list-processes", isQuery: true },
  );
  if (code !== 0)
    throw new AppError("command-failed", { command: "sh", reason: foreignText(`${host.name}: ${stderr}`) });
  const text = Buffer.from(stdout).toString("utf8");
  const byPid = new Map<number, RunningCommand>();
  // The script can print a process twice: once with its environment variables and once with its user. Merge the two.
  for (const one of parseRunning(text)) byPid.set(one.pid, { ...one, ...byPid.get(one.pid) });
  return { commands: [...byPid.values()], network: parseNetwork(text.split(/^process /m, 1)[0] ?? "") };
}
