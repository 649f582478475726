// `lab expire`: reissues every certificate with the same key and names but past dates, then restarts everything so that no
// process keeps an old one. Pods are restarted first, because the kubelet cannot start again once its certificate has expired.
// INPUTS, OUTPUTS: the certificates and kubeconfigs below each host's root; its containers and its kubelet
import { existsSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { dayMs } from "../core/model/duration.ts";
import { AppError } from "../core/model/errors.ts";
import { type Certificate, parseCertificate } from "../core/pki/certificate.ts";
import { isAuthority } from "../core/pki/extensions.ts";
import { issueCertificate } from "../core/pki/issue.ts";
import { readPrivateKey, type PrivateKey } from "../core/pki/keys.ts";
import { commonName, parseName } from "../core/pki/names.ts";
import { encodePem, parsePem } from "../core/pki/pem.ts";
import { isSamePublicKey } from "../core/pki/public-keys.ts";
import { openCri } from "./cri-client.ts";
import type { Container } from "./cri-messages.ts";
import { type Lab, type LabHost, hostRootDirectory, runtimeSocketPath } from "./lab-file.ts";
import { newSerial } from "./lab-issuer.ts";
import { stopLabProcesses, startLabComponent } from "./processes.ts";
import { readLabHostStatus } from "./status.ts";

export interface ExpireOptions {
  /** The new expiry date, in ms since the epoch. */
  readonly at: number;
  /** `true` also expires all CAs. A name expires only that CA and the certificates that it signed. */
  readonly authorities: boolean | string;
}

const yearMs = 365 * dayMs;
const graceSeconds = 10;
const restartMs = 30_000;

/**
 * Replaces the certificates of a lab (a simulated cluster) with expired ones, and resolves when its processes have restarted or
 * failed with the new files.
 */
export async function labExpire(lab: Lab, options: ExpireOptions): Promise<void> {
  for (const host of lab.hosts) {
    expireFiles([hostRootDirectory(lab, host)], options);
    await restartPods(lab, host, { isAlone: true });
    await stopLabProcesses(lab, (one) => one.host === host.name && one.name === "kubelet");
    await startLabComponent(lab, host, "kubelet");
  }
}

interface Authority {
  readonly certificate: Certificate;
  readonly key: PrivateKey;
}

/**
 * Replaces the certificates below the directories `roots` with expired ones. All directories are processed together, because a
 * CA's key may be on another host.
 */
export function expireFiles(roots: readonly string[], options: ExpireOptions): void {
  const files = roots.flatMap((root) =>
    filesOf(root, ["etc/kubernetes", "var/lib/kubelet/pki", "root/.kube"]),
  );
  const keys = files.flatMap((path) => keysIn(readFileSync(path)));
  const old = files.flatMap((path) => certificatesIn(readFileSync(path)));
  const authorities = old.filter(isAuthority).flatMap((certificate): readonly Authority[] => {
    const key = keys.find(({ spkiDer }) => isSamePublicKey(spkiDer, certificate.spkiDer));
    return key ? [{ certificate, key }] : [];
  });
  refuseWithoutKeys(files, authorities);
  const successors = new Map<string, Uint8Array>();
  for (const certificate of old) {
    const name = hexOf(certificate.der);
    const next = successors.has(name) ? null : expired(certificate, authorities, options);
    if (next) successors.set(name, next);
  }
  for (const path of files) replaceIn(path, successors);
}

/** Fails if a cluster CA's key is missing, as its certificates could not be reissued. @throws AppError `lab-keys-missing` */
function refuseWithoutKeys(files: readonly string[], authorities: readonly Authority[]): void {
  const isKnown = ({ subjectDer }: Certificate): boolean =>
    authorities.some(({ certificate }) => hexOf(certificate.subjectDer) === hexOf(subjectDer));
  const names = files
    .filter((path) => /[/-]ca\.crt$/.test(path))
    .flatMap((path) => certificatesIn(readFileSync(path)))
    .filter((certificate) => !isKnown(certificate))
    .map(({ subjectDer }) => commonName(parseName(subjectDer)) ?? "?");
  if (names.length > 0) throw new AppError("lab-keys-missing", { authorities: [...new Set(names)] });
}

/** Returns an expired copy of a certificate, or null if it is not selected or its CA's key is unavailable. */
function expired(
  old: Certificate,
  authorities: readonly Authority[],
  options: ExpireOptions,
): Uint8Array | null {
  if (isAuthority(old) && options.authorities === false) return null;
  const issuer = authorities.find(
    ({ certificate }) => hexOf(certificate.subjectDer) === hexOf(old.issuerDer),
  );
  if (!issuer || !isSelectedCa(issuer.certificate, options)) return null;
  const notAfter = Math.floor(options.at / 1000) * 1000;
  const oldest = isAuthority(old) ? Math.min(old.notBefore, notAfter - yearMs) : issuer.certificate.notBefore;
  return issueCertificate({
    serial: isAuthority(old) ? old.serial : newSerial(),
    issuerDer: old.issuerDer,
    subjectDer: old.subjectDer,
    spkiDer: old.spkiDer,
    notBefore: Math.min(Math.max(oldest, notAfter - yearMs), notAfter - 1000),
    notAfter,
    extensionsDer: old.extensions.map(({ der }) => der),
    issuerKey: issuer.key,
  });
}

/** Checks whether a CA is selected. kubeadm names the cluster CA `kubernetes`, and the others after their files. */
function isSelectedCa({ subjectDer }: Certificate, { authorities }: ExpireOptions): boolean {
  if (typeof authorities === "boolean") return true;
  return commonName(parseName(subjectDer)) === (authorities === "ca" ? "kubernetes" : authorities);
}

/** Replaces certificates in a file, both in PEM blocks and in a kubeconfig's base64. Other bytes are preserved. */
function replaceIn(path: string, successors: ReadonlyMap<string, Uint8Array>): void {
  const bytes = readFileSync(path);
  const { mode } = statSync(path);
  const text = bytes.toString("latin1");
  const embedded = text.replaceAll(/(-data: )([A-Za-z0-9+/=]+)/g, (whole, head: string, data: string) => {
    const pem = Buffer.from(data, "base64");
    return pem.includes("BEGIN CERTIFICATE")
      ? `${head}${withSuccessors(pem, successors).toString("base64")}`
      : whole;
  });
  const next = withSuccessors(Buffer.from(embedded, "latin1"), successors);
  if (!next.equals(bytes)) writeFileSync(path, next, { mode });
}

function withSuccessors(bytes: Buffer, successors: ReadonlyMap<string, Uint8Array>): Buffer {
  const text = bytes.toString("latin1");
  const next = text.replaceAll(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g, (block) => {
    const [first] = parsePem(Buffer.from(block, "latin1")).blocks;
    const der = first && successors.get(hexOf(first.der));
    return der ? Buffer.from(encodePem("CERTIFICATE", der)).toString("latin1") : block;
  });
  return Buffer.from(next, "latin1");
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

/** Lists regular files only. Symlinks point to one of them. */
function filesOf(root: string, directories: readonly string[]): readonly string[] {
  const present = directories.filter((directory) => existsSync(join(root, directory)));
  return present.flatMap((directory) =>
    readdirSync(join(root, directory), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name)),
  );
}

/** Returns the PEM blocks of a file, including those in the base64 fields of a kubeconfig. */
function blocksIn(bytes: Uint8Array): ReturnType<typeof parsePem>["blocks"] {
  const text = Buffer.from(bytes).toString("latin1");
  const embedded = [...text.matchAll(/-data: ([A-Za-z0-9+/=]+)/g)].map(([, data = ""]) =>
    Buffer.from(data, "base64"),
  );
  return [bytes, ...embedded].flatMap((piece) => parsePem(piece).blocks);
}

function certificatesIn(bytes: Uint8Array): readonly Certificate[] {
  return blocksIn(bytes)
    .filter(({ label }) => label === "CERTIFICATE")
    .map(({ der }) => parseCertificate(der));
}

function keysIn(bytes: Uint8Array): readonly PrivateKey[] {
  return blocksIn(bytes)
    .filter(({ label }) => label.endsWith("PRIVATE KEY"))
    .map(({ label, der }) => readPrivateKey(encodePem(label, der)));
}

/**
 * Removes a lab host's pods and waits until its kubelet has recreated them. If `isAlone` is true, the host runs the only etcd
 * member, and the function also waits for etcd.
 */
export async function restartPods(
  lab: Lab,
  host: LabHost,
  { isAlone }: { readonly isAlone: boolean },
): Promise<void> {
  const cri = openCri(runtimeSocketPath(lab, host));
  const [containers, sandboxes] = [await cri.containers(), await cri.sandboxes()];
  await Promise.all(
    sandboxes.map(async (sandbox) => {
      const inside = containers.filter(({ sandboxId }) => sandboxId === sandbox.id);
      await Promise.all(inside.map(({ id }) => cri.stopContainer(id, graceSeconds)));
      await cri.removeSandbox(sandbox.id);
    }),
  );
  const before = new Set(sandboxes.map(({ id }) => id));
  const end = performance.now() + restartMs;
  while (performance.now() < end) {
    const isRecreated = arePodsRecreated(before, await cri.containers());
    // A member of a multi-node etcd does not recover, because its peers reject it.
    if (isRecreated && (!isAlone || (await isEtcdHealthy(lab, host)))) break;
    await sleep(100);
  }
  cri.close();
}

/**
 * Checks whether each old sandbox has a successor in which a container was started. Sandboxes are counted instead of containers,
 * because a crashing API server has two containers.
 */
export function arePodsRecreated(
  oldSandboxes: ReadonlySet<string>,
  containers: readonly Pick<Container, "sandboxId" | "state">[],
): boolean {
  const started = containers.filter(({ state }) => state !== "created").map(({ sandboxId }) => sandboxId);
  return new Set(started.filter((id) => !oldSandboxes.has(id))).size >= oldSandboxes.size;
}

async function isEtcdHealthy(lab: Lab, host: LabHost): Promise<boolean> {
  const { parts } = await readLabHostStatus(lab, host);
  return parts.some(({ name, ailment }) => name === "etcd" && ailment === null);
}
