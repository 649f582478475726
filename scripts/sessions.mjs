// Regenerates the terminal sessions in the documentation by running their commands on fresh copies of the fixtures.
//
// A session is enclosed in `<!-- session: NAME -->` and `<!-- /session -->`. Values that vary between runs (serials, digests, run
// IDs, today's date) are normalized. `--check [FILE]` writes nothing: it runs every command, and checks the markers and exit
// codes. FILE is an existing bundle of the command line.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";

const root = resolve(import.meta.dirname, "..");
const tool = "bin/perennial";
const node = "/tmp/m1";
const pki = `${node}/etc/kubernetes/pki`;
const unpack =
  "tar xzf test/fixtures/control-planes.tar.gz -C /tmp --strip-components=1 kubeadm-ha-expired/m1";

/**
 * A scenario is a list of sessions that run in order on one copy of the node. A step is a command with its expected exit code.
 * `keep` is the number of leading and trailing lines to show, `hidden` omits the step, and `tellExit` shows the exit code.
 */
const scenarios = [
  [
    {
      name: "check",
      steps: [
        { run: unpack },
        { run: `${tool} check --root ${node}`, exit: 3, tellExit: true, keep: [4, 2] },
      ],
    },
    { name: "renew", steps: [{ run: `${tool} renew --yes --root ${node} | tail -n 5` }] },
    {
      name: "verify",
      steps: [
        { run: `(cd ${pki} && openssl verify -CAfile ca.crt apiserver.crt apiserver-kubelet-client.crt)` },
        {
          run: `(cd ${pki} && openssl verify -CAfile etcd/ca.crt etcd/server.crt etcd/peer.crt)`,
          hidden: true,
        },
        {
          run: `(cd ${pki} && openssl verify -CAfile front-proxy-ca.crt front-proxy-client.crt)`,
          hidden: true,
        },
      ],
    },
    {
      name: "rollback",
      steps: [
        { run: `${tool} rollback last --yes --root ${node} | tail -n 3` },
        { run: `openssl x509 -noout -enddate -in ${node}/etc/kubernetes/pki/apiserver.crt` },
      ],
    },
  ],
  [
    {
      name: "by-hand",
      steps: [
        { run: unpack, hidden: true },
        { run: `${tool} renew --yes --root ${node}`, hidden: true },
        { run: `cd ${node}/var/lib/perennial/runs/RUN/before/m1`, newestRun: true },
        {
          run: `cp -a . ${node}`,
          in: "var/lib/perennial/runs/RUN/before/m1",
          newestRun: true,
        },
        { run: `openssl x509 -noout -enddate -in ${node}/etc/kubernetes/pki/apiserver.crt` },
        { run: `${tool} runs show last --root ${node} | head -n 2`, hidden: true },
      ],
    },
  ],
];

const names = new Set(scenarios.flat().map(({ name }) => name));
const isKnown = (name) => names.has(name.replace(/-zh$/, ""));

const fixedNow = Date.UTC(2026, 10, 22, 16, 0);
const dayMs = 86_400_000;
const open = /^<!-- session: ([a-z-]+) -->$/;
const close = "<!-- /session -->";

function documents() {
  const found = ["README.md", "README.zh.md", "CONTRIBUTING.md", "SECURITY.md"].filter((name) =>
    existsSync(join(root, name)),
  );
  const below = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" });
  return [...found, ...below.filter((name) => name.endsWith(".md")).map((name) => `docs/${name}`)].sort();
}

/** Returns the text with each session replaced. Throws if a marker is unpaired or unknown. */
function rewrite(name, text, sessions) {
  const out = [];
  let inside = null;
  for (const line of text.split("\n")) {
    const start = open.exec(line)?.[1];
    if (start !== undefined) {
      if (inside !== null) throw new Error(`${name}: session ${inside} is not closed`);
      if (!isKnown(start)) throw new Error(`${name}: no session is called ${start}`);
      inside = start;
      out.push(line, "```console", sessions.get(start) ?? "", "```");
    } else if (line === close) {
      if (inside === null) throw new Error(`${name}: ${close} without a beginning`);
      inside = null;
      out.push(line);
    } else if (inside === null) out.push(line);
  }
  if (inside !== null) throw new Error(`${name}: session ${inside} is not closed`);
  return out.join("\n");
}

/**
 * Creates a directory in which the commands run as documented: bin/perennial runs our bundle, and test/ links to the fixtures.
 */
function workshop() {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "perennial-sessions-")));
  const bundle = process.argv[3] ?? bundled(folder);
  mkdirSync(join(folder, "bin"));
  writeFileSync(join(folder, tool), `#!/bin/sh\nexec "${process.execPath}" "${bundle}" "$@"\n`, {
    mode: 0o755,
  });
  symlinkSync(join(root, "test"), join(folder, "test"));
  return folder;
}

function bundled(folder) {
  const outfile = join(folder, "perennial.cjs");
  buildSync({
    entryPoints: [join(root, "src/cli/start.ts")],
    outfile,
    bundle: true,
    platform: "node",
    format: "cjs",
    target: "node26",
    logLevel: "error",
  });
  return outfile;
}

function runAll(folder) {
  const normalise = normaliser();
  const sessions = new Map();
  const failures = [];
  // The commands are the same in both languages, so checking one is enough.
  for (const lang of isCheck ? ["en"] : ["en", "zh"]) {
    for (const scenario of scenarios) {
      const place = mkdtempSync(join(folder, "tmp-"));
      for (const session of scenario) {
        const lines = [];
        for (const step of session.steps)
          lines.push(...runStep({ folder, place, step, lang, normalise, failures }));
        sessions.set(lang === "en" ? session.name : `${session.name}-zh`, lines.join("\n"));
      }
    }
  }
  return { sessions, failures };
}

