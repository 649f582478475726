// The nodes whose power is cut, each with its disks and its renewal.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect } from "vitest";
import { clusterFile } from "../../cli/cluster-support.ts";
import { person, unpack } from "../../support/age.ts";
import { builtCli } from "../../support/cli.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { expiredMaster, renewal } from "../../support/operator.ts";
import { programPath } from "../../support/prerequisites.ts";
import { expectIntactSnapshot, findRun } from "./judge.ts";
import { createDisks, type Disks, type Machine, withMachine } from "./machine.ts";

export interface Site {
  /** The last disk has the operator's files. */
  readonly disks: Disks;
  readonly root: string;
  /** The state directory that has the journal. */
  readonly state: string;
  /** The arguments that select the node. */
  readonly target: readonly string[];
  readonly renewal: readonly string[];
  /** The files that the renewal replaces, relative to the root. */
  readonly replaced: readonly string[];
  /** Starts the node's processes after a boot. */
  readonly start?: (machine: Machine) => Promise<void>;
  readonly expectRunning?: (machine: Machine) => Promise<void>;
  /** Checks what a successful renewal leaves in addition to the replaced files. */
  readonly expectOutputs?: (machine: Machine) => void | Promise<void>;
}

const pki = "etc/kubernetes/pki";
const pair = [`${pki}/apiserver.crt`, `${pki}/apiserver.key`];
const replaced = [...pair, "etc/kubernetes/admin.conf", "root/.kube/config"];
const partitions = ["etc", "root", "var/lib"];

/** Describes a node that the local driver writes. `output` is the mount point of a disk for the operator's files. */
export function createLocalSite(root: string, output: string): Site {
  const disks = createDisks([...partitions.map((path) => join(root, path)), output]);
  return { disks, root, state: join(root, "var/lib/perennial"), target: ["--root", root], renewal, replaced };
}

export async function createArchivingSite(): Promise<Site> {
  const [output, reader] = [freshFolder(), await person()];
  const root = expiredMaster();
  const key = readFileSync(join(root, pki, "apiserver.key"));
  return {
    ...createLocalSite(root, output),
    renewal: [...renewal, "--backup-to", output, "--backup-recipient", reader.recipient],
    async expectOutputs({ path }) {
      const [name = "", ...others] = readdirSync(path(output));
      expect(others).toEqual([]);
      const content = await unpack(path(join(output, name)), reader);
      expect(readFileSync(join(content, "before/m1", pki, "apiserver.key"))).toEqual(key);
    },
  };
}

/** A node that the shell driver writes through a real sshd. The workstation's state directory loses power at the same time. */
export function createSshSite(): Site {
  const [root, home, workstation] = [expiredMaster(), freshFolder(), freshFolder()];
  const write = (name: string, ...lines: readonly string[]): void =>
    writeFileSync(join(home, name), `${lines.join("\n")}\n`, { mode: 0o700 });
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(home, "key")]);
  mkdirSync("/run/sshd", { recursive: true });
  writeFileSync(join(root, "etc/passwd"), "root:x:0:0::/root:/bin/sh\n");
  write("known", `m1 ${readFileSync(join(home, "key.pub"), "utf8")}`);
  write(
    "ssh_config",
    `ProxyCommand ${programPath("sshd")} -i -f ${home}/sshd_config`,
    `IdentityFile ${home}/key`,
    `UserKnownHostsFile ${home}/known`,
  );
  write(
    "sshd_config",
    `HostKey ${home}/key`,
    `AuthorizedKeysFile ${home}/key.pub`,
    "StrictModes no",
    "KexAlgorithms curve25519-sha256",
    "SetEnv SHLVL=1",
    `ForceCommand exec unshare --mount sh -e ${home}/session`,
  );
  write(
    "session",
    ...partitions.map((path) => `mount -n --bind ${root}/${path} /${path}`),
    `[ ! -e /proc/1/cwd/recording ] || PATH=${home}:$PATH`,
    'exec sh -c "$SSH_ORIGINAL_COMMAND"',
  );
  // One script replaces all files of a node, without failpoints. Its syncs take their place.
  write(
    "sync",
    "#!/bin/sh -e",
    '/bin/sync "$@"',
    "case $PWD in /etc/* | /root/*) sh /proc/1/cwd/cut.sh shell.after-sync ;; esac",
  );
  const file = clusterFile(home, "power.yaml", ["- {name: m1, ssh: root@m1}", "ssh: {config: ssh_config}"]);
  const state = join(workstation, "state");
  return {
    ...createLocalSite(root, workstation),
    state,
    target: ["-f", file, "--state-dir", state, "--no-probe"],
  };
}

/** A lab with a real etcd and a worker. A power failure kills its processes. etcd's own data is not on an image. */
export async function createRunningSite(): Promise<Site> {
  const [directory, workstation] = [freshFolder(), freshFolder()];
  const [root, state] = [join(directory, "m1"), join(workstation, "state")];
  const lab = (...words: readonly string[]) => [
    process.execPath,
    builtCli(),
    "lab",
    ...words,
    "--dir",
    directory,
  ];
  await withMachine(createDisks([]), async ({ run }) => {
    const up = lab(
      "up",
      "--hosts",
      "1",
      "--workers",
      "1",
      "--loopback",
      "--pace",
      "0.05",
      "--key-algorithm",
      "ECDSA-P256",
    );
    expect(await run(...up)).toMatchObject({ code: 0, err: "" });
  });
  const expectRunning = ({ run }: Machine): Promise<void> =>
    expect.poll(() => run(...lab("status")), { interval: 2000 }).toMatchObject({ code: 0 });
  const kubeletPki = "../w1/var/lib/kubelet/pki";
  const kubeletFile = basename(readlinkSync(join(root, kubeletPki, "kubelet-client-current.pem")));
  const mounted = ["etc", "var/lib/perennial", kubeletPki, "../w1/var/lib/perennial"];
  return {
    disks: createDisks([...mounted.map((path) => join(root, path)), workstation]),
    root,
    state,
    target: ["-f", join(directory, "cluster.yaml"), "--state-dir", state, "--probe"],
    renewal: ["renew", "etcd-server", "scheduler.conf", "w1/kubelet.conf", "--yes"],
    replaced: [
      `${pki}/etcd/server.crt`,
      `${pki}/etcd/server.key`,
      "etc/kubernetes/scheduler.conf",
      `${kubeletPki}/${kubeletFile}`,
    ],
    async start(machine) {
      const { id } = JSON.parse(readFileSync(join(directory, "lab.json"), "utf8")) as { id: string };
      for (const host of ["m1", "w1"]) {
        const proc = join(directory, host, "proc");
        for (const name of readdirSync(proc)) if (/^\d+$/.test(name)) rmSync(join(proc, name));
        const detach = `PERENNIAL_LAB=${id} PERENNIAL_LAB_HOST=${host} exec -a "$0" "$@" >/dev/null 2>&1 &`;
        for (const role of [...(host === "m1" ? ["balancer"] : []), "runtime", "kubelet"]) {
          const own =
            role === "kubelet" ? ["--", `--kubeconfig=${directory}/${host}/etc/kubernetes/kubelet.conf`] : [];
          await machine.run("bash", "-c", detach, role, ...lab("run", role, "--host", host), ...own);
        }
      }
      await expectRunning(machine);
    },
    expectRunning,
    expectOutputs: ({ path }) =>
      expectIntactSnapshot(join(findRun(path(state)).directory, "etcd-snapshot.db")),
  };
}
