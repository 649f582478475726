// A control-plane node in a temporary directory, with helpers to inspect its pairs, leftovers, lock and keys after a crash.
import { execFileSync } from "node:child_process";
import { X509Certificate, createPrivateKey } from "node:crypto";
import { existsSync, lstatSync, mkdirSync, readFileSync, readdirSync, rmSync, utimesSync } from "node:fs";
import { basename, join } from "node:path";
import { expect } from "vitest";
import type { RunSummary } from "../../src/core/model/run/run.ts";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { type CliResult, type ProcessResult, finished, runCli, spawnCli, startCli } from "./cli.ts";
import { fixture, freshFolder } from "./fixtures.ts";
import { snapshotTree } from "./tree.ts";

const pki = "etc/kubernetes/pki";
const state = "var/lib/perennial";

/** The file name and the CA of each pair. A kubeconfig holds both the certificate and the key. */
const pairs = [
  { name: "apiserver", ca: "ca" },
  { name: "apiserver-kubelet-client", ca: "ca" },
  { name: "apiserver-etcd-client", ca: "etcd/ca" },
  { name: "etcd/server", ca: "etcd/ca" },
  { name: "etcd/peer", ca: "etcd/ca" },
  { name: "etcd/healthcheck-client", ca: "etcd/ca" },
  { name: "front-proxy-client", ca: "front-proxy-ca" },
] as const;

const kubeconfigs = [
  "etc/kubernetes/admin.conf",
  "etc/kubernetes/controller-manager.conf",
  "etc/kubernetes/scheduler.conf",
  "etc/kubernetes/kubelet.conf",
  "root/.kube/config",
] as const;

/** Returns the path of a PKI file, relative to the root. */
export function pkiFile(name: string): string {
  return `${pki}/${name}`;
}

/**
 * Returns a fresh copy of an expired control-plane node. One file has a time with milliseconds, and `var/lib` exists as on real
 * nodes.
 */
export function expiredMaster(name = "kubeadm-ha-expired/m1"): string {
  const root = fixture(name);
  mkdirSync(join(root, "var/lib"), { recursive: true });
  utimesSync(join(root, pki, "apiserver.crt"), 1_700_000_000.123, 1_700_000_000.123);
  return root;
}

/** The renewal that most tests run: one pair of files, and one kubeconfig with its copy. It uses ECDSA for speed. */
export const renewal = ["renew", "apiserver", "admin.conf", "--yes", "--key-algorithm", "ECDSA-P256"];

/** The pairs that `renewal` makes valid, as `validPairs` names them. */
export const pairsOfRenewal = ["apiserver", "etc/kubernetes/admin.conf", "root/.kube/config"];

/** The failpoints after the last journal entry of a run, at which a kill leaves nothing to resume. */
export const failpointsAfterRun = new Set<string>([
  "run.after-ended",
  "lock.before-release",
  "lock.after-release",
]);

export interface Master {
  readonly root: string;
  /** The result of `wholeTree` before any change. */
  readonly original: Record<string, string>;
}

const masters = new Map<string, Promise<Master>>();

/** Returns a copy of an expired node after `happen` has run on it. `happen` runs only once for each `name`. */
export async function masterAfter(name: string, happen: (root: string) => Promise<void>): Promise<Master> {
  const known = masters.get(name) ?? makeMaster(happen);
  masters.set(name, known);
  const { root, original } = await known;
  return { root: copyOf(root), original };
}

async function makeMaster(happen: (root: string) => Promise<void>): Promise<Master> {
  const root = expiredMaster();
  const original = wholeTree(root);
  await happen(root);
  return { root, original };
}

/** Returns an independent copy of a tree, including its state directory. */
export function copyOf(root: string): string {
  const copy = join(freshFolder(), "tree");
  execFileSync("cp", ["-a", root, copy]);
  return copy;
}

/** Returns everything that a rollback restores: `snapshotTree`, plus each file's modification time in whole milliseconds. */
export function wholeTree(root: string): Record<string, string> {
  const entries = Object.entries(snapshotTree(root)).map(([path, text]) => {
    const stats = lstatSync(join(root, path));
    return [path, stats.isFile() ? `${text} ${Math.floor(stats.mtimeMs)}` : text] as const;
  });
  return Object.fromEntries(entries);
}

interface Half {
  readonly certificate: X509Certificate;
  readonly keyPem: string;
}

function readPair(root: string, name: string): Half {
  return {
    certificate: new X509Certificate(readFileSync(join(root, pki, `${name}.crt`))),
    keyPem: readFileSync(join(root, pki, `${name}.key`), "utf8"),
  };
}

function readKubeconfig(root: string, file: string): Half {
  const text = readFileSync(join(root, file), "utf8");
  const data = (field: string): Buffer =>
    Buffer.from(new RegExp(`${field}: ([A-Za-z0-9+/=]+)`).exec(text)?.[1] ?? "", "base64");
  return {
    certificate: new X509Certificate(data("client-certificate-data")),
    keyPem: data("client-key-data").toString(),
  };
}

