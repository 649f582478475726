// Parses the files that the search has found and that hold no leaf certificate of the cluster. Pure.
import { type Kubeconfig, parseKubeconfig } from "../../formats/kubeconfig.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import { isInHome } from "../../model/pki/kubeconfig-file.ts";
import { type Certificate, parseCertificate } from "../../pki/certificate.ts";
import { type PemBlock, parsePem } from "../../pki/pem.ts";
import type { FoundFile, ObjectReading } from "../facts.ts";

/** A longer list of certificates is a bundle of public CAs, which would take longer to parse than the rest of the node. */
const maxChainLength = 10;
const derSequence = 0x30;

/** Describes a file, or returns null if it is gone. `subjects` are those of the CAs that the node is known to have. */
export function parseFoundFile(reading: ObjectReading, subjects: readonly Uint8Array[]): FoundFile | null {
  if (reading.state === "unreadable") return null;
  if (reading.state === "absent")
    return reading.danglingLink === null ? null : { state: "damaged", address: reading.address };
  const { bytes, facts: object } = reading;
  const { address } = object;
  const isBlank = bytes.every((byte) => byte === 0);
  const isNamedKubeconfig = address.path.endsWith("kubeconfig");
  if (!isBlank && (isNamedKubeconfig || asBuffer(bytes).includes("certificate-authority-data"))) {
    const kubeconfig = attempt(() => parseKubeconfig(bytes));
    // Any other file may be a template or a manifest.
    if (isAppError(kubeconfig))
      return isNamedKubeconfig || isInHome(address.path) ? { state: "damaged", address } : null;
    if (isInHome(address.path) && hasTruncatedUser(kubeconfig)) return { state: "damaged", address };
    const bundles = kubeconfig.clusters.flatMap(({ name: cluster, authority }) =>
      authority.form === "embedded" ? { cluster, certificates: parse(parsePem(authority.pem).blocks) } : [],
    );
    return { state: "present", address, object, codec: "kubeconfig", bundles, isSingle: false };
  }
  // A certificate needs a copy of the bytes, because every reading is zeroed in case it holds a key.
  if (bytes[0] === derSequence && !isAppError(attempt(() => parseCertificate(bytes))))
    return { state: "der", address, certificate: parseCertificate(Uint8Array.from(bytes)) };
  const { blocks, faults } = parsePem(bytes);
  const wanted = selectBlocks(blocks, subjects);
  const certificates = parse(wanted);
  if (certificates.length > 0) {
    const bundles = [{ cluster: null, certificates }];
    return { state: "present", address, object, codec: "pem", bundles, isSingle: blocks.length === 1 };
  }
  const isDamaged = isBlank || faults.length > 0 || wanted.some(({ label }) => label === "CERTIFICATE");
  if (/\.(?:crt|cert?|pem)$|kubeconfig$/.test(address.path))
    return isDamaged ? { state: "damaged", address } : null;
  const inline = parse(selectBlocks(listInlineBlocks(asBuffer(bytes)), subjects));
  return inline.length > 0 ? { state: "inline", address, certificates: inline } : null;
}

type Block = Pick<PemBlock, "label" | "der">;

function selectBlocks(blocks: readonly Block[], subjects: readonly Uint8Array[]): readonly Block[] {
  return blocks.length > maxChainLength ? blocks.filter((one) => mayBeOfCluster(one, subjects)) : blocks;
}

/** Returns the certificates in a configuration file, whose lines are indented or joined by `\n`. No key becomes a string. */
function listInlineBlocks(content: Buffer): readonly Block[] {
  const begin = "-----BEGIN CERTIFICATE-----";
  const blocks: Block[] = [];
  for (let at = content.indexOf(begin); at >= 0; at = content.indexOf(begin, at + begin.length)) {
    const start = at + begin.length;
    const text = content.toString("latin1", start, content.indexOf("-----", start));
    const base64 = text.replaceAll(/\\[nr]|\s/g, "");
    // This leaves out a certificate in a comment.
    if (/^[\w+/=]+$/.test(base64)) blocks.push({ label: "CERTIFICATE", der: Buffer.from(base64, "base64") });
  }
  return blocks;
}

/** Checks whether a kubeconfig ends inside the certificate or key of its only user. Such a file can still be valid YAML. */
export function hasTruncatedUser({ users: [user, ...others] }: Kubeconfig): boolean {
  return (
    others.length === 0 &&
    [user?.certificate, user?.key].some(
      (one) => one?.form === "embedded" && parsePem(one.pem).faults.some(({ kind }) => kind === "truncated"),
    )
  );
}

/** Checks cheaply whether a file is too large to hold a leaf certificate with its chain. */
export function isLargeBundle(bytes: Uint8Array): boolean {
  return bytes.length > 64 * 1024 && !asBuffer(bytes).includes("client-certificate");
}

function mayBeOfCluster({ der }: Block, subjects: readonly Uint8Array[]): boolean {
  return [...subjects.map(asBuffer), "kube", "k8s", "etcd", "front-proxy"].some((name) =>
    asBuffer(der).includes(name),
  );
}

function parse(blocks: readonly Block[]): readonly Certificate[] {
  return blocks.flatMap(({ label, der }) => {
    const certificate = label === "CERTIFICATE" ? attempt(() => parseCertificate(der)) : null;
    return certificate === null || isAppError(certificate) ? [] : certificate;
  });
}

function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
