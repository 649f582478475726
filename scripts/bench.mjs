// `npm run bench [-- PART...]`: ratios of interleaved runs, written to docs/development/benchmarks.md. Run it with nothing else running.
// A part is written down as soon as it is measured, and keeps what was measured earlier where its means are missing here.
// The parts on real clusters need the programs that `npm run test:e2e` installs, and read these variables:
//   HA_DIR                          a running cluster to use (test/e2e/cluster/README.md)
//   PERENNIAL_BENCH_CLUSTER_ROUNDS  the number of rounds; the default is 3
//   PERENNIAL_BENCH_METHOD          `perennial` or `manual`, to measure only one of them
//   PERENNIAL_BENCH_APPEND=1        adds the rounds to the recorded ones
// OUTPUTS: docs/development/benchmarks.json, docs/development/benchmarks.md, docs/images/roll-under-load.svg
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { cpus, release, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { browserRounds } from "./bench-browser.mjs";
import { daemonRounds } from "./bench-daemon.mjs";
import { fileRounds } from "./bench-files.mjs";
import { hostRounds } from "./bench-hosts.mjs";
import { labRounds } from "./bench-lab.mjs";
import { page, row } from "./bench-page.mjs";
import { drawRoll, rollData, rollRounds } from "./bench-roll.mjs";
import { bundleOptions } from "./bundle-options.mjs";
import { addFetchedProgramsToPath, locateProgram } from "./programs.mjs";
import { run } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";

const root = resolve(import.meta.dirname, "..");
const docs = join(root, "docs/development");
const perennial = join(root, "bin/perennial");
const kept = join(docs, "benchmarks.json");

/** Each gives its data, or null where it cannot be measured. */
const parts = {
  files: () => fileRounds(),
  parse: () => parsing(),
  calls: () => printed("calls", []),
  search: () => onApiServer("search"),
  "recover-one": () => onCluster("recover-one"),
  "recover-three": () => onCluster("recover-three"),
  "load-all": () => onCluster("load-all"),
  "load-authority": () => onCluster("load-authority"),
  lab: () => labRounds(perennial, roundsOf("LAB", 5)),
  hosts: () => hostRounds(perennial),
  browser: () => browserRounds(perennial),
  roll: () => rolling(),
  daemon: () => daemonRounds(perennial, roundsOf("DAEMON", 60)),
};

function roundsOf(part, otherwise) {
  return Number(process.env[`PERENNIAL_BENCH_${part}_ROUNDS`] ?? otherwise);
}

async function measure(names) {
  for (const name of names) {
    console.log(`measuring ${name}`);
    const data = await parts[name]();
    if (data === null) {
      console.log(`  cannot be measured here`);
      continue;
    }
    const results = readResults();
    results[name] = { on: machine(), data };
    writeFileSync(kept, `${JSON.stringify(results, null, 2)}\n`);
    writeFileSync(join(docs, "benchmarks.md"), page(results));
  }
  console.log(readFileSync(join(docs, "benchmarks.md"), "utf8"));
}

function readResults() {
  return existsSync(kept) ? JSON.parse(readFileSync(kept, "utf8")) : {};
}

function onApiServer(name) {
  addFetchedProgramsToPath();
  return locateProgram("kubernetes") === null || locateProgram("etcd") === null ? null : printed(name, []);
}

async function onCluster(name) {
  addFetchedProgramsToPath();
  if (process.geteuid() !== 0 || (!process.env["HA_DIR"] && locateProgram("kubernetes") === null))
    return null;
  const method = process.env["PERENNIAL_BENCH_METHOD"] ?? "";
  const rounds = await printed("cluster", [name, String(roundsOf("CLUSTER", 3)), method]);
  const earlier = process.env["PERENNIAL_BENCH_APPEND"] === "1" ? (readResults()[name]?.data ?? []) : [];
  return [...earlier, ...rounds];
}

function machine() {
  const cores = `${cpus().length} cores (${cpus()[0]?.model.trim() ?? "unknown"})`;
  return `${cores}, Linux ${release()}, Node.js ${process.versions.node}, ${new Date().toISOString().slice(0, 10)}`;
}

async function parsing() {
  const folder = mkdtempSync(join(tmpdir(), "perennial-bench-"));
  try {
    const certificate = "kubeadm-valid/m1/etc/kubernetes/pki/apiserver.crt";
    run("tar", ["xzf", join(root, "test/fixtures/control-planes.tar.gz"), "-C", folder, certificate]);
    return parsingRows(await printed("parse", [join(folder, certificate)]));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Gives each bundled module its own `import.meta.dirname`, with which the cluster harness finds its scripts. */
const keepDirname = {
  name: "keep-dirname",
  setup: (build) =>
    build.onLoad({ filter: /\.(ts|mjs)$/ }, ({ path }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes("import.meta.dirname")) return undefined;
      return {
        contents: source.replaceAll("import.meta.dirname", JSON.stringify(dirname(path))),
        loader: "ts",
      };
    }),
};

/** What `bench-NAME.ts` prints as JSON. */
async function printed(name, words) {
  const { build } = await import("esbuild");
  const folder = mkdtempSync(join(tmpdir(), "perennial-bench-"));
  try {
    const outfile = join(folder, `${name}.cjs`);
    const entryPoints = [join(root, `scripts/bench-${name}.ts`)];
    await build({ ...bundleOptions, entryPoints, outfile, plugins: [keepDirname] });
    const options = { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] };
    const { stdout, status } = spawnSync(process.execPath, [outfile, ...words], options);
    if (status !== 0) throw new Error(`bench-${name}.ts failed`);
    return JSON.parse(stdout);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function parsingRows({ ours, full, theirs }) {
  const perSecond = (ms) => Math.round(100_000 / (ms / 1000));
  const speed = (what, times) => {
    const measured = row(what, "node's X509Certificate with four getters", [times, theirs], { least: 10 });
    return { ...measured, note: `${perSecond(measured.ours).toLocaleString("en-US")} certificates a second` };
  };
  return [
    speed("parse 100,000 certificates", ours),
    speed("parse 100,000 certificates and read subject, SANs, serial, dates", full),
  ];
}

async function rolling() {
  const rolls = await rollRounds(perennial);
  if (rolls === null) return null;
  drawRoll(rolls, join(root, "docs/images"));
  return rollData(rolls);
}

delete process.env["NODE_EXTRA_CA_CERTS"];
delete process.env["NODE_OPTIONS"];
const asked = process.argv.slice(2);
const unknown = asked.filter((name) => !Object.hasOwn(parts, name));
if (unknown.length > 0) {
  console.error(`no part ${unknown.join(", ")}; there are: ${Object.keys(parts).join(", ")}`);
  process.exit(2);
}
ensureDependencies();
run(process.execPath, [join(root, "scripts/build.mjs")], { cwd: root });
await measure(asked.length > 0 ? asked : Object.keys(parts));
