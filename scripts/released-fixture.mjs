// Writes test/fixtures/released-COMMIT.tar.br: the files that users of a release have on disk, as written by that release.
//   node scripts/released-fixture.mjs CHECKOUT COMMIT
// CHECKOUT is an unmodified, built checkout of COMMIT. Needs root, etcd, the Kubernetes servers, MariaDB, PostgreSQL, sshd,
// iptables, openssl and tar.
//
// OUTPUTS  one/            a control-plane node: before a run, after a finished and a killed run, with a renewed CA, with pending
//                          signing requests, with an issued kubeconfig; a saved plan, collected facts, and the record of a run
//                          on a running node
//          several/        the same for two nodes with a cluster.yaml
//          ca-team/        the key of the CA, to sign the requests
//          hosted-mesh/    the objects of a hosted mesh, with finished and killed runs
//          tos/            a TOS manager and its database, with a finished and a killed run
//          repair/, stage/ an interrupted repair of a webhook, and an interrupted API stage of a renewal, with their API objects
//          rotation/       a paused rotation of all keys
//          address/        an interrupted address change of two hosts, with etcd's data and the iptables rules
//          reasons.json    the stored form of the reasons of an address change
//          daemon/         the daemon's state and history in SQLite; daemon-postgresql/ has the same with a dump of PostgreSQL
//          http/           the daemon's routes, fields and metrics
//          configuration/  files that use every configuration key, and profile files
//          rules.yaml      the alerting rules
//          surface.json    commands, options, exit codes, JSON fields, metrics, profile and alert names
//
// A plan records its root, but the fixture is unpacked to a different place each time, so the root is /proc/self/cwd. Every leaf
// certificate has expired, and its replacement is valid as long as its CA, until 2124, so the fixture does not age.
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { brotliCompressSync, constants } from "node:zlib";
import { run } from "./run.mjs";

const root = resolve(import.meta.dirname, "..");
const [checkout, commit] = process.argv.slice(2);
if (commit === undefined) throw new Error("usage: node scripts/released-fixture.mjs CHECKOUT COMMIT");
const perennial = resolve(checkout, "bin/perennial");
const work = mkdtempSync(join(tmpdir(), "perennial-released-"));
const folder = join(work, "released");
const at = (path) => join(folder, path);
const here = ["--root", "/proc/self/cwd"];
const cluster = ["-f", "cluster.yaml", "--state-dir", "state"];
const long = ["--validity", "90y", "--key-algorithm", "ECDSA-P256"];
/** The certificates to renew on several nodes. A subset is enough, because the plan and the journal are stored three times. */
const some = ["apiserver", "admin.conf", "etcd-server", ...long];

/** Imports a module by its absolute path. */
function load(path) {
  return import(pathToFileURL(path).href);
}

function ask(words, { cwd = folder, env = {} } = {}) {
  const environment = { PATH: process.env["PATH"], LANG: "C", ...env };
  return spawnSync(perennial, words, { cwd, env: environment, encoding: "utf8", maxBuffer: 2 ** 26 });
}

function tool(path, ...words) {
  const { status, stdout, stderr } = ask(words, { cwd: at(path) });
  if (status !== 0) throw new Error(`${words.join(" ")}: exit ${status}\n${stderr}`);
  return stdout;
}

/** Runs a command and kills it after it has replaced some of the files. */
function cutOff(path, ...words) {
  const { signal } = ask(words, { cwd: at(path), env: { PERENNIAL_FAILPOINT: "run.after-swap:7" } });
  if (signal !== "SIGKILL") throw new Error(`${words.join(" ")} was not cut off`);
}

function copy(from, to) {
  cpSync(at(from), at(to), { recursive: true, preserveTimestamps: true, verbatimSymlinks: true });
}

async function makeNodes() {
  const { makeAuthorities, makeControlPlane } = await load(resolve(checkout, "src/lab/control-plane.ts"));
  const century = 36_500 * 86_400;
  const options = { issuedAt: Date.UTC(2025, 0, 1), keySpec: "ECDSA-P256", kubernetesVersion: "1.31.0" };
  const authorities = await makeAuthorities({ ...options, caValiditySeconds: century });
  for (const [index, node] of ["m1", "m2"].entries()) {
    const directory = at(`several/before/${node}`);
    await makeControlPlane({ ...options, authorities, node, address: `192.0.2.${11 + index}`, directory });
  }
  const nodes = ["m1", "m2"].map((name) => `  - name: ${name}\n    root: ${name}\n`).join("");
  const text = `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes:\n${nodes}`;
  writeFileSync(at("several/before/cluster.yaml"), text);
  // Use whole seconds, because a tar archive stores no fractions.
  run("find", [folder, "-exec", "touch", "-h", "-d", "2025-01-01T00:00:00Z", "{}", "+"]);
}

function makeOne() {
  mkdirSync(at("one"));
  for (const name of ["before", "finished", "cut-off", "waiting"]) copy("several/before/m1", `one/${name}`);
  tool("one/finished", "renew", "--yes", "--ticket", "CHG-1", "--reason", "expired", ...long, ...here);
  cutOff("one/cut-off", "renew", "--yes", ...long, ...here);
  tool("one/before", "plan", "--out", "../plan.json", ...long, ...here);
  copy("one/finished", "one/issued");
  const user = ["oncall", "--group", "ops", "--validity", "90y", "--out", "../oncall.conf"];
  tool("one/issued", "kubeconfig", "issue", ...user, "--yes", ...here);
  mkdirSync(at("ca-team"));
  renameSync(at("one/waiting/etc/kubernetes/pki/ca.key"), at("ca-team/ca.key"));
  tool("one/waiting", "renew", "apiserver", "admin.conf", "--csr-dir", "../requests", ...here);
  writeFileSync(at("one/facts.txt"), tool("one/before", "collect", ...here));
  const line =
    "x509: certificate has expired or is not yet valid: current time 2026-01-02T00:00:00Z is after";
  writeFileSync(
    at("one/kubelet.log"),
    `E0102 00:00:00.000000 1 reflector.go:1] ${line} 2026-01-01T00:00:00Z\n`,
  );
}

