// Runs a real sshd on a free port of 127.0.0.1, with its own keys, settings and known hosts. No user's ~/.ssh is read or written.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withFreePorts } from "./free-ports.ts";
import { programPath } from "./prerequisites.ts";
import { listChildren } from "./proc-file.ts";
import { requireIntegrationTier } from "./tier.ts";

export interface SshdOptions {
  /** Lines of sshd_config. */
  readonly settings?: readonly string[];
  /** Lines of ssh_config for the alias, before the usual ones. */
  readonly clientSettings?: readonly string[];
  readonly banner?: string;
  /** Root's password, for this sshd only, which gets a private /etc/shadow. Needs "ssh-passwords". */
  readonly password?: string;
  /** One line of POSIX sh that runs before the command and may print anything, like ~/.ssh/rc. */
  readonly prelude?: string;
  /** Whether the client knows the host key, knows another one, or none; default "known". */
  readonly hostKey?: "known" | "unknown" | "other";
}

export interface Sshd {
  readonly port: number;
  readonly alias: string;
  /** The configuration file for `ssh -F`. */
  readonly config: string;
  readonly folder: string;
  readonly fingerprint: string;
  readonly knownHosts: string;
  /** Returns sshd's log. */
  log(): string;
  /** Kills the processes of all connections with SIGKILL, to simulate a crash of the machine. */
  killConnections(): void;
  stop(): Promise<void>;
}

export async function startSshd(options: SshdOptions = {}): Promise<Sshd> {
  requireIntegrationTier("starts sshd");
  const directory = mkdtempSync(join(tmpdir(), "sshd-"));
  for (const name of ["host", "other", "user"]) {
    spawnSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "", "-f", join(directory, name)]);
  }
  mkdirSync("/run/sshd", { recursive: true });
  const { port, config, child } = await withFreePorts(1, async ([free = 0]) => ({
    port: free,
    config: writeConfig(directory, free, options),
    child: await startDaemon(directory, free, options.password),
  }));
  const printed = spawnSync("ssh-keygen", ["-lf", join(directory, "host.pub")], { encoding: "utf8" });
  return {
    port,
    alias: "node",
    config,
    folder: directory,
    fingerprint: printed.stdout.split(" ")[1] ?? "",
    knownHosts: join(directory, "known"),
    log: () => readFileSync(join(directory, "log"), "utf8"),
    killConnections: () => {
      for (const pid of childrenOf(child.pid ?? 0)) kill(pid);
    },
    stop: async () => {
      const gone = new Promise((resolve) => child.once("exit", resolve));
      for (const pid of childrenOf(child.pid ?? 0)) kill(pid);
      if (child.exitCode === null && child.kill("SIGTERM")) await gone;
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

function writeConfig(directory: string, port: number, options: SshdOptions): string {
  const at = (name: string): string => join(directory, name);
  const server = [
    ...(options.settings ?? []),
    `Port ${port}`,
    "ListenAddress 127.0.0.1",
    `HostKey ${at("host")}`,
    `AuthorizedKeysFile ${at("user.pub")}`,
    `PidFile ${at("pid")}`,
    "UsePAM no",
    // The default algorithm takes a tenth of a second of CPU time for each connection.
    "KexAlgorithms curve25519-sha256",
    ...(options.banner === undefined ? [] : [`Banner ${at("banner")}`]),
    "StrictModes no",
    "PermitRootLogin yes",
    "PrintMotd no",
    // Keeps bash from reading the user's ~/.bashrc, which may be slow.
    "SetEnv SHLVL=1",
    "LogLevel VERBOSE",
    "MaxStartups 100",
    ...(options.prelude === undefined
      ? []
      : [`ForceCommand ${options.prelude}; exec /bin/sh -c "$SSH_ORIGINAL_COMMAND"`]),
  ];
  writeFileSync(at("banner"), options.banner ?? "");
  writeFileSync(at("sshd_config"), `${server.join("\n")}\n`);
  const known = { known: "host.pub", other: "other.pub", unknown: null }[options.hostKey ?? "known"];
  const key = known === null ? "" : `[127.0.0.1]:${port} ${readFileSync(at(known), "utf8")}`;
  writeFileSync(at("known"), key);
  const client = [
    "Host node",
    ...(options.clientSettings ?? []),
    "HostName 127.0.0.1",
    `Port ${port}`,
    "User root",
    `IdentityFile ${at("user")}`,
    "IdentitiesOnly yes",
    "IdentityAgent none",
    `UserKnownHostsFile ${at("known")}`,
    "GlobalKnownHostsFile /dev/null",
  ];
  writeFileSync(at("ssh_config"), `${client.join("\n")}\n`);
  return at("ssh_config");
}

async function startDaemon(directory: string, port: number, password?: string): Promise<ChildProcess> {
  const program = programPath("sshd");
  const log = join(directory, "log");
  writeFileSync(log, "");
  const args = ["-D", "-f", join(directory, "sshd_config"), "-E", log];
  const child =
    password === undefined
      ? spawn(program, args, { stdio: "ignore" })
      : spawn("unshare", [...shadowed(directory, password), program, ...args], { stdio: "ignore" });
  while (!readFileSync(log, "utf8").includes(`listening on 127.0.0.1 port ${port}`)) {
    if (child.exitCode !== null || child.signalCode !== null)
      throw new Error(`sshd: ${readFileSync(log, "utf8")}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  return child;
}

function shadowed(directory: string, password: string): readonly string[] {
  const shadow = join(directory, "shadow");
  const hash = spawnSync("openssl", ["passwd", "-6", "-stdin"], { input: `${password}\n`, encoding: "utf8" });
  writeFileSync(shadow, `root:${hash.stdout.trim()}:19000:0:99999:7:::\n`, { mode: 0o600 });
  return ["-m", "sh", "-c", `mount --bind '${shadow}' /etc/shadow && exec "$@"`, "sh"];
}

/** Returns all descendants of a process, direct children first. */
function childrenOf(pid: number): readonly number[] {
  const direct = listChildren(pid);
  return [...direct, ...direct.flatMap((child) => childrenOf(child))];
}

function kill(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