function halves(
  root: string,
): readonly { readonly name: string; readonly ca: string; readonly half: Half }[] {
  return [
    ...pairs.map(({ name, ca }) => ({ name, ca, half: readPair(root, name) })),
    ...kubeconfigs.map((file) => ({ name: file, ca: "ca", half: readKubeconfig(root, file) })),
  ];
}

/** Returns the names of the pairs whose key does not match the certificate, or that their CA did not sign. */
export function brokenPairs(root: string): readonly string[] {
  const isWhole = ({ ca, half }: { readonly ca: string; readonly half: Half }): boolean => {
    const authority = new X509Certificate(readFileSync(join(root, pki, `${ca}.crt`)));
    return (
      half.certificate.checkPrivateKey(createPrivateKey(half.keyPem)) &&
      half.certificate.verify(authority.publicKey)
    );
  };
  return halves(root)
    .filter((pair) => !isWhole(pair))
    .map(({ name }) => name);
}

/** Returns the names of the pairs that have not expired at the given time. */
export function validPairs(root: string, at = Date.now()): readonly string[] {
  return halves(root)
    .filter(({ half }) => at < Date.parse(half.certificate.validTo))
    .map(({ name }) => name);
}

/** Returns the temporary files that are left next to targets or in the state directory. */
export function leftovers(root: string): readonly string[] {
  return allFiles(root).filter((path) => /^\.(perennial|new)-/.test(basename(path)));
}

/** Returns the relative paths of all files below the root. */
export function allFiles(root: string): readonly string[] {
  const walk = (directory: string): readonly string[] =>
    readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
      const path = directory === "" ? entry.name : `${directory}/${entry.name}`;
      return entry.isDirectory() ? walk(path) : [path];
    });
  return walk("");
}

/** Returns the state of the lock: `held`, `free`, or `none` if it was never taken. */
export function lockState(root: string): string {
  const newest = allFilesIn(join(root, state, "lock"))
    .filter((name) => /^\d+$/.test(name))
    .toSorted()
    .at(-1);
  if (newest === undefined) return "none";
  const record = JSON.parse(readFileSync(join(root, state, "lock", newest), "utf8")) as { state: string };
  return record.state;
}

function allFilesIn(directory: string): readonly string[] {
  return lstatSync(directory, { throwIfNoEntry: false }) ? readdirSync(directory) : [];
}

/** Returns the directories of the runs, newest last. */
export function runFolders(root: string): readonly string[] {
  return allFilesIn(join(root, state, "runs"))
    .toSorted()
    .map((name) => join(root, state, "runs", name));
}

/** Runs one command in this process on a tree. */
export function on(root: string, ...words: readonly string[]): Promise<CliResult> {
  return runCli([...words, "--root", root]);
}

/** Runs one command as a process that is killed at a failpoint, `NAME` or `NAME:COUNT`. */
export function killedAt(
  root: string,
  failpoint: string,
  ...words: readonly string[]
): Promise<ProcessResult> {
  return spawnCli([...words, "--root", root], { PERENNIAL_FAILPOINT: failpoint });
}

export async function runsOf(root: string): Promise<readonly RunSummary[]> {
  const { code, out, err } = await on(root, "runs", "list", "-o", "json");
  expect({ code, err }).toEqual({ code: 0, err: "" });
  return JSON.parse(out) as readonly RunSummary[];
}

/** Returns the run that `check` reports as unfinished, or null. */
export async function unfinishedBy(root: string): Promise<string | null> {
  const { out } = await on(root, "check", "-o", "json");
  const { findings } = JSON.parse(out) as {
    readonly findings: readonly { readonly code: string; readonly params: { readonly run?: string } }[];
  };
  return findings.find(({ code }) => code === "run-unfinished")?.params.run ?? null;
}

/** Returns the name in `NAME:COUNT`. */
export function pointOf(failpoint: string): Failpoint {
  return failpoint.replace(/:\d+$/, "") as Failpoint;
}

/** Returns text fragments of every private key in a tree. None may ever be printed or written to a journal. */
export function keyPieces(root: string): ReadonlySet<string> {
  const pieces = new Set<string>();
  for (const path of allFiles(root)) {
    if (!lstatSync(join(root, path)).isFile()) continue;
    const text = readFileSync(join(root, path), "latin1");
    for (const piece of piecesOf(text)) pieces.add(piece);
  }
  return pieces;
}

function piecesOf(text: string): readonly string[] {
  const pems = [...text.matchAll(/-----BEGIN [A-Z ]*PRIVATE KEY-----\s+([\s\S]+?)-----END/g)].map(
    ([, body = ""]) => body.replaceAll(/\s/g, ""),
  );
  const datas = [...text.matchAll(/client-key-data: ([A-Za-z0-9+/=]+)/g)].map(([, data = ""]) => data);
  const inner = datas.flatMap((data) => piecesOf(Buffer.from(data, "base64").toString("latin1")));
  const ders = pems.map((body) => Buffer.from(body, "base64").toString("hex"));
  // Skip the first bytes of a key, which only identify its type.
  return [
    ...[...pems, ...datas].flatMap((body) => cut(body.slice(40), 24)),
    ...ders.flatMap((hex) => cut(hex.slice(64), 32)),
    ...inner,
  ];
}