function makeSeveral() {
  for (const name of ["finished", "cut-off", "waiting"]) copy("several/before", `several/${name}`);
  tool("several/finished", "renew", "--yes", ...some, ...cluster);
  cutOff("several/cut-off", "renew", "--yes", ...some, ...cluster);
  tool("several/before", "plan", "--out", "../plan.json", ...some, ...cluster);
  for (const node of ["m1", "m2"]) rmSync(at(`several/waiting/${node}/etc/kubernetes/pki/ca.key`));
  tool("several/waiting", "renew", "apiserver", "--csr-dir", "../requests", ...cluster);
}

/** Creates the fixtures with a renewed CA. The new CA is valid for another century, like the one that it replaces. */
function makeCaRenewals() {
  const renew = ["renew", "--yes", "--authority", "ca", "--authority-validity", "101y", ...long];
  for (const [place, options] of Object.entries({ one: here, several: cluster })) {
    for (const name of ["ca-finished", "ca-cut-off"]) copy(`${place}/before`, `${place}/${name}`);
    tool(`${place}/ca-finished`, ...renew, ...options);
    cutOff(`${place}/ca-cut-off`, ...renew, ...options);
  }
}

/** Records the reasons that 47e9bc97 stores as `reason:CODE` instead of a sentence. */
async function makeReasons() {
  const { makeReason } = await load(resolve(checkout, "src/core/model/reason.ts"));
  const reasons = Object.entries({
    "expect-address-change": {},
    "expect-endpoint-change": {},
    "address-change-missing": {},
    "address-gone": { name: "192.0.2.11" },
    "address-still-reported": { node: "m1", name: "192.0.2.11" },
    "serving-certificate-awaited": { node: "m1" },
    "volume-stale": { node: "m1", name: "kube-proxy" },
    "csr-names-refused": { name: "csr-1", names: "m1, 192.0.2.11" },
  }).map(([code, params]) => ({ code, params, stored: makeReason(code, params) }));
  writeFileSync(at("reasons.json"), `${JSON.stringify(reasons, null, 1)}\n`);
}

/** Creates the fixtures that need servers, with the code in test/compatibility/make. */
async function makeOthers() {
  const release = { executable: perennial, directory: folder };
  const part = (name) => load(join(root, `test/compatibility/make/${name}.ts`));
  const released = (path) => load(resolve(checkout, "src", path));
  await (
    await part("configuration")
  ).makeConfiguration(release, {
    cluster: (await released("app/target/cluster-files.ts")).parseCluster,
    web: (await released("daemon/http/web-config.ts")).parseWebConfig,
    notify: (await released("daemon/notify/config.ts")).parseNotifyConfig,
  });
  await (await part("operations")).makeOperations(release);
  await (await part("address-change")).makeAddressChange(release);
  await (await part("tos")).makeTos(release);
  await (await part("hosted-mesh")).makeHostedMesh(release);
  await (await part("daemon")).makeDaemon(release);
}

/** Starts a lab node, passes a `verify` command to `action`, and saves the record of a run with a snapshot and restarts. */
async function withRunningNode(action) {
  const lab = join(work, "lab");
  const node = ["--probe", "--root", join(lab, "m1")];
  tool("", "lab", "up", "--dir", lab);
  try {
    await action(["verify", ...node, "-o", "json"]);
    tool("", "renew", "--all", "--yes", ...node);
    copy("../lab/m1/var/lib/perennial", "one/live/var/lib/perennial");
    run("find", [
      at("one/live"),
      "(",
      "-name",
      "before",
      "-o",
      "-name",
      "*.db",
      ")",
      "-prune",
      "-exec",
      "rm",
      "-r",
      "{}",
      "+",
    ]);
  } finally {
    tool("", "lab", "down", "--dir", lab);
  }
}

async function makeSurface(verify) {
  const { answersTo, commandsOf, listNames, questionsFor } = await load(
    join(root, "test/compatibility/surface.ts"),
  );
  const asked = async (words) => {
    const { status, stdout } = ask(words);
    return { code: status, out: stdout };
  };
  copy("one/before", "scratch");
  const answers = await answersTo({ ...questionsFor(commit, folder), verify }, asked);
  const surface = {
    commands: Object.fromEntries(await commandsOf(asked)),
    answers,
    names: await listNames(folder, asked),
  };
  writeFileSync(at("surface.json"), `${JSON.stringify(surface, null, 1)}\n`);
  writeFileSync(at("rules.yaml"), tool("", "serve", "--print-rules"));
  rmSync(at("scratch"), { recursive: true });
}

try {
  await makeNodes();
  makeOne();
  makeSeveral();
  makeCaRenewals();
  await makeReasons();
  await makeOthers();
  await withRunningNode(makeSurface);
  const owner = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner"];
  const archive = execFileSync("tar", ["-c", ...owner, "-C", work, "released"], { maxBuffer: 2 ** 28 });
  // Most files are copies of each other. Brotli's window is large enough to find that, gzip's is not.
  const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS };
  writeFileSync(
    join(root, `test/fixtures/released-${commit}.tar.br`),
    brotliCompressSync(archive, { params }),
  );
} finally {
  rmSync(work, { recursive: true, force: true });
}
