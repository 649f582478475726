// The typed interface to what ha.sh and tos.sh have in common: hosts, commands on them, `expire`, `prove` and `down`.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import {
  type CommandOptions,
  type CommandResult,
  requireSuccess,
  type RunningCommand,
  startCommand,
} from "./process.ts";
import { saveLogs } from "./save-logs.ts";

const checkout = resolve(import.meta.dirname, "../../..");

export interface Hosts {
  /** The work directory, with `ssh_config`, `cluster.yaml` and `kubeconfig`. */
  readonly directory: string;
  /** All host names, the control-plane nodes first. */
  readonly nodes: readonly string[];
  readonly controlPlane: readonly string[];
  /** The Kubernetes version, such as `v1.34.3`. */
  readonly version: string;
  /** Returns the path on this machine of a host's file. */
  path(host: string, file: string): string;
  /** Starts a command of the script. */
  start(args: readonly string[], options?: CommandOptions): RunningCommand;
  /** Runs a command of the script and returns stdout. Throws if it fails. */
  run(args: readonly string[], options?: CommandOptions): Promise<string>;
  /** Runs a shell command on a host, as root. */
  ssh(host: string, command: string, options?: CommandOptions): Promise<CommandResult>;
  /** Like `ssh`, but returns stdout and throws if the command fails. */
  exec(host: string, command: string, options?: CommandOptions): Promise<string>;
  /** Runs a program of this machine in the hosts' network. */
  net(argv: readonly string[], options?: CommandOptions): Promise<CommandResult>;
  expire(...flags: readonly ("-soon" | "-ca" | "-reboot")[]): Promise<void>;
  /** Records the state that `prove` compares with. */
  mark(): Promise<void>;
  /**
   * Throws with the failed checks unless all pass. `only` and `except` are regular expressions that select checks.
   * `rolled` lists the keys that must have been replaced. An empty list means all keys.
   */
  prove(options?: {
    readonly only?: string;
    readonly except?: string;
    readonly rolled?: readonly string[];
  }): Promise<void>;
  /** Installs `perennial` on all hosts: the package in PERENNIAL_E2E_PACKAGE, or else this checkout's build. */
  installCli(): Promise<void>;
  /** Records whether a later `startHosts` with the same HA_DIR may use the cluster as it is. */
  setReusable(isReusable: boolean): void;
  /** Removes the cluster, unless it is the caller's own (HA_DIR). */
  down(): Promise<void>;
}

/**
 * Runs the script's `up`. The cluster is removed when this process exits, even after SIGKILL.
 * If HA_DIR is set, the cluster there is used and left running. If an earlier call created it with other arguments, or marked it as
 * not reusable, it is replaced. A cluster that was created manually is never replaced.
 */
export async function startHosts(script: string, env: Readonly<Record<string, string>>): Promise<Hosts> {
  const given = process.env["HA_DIR"];
  // Not the temporary directory of the tests: that may be in memory, and may be removed before the cluster has stopped.
  const directory = given ? resolve(given) : `/tmp/perennial-cluster-${randomBytes(4).toString("hex")}`;
  const file = join(import.meta.dirname, script);
  const start: Hosts["start"] = (args, options = {}) =>
    startCommand([file, ...args], { ...options, env: { ...env, ...options.env, HA_DIR: directory } });
  const run: Hosts["run"] = async (args, options) =>
    requireSuccess(`${script} ${args.join(" ")}`, await start(args, options).result);
  const ssh: Hosts["ssh"] = (host, command, options) => start(["ssh", host, command], options).result;
  const readNodes = (): readonly string[] => readSetting(directory, "NODES").split(" ");
  const down = given ? () => Promise.resolve() : removeAtExit(file, directory);

  const kind = JSON.stringify([script, env]);
  const kindFile = join(directory, "kind");
  const setReusable = (isReusable: boolean): void => {
    if (existsSync(kindFile)) writeFileSync(kindFile, isReusable ? kind : "");
  };

  try {
    if (existsSync(kindFile) && readFileSync(kindFile, "utf8") !== kind) await run(["down"]);
    if ((await start(["net", "true"]).result).code !== 0) {
      await run(["up"]).finally(() => existsSync(directory) && writeFileSync(kindFile, ""));
      setReusable(true);
    }
  } catch (error) {
    if (existsSync(join(directory, "settings"))) await saveLogs({ directory, nodes: readNodes(), ssh });
    await down();
    throw error;
  }
  return {
    directory,
    nodes: readNodes(),
    controlPlane: readSetting(directory, "CONTROL").split(" "),
    version: readSetting(directory, "VERSION"),
    path: (host, path) => join(directory, host, path),
    start,
    run,
    ssh,
    exec: (host, command, options) => run(["ssh", host, command], options),
    net: (argv, options) => start(["net", ...argv], options).result,
    expire: async (...flags) => {
      await run(["expire", ...flags]);
    },
    mark: async () => {
      await run(["mark"]);
    },
    prove: async ({ only = ".", except = "", rolled } = {}) => {
      const args = ["prove", ...(rolled ? ["-rolled", ...rolled] : [])];
      const { code, out, err } = await start(args, { env: { ONLY: only, EXCEPT: except } }).result;
      if (code !== 0) throw new Error(`${script} prove failed\n${out.replace(/^ok .*\n/gm, "")}${err}`);
      if (!/^ok /m.test(out)) throw new Error(`no check of ${script} prove matches ${only}`);
    },
    installCli: () => installCli(join(directory, "local")),
    setReusable,
    down,
  };
}

/** Returns a value that `up` has saved. */
export function readSetting(directory: string, name: string): string {
  const value = new RegExp(`^declare \\S+ ${name}="(.*)"$`, "m").exec(
    readFileSync(join(directory, "settings"), "utf8"),
  )?.[1];
  if (value === undefined) throw new Error(`${directory}/settings has no ${name}`);
  return value;
}

/** Starts a detached process that runs `down` when its input closes. The returned function closes it early, and waits. */
function removeAtExit(script: string, directory: string): () => Promise<void> {
  const guard = spawn("sh", ["-c", 'read -r _; exec "$0" down', script], {
    env: { ...process.env, HA_DIR: directory },
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  const exited = new Promise((done) => guard.once("exit", done));
  guard.unref();
  return async () => {
    guard.ref();
    guard.stdin.end();
    await exited;
    if (existsSync(directory)) throw new Error(`failed to remove the cluster in ${directory}`);
  };
}

/** `local` is /usr/local of every host. */
async function installCli(local: string): Promise<void> {
  const home = join(local, "perennial");
  const link = join(local, "bin/perennial");
  for (const path of [home, link]) rmSync(path, { recursive: true, force: true });
  mkdirSync(home);
  const archive = process.env["PERENNIAL_E2E_PACKAGE"];
  if (archive) {
    const tar = startCommand(["tar", "-xzf", archive, "-C", home, "--strip-components=1"]);
    requireSuccess(`unpacking ${archive}`, await tar.result);
  } else {
    for (const name of ["bin", "deploy", "dist", "profiles", "package.json"])
      cpSync(join(checkout, name), join(home, name), { recursive: true, verbatimSymlinks: true });
    cpSync(process.execPath, join(home, "node/node"));
  }
  symlinkSync("../perennial/bin/perennial", link);
}
