// The control planes of test/fixtures/control-planes.tar.gz, unpacked once, with fresh copies for tests that write.
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  symlinkSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

const archive = resolve(import.meta.dirname, "../fixtures/control-planes.tar.gz");

/** Caches the directory into which this process unpacked the archive. */
const unpacked: { dir?: string } = {};

/** Creates an empty directory, which is removed at the end of the test run. */
export function freshFolder(): string {
  return mkdtempSync(join(tmpdir(), "fixture-"));
}

/**
 * Returns the directory with all the trees (`kubeadm-valid`, `tos-expired`, ...). It is shared, so never write to it. Modes and
 * links are those of the archive, whatever the umask is.
 */
export function unpackFixtures(): string {
  if (unpacked.dir !== undefined && existsSync(unpacked.dir)) return unpacked.dir;
  const dir = freshFolder();
  execFileSync("tar", ["-x", "-z", "-p", "--no-same-owner", "-f", archive, "-C", dir]);
  unpacked.dir = dir;
  return dir;
}

/**
 * Returns a fresh copy of a tree, `fixture("kubeadm-valid")`, or of a part of one, `fixture("kubeadm-ha-expired/m1")`. The caller
 * may change it. Modes, times and links are preserved.
 */
export function fixture(name: string): string {
  const source = join(unpackFixtures(), name);
  const copy = join(freshFolder(), "tree");
  copyTree(source, copy);
  return copy;
}

/** Copies a tree with its modes, times and links, but not its owners. This is faster than starting `cp`. */
export function copyTree(from: string, to: string): void {
  const stats = lstatSync(from);
  if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
  else if (stats.isDirectory()) {
    mkdirSync(to);
    for (const name of readdirSync(from)) copyTree(join(from, name), join(to, name));
    chmodSync(to, stats.mode);
  } else copyFileSync(from, to, constants.COPYFILE_EXCL);
  lutimesSync(to, stats.atime, stats.mtime);
}

/** Points the kubeconfigs of a copy of m1 at its own API server, so that nothing suggests other control-plane nodes. */
export function withoutLoadBalancer(root: string): string {
  const names = [
    "admin.conf",
    "super-admin.conf",
    "controller-manager.conf",
    "scheduler.conf",
    "kubelet.conf",
  ];
  for (const name of [...names.map((one) => `etc/kubernetes/${one}`), "root/.kube/config"]) {
    const path = join(root, name);
    if (existsSync(path))
      writeFileSync(
        path,
        readFileSync(path, "utf8").replace(
          /server: https:\/\/lb\.example\.internal/,
          "server: https://127.0.0.1",
        ),
      );
  }
  return root;
}