function runStep({ folder, place, step, lang, normalise, failures }) {
  const command = shownCommand(step, { place, lang });
  const real = command.replaceAll("/tmp", place);
  const cwd = step.in === undefined ? folder : join(place, "m1", withRun(step.in, place));
  const env = { PATH: process.env["PATH"], HOME: place, LANG: "C.UTF-8" };
  const result = spawnSync("sh", ["-c", `exec 2>&1; ${real}`], { cwd, env, encoding: "utf8" });
  const status = result.status ?? 128 + 9;
  const expected = step.exit ?? 0;
  if (status !== expected)
    failures.push(`${command}: exit ${status} instead of ${expected}\n${result.stdout}`);
  if (step.hidden === true) return [];
  const output = shorten(result.stdout.replaceAll(place, "/tmp").replace(/\n$/, "").split("\n"), step);
  const lines = output.length === 1 && output[0] === "" ? [] : output;
  const tail = step.tellExit === true ? [`exit ${status}`] : [];
  return [`$ ${command}${step.tellExit === true ? '; echo "exit $?"' : ""}`, ...lines, ...tail].map((line) =>
    normalise(line.trimEnd()),
  );
}

function shownCommand(step, { place, lang }) {
  const localised = lang === "zh" ? step.run.replaceAll(`${tool} `, `${tool} --lang zh `) : step.run;
  return step.newestRun === true ? withRun(localised, place) : localised;
}

function withRun(text, place) {
  const runs = join(place, "m1/var/lib/perennial/runs");
  return text.includes("RUN") ? text.replace("RUN", readdirSync(runs).sort().at(-1) ?? "RUN") : text;
}

function shorten(lines, { keep }) {
  if (keep === undefined || lines.length <= keep[0] + keep[1]) return lines;
  return [...lines.slice(0, keep[0]), "[...]", ...lines.slice(-keep[1])];
}

/**
 * Returns a function that makes output reproducible. It replaces the nth distinct value of each kind with the nth placeholder,
 * and shifts today, and dates relative to it, to a fixed day.
 */
function normaliser() {
  const seen = new Map();
  const standIn = (kind, value, make) => {
    const key = `${kind} ${value}`;
    if (!seen.has(key))
      seen.set(key, make([...seen.keys()].filter((known) => known.startsWith(`${kind} `)).length));
    return seen.get(key);
  };
  const hex = (text, length) => createHash("sha256").update(text).digest("hex").slice(0, length);
  const now = Date.now();
  const daysSince = Math.floor(now / dayMs) - Math.floor(fixedNow / dayMs);
  return (line) =>
    line
      .replace(/\d{8}T\d{6}Z-[0-9a-f]{6}/g, (run) =>
        standIn("run", run, (n) => `20261122T1600${String(n).padStart(2, "0")}Z-${hex(`run ${n}`, 6)}`),
      )
      .replace(/sha256:[0-9a-f]{64}/g, (digest) =>
        standIn("digest", digest, (n) => `sha256:${hex(`digest ${n}`, 64)}`),
      )
      .replace(/(?<![0-9a-f:])[0-9a-f]{32}(?![0-9a-f])/g, (serial) =>
        standIn("serial", serial, (n) => hex(`serial ${n}`, 32)),
      )
      .replace(/[A-Z][a-z]{2} \d{2}, \d{4} \d{2}:\d{2} UTC/g, (text) =>
        nearNow(text, Date.parse(text.replace(" UTC", "Z")), now),
      )
      .replace(/\d{4}-\d{2}-\d{2} \d{2}:\d{2}(:\d{2})? UTC/g, (text) =>
        nearNow(text, Date.parse(text.replace(" UTC", "Z").replace(" ", "T")), now),
      )
      .replace(/(\d+)( days ago| 天前)/g, (_, days, rest) => `${Number(days) - daysSince}${rest}`)
      .replace(hostPattern(), "m1");
}

function hostPattern() {
  const host = spawnSync("hostname", { encoding: "utf8" }).stdout.trim();
  return new RegExp(`(?<=@|on |在 )${host === "" ? "no-host" : host}\\b`, "g");
}

/** Replaces a time within an hour of now, or of a year from now, with the corresponding fixed time. */
function nearNow(text, at, now) {
  for (const days of [0, 365]) {
    if (Math.abs(at - now - days * dayMs) > 3_600_000) continue;
    const fixed = new Date(fixedNow + days * dayMs).toUTCString();
    const [, day, month, year] = fixed.split(" ");
    return /^\d/.test(text)
      ? `${new Date(fixedNow + days * dayMs).toISOString().slice(0, 10)} 16:00 UTC`
      : `${month} ${day}, ${year} 16:00 UTC`;
  }
  return text;
}

const isCheck = process.argv.includes("--check");
const folder = workshop();
try {
  const { sessions, failures } = runAll(folder);
  const used = new Set();
  for (const name of documents()) {
    const text = readFileSync(join(root, name), "utf8");
    const next = rewrite(name, text, sessions);
    for (const line of text.split("\n")) used.add(open.exec(line)?.[1]);
    if (!isCheck && next !== text) {
      writeFileSync(join(root, name), next);
      console.log(`${name} rewritten`);
    }
  }
  for (const failure of failures) console.error(`error: ${failure}`);
  if (failures.length > 0) process.exitCode = 1;
  else if (isCheck) console.log(`${[...used].filter((name) => name !== undefined).length} sessions hold`);
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}
