// Builds the shipped packages without network access.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { freshFolder } from "./fixtures.ts";
import { requireIntegrationTier } from "./tier.ts";

/** Creates a small substitute for the downloaded Node.js that shows which binary ran. */
export function createFakeNode(): string {
  const path = join(freshFolder(), "node");
  writeFileSync(path, `#!/bin/sh\nBUNDLED=yes exec '${process.execPath}' "$@"\n`, { mode: 0o755 });
  writeFileSync(join(path, "../LICENSE"), "Node.js is licensed for use as follows\n");
  return path;
}

/** Builds the package without Node.js and the one for linux-x64, and returns their directory. */
export function buildPackages(nodeBinary: string): string {
  requireIntegrationTier("builds the packages");
  const out = join(freshFolder(), "out");
  const script = resolve(import.meta.dirname, "../../scripts/package.mjs");
  const platforms = ["--platform", "any", "--platform", "linux-x64"];
  execFileSync(process.execPath, [script, "--out", out, "--node-binary", nodeBinary, ...platforms], {
    env: { PATH: process.env["PATH"] ?? "", GOGC: "400", SOURCE_DATE_EPOCH: "1700000000" },
  });
  return out;
}

/** Unpacks a package, and returns its top directory. */
export function unpack(archive: string): string {
  const directory = freshFolder();
  execFileSync("tar", ["-x", "-z", "-f", archive, "-C", directory]);
  return join(directory, archive.replace(/^.*\/|\.tar\.gz$/g, ""));
}
