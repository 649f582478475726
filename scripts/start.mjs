// `npm start`: sets up, builds, and demonstrates a recovery on a disposable cluster.
//
// If etcd is installed or can be fetched, it starts a lab, lets the certificates expire, and shows the outage, the plan and the
// recovery. With root, namespaces and sshd, the lab has three control-plane nodes and a worker, reached over SSH. Otherwise it
// has one node. Without etcd, it works only on the files of a control plane: renew, verify and roll back.
//
// `npm start serve` shows the dashboard for such a cluster, whose certificates expire in ten days, until Ctrl-C.
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { lstatSync, mkdtempSync, readFileSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { constants as os, tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { text as readText } from "node:stream/consumers";
import { fetchPrograms } from "./install-programs.mjs";
import { findProgram } from "./programs.mjs";
import { run } from "./run.mjs";
import { ensureDependencies } from "./setup.mjs";

const root = resolve(import.meta.dirname, "..");
const perennial = join(root, "bin/perennial");

console.log("Installing dependencies and building (about a minute the first time)");
ensureDependencies();
fetchPrograms(["etcd"]);
run(process.execPath, [join(root, "scripts/build.mjs")], { cwd: root });

const folder = mkdtempSync(join(tmpdir(), "perennial-demo-"));
const node = join(folder, "m1");
// Keep the name short, because the lab's socket paths have a length limit.
const lab = join(folder, "lab");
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
  console.log("\netcd is not installed, so this demonstration only changes files and starts no processes");
  await makeNode();
  await demonstrate();
}

/** Stops the current command and exits. Further signals are ignored, so that the lab is removed first. */
async function stop(signal) {
  if (isStopping) return;
  isStopping = true;
  console.error("\nRemoving the lab...");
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

/**
 * Runs perennial in the demonstration's directory and returns its exit code, or null. Never returns once the clean-up has started.
 * `lines` limits the output to its first lines, unless the exit code is not `expected`.
 */
async function call(words, { lines = null, expected = 0, cwd = folder } = {}) {
  const env = { ...process.env, PATH: `${join(root, "bin")}${delimiter}${process.env["PATH"] ?? ""}` };
  shown = spawn(perennial, words, {
    cwd,
    env,
    stdio: ["inherit", lines === null ? "inherit" : "pipe", "inherit"],
  });
  const captured = lines === null ? "" : readText(shown.stdout);
  const status = await ended(shown);
  if (isStopping) await once(process, "exit");
  shown = null;
  const output = (await captured).split(/(?<=\n)/);
  process.stdout.write((status === expected ? output.slice(0, lines ?? 0) : output).join(""));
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
  title("Starting a lab: 3 control-plane nodes and a worker (real etcd and sshd, simulated Kubernetes)");
  const hosts = ["--hosts", "3", "--workers", "1", "--pace", "0.3", "--key-algorithm", "ECDSA-P256"];
  if ((await call(inLab("up", ...hosts), { lines: 0 })) !== 0) return false;
  await demonstrateRecovery(["-f", "lab/cluster.yaml"], ["--state-dir", "state"]);
  console.log("The lab is removed. To start your own: bin/perennial lab up --dir DIR --hosts 3");
  return true;
}

/** Lets the lab's certificates expire, shows the outage, renews them and removes the lab. `target` selects the nodes. */
async function demonstrateRecovery(target, renewOptions) {
  await must(inLab("expire"), { lines: 0 });
  await show("Outage: all certificates expired ten days ago", target, { lines: 1, expected: 3 });
  await show("Plan and recovery", ["renew", "--yes", ...target, ...renewOptions]);
  await must(inLab("down"), { lines: 0 });
}

function inLab(command, ...options) {
  return ["lab", command, "--dir", lab, ...options];
}

/** Runs the dashboard demonstration. `words` are additional options for `perennial serve`. */
async function demonstratePage(words) {
  const page = ["--state-dir", join(folder, "serve"), ...words];
  if (!isInstalled("etcd")) {
    title("etcd is not installed, so the dashboard shows simulated clusters. Press Ctrl-C to stop.");
    process.exitCode = await call(["serve", "--simulate", ...page], { cwd: process.cwd() });
    return;
  }
  const hosts = canHaveHosts() ? ["--hosts", "3"] : ["--hosts", "1"];
  await show("Starting a lab", inLab("up", ...hosts, "--pace", "0.3", "--key-algorithm", "ECDSA-P256"));
  const soon = new Date(Date.now() + 10 * 86_400_000).toISOString().slice(0, 10);
  await show("Setting its certificates to expire in ten days", inLab("expire", "--at", soon));
  title("Open the dashboard, review the plan and approve it. Press Ctrl-C to stop and remove the lab.");
  process.exitCode = await call(["serve", lab, ...page], { cwd: process.cwd() });
}

function clean() {
  spawnSync(perennial, ["lab", "down", "--dir", lab], { stdio: "ignore" });
  rmSync(folder, { recursive: true, force: true });
}

async function demonstrateLive() {
  title("Starting a lab: one control-plane node (real etcd, simulated Kubernetes)");
  await must(inLab("up"), { lines: 0 });
  await demonstrateRecovery(["--root", "lab/m1"], ["--probe"]);
  console.log("The lab is removed. To start your own: bin/perennial lab up --dir DIR");
}

async function makeNode() {
  const { makeExpiredControlPlane } = await import("../src/lab/demo.ts");
  await makeExpiredControlPlane(node, Date.now());
}

async function demonstrate() {
  const before = treeOf(node);
  await show("Outage: all certificates expired ten days ago", ["--root", "m1"], { lines: 1, expected: 3 });
  await show("Plan and renewal", ["renew", "--yes", "--root", "m1"]);
  verifyWithOpenssl();
  await show("Rollback", ["rollback", "last", "--yes", "--root", "m1"]);
  const isSame = treeOf(node) === before;
  console.log(
    isSame ? "All files match the originals." : "error: the restored files differ from the originals",
  );
  if (!isSame) process.exitCode = 1;
  console.log("To check a copy of your own node: bin/perennial check --root DIR");
}

function title(text) {
  console.log(`\n=== ${text}`);
}

/** Prints a title and a command line, and runs the command. */
async function show(text, words, options = {}) {
  title(text);
  console.log(
    `$ perennial ${words.join(" ")}${options.lines === undefined ? "" : ` | head -n ${options.lines}`}`,
  );
  await must(words, options);
}

/** Runs perennial, and exits if its exit code is not the expected one. */
async function must(words, options) {
  const { expected = 0 } = options;
  const status = await call(words, options);
  if (status === expected) return;
  console.error(`error: perennial ${words.join(" ")} exited with code ${status}, expected ${expected}`);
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
    if (authority === "ca.crt") title("Independent check with openssl verify");
    const { status, error } = spawnSync("openssl", words, { stdio: "inherit" });
    if (error) return console.log("Skipped: openssl is not installed");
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
