// Lists everything in a file, with positions, for `inspect`. Pure. Damage is reported in the result and never thrown.
import { type Kubeconfig, parseKubeconfig } from "../../formats/kubeconfig.ts";
import { toReasonWithLine } from "../../model/error-reason.ts";
import { type AppError, attempt, isAppError } from "../../model/errors.ts";
import type { InspectResult, InspectedItem } from "../../model/pki/inspect.ts";
import { makeReason } from "../../model/reason.ts";
import { type Certificate, parseCertificate } from "../../pki/certificate.ts";
import {
  authorityKeyId,
  basicConstraints,
  extendedKeyUsages,
  extensionOids,
  keyUsage,
  subjectAltNames,
  subjectKeyId,
} from "../../pki/extensions.ts";
import { publicKeyFingerprint, sha256Hex } from "../../pki/fingerprints.ts";
import { formatKeySpec, readKeySpec, readPrivateKey } from "../../pki/keys.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { type PemBlock, encodePem, parsePem } from "../../pki/pem.ts";
import { decodeInspectInput, cleanPastedText, decodePastedBase64 } from "./inspect-input.ts";
import { type ObjectValue, objectValues } from "./inspect-objects.ts";

type InspectedContent = Omit<InspectResult, "at" | "path">;
type CertificateItem = Extract<InspectedItem, { kind: "certificate" }>;
type KeyItem = Extract<InspectedItem, { kind: "private-key" }>;

/**
 * Lists the certificates and keys in a file. The format (Kubernetes objects, PEM, DER or kubeconfig) is detected from the
 * content, in any supported text encoding.
 */
export function inspect(saved: Uint8Array): InspectedContent {
  const input = decodeInspectInput(saved);
  if (input.state === "closed")
    return { form: "closed", items: [{ kind: "closed", where: "file", form: input.form }], faults: [] };
  const found = inspectPlain(input.bytes);
  if (hasReadableItem(found)) return found;
  const clean = cleanPastedText(input.bytes);
  const fromCleaned = clean === null ? found : inspectPlain(clean);
  if (hasReadableItem(fromCleaned)) return fromCleaned;
  const inner = decodePastedBase64(clean ?? input.bytes);
  const copied = inner === null ? found : inspect(inner);
  return hasReadableItem(copied) ? { ...copied, isBase64: true } : found;
}

function hasReadableItem({ items }: InspectedContent): boolean {
  return items.some(({ kind }) => kind !== "broken" && kind !== "closed");
}

function inspectPlain(bytes: Uint8Array): InspectedContent {
  const objects = objectValues(bytes);
  if (objects) {
    const { values, cutAt } = objects;
    const faults = cutAt === null ? [] : [{ line: cutAt, fault: makeReason("content-truncated") }];
    return linkKeysToCertificates({ form: "objects", items: values.flatMap(valueItems), faults });
  }
  const pem = parsePem(bytes);
  if (pem.blocks.length > 0 || pem.faults.length > 0)
    return linkKeysToCertificates({ form: "pem", ...inspectPem(bytes) });
  if (bytes[0] === 0x30) return { form: "der", items: [inspectDer(bytes)], faults: [] };
  const kubeconfig = attempt(() => parseKubeconfig(bytes));
  if (isAppError(kubeconfig))
    return { form: "kubeconfig", items: [brokenItem("file", kubeconfig)], faults: [] };
  return linkKeysToCertificates({ form: "kubeconfig", items: kubeconfigItems(kubeconfig), faults: [] });
}

/** Lists the certificates from a TLS handshake. `chain` holds them in DER, the leaf first. */
export function inspectHandshake(chain: readonly Uint8Array[]): InspectedContent {
  const items = chain.map((der, index) => certificateItem(der, `handshake ${index + 1}`));
  return { form: "handshake", items, faults: [] };
}

