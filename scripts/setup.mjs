// Installs the pinned dependencies if they are missing or do not match the lock file.
import { createHash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { run } from "./run.mjs";

const root = resolve(import.meta.dirname, "..");
const stamp = join(root, "node_modules", ".perennial-lock");

export function ensureDependencies() {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  if (major < 20 || (major === 20 && minor < 19)) {
    console.error(
      `error: Node.js ${process.versions.node} is too old\nhint: Perennial needs Node.js 20.19 or newer`,
    );
    process.exit(1);
  }
  const digest = createHash("sha256")
    .update(readFileSync(join(root, "package-lock.json")))
    .digest("hex");
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === digest) return;
  // Skip all install scripts, including ours: the caller builds what it needs.
  const words = ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  run("npm", words, { cwd: root });
  writeFileSync(stamp, digest);
}
