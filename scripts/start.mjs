// `npm start`: sets up, builds, and demonstrates a recovery on a disposable cluster.
//
// If etcd is installed or can be fetched, it starts a lab, lets the certificates expire, and then checks, plans, renews and
// verifies. With root, namespaces and sshd, the lab has three control-plane nodes and a worker, reached over SSH. Otherwise it
// has one node. Without etcd, it works only on the files of a control plane: check, plan, renew, verify and roll back.
//
// `npm start serve` shows the dashboard for such a cluster, whose certificates expire in ten days, until Ctrl-C.
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { lstatSync, mkdtempSync, readFileSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { constants as os, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fetchPrograms } from "./install-programs.mjs";
import { findProgram } from "./programs.mjs";
import { run } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";

const root = resolve(import.meta.dirname, "..");
const perennial = join(root, "bin/perennial");

console.log(
  "Installing the pinned dependencies where they are missing, and building: some seconds, a minute the first time",
);
ensureDependencies();
fetchPrograms(["etcd"]);
run(process.execPath, [join(root, "scripts/build.mjs")], { cwd: root });

const { build } = await import("esbuild");
const folder = mkdtempSync(join(tmpdir(), "perennial-demo-"));
const node = join(folder, "m1");
// Keep the name short, because the lab's socket paths have a length limit.
const lab = join(folder, "lab");
const onLab = ["--root", join(lab, "m1"), "--probe"];
/** The child process of the command that is being demonstrated. */
let shown = null;
let isStopping = false;
// Stop the lab's processes on every kind of exit, including a closed terminal.
process.once("exit", clean);
for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"]) process.on(signal, () => void stop(signal));
for (const stream of [process.stdout, process.stderr])
  stream.on("error", () => {
    // Ignore failed writes to a closed terminal: the lab must still be removed.
  });
if (process.argv[2] === "serve") await demonstratePage(process.argv.slice(3));
else if (isInstalled("etcd")) {
  if (!canHaveHosts() || !(await demonstrateMany())) await demonstrateLive();
} else {
  console.log("\netcd is not installed: what follows is done on files alone, nothing runs");
  await makeNode();
  await demonstrate();
}

/** Stops the current command and exits. Further signals are ignored, so that the lab is removed first. */
async function stop(signal) {
  if (isStopping) return;
  isStopping = true;
  console.error("\nRemoving the demonstration; a moment");
  if (shown !== null) {
    shown.kill("SIGTERM");
    await ended(shown);
  }
  process.exit(128 + os.signals[signal]);
}

function ended(child) {
  if (child.exitCode !== null || child.signalCode !== null) return child.exitCode;
  return new Promise((done) => {
    child.once("error", () => done(null));
    child.once("exit", done);
  });
}

/** Runs perennial and returns its exit code, or null. Never returns once the clean-up has started. */
async function call(words) {
  shown = spawn(perennial, words, { stdio: "inherit" });
  const status = await ended(shown);
  if (isStopping) await once(process, "exit");
  shown = null;
  return status;
}

function isInstalled(program) {
  return findProgram(program) !== null;
}

/** Checks the prerequisites for separate lab hosts. Only an attempt shows whether namespaces are permitted. */
function canHaveHosts() {
  return process.getuid?.() === 0 && ["ip", "nsenter", "ssh", "ssh-keygen", "sshd"].every(isInstalled);
}

/** Runs the multi-node demonstration. Returns false if this machine cannot create hosts, so that the caller can fall back. */
async function demonstrateMany() {
  const inLab = (word, ...more) => ["lab", word, "--dir", lab, ...more];
  const file = join(lab, "cluster.yaml");
  const onNodes = ["-f", file, "--state-dir", join(folder, "state")];
  title(
    "Three masters and a worker on this machine, each with a root, processes and an address of its own",
    "real etcd and sshd, stand-ins for kubelet, API server, scheduler and controller-manager that treat certificates as 1.20 does",
  );
  const hosts = ["--hosts", "3", "--workers", "1", "--pace", "0.3", "--key-algorithm", "ECDSA-P256"];
  title("up", `$ perennial ${inLab("up", ...hosts).join(" ")}`);
  if ((await call(inLab("up", ...hosts))) !== 0) return false;
  await show("all certificates ended ten days ago, and everything was restarted", inLab("expire"));
  await show("what is stored on the nodes, read over SSH", ["check", "-f", file], 3);
  const startedAt = performance.now();
  await show("the repair of all nodes with one command, and its proof", [
    "renew",
    "--yes",
    "--reason",
    "demonstration",
    ...onNodes,
  ]);
  console.log(`\nFrom dead to proven in ${((performance.now() - startedAt) / 1000).toFixed(1)} s.`);
  await show("the processes say themselves how they are", inLab("status"));
  await show("and away with it", inLab("down"));
  console.log(
    `\nThe command is ${perennial}; for a cluster to try it on: perennial lab up --dir DIR --hosts 3`,
  );
  return true;
}

/** Runs the dashboard demonstration. `words` are additional options for `perennial serve`. */
async function demonstratePage(words) {
  const inLab = (word, ...more) => ["lab", word, "--dir", lab, ...more];
  const page = ["--state-dir", join(folder, "serve"), ...words];
  if (!isInstalled("etcd")) {
    title("etcd is not installed: the page shows invented clusters", "Ctrl-C ends it");
    process.exitCode = await call(["serve", "--simulate", ...page]);
    return;
  }
  const hosts = canHaveHosts() ? ["--hosts", "3"] : ["--hosts", "1"];
  await show(
    "a throw-away cluster on this machine",
    inLab("up", ...hosts, "--pace", "0.3", "--key-algorithm", "ECDSA-P256"),
  );
  const soon = new Date(Date.now() + 10 * 86_400_000).toISOString().slice(0, 10);
  await show("its certificates end in ten days", inLab("expire", "--at", soon));
  title("open the page, review the plan and approve it", "Ctrl-C ends the page and removes the cluster");
  process.exitCode = await call(["serve", lab, ...page]);
}

function clean() {
  spawnSync(perennial, ["lab", "down", "--dir", lab], { stdio: "ignore" });
  rmSync(folder, { recursive: true, force: true });
}

async function demonstrateLive() {
  const inLab = (word, ...more) => ["lab", word, "--dir", lab, ...more];
  const what =
    "real etcd, and stand-ins for kubelet, API server, scheduler and controller-manager that treat certificates as 1.20 does";
  title("A throw-away control plane on this machine", what);
  await show("up", inLab("up"));
  await show("its certificates ended ten days ago, and everything was restarted", inLab("expire"));
  await show("what is wrong", ["--root", join(lab, "m1")], 3);
  await show("what a renewal would do; nothing is changed yet", ["plan", ...onLab]);
  const startedAt = performance.now();
  await show("the repair, with its proof: what is served, a read of etcd, a write to the API", [
    "renew",
    "--yes",
    "--reason",
    "demonstration",
    ...onLab,
  ]);
  console.log(`\nFrom dead to proven in ${((performance.now() - startedAt) / 1000).toFixed(1)} s.`);
  await show("the processes say themselves how they are", inLab("status"));
  await show("and away with it", inLab("down"));
  console.log(`\nThe command is ${perennial}; for a cluster to try it on: perennial lab up --dir DIR`);
}

async function makeNode() {
  const outfile = join(folder, "demo.mjs");
  await build({
    entryPoints: [join(root, "src/lab/demo.ts")],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node20",
    logLevel: "warning",
  });
  const { makeExpiredControlPlane } = await import(outfile);
  await makeExpiredControlPlane(node, Date.now());
}

async function demonstrate() {
  title("A throw-away control plane whose certificates ended ten days ago", node);
  const before = treeOf(node);
  await show("what is stored, and what is wrong", ["check", "--root", node], 3);
  await show("what a renewal would do; nothing is changed yet", ["plan", "--root", node]);
  await show("the renewal", ["renew", "--yes", "--reason", "demonstration", "--root", node]);
  verifyWithOpenssl();
  await show("the same question again", ["check", "--root", node]);
  await show("and back: every byte, mode and owner as before", ["rollback", "last", "--yes", "--root", node]);
  const isSame = treeOf(node) === before;
  console.log(
    isSame ? "\nCompared with the tree before: equal." : "\nCompared with the tree before: DIFFERENT.",
  );
  if (!isSame) process.exitCode = 1;
  console.log(`\nThe command is ${perennial}; try it on a copy of a node: perennial check --root DIR`);
}

function title(text, detail) {
  console.log(`\n=== ${text}\n    ${detail}`);
}

async function show(text, words, expected = 0) {
  title(text, `$ perennial ${words.join(" ")}`);
  console.log();
  const status = await call(words);
  if (status === expected) return;
  console.error(`error: perennial ${words[0]} ended with ${status}, not ${expected}`);
  process.exit(1);
}

/** Verifies the certificates independently with openssl, if it is installed. */
function verifyWithOpenssl() {
  const pki = join(node, "etc/kubernetes/pki");
  const pairs = [
    ["ca.crt", ["apiserver.crt", "apiserver-kubelet-client.crt"]],
    [
      "etcd/ca.crt",
      ["apiserver-etcd-client.crt", "etcd/server.crt", "etcd/peer.crt", "etcd/healthcheck-client.crt"],
    ],
    ["front-proxy-ca.crt", ["front-proxy-client.crt"]],
  ];
  for (const [authority, leafs] of pairs) {
    const words = ["verify", "-CAfile", join(pki, authority), ...leafs.map((leaf) => join(pki, leaf))];
    if (authority === "ca.crt")
      title("what openssl says of them", `$ openssl verify -CAfile .../pki/${authority} ...`);
    const { status, error } = spawnSync("openssl", words, { stdio: "inherit" });
    if (error) return console.log("openssl is not here: not asked");
    if (status !== 0) process.exit(1);
  }
}

/** Describes everything in a directory that a rollback must restore. Perennial's own state is excluded. */
function treeOf(directory, prefix = "") {
  return readdirSync(join(directory, prefix), { withFileTypes: true })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((entry) => {
      const path = join(prefix, entry.name);
      if (path === "var/lib/perennial") return "";
      const { mode, uid, gid } = lstatSync(join(directory, path));
      if (entry.isDirectory()) return `${path} ${mode} ${uid}:${gid}\n${treeOf(directory, path)}`;
      const content = entry.isSymbolicLink()
        ? readlinkSync(join(directory, path))
        : createHash("sha256")
            .update(readFileSync(join(directory, path)))
            .digest("hex");
      return `${path} ${mode} ${uid}:${gid} ${content}\n`;
    })
    .join("");
}