/** Lists the items in one value of a Secret or ConfigMap. Values that are neither PEM nor a kubeconfig are skipped. */
function valueItems({ where, bytes }: ObjectValue): readonly InspectedItem[] {
  if (bytes === null)
    return [{ kind: "broken", where, code: "base64-malformed", reason: makeReason("not-base64") }];
  const found = pemItems(bytes, where);
  if (found.length > 0) return found;
  const kubeconfig = attempt(() => parseKubeconfig(bytes));
  if (isAppError(kubeconfig)) return [];
  return kubeconfigItems(kubeconfig).map((item) => ({ ...item, where: `${where} ${item.where}` }));
}

/**
 * Lists the blocks and errors of embedded PEM. The first block is located by `where` alone, and the others also by line number.
 */
function pemItems(bytes: Uint8Array, where: string): readonly InspectedItem[] {
  const { blocks, faults } = parsePem(bytes);
  const first = blocks[0]?.line ?? 0;
  return [
    ...blocks.map((block) =>
      inspectBlock(block, block.line === first ? where : `${where} line ${block.line}`),
    ),
    ...faults.map(({ line, kind }): InspectedItem => ({
      kind: "broken",
      where: `${where} line ${line}`,
      code: "pem-malformed",
      reason: makeReason(kind),
    })),
  ];
}

function inspectPem(bytes: Uint8Array): Pick<InspectedContent, "items" | "faults"> {
  const pem = parsePem(bytes);
  return {
    items: pem.blocks.map((block) => inspectBlock(block, `line ${block.line}`)),
    faults: pem.faults.map(({ line, kind }) => ({ line, fault: makeReason(kind) })),
  };
}

function inspectBlock(block: PemBlock, where: string): InspectedItem {
  if (
    block.label === "CERTIFICATE" ||
    block.label === "X509 CERTIFICATE" ||
    block.label === "TRUSTED CERTIFICATE"
  ) {
    return certificateItem(block.der, where);
  }
  if (block.label === "PUBLIC KEY") return publicKeyItem(block.der, where);
  if (block.label.endsWith("PRIVATE KEY")) return keyItem(pemOf(block), where);
  if (block.label.endsWith("CERTIFICATE REQUEST")) return { kind: "request", where };
  return { kind: "other", where, label: block.label };
}

/** Re-encodes one PEM block with its headers, which identify an encrypted key. */
function pemOf(block: PemBlock): Uint8Array {
  const plain = encodePem(block.label, block.der);
  const headers = Object.entries(block.headers).map(([name, value]) => `${name}: ${value}\n`);
  if (headers.length === 0) return plain;
  const [begin, ...rest] = Buffer.from(plain).toString("latin1").split("\n");
  return Buffer.from(`${begin}\n${headers.join("")}\n${rest.join("\n")}`, "latin1");
}

function inspectDer(bytes: Uint8Array): InspectedItem {
  const certificate = attempt(() => parseCertificate(bytes));
  if (!isAppError(certificate)) return describe(certificate, "file");
  const key = keyItem(bytes, "file");
  return key.kind === "broken" ? brokenItem("file", certificate) : key;
}

function certificateItem(der: Uint8Array, where: string): InspectedItem {
  const certificate = attempt(() => parseCertificate(der));
  return isAppError(certificate) ? brokenItem(where, certificate) : describe(certificate, where);
}