function cut(text: string, length: number): readonly string[] {
  return (text.match(new RegExp(`.{${length}}`, "g")) ?? []).slice(0, 40);
}

/** Returns the text of all files in the state directory except backups: journals, plans and locks. */
export function stateTexts(root: string): string {
  return allFiles(root)
    .filter((path) => path.startsWith(`${state}/`) && !path.includes("/before/"))
    .map((path) => readFileSync(join(root, path), "latin1"))
    .join("\n");
}

/** Asserts that no output or journal contains a private key. `known` has fragments of keys that have since been replaced. */
export function expectNoKeys(
  root: string,
  texts: readonly CliResult[],
  known: ReadonlySet<string> = new Set(),
): void {
  const text = [...texts.flatMap(({ out, err }) => [out, err]), stateTexts(root)].join("\n");
  expect(text).not.toContain("PRIVATE KEY");
  const pieces = [...new Set([...known, ...keyPieces(root)])];
  expect(pieces.length).toBeGreaterThan(20);
  expect(pieces.filter((piece) => text.includes(piece))).toEqual([]);
}

/** Returns the files with a private key that are neither targets nor backups, and the key backups that others can access. */
export function misplacedKeys(root: string, original: Readonly<Record<string, string>>): readonly string[] {
  return allFiles(root).filter((path) => {
    if (path in original || !lstatSync(join(root, path)).isFile()) return false;
    const isPrivate = piecesOf(readFileSync(join(root, path), "latin1")).length > 0;
    if (!isPrivate) return false;
    return !path.includes("/before/") || (lstatSync(join(root, path)).mode & 0o077) !== 0;
  });
}

/** Returns the directories in the state directory whose mode is not 0700. */
export function openFolders(root: string): readonly string[] {
  const directories = new Set(
    allFiles(root)
      .filter((path) => path.startsWith(`${state}/`))
      .flatMap((path) => path.split("/").map((_, index, names) => names.slice(0, index).join("/")))
      // Directories below `before/` have the modes of the originals, for cp -a. Their 0700 parents protect them.
      .filter((path) => path.startsWith(state) && !path.includes("/before/")),
  );
  return [...directories].filter((path) => (lstatSync(join(root, path)).mode & 0o777) !== 0o700);
}

/** Asserts that a run has left only its directory: no temporary file, held lock or misplaced key. */
export function expectTidy(root: string, original: Readonly<Record<string, string>>): void {
  expect(leftovers(root)).toEqual([]);
  expect(lockState(root)).toBe("free");
  expect(misplacedKeys(root, original)).toEqual([]);
  expect(openFolders(root)).toEqual([]);
}

/** Runs a rollback, and asserts that all contents, modes, owners, links and times are restored. */
export async function expectRolledBack(
  root: string,
  original: Readonly<Record<string, string>>,
  ...words: readonly string[]
): Promise<CliResult> {
  const result = await on(root, ...(words.length > 0 ? words : ["rollback", "last", "--yes"]));
  expect(result).toMatchObject({ code: 0, err: "" });
  expect(wholeTree(root)).toEqual(original);
  expectTidy(root, original);
  return result;
}

/** A process that waits at a failpoint until `letGo` is called. Its output is collected meanwhile. */
export interface Held {
  readonly pid: number;
  readonly letGo: () => void;
  readonly signal: (name: NodeJS.Signals) => void;
  readonly ended: Promise<ProcessResult>;
}

/** Starts a command on a tree and resolves once it waits at the failpoint, `NAME` or `NAME:COUNT`. */
export async function heldAt(root: string, failpoint: string, ...words: readonly string[]): Promise<Held> {
  const file = join(freshFolder(), "hold");
  const child = startCli([...words, "--root", root], { PERENNIAL_FAILPOINT: `${failpoint}:hold=${file}` });
  const ended = finished(child);
  let result: ProcessResult | null = null;
  void ended.then((done) => (result = done));
  await until(() => existsSync(file) || result !== null);
  if (result !== null) throw new Error(`it ended before ${failpoint}: ${JSON.stringify(result)}`);
  const { pid = 0 } = child;
  return { pid, letGo: () => rmSync(file), signal: (name) => process.kill(pid, name), ended };
}

/** Polls every few milliseconds until the condition holds. */
export async function until(isSo: () => boolean): Promise<void> {
  for (let probes = 0; probes < 4000; probes++) {
    if (isSo()) return;
    await new Promise((resolve) => {
      setTimeout(resolve, 5);
    });
  }
  throw new Error("what was waited for did not happen within 20 seconds");
}

/** Returns the state of a process: `T` if it is stopped, and `S` or `R` if it is running. */
export function processState(pid: number): string {
  return /\) (\w)/.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))?.[1] ?? "";
}
