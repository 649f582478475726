// Runs a real systemd and journald in new namespaces, with systemd as PID 1 and a test's directory as the root. They see this
// machine's programs read-only, and have only the test's units, no devices, no external network and no permission to set the
// clock.
import { spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { expect, vi } from "vitest";
import { builtCli, type CliResult, finished } from "./cli.ts";
import { readProcFile } from "./proc-file.ts";
import { cgroups, namespaces, restrained, systemd } from "./systemd-sandbox.ts";
import { requireIntegrationTier } from "./tier.ts";

const env = { PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", LANG: "C", HOME: "/root" };

const boot = `
root=$1 node=$2; shift 2
mount --bind "$root" "$root"; cd "$root"
for folder in /usr "$@"; do mkdir -p ".$folder"; mount --bind -o ro "$folder" ".$folder"; done
mkdir -p proc sys dev run old var/tmp var/log/journal tmp
mount --bind -o ro "$node" opt/node; mount --bind own usr/local/bin
mount -t proc proc proc; mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys; mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 run run; mount -t tmpfs -o mode=755 dev dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev/
mkdir dev/pts; mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts; ln -s pts/ptmx dev/ptmx
printf '%s\\n' 'link set lo up' 'link add eth0 up type bridge' 'address add 192.0.2.11/24 dev eth0' 'route add default via 192.0.2.1' | ip -batch -
chmod 755 . etc var; pivot_root . old; umount -l /old; mount --make-rshared /
export container=test SYSTEMD_UNIT_PATH=/etc/systemd/system:/run/systemd/system SYSTEMD_GENERATOR_PATH=/none SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/none
exec ${restrained.join(" ")} ${systemd} --unit=multi-user.target --log-target=journal
`;

const early = "[Unit]\nDefaultDependencies=no\n";
const journal =
  "[Socket]\nListenDatagram=/run/systemd/journal/socket\nListenStream=/run/systemd/journal/stdout";
const units = {
  "sysinit.target": early,
  "multi-user.target": `${early}Wants=systemd-journald.service\nAfter=systemd-journald.service`,
  "systemd-journald.socket": `${early}${journal}\nPassCredentials=yes`,
  "systemd-journald.service": `${early}Requires=systemd-journald.socket\n[Service]\nType=notify\nStandardOutput=null\nFileDescriptorStoreMax=99\nExecStart=${systemd}-journald`,
};

export interface Machine {
  readonly root: string;
  /** Writes a file, given its path inside the machine. */
  readonly put: (path: string, text: string, mode?: number) => void;
  readonly sh: (command: string) => Promise<CliResult>;
  /** Runs a command that must succeed, and returns its output. */
  readonly must: (command: string) => Promise<string>;
  /** Runs a command on a terminal, after the journal has been synced. A command that opens a pager fails the test. */
  readonly shell: (command: string) => Promise<CliResult>;
  readonly stop: () => Promise<void>;
}

/** Boots the machine. `folders` are directories of this machine that are also visible in it. */
export async function bootMachine(root: string, directories: readonly string[] = []): Promise<Machine> {
  requireIntegrationTier("starts systemd");
  const put = (path: string, text: string, mode = 0o644): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`, { mode });
  };
  for (const name of ["bin", "lib", "lib64", "sbin"]) symlinkSync(`usr/${name}`, join(root, name));
  for (const [name, text] of Object.entries(units)) put(`/etc/systemd/system/${name}`, text);
  put("/etc/systemd/journald.conf", "[Journal]\nReadKMsg=no\nAudit=");
  put("/etc/machine-id", randomUUID().replaceAll("-", ""));
  put("/etc/hostname", "m1");
  put("/etc/hosts", "127.0.0.1 localhost m1");
  put("/etc/passwd", "root:x:0:0::/root:/bin/sh");
  put("/etc/group", "root:x:0:");
  put("/own/node", '#!/bin/sh\nexec /opt/node/bin/node "$@"', 0o755);
  put("/own/perennial", `#!/bin/sh\nexec node /opt/perennial/start.cjs "$@"`, 0o755);
  put("/own/pager", "#!/bin/sh\necho A PAGER WAITS; cat", 0o755);
  // Install below /opt, which every user can read, even in a unit without access to /home and /tmp.
  spawnSync(
    "sh",
    ["-ec", 'mkdir -p opt/node; cp -r "$0" opt/perennial; chmod -R a+rX opt', dirname(builtCli())],
    { cwd: root },
  );

  const own = /^0::(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1] ?? "";
  const cgroup = join(cgroups!, own, `perennial-${randomUUID()}`);
  mkdirSync(cgroup);
  const inCgroup = (directory: string, words: readonly string[]) =>
    spawn("sh", ["-ec", 'echo $$ > "$0/cgroup.procs"; exec "$@"', directory, ...words], {
      env,
      stdio: ["ignore", "pipe", "pipe"],
    });
  const unshare = ["setpriv", "--pdeathsig", "KILL", "unshare", ...namespaces, "--fork", "--kill-child"];
  const child = inCgroup(cgroup, [
    ...unshare,
    "sh",
    "-ec",
    boot,
    "boot",
    root,
    dirname(dirname(process.execPath)),
    ...directories,
  ]);
  const ended = finished(child);
  const first = (): string => readProcFile(child.pid ?? 0, `task/${child.pid}/children`).trim();
  const stop = async (): Promise<void> => {
    if (child.exitCode === null) process.kill(Number(first() || child.pid), "SIGKILL");
    await ended;
    removeCgroup(cgroup);
  };
  const enter = (...words: readonly string[]): Promise<CliResult> =>
    finished(
      inCgroup(join(cgroup, "init.scope"), [
        "nsenter",
        "-t",
        first(),
        ...namespaces,
        ...restrained,
        ...words,
      ]),
    );
  const sh = (command: string): Promise<CliResult> => enter("sh", "-c", command);
  const must = async (command: string): Promise<string> => {
    const { code, out, err } = await enter("sh", "-ec", command);
    expect(code, `${command}\n${out}${err}`).toBe(0);
    return out;
  };
  const shell = async (command: string): Promise<CliResult> => {
    const terminal = "TERM=xterm COLUMNS=300 NO_COLOR=1 SYSTEMD_PAGER=pager SYSTEMD_PAGERSECURE=0";
    const result = await enter(
      "sh",
      "-c",
      `journalctl --sync; ${terminal} script -qec "$0" /dev/null`,
      command,
    );
    expect(result.out, command).not.toContain("A PAGER WAITS");
    return { ...result, out: result.out.replaceAll("\r", "") };
  };
  try {
    // Run no command before systemd has started: until then, the root is still this machine's.
    const hasBegun = (): boolean => existsSync(join(cgroup, "system.slice/systemd-journald.service"));
    await vi.waitUntil(() => child.exitCode !== null || hasBegun(), 60_000);
    if (child.exitCode !== null) throw new Error(`systemd has ended: ${(await ended).err}`);
    await must("systemctl start multi-user.target; journalctl --flush");
  } catch (error) {
    await stop();
    throw error;
  }
  return { root, put, sh, must, shell, stop };
}

function removeCgroup(directory: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true }))
    if (entry.isDirectory()) removeCgroup(join(directory, entry.name));
  rmdirSync(directory);
}