function describe(certificate: Certificate, where: string): CertificateItem {
  const known: ReadonlySet<string> = new Set(Object.values(extensionOids));
  const skid = subjectKeyId(certificate);
  const akid = authorityKeyId(certificate)?.keyId;
  return {
    kind: "certificate",
    where,
    subject: formatName(parseName(certificate.subjectDer)),
    issuer: formatName(parseName(certificate.issuerDer)),
    serialHex: certificate.serialHex,
    notBefore: certificate.notBefore,
    notAfter: certificate.notAfter,
    isAuthority: basicConstraints(certificate)?.isCa === true,
    sans: subjectAltNames(certificate).map((san) => `${san.kind}:${san.value}`),
    usages: extendedKeyUsages(certificate)?.usages ?? [],
    keyUsages: keyUsage(certificate)?.bits ?? [],
    keyAlgorithm: keyAlgorithmOf(certificate.spkiDer),
    signatureAlgorithm: certificate.signatureAlgorithm,
    sha256: sha256Hex(certificate.der),
    spkiSha256: publicKeyFingerprint(certificate.spkiDer),
    subjectKeyId: skid ? Buffer.from(skid).toString("hex") : null,
    authorityKeyId: akid ? Buffer.from(akid).toString("hex") : null,
    anomalies: certificate.anomalies,
    otherExtensions: certificate.extensions
      .filter((extension) => !known.has(extension.oid))
      .map(({ oid, critical }) => ({ oid, critical })),
    keyAt: null,
  };
}

function keyAlgorithmOf(spkiDer: Uint8Array): string {
  const spec = attempt(() => readKeySpec(spkiDer));
  return isAppError(spec) ? "unknown" : formatKeySpec(spec);
}

function keyItem(bytes: Uint8Array, where: string): InspectedItem {
  const key = attempt(() => readPrivateKey(bytes));
  if (isAppError(key, "key-encrypted")) return { kind: "encrypted-key", where, format: key.params.format };
  if (isAppError(key)) return brokenItem(where, key);
  const spkiSha256 = publicKeyFingerprint(key.spkiDer);
  return {
    kind: "private-key",
    where,
    format: key.format,
    keyAlgorithm: formatKeySpec(key.spec),
    spkiSha256,
    matches: [],
  };
}

function publicKeyItem(der: Uint8Array, where: string): InspectedItem {
  return {
    kind: "public-key",
    where,
    keyAlgorithm: keyAlgorithmOf(der),
    spkiSha256: publicKeyFingerprint(der),
  };
}

function kubeconfigItems(kubeconfig: Kubeconfig): readonly InspectedItem[] {
  const embedded = [
    ...kubeconfig.clusters.map(({ name, authority }) => ({ where: `clusters/${name}`, source: authority })),
    ...kubeconfig.users.flatMap(({ name, certificate, key }) =>
      [certificate, key].flatMap((source) => (source ? [{ where: `users/${name}`, source }] : [])),
    ),
  ];
  return embedded.flatMap(({ where, source }): readonly InspectedItem[] => {
    if (source.form === "none") return [];
    if (source.form === "file") return [{ kind: "other", where, label: `file ${source.path}` }];
    const found = pemItems(source.pem, where);
    if (found.length > 0) return found;
    const inner = decodePastedBase64(source.pem);
    const isDoubleEncoded = inner !== null && pemItems(inner, where).length > 0;
    const reason = isDoubleEncoded ? makeReason("base64-twice") : makeReason("no-pem-block");
    return [{ kind: "broken", where, code: "pem-malformed", reason }];
  });
}

/** Links each certificate to its private key, and each key to the certificates that it matches. */
function linkKeysToCertificates(found: InspectedContent): InspectedContent {
  const keys = found.items.filter((item): item is KeyItem => item.kind === "private-key");
  const certificates = found.items.filter((item): item is CertificateItem => item.kind === "certificate");
  const items = found.items.map((item): InspectedItem => {
    if (item.kind === "certificate") {
      return { ...item, keyAt: keys.find((key) => key.spkiSha256 === item.spkiSha256)?.where ?? null };
    }
    if (item.kind !== "private-key") return item;
    const matches = certificates
      .filter((other) => other.spkiSha256 === item.spkiSha256)
      .map((other) => other.where);
    return { ...item, matches };
  });
  return { ...found, items };
}

function brokenItem(where: string, error: AppError): InspectedItem {
  return { kind: "broken", where, code: error.code, reason: toReasonWithLine(error) };
}
