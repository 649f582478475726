// @ts-check
// `npm run bench`: bundles the benchmarks like the product, so that they measure the code as it is shipped, and starts main.ts.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ensureDependencies } from "../scripts/setup.mjs";

ensureDependencies();
const { compile } = await import("./compile.mjs");
// The output stays inside the checkout, so that it finds playwright-core in node_modules.
const cache = join(import.meta.dirname, "../.cache");
mkdirSync(cache, { recursive: true });
const directory = mkdtempSync(join(cache, "bench-"));
try {
  const workers = readdirSync(join(import.meta.dirname, "workers")).map((name) => `workers/${name}`);
  await compile(["main.ts", ...workers], directory);
  const args = [join(directory, "main.cjs"), ...process.argv.slice(2)];
  process.exitCode = spawnSync(process.execPath, args, { stdio: "inherit" }).status ?? 1;
} finally {
  rmSync(directory, { recursive: true, force: true });
}
