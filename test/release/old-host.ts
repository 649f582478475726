// A root directory like CentOS 7: its only C library is glibc 2.17, and its processes get the system calls of Linux 3.10.
import { type ChildProcessWithoutNullStreams, execFileSync, spawn } from "node:child_process";
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { installCondaBuilds } from "../../scripts/conda.mjs";
import { freshFolder } from "../support/fixtures.ts";

const builds = (
  [
    ["sysroot_linux-64", "2.17", "69ab5804bdd2e8e493d5709eebff382a72fab3e9af6adf93a237ccf8f7dbd624"],
    ["bash", "4.4.18", "73a1175eaaa0f291c51180643aa978c39515d83d51e4926b5f6ee2af871a814a"],
    ["coreutils", "8.31", "862baef8e958815c67e5c6a0896fa4c0894af11077a75deb5a0ce24cef3823a1"],
    ["ncurses", "6.6", "5d46557214ed184381dafe835b7c94a474a1c3b307a08a250b1ea4779b44ffb3"],
    ["readline", "8.3", "01b3fe073a66e321970d09e04b388708f8cbdca5cdfbfcb7c9eeb470ad10383d"],
  ] as const
).map(([name, version, sha256]) => ({ name, version, sha256 }));

export interface OldHost {
  readonly root: string;
  /** Starts a shell command in the root. SIGKILL also ends its children. */
  start(command: string): ChildProcessWithoutNullStreams;
}

export function createOldHost(): OldHost {
  const directory = freshFolder();
  const [prefix, root, kernel] = [
    join(directory, "conda"),
    join(directory, "root"),
    join(directory, "linux"),
  ];
  installCondaBuilds(prefix, builds, "/usr/local");
  renameSync(join(prefix, "x86_64-conda-linux-gnu/sysroot"), root);
  renameSync(prefix, join(root, "usr/local"));
  for (const name of ["bin", "dev", "opt", "proc", "root", "tmp"]) mkdirSync(join(root, name));
  symlinkSync("/usr/local/bin/bash", join(root, "bin/sh"));
  writeFileSync(join(root, "etc/passwd"), "root:x:0:0::/root:/bin/sh\n");
  execFileSync("gcc", ["-o", kernel, join(import.meta.dirname, "linux-3.10.c")]);

  // On an old kernel, OpenSSL creates a shared memory segment.
  const namespaces = ["--mount", "--ipc", "--pid", "--kill-child", `--mount-proc=${root}/proc`];
  const devices =
    'for name in null random urandom; do : >dev/$name; mount --bind /dev/$name dev/$name; done; exec "$@"';
  const enter = [...namespaces, "sh", "-ec", devices, "sh", kernel, "chroot", root, "/bin/sh", "-c"];
  const env = { PATH: "/usr/local/bin:/usr/bin:/usr/sbin:/bin", HOME: "/root" };
  return { root, start: (command) => spawn("unshare", [...enter, command], { cwd: root, env }) };
}
