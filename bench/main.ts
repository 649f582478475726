// The command line of `npm run bench`. The usage is at the top of docs/development/benchmarks.md.
import { writeFileSync } from "node:fs";
import { cpus, release } from "node:os";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { measureBrowser } from "./parts/browser.ts";
import { measureCluster, measureMesh } from "./parts/cluster.ts";
import { measureDaemon } from "./parts/daemon.ts";
import { openDistantParts } from "./parts/distant.ts";
import { measureEndpoint } from "./parts/endpoints.ts";
import { measureCheck, measureFiles } from "./parts/files.ts";
import { measureHosts } from "./parts/hosts.ts";
import { measureInCluster } from "./parts/in-cluster.ts";
import { measureLab } from "./parts/lab.ts";
import { measureLargeCluster } from "./parts/large-cluster.ts";
import { measureParsing } from "./parts/parse.ts";
import { measureRoll } from "./parts/roll.ts";
import { measureRotateHosts } from "./parts/rotate-hosts.ts";
import { measureScanCpu, measureScans } from "./parts/scans.ts";
import { measureScrape } from "./parts/scrape.ts";
import { measureSearch } from "./parts/search.ts";
import { renderPage, renderSections } from "./report/page.ts";
import {
  type PartData,
  type PartName,
  partNames,
  readResults,
  type Results,
  writeResults,
} from "./results.ts";
import { runCommand, runWorker } from "./support/commands.ts";
import { pagePath, root } from "./support/paths.ts";

/** Measures one part. Returns null if this machine lacks a prerequisite. */
type Measure<T> = (options: { readonly isDryRun: boolean }) => T | null | Promise<T | null>;

const distant = openDistantParts();
/** Matches the parts that measure the package, which has its own Node.js. */
const packagedParts = /^(?:recover|distant|load|behind)-/;

const parts: { readonly [Name in PartName]: Measure<PartData[Name]> } = {
  "recover-one": () => measureCluster("recover-one"),
  "recover-three": () => measureCluster("recover-three"),
  "recover-mesh": measureMesh,
  "distant-plan": () => distant.measure("distant-plan"),
  "distant-snapshot": () => distant.measure("distant-snapshot"),
  "distant-recover": () => distant.measure("distant-recover"),
  "load-all": () => measureCluster("load-all"),
  "load-authority": () => measureCluster("load-authority"),
  "load-rotate": () => measureCluster("load-rotate"),
  "behind-kube-vip": () => measureEndpoint("kube-vip"),
  "behind-keepalived": () => measureEndpoint("keepalived"),
  "behind-nginx": () => measureEndpoint("nginx"),
  files: measureFiles,
  check: measureCheck,
  parse: measureParsing,
  calls: () => runWorker("calls", []) as PartData["calls"],
  search: measureSearch,
  "in-cluster": measureInCluster,
  lab: measureLab,
  hosts: measureHosts,
  "rotate-hosts": measureRotateHosts,
  "large-cluster": measureLargeCluster,
  browser: measureBrowser,
  roll: measureRoll,
  daemon: measureDaemon,
  scrape: measureScrape,
  scans: measureScans,
  "scan-cpu": measureScanCpu,
};

function describeMachine(name: PartName): string {
  const cores = `${cpus().length} cores (${cpus()[0]?.model.trim() ?? "unknown"})`;
  const runtime = packagedParts.test(name)
    ? basename(process.env["PERENNIAL_E2E_PACKAGE"] ?? "")
    : `Node.js ${process.versions.node}`;
  return `${cores}, Linux ${release()}, ${runtime}, ${new Date().toISOString().slice(0, 10)}`;
}

/** Measures a part and records it at once, so that a later failure does not lose it. */
async function measurePart(name: PartName, isDryRun: boolean): Promise<void> {
  if (!name.startsWith("distant-")) await distant.close();
  console.log(`Measuring ${name}`);
  const data = await parts[name]({ isDryRun });
  if (data === null) {
    console.log(`Skipped ${name}: a prerequisite is missing. Any recorded result is kept.`);
    return;
  }
  const measured: Results = { [name]: { on: describeMachine(name), data } };
  console.log(renderSections(measured).join("\n"));
  if (isDryRun) return;
  writeResults({ ...readResults(), ...measured });
  writePage();
}

function writePage(): void {
  writeFileSync(pagePath, renderPage(readResults()));
}

function isPartName(name: string): name is PartName {
  return Object.hasOwn(parts, name);
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    options: { page: { type: "boolean" }, "dry-run": { type: "boolean" } },
    allowPositionals: true,
  });
  const unknown = positionals.filter((name) => !isPartName(name));
  if (unknown.length > 0) {
    console.error(`error: unknown part ${unknown.join(", ")}\nhint: the parts are ${partNames.join(", ")}`);
    process.exitCode = 2;
    return;
  }
  if (values.page === true) return writePage();
  // The launcher unsets these variables, so the baselines must run without them too.
  delete process.env["NODE_EXTRA_CA_CERTS"];
  delete process.env["NODE_OPTIONS"];
  runCommand(process.execPath, [join(root, "scripts/build.mjs")]);
  try {
    for (const name of positionals.length > 0 ? positionals.filter(isPartName) : partNames)
      await measurePart(name, values["dry-run"] === true);
  } finally {
    await distant.close();
  }
}

main().catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
