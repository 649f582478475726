// `lab up --like FACTS`: rebuilds a collected cluster with its own names, addresses, paths and dates, but with new keys.
// INPUTS: FACTS. OUTPUTS: DIR (created, or empty); unless only files are wanted, also processes, namespaces and one network link
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import type { SubstitutedFile } from "../../core/model/substituted-file.ts";
import type { Certificate } from "../../core/pki/certificate.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import type { PrivateKey } from "../../core/pki/keys.ts";
import { openCri } from "../cri-client.ts";
import { restartKubelet } from "../hosts-expire.ts";
import { writeClusterFile, writeSsh } from "../hosts-ssh.ts";
import { hostsStatus, areAllHostsHealthy } from "../hosts-status.ts";
import { prepareRootFileSystem } from "../hosts-tree.ts";
import { startNamespacedHosts } from "../hosts-up.ts";
import { firstStartMarker } from "../kubelet.ts";
import {
  type Lab,
  type LabHost,
  type LabNetwork,
  hostRootDirectory,
  runtimeSocketPath,
  writeLab,
} from "../lab-file.ts";
import { makeKey } from "../lab-issuer.ts";
import { canUseNamespaces } from "../namespaces.ts";
import { createLabDirectory } from "../up.ts";
import { bootstrapEtcd, listCollectedMembers } from "./bootstrap-etcd.ts";
import { openReissuer } from "./clone-certificate.ts";
import { listAllPemBlocks, tryParseCertificateBlock, extractSpki } from "./embedded-pem.ts";
import { planRehearsal } from "./plan-rehearsal.ts";
import { type CollectedHost, readCollectedHosts } from "./read-facts.ts";
import type { Materials } from "./substitute.ts";
import { makeThrowAwayKeys } from "./throw-away-keys.ts";
import { type TreeReport, writeLinks, writeTree } from "./write-tree.ts";

export interface RehearseOptions {
  /** The absolute path of the lab's directory. */
  readonly directory: string;
  /** Paths of `perennial collect` output files, or of directories of them. */
  readonly facts: readonly string[];
  readonly pace: number;
  /** Only writes the files, which needs neither root nor etcd. */
  readonly isFilesOnly: boolean;
  /** ms since the epoch. */
  readonly now: number;
}

export interface Rehearsal {
  readonly lab: Lab;
  readonly madeUp: readonly SubstitutedFile[];
}

const settleMs = 30_000;
const pollMs = 700;

/**
 * Builds a lab from the output of `collect`, and starts it unless `isFilesOnly` is set.
 * @throws AppError `facts-damaged`, `input-unreadable`, `not-a-node`, `value-invalid`, `bounce-failed`
 */
export async function rehearseUp(options: RehearseOptions): Promise<Rehearsal> {
  const { facts, isFilesOnly, now } = options;
  if (!isFilesOnly && !canUseNamespaces()) {
    const expected = makeReason("expect-lab-prerequisites");
    throw new AppError("value-invalid", { what: foreignText("--like"), value: facts[0] ?? "", expected });
  }
  const hosts = await readCollectedHosts(facts, now);
  const planned = planRehearsal(options, hosts);
  const lab = isFilesOnly ? asFilesOnly(planned) : planned;
  const [longest] = lab.hosts.toSorted(
    (a, b) => runtimeSocketPath(lab, b).length - runtimeSocketPath(lab, a).length,
  );
  if (!longest || !lab.network) throw new TypeError("the rehearsal has no nodes");
  createLabDirectory(lab, longest);
  writeLab(lab);
  const trees = await writeTrees(lab, hosts);
  if (isFilesOnly) finishFiles(lab, trees);
  else await start(lab, lab.network, { hosts, trees });
  return { lab, madeUp: [...trees.values()].flatMap(({ madeUp }) => madeUp) };
}

/** Returns the lab as plain directories that `cluster.yaml` refers to, with nothing running. */
function asFilesOnly(lab: Lab): Lab {
  return lab.network ? { ...lab, network: { ...lab.network, kind: "files", link: null } } : lab;
}

type Trees = ReadonlyMap<string, TreeReport>;

