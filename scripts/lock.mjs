// Regenerates package-lock.json after a change of dependencies. It records versions and integrity hashes but no download URLs, so
// that the packages come from whichever registry npm is configured for.
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { run } from "./run.mjs";

const root = resolve(import.meta.dirname, "..");
// Use an empty directory. Next to an existing node_modules, npm omits the optional packages of other platforms, and `npm ci` then
// rejects the lock file.
const folder = mkdtempSync(join(tmpdir(), "perennial-lock-"));
process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
copyFileSync(join(root, "package.json"), join(folder, "package.json"));
const words = [
  "install",
  "--package-lock-only",
  "--ignore-scripts",
  "--no-audit",
  "--no-fund",
  "--loglevel=error",
];
run("npm", words, { cwd: folder });
const lock = JSON.parse(readFileSync(join(folder, "package-lock.json"), "utf8"));
for (const entry of Object.values(lock.packages)) delete entry.resolved;
writeFileSync(join(root, "package-lock.json"), `${JSON.stringify(lock, null, 2)}\n`);
