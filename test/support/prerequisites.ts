// The only way to skip a test: `it("title", needs("etcd", "root"), () => ...)`, and the same for `describe`.
// `npm test` names the missing prerequisites at the end of the run. CI fails on them.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { locateProgram, type ProgramName, programs } from "../../scripts/programs.mjs";
import { canUseNamespaces } from "../../src/lab/namespaces.ts";
import { canHaveSystemd } from "./systemd-sandbox.ts";
import { requireIntegrationTier } from "./tier.ts";

declare module "vitest" {
  interface TaskMeta {
    /** The missing prerequisites of a skipped test. scripts/test.mjs reads them from the JSON report. */
    missing?: readonly string[];
  }
}

type CapabilityName =
  | "api-server"
  | "cluster"
  | "device-files"
  | "extended-attributes"
  | "immutable-files"
  | "lab"
  | "lab-hosts"
  | "loop-devices"
  | "mounts"
  | "openssl-v1-certificates"
  | "root"
  | "ssh-passwords"
  | "ssh-server"
  | "sudo-site"
  | "systemd";

/** A program of scripts/programs.mjs, or a capability of this machine. */
export type Prerequisite = ProgramName | CapabilityName;

interface Capability {
  readonly requires?: readonly Prerequisite[];
  /** Tries the capability out. Runs only if everything in `requires` is available. */
  readonly probe?: () => boolean;
}

const capabilities: Readonly<Record<CapabilityName, Capability>> = {
  "api-server": { requires: ["etcd", "kubernetes"] },
  // The harness in test/e2e/cluster needs cgroup v1.
  cluster: {
    requires: [
      "apt-get",
      "bash",
      "cni-plugins",
      "conntrack",
      "curl",
      "go",
      "haproxy",
      "ip",
      "iptables",
      "kubectl",
      "kubernetes",
      "openssl",
      "ps",
      "python3",
      "runc",
      "socat",
      "ssh-server",
      "sudo",
      "systemd-analyze",
    ],
    probe: () =>
      process.arch === "x64" &&
      inScratchDirectory(
        "test -w /sys/fs/cgroup/freezer/tasks && unshare --net --mount --pid --cgroup --fork true",
      ),
  },
  "device-files": {
    requires: ["root"],
    probe: () => inScratchDirectory("mknod device c 1 5"),
  },
  "extended-attributes": {
    requires: ["getfattr"],
    probe: () => inScratchDirectory("setfattr -n user.perennial -v x file"),
  },
  "immutable-files": {
    requires: ["root", "chattr"],
    probe: () => inScratchDirectory("chattr +i file && chattr -i file"),
  },
  lab: { requires: ["etcd", "etcdctl"] },
  "lab-hosts": { requires: ["lab", "ssh-server", "ip"], probe: canUseNamespaces },
  "loop-devices": {
    requires: ["root", "mkfs.ext4", "ip"],
    probe: () =>
      inScratchDirectory(
        `${programPath("mkfs.ext4")} -q file 4M && mkdir point && unshare --mount --net --pid --fork mount -n -o loop file point`,
      ),
  },
  mounts: {
    requires: ["root"],
    probe: () => inScratchDirectory("mkdir point && mount -t tmpfs tmpfs point && umount point"),
  },
  // From 3.2 on, OpenSSL writes only certificates of version 3.
  "openssl-v1-certificates": {
    requires: ["openssl"],
    probe: () => inScratchDirectory(String.raw`openssl version | grep -Eq '^OpenSSL (1|3\.[01])\.'`),
  },
  root: { probe: () => process.geteuid?.() === 0 },
  // The test's sshd gets a private /etc/shadow.
  "ssh-passwords": {
    requires: ["ssh-server", "openssl"],
    probe: () => inScratchDirectory("unshare --mount mount --bind /etc/shadow /etc/shadow"),
  },
  // sshd has to be root to log a user in.
  "ssh-server": { requires: ["root", "sshd", "ssh"] },
  // test/support/sudo-site.sh puts an overlay on its /etc.
  "sudo-site": {
    requires: ["ssh-server", "sudo", "ip", "openssl", "bash"],
    probe: () =>
      inScratchDirectory(
        "grep -qw overlay /proc/filesystems && unshare --mount --net --pid --uts --fork true",
      ),
  },
  systemd: { requires: ["ssh-server", "ip", "systemd-analyze"], probe: canHaveSystemd },
};

/** What a test of the first tier may need: OpenSSL, basic system tools, and privileges. */
const basics: ReadonlySet<Prerequisite> = new Set([
  "bash",
  "dash",
  "device-files",
  "extended-attributes",
  "immutable-files",
  "mounts",
  "openssl",
  "openssl-v1-certificates",
  "root",
]);

export interface SkipOptions {
  readonly skip?: true;
  readonly meta?: { readonly missing: readonly string[] };
}

/**
 * Returns the options that skip a test or suite unless all prerequisites are available.
 * The body of a skipped `describe` still runs, so start programs only in hooks and tests.
 */
export function needs(...prerequisites: readonly Prerequisite[]): SkipOptions {
  for (const name of prerequisites) if (!basics.has(name)) requireIntegrationTier(`needs ${name}`);
  const missing = [...new Set(prerequisites.flatMap(findMissing))];
  return missing.length === 0 ? {} : { skip: true, meta: { missing } };
}

/** Returns the path of a program that the test has declared; for `kubernetes`, the directory of the binaries. */
export function programPath(name: ProgramName): string {
  const path = locateProgram(name);
  if (path === null) throw new Error(`${name} is not installed: declare it with needs("${name}")`);
  return path;
}

function findMissing(name: Prerequisite): readonly Prerequisite[] {
  if (isProgram(name)) return locateProgram(name) === null ? [name] : [];
  const { requires = [], probe } = capabilities[name];
  const missing = requires.flatMap(findMissing);
  if (missing.length > 0 || probe === undefined) return missing;
  // What a file system supports depends on the temporary directory, which `useDisk` changes.
  const key = `${name} ${tmpdir()}`;
  if (!probed.has(key)) probed.set(key, probe());
  return probed.get(key) === true ? [] : [name];
}

const probed = new Map<string, boolean>();

function isProgram(name: Prerequisite): name is ProgramName {
  return Object.hasOwn(programs, name);
}

/** Reports whether a shell command succeeds in a new directory that contains an empty `file`. */
function inScratchDirectory(command: string): boolean {
  const cwd = mkdtempSync(join(tmpdir(), "probe-"));
  try {
    writeFileSync(join(cwd, "file"), "");
    return spawnSync("sh", ["-c", command], { cwd, stdio: "ignore" }).status === 0;
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