async function writeTrees(lab: Lab, hosts: readonly CollectedHost[]): Promise<Trees> {
  const materials = await makeMaterials(hosts);
  return new Map(
    hosts.map((host) => [host.name, writeTree(hostRootDirectory(lab, place(lab, host)), host, materials)]),
  );
}

function place(lab: Lab, { name }: CollectedHost): LabHost {
  const found = lab.hosts.find((host) => host.name === name);
  if (!found) throw new TypeError(`${name} is not in the lab`);
  return found;
}

function finishFiles(lab: Lab, trees: Trees): void {
  for (const host of lab.hosts) writeLinks(hostRootDirectory(lab, host), trees.get(host.name)?.links ?? []);
  writeClusterFile(lab);
}

async function start(
  lab: Lab,
  network: LabNetwork,
  { hosts, trees }: { readonly hosts: readonly CollectedHost[]; readonly trees: Trees },
): Promise<void> {
  await bootstrapEtcd(lab, listCollectedMembers(lab, hosts));
  for (const host of lab.hosts) prepareRehearsedHost(lab, host);
  writeSsh(lab);
  writeClusterFile(lab);
  for (const host of lab.hosts) writeLinks(hostRootDirectory(lab, host), trees.get(host.name)?.links ?? []);
  await startNamespacedHosts(lab, network);
  await untilStarted(lab);
  for (const host of lab.hosts) rmSync(join(hostRootDirectory(lab, host), firstStartMarker));
  await Promise.all(lab.hosts.map((host) => restartKubelet(lab, host)));
  await untilSettled(lab, network);
}

function prepareRehearsedHost(lab: Lab, host: LabHost): void {
  const root = hostRootDirectory(lab, host);
  prepareRootFileSystem(lab, host);
  symlinkSync("../run", join(root, "var/run"));
  writeFileSync(join(root, firstStartMarker), "");
  mkdirSync(join(root, "var/lib/kubelet"), { recursive: true });
}

/** Waits until every static pod has been started once, whether or not it kept running. */
async function untilStarted(lab: Lab): Promise<void> {
  const end = performance.now() + settleMs;
  for (const host of lab.hosts) {
    const wanted = host.rehearsed?.programs.length ?? 0;
    while (performance.now() < end && (await containersOf(lab, host)) < wanted) await sleep(pollMs);
  }
}

async function containersOf(lab: Lab, host: LabHost): Promise<number> {
  const cri = openCri(runtimeSocketPath(lab, host));
  try {
    return (await cri.containers()).length;
  } catch {
    // The host's container runtime is still starting.
    return 0;
  } finally {
    cri.close();
  }
}

/** Waits until the lab is healthy, or long enough for failures to show. An API server waits twenty seconds for etcd. */
async function untilSettled(lab: Lab, network: LabNetwork): Promise<void> {
  const end = performance.now() + 5000 + 25_000 * lab.pace;
  while (performance.now() < end && !areAllHostsHealthy(await hostsStatus(lab, network))) await sleep(pollMs);
}

/** One key type for each kind of signature. */
const kinds = ["ECDSA-P256", "RSA-2048", "Ed25519"] as const;

/** Generates disposable keys and certificates for all nodes at once, so that keys and CAs that nodes share stay shared. */
async function makeMaterials(hosts: readonly CollectedHost[]): Promise<Materials> {
  const blocks = hosts.flatMap(({ collected }) =>
    [...collected.files.values()].flatMap((file) =>
      file.state === "found" ? listAllPemBlocks(file.bytes) : [],
    ),
  );
  const [keys, strangers] = await Promise.all([
    makeThrowAwayKeys(blocks.flatMap((block) => extractSpki(block) ?? [])),
    Promise.all(kinds.map((kind) => makeKey(kind))),
  ]);
  const certificates = new Map<string, Certificate>();
  for (const block of blocks) {
    const certificate = tryParseCertificateBlock(block);
    if (certificate) certificates.set(sha256Hex(certificate.der), certificate);
  }
  const reissuer = openReissuer({ certificates: [...certificates.values()], keys, strangers });
  return { reissuer, keys, stranger: firstOf(strangers) };
}

function firstOf(keys: readonly PrivateKey[]): PrivateKey {
  const [first] = keys;
  if (!first) throw new TypeError("no key was made");
  return first;
}
