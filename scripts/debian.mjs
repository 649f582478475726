// @ts-check
// Unpacks packages of another Debian release into `.cache/`, an ignored directory of the checkout. Nothing is installed.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";

const cache = resolve(import.meta.dirname, "../.cache/debian");
const timeoutMs = 10 * 60_000;

/** @typedef {{ readonly suite: string, readonly name: string }} DebianPackage */

/**
 * Returns the directory with the package's files. It exists only after a complete download.
 * @param {DebianPackage} debianPackage
 */
export function unpackedDirectory({ suite, name }) {
  return join(cache, `${suite}-${name}`);
}

/**
 * Downloads the package from this machine's Debian mirror, as the cluster harness does, and unpacks it. Throws if that fails.
 * @param {DebianPackage} debianPackage
 */
export function unpackDebianPackage(debianPackage) {
  mkdirSync(cache, { recursive: true });
  const staging = mkdtempSync(join(cache, ".staging-"));
  const script = '. "$HERE/lib/common.sh"; . "$HERE/lib/programs.sh"; unpack_debian "$@"';
  try {
    execFileSync("bash", ["-c", script, "bash", debianPackage.suite, debianPackage.name], {
      cwd: staging,
      env: { ...process.env, WORK: staging, HERE: resolve(import.meta.dirname, "../test/e2e/cluster") },
      stdio: ["ignore", "inherit", "inherit"],
      timeout: timeoutMs,
    });
    renameSync(staging, unpackedDirectory(debianPackage));
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}
