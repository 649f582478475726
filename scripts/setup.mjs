// Installs the pinned dependencies if they are missing or do not match the lock file.
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { run } from "./run.mjs";

const root = resolve(import.meta.dirname, "..");

/** Static imports are resolved before this call, so the caller must load dependencies with `import()` after it. */
export function ensureDependencies() {
  if (Number.parseInt(process.versions.node, 10) < 26) {
    console.error(
      `error: Node.js ${process.versions.node} is too old\nhint: Perennial needs Node.js 26 or newer`,
    );
    process.exit(1);
  }
  if (hasLockedPackages(root)) return;
  // Skip all install scripts, including ours: the caller builds what it needs.
  const words = ["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  // These flags override NODE_ENV=production and the setting that `npm pack --dry-run` passes on.
  run("npm", [...words, "--include=dev", "--no-dry-run"], { cwd: root });
}

/**
 * Compares the lock file with the record that npm writes at the end of every installation.
 * @param {string} directory
 */
export function hasLockedPackages(directory) {
  const record = join(directory, "node_modules/.package-lock.json");
  if (!existsSync(record)) return false;
  const [locked, installed] = [join(directory, "package-lock.json"), record].map(
    (path) => JSON.parse(readFileSync(path, "utf8")).packages,
  );
  // The empty path is the project itself.
  const required = Object.keys(locked).filter((path) => path !== "" && !locked[path].optional);
  return [...required, ...Object.keys(installed)].every((path) =>
    ["version", "integrity"].every((field) => installed[path]?.[field] === locked[path]?.[field]),
  );
}
