// The bundles of the command line that tests run. Each is built on first use, once for all workers, from the current sources.
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";
import { bundleOptions, onlyAscii } from "../../scripts/bundle-options.mjs";
import type { main } from "../../src/cli/main.ts";
import { identifyNetwork } from "./fixture-hosts.cjs";
import { fixture } from "./fixtures.ts";

const wasm = "node-sqlite3-wasm.wasm";

/** Loads the command line into this process. It is faster than the sources, where vitest turns every import into a getter. */
export function loadBundledMain(): { readonly main: typeof main } {
  const home = buildOnce("main", (directory) => {
    const entryPoints = [resolve(import.meta.dirname, "../../src/cli/main.ts")];
    // Stack traces keep their function names.
    buildSync({ ...bundleOptions, minify: false, entryPoints, outfile: join(directory, "main.cjs") });
  });
  return createRequire(`${home}/`)("./main.cjs");
}

/** Returns the path of the script that starts the minified bundle. */
export function bundleProgram(): string {
  return join(buildOnce("program", buildProgram), "start.cjs");
}

/** Returns a directory of the test run that `build` has filled. */
function buildOnce(name: string, build: (directory: string) => void): string {
  const home = join(process.env["PERENNIAL_TEST_FOLDER"] ?? tmpdir(), name);
  const claim = `${home}.building`;
  // The first worker builds, and the others wait for it. If it fails, the next one tries and reports the error too.
  while (!existsSync(home)) {
    if (mkdirSync(claim, { recursive: true }) === undefined) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
      continue;
    }
    try {
      if (existsSync(home)) break;
      copyFileSync(
        resolve(import.meta.dirname, "../../node_modules/node-sqlite3-wasm/dist", wasm),
        join(claim, wasm),
      );
      build(claim);
      renameSync(claim, home);
    } finally {
      rmSync(claim, { recursive: true, force: true });
    }
  }
  return home;
}

/** Bundles the command line, and runs it to fill V8's code cache. */
function buildProgram(directory: string): void {
  const outfile = join(directory, "perennial.cjs");
  const entry = resolve(import.meta.dirname, "../../src/cli/start.ts");
  buildSync({ ...bundleOptions, entryPoints: [entry], outfile });
  onlyAscii(outfile);
  const start = join(directory, "start.cjs");
  copyFileSync(join(import.meta.dirname, "cached-start.cjs"), start);
  copyFileSync(resolve(import.meta.dirname, "../../src/cli/loader.cjs"), join(directory, "loader.cjs"));
  for (const name of ["fixture-hosts.cjs", "long-deadlines.cjs", "quick-keys.cjs", "primes.bin"])
    copyFileSync(join(import.meta.dirname, name), join(directory, name));
  writeFileSync(join(directory, "network"), identifyNetwork());
  const env = { LANG: "C", PERENNIAL_KEEP_CACHE: "1" };
  const words = ["renew", "apiserver", "--yes", "--root", fixture("kubeadm-ecdsa-expired/m1")];
  execFileSync(process.execPath, [start, ...words], { env, stdio: ["ignore", "ignore", "pipe"] });
  // Cache the lab code, which is started most often. The command only reports that there is no lab.
  spawnSync(process.execPath, [start, "lab", "status", "--dir", directory], { env, stdio: "ignore" });
}
