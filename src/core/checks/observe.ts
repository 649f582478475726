// Parses the files that were read from a node into `Facts`. Pure. Read and parse errors are recorded in the result and never thrown.
import { resolveConfigPath } from "../config/config-values.ts";
import { readCachedCertificate } from "../formats/cached-secret.ts";
import {
  type Kubeconfig,
  type KubeconfigSource,
  parseKubeconfig,
  type KubeconfigCluster,
} from "../formats/kubeconfig.ts";
import { hasJsonField } from "../formats/yaml/json-fields.ts";
import { type Address, fileAddress, formatAddress } from "../model/address.ts";
import { toReasonWithLine } from "../model/error-reason.ts";
import { AppError, assertNever, attempt, isAppError } from "../model/errors.ts";
import type { AuthoritySlot, CertificateSlot, Inventory, KeyPairSlot } from "../model/pki/inventory.ts";
import { type Reason, foreignText, makeReason, noReason } from "../model/reason.ts";
import { type Certificate, parseCertificate } from "../pki/certificate.ts";
import { derivePublicKey } from "../pki/derive-public-key.ts";
import { authorityIdentity } from "../pki/fingerprints.ts";
import { readKeySpec } from "../pki/keys.ts";
import { type PemFile, parsePem } from "../pki/pem.ts";
import { isSamePublicKey } from "../pki/public-keys.ts";
import { parseFoundFile } from "./certificates/found-files.ts";
import { withIntermediate } from "./certificates/intermediate.ts";
import { parseCollectedKey } from "./collected/collected-key.ts";
import type {
  AuthorityFacts,
  CertificateFacts,
  Facts,
  KeyFacts,
  KeyPairFacts,
  ObjectFacts,
  ObjectReading,
  Readings,
  SlotFacts,
  Stored,
} from "./facts.ts";

/**
 * Parses the files and Secrets that were read, and returns the state of every certificate, key and CA in the inventory. `at` is
 * the time against which expiry is evaluated.
 */
export function observe(inventory: Inventory, readings: Readings, at: number): Facts {
  const slots = inventory.nodes.flatMap((node) =>
    node.certificates.map((slot) => observeSlot(slot, readings)),
  );
  const authorities = inventory.nodes.flatMap((node) =>
    node.authorities.map((slot) => observeAuthority(slot, readings)),
  );
  const keyPairs = inventory.nodes.flatMap((node) =>
    node.keyPairs.map((slot) => observeKeyPair(slot, readings)),
  );
  const signers = authorities.map((authority) => withIntermediate(authority, slots));
  const filesOfOtherNodes = inventory.nodes
    .flatMap((node) => node.filesOfOtherNodes ?? [])
    .map((slot) => observeSlot(slot, readings));
  const subjects = signers.flatMap(({ signing }) => signing?.subjectDer ?? []);
  const foundFiles = inventory.nodes
    .flatMap((node) => node.search?.files ?? [])
    .flatMap((address) => readings.get(formatAddress(address)) ?? [])
    .flatMap((reading) => parseFoundFile(reading, subjects) ?? []);
  return {
    at,
    inventory,
    ...(filesOfOtherNodes.length > 0 && { filesOfOtherNodes }),
    ...(foundFiles.length > 0 && { foundFiles }),
    slots: new Map(slots.map((facts) => [facts.slot.id, facts])),
    authorities: new Map(signers.map((facts) => [facts.slot.id, facts])),
    keyPairs,
    ...settingsOf(inventory, readings),
    ...movedManifestsOf(inventory, readings),
  };
}

/** Returns the settings whose files still hold the old value. */
function settingsOf({ nodes }: Inventory, readings: Readings): Pick<Facts, "settings"> {
  const settings = nodes.flatMap((node) =>
    (node.settings ?? []).flatMap((setting) => {
      const reading = readings.get(formatAddress(setting.file));
      return reading?.state === "present" && hasJsonField(reading.bytes, setting)
        ? [{ setting, object: reading.facts }]
        : [];
    }),
  );
  return settings.length === 0 ? {} : { settings };
}

function movedManifestsOf({ nodes }: Inventory, readings: Readings): Pick<Facts, "movedManifests"> {
  const movedManifests = nodes.flatMap(({ node, missingManifests = [] }) =>
    missingManifests.flatMap(({ manifest, found }) => {
      const reading = found === null ? undefined : readings.get(formatAddress(fileAddress(node, found)));
      return reading?.state === "present"
        ? [{ manifest: fileAddress(node, manifest), found: reading.facts }]
        : [];
    }),
  );
  return movedManifests.length === 0 ? {} : { movedManifests };
}

/** Returns the addresses of the files or Secrets that hold a certificate and its key. */
export function objectsOfSlot(slot: CertificateSlot): readonly Address[] {
  if (slot.holder.form === "kubeconfig") return [slot.holder.file];
  const { certificate, key } = slot.holder;
  return key === null || formatAddress(key) === formatAddress(certificate)
    ? [certificate]
    : [certificate, key];
}

function observeSlot(slot: CertificateSlot, readings: Readings): SlotFacts {
  const objects = objectFacts(objectsOfSlot(slot), readings);
  if (slot.holder.form === "kubeconfig")
    return { slot, objects, ...observeKubeconfig(slot.holder, readings) };
  const { certificate: certificateAt, key: keyAt } = slot.holder;
  const key = keyAt === null ? missing(certificateAt) : readKeyAt(keyAt, readings);
  const certificate = withReading<CertificateFacts>(certificateAt, readings, (bytes) => {
    const cached = slot.origin.kind === "scan" ? readCachedCertificate(bytes) : null;
    return readCertificates(certificateAt, cached ?? bytes, key);
  });
  return { slot, certificate, key, objects, ...trustOf(slot.namedBy, readings) };
}

/** Returns the trusted CAs and the cluster entry of a kubeconfig, whether its client certificate is embedded or in a file. */
function trustOf(
  place: { readonly file: Address; readonly cluster: string | null } | undefined,
  readings: Readings,
): Pick<SlotFacts, "trusted" | "cluster"> {
  const reading = place && readings.get(formatAddress(place.file));
  if (place === undefined || reading?.state !== "present") return { trusted: null };
  const kubeconfig = attempt(() => parseKubeconfig(reading.bytes));
  if (isAppError(kubeconfig)) return { trusted: null };
  const found = kubeconfig.clusters.find(({ name }) => name === place.cluster);
  return observeCluster(reading.facts, found, readings);
}

/** Describes an entry in the `clusters` list of the kubeconfig `object`. */
export function observeCluster(
  object: ObjectFacts,
  found: KubeconfigCluster | undefined,
  readings: Readings,
): Pick<SlotFacts, "trusted" | "cluster"> {
  if (found === undefined) return { trusted: null };
  const { authority, name, server = null } = found;
  const isEmbedded = authority.form === "embedded";
  return {
    trusted: isEmbedded ? certificatesIn(authority.pem) : null,
    cluster: {
      object,
      name,
      server,
      isEmbedded,
      ...(authority.form === "file" && { named: namedFile(object.address, authority.path, readings) }),
    },
  };
}

/** Returns the file that a kubeconfig refers to. A relative path starts at the kubeconfig's directory. */
export function resolveFromKubeconfig(kubeconfig: Address, path: string): Address {
  // client-go does not expand `~`.
  return { ...kubeconfig, path: resolveConfigPath(kubeconfig.path, path.replace(/^~/, "./~")) };
}

/** Resolves and parses a kubeconfig's CA file. */
function namedFile(
  kubeconfig: Address,
  path: string,
  readings: Readings,
): { readonly file: Address; readonly certificates: readonly Certificate[] } {
  const file = resolveFromKubeconfig(kubeconfig, path);
  const reading = readings.get(formatAddress(file));
  return { file, certificates: (reading?.state === "present" ? certificatesIn(reading.bytes) : null) ?? [] };
}

function observeKubeconfig(
  holder: { readonly file: Address; readonly user: string; readonly cluster: string | null },
  readings: Readings,
): Pick<SlotFacts, "certificate" | "key" | "trusted" | "cluster"> {
  const file = withReading<Kubeconfig>(holder.file, readings, (bytes) => readKubeconfig(holder.file, bytes));
  const read = keyReaderFor(readings.get(formatAddress(holder.file)));
  if (file.state !== "present") return { certificate: file, key: file, trusted: null };
  const user = file.value.users.find((candidate) => candidate.name === holder.user);
  const key = embedded(user?.key, (pem) => read(holder.file, pem)) ?? missing(holder.file);
  const certificate =
    embedded(user?.certificate, (pem) => readCertificates(holder.file, pem, key)) ?? missing(holder.file);
  return { certificate, key, ...trustOf(holder, readings) };
}

function observeAuthority(slot: AuthoritySlot, readings: Readings): AuthorityFacts {
  const key = readKeyAt(slot.key, readings);
  const certificate = withReading<CertificateFacts>(slot.certificate, readings, (bytes) =>
    withLatestSigner(readCertificates(slot.certificate, bytes, key)),
  );
  const signing = certificate.state === "present" ? certificate.value.leaf : null;
  return { slot, certificate, key, signing, objects: objectFacts([slot.certificate, slot.key], readings) };
}

/** Selects the certificate that expires last if a bundle has several for one CA, because Go tries them all. */
function withLatestSigner(stored: Stored<CertificateFacts>): Stored<CertificateFacts> {
  if (stored.state !== "present" || stored.value.certificates.length === 1) return stored;
  const { certificates, leaf: first } = stored.value;
  const same = certificates.filter((one) => authorityIdentity(one) === authorityIdentity(first));
  const leaf = same.reduce((best, one) => (one.notAfter > best.notAfter ? one : best), first);
  return { ...stored, value: { ...stored.value, leaf, leafIndex: certificates.indexOf(leaf) } };
}

function observeKeyPair(slot: KeyPairSlot, readings: Readings): KeyPairFacts {
  return {
    slot,
    privateKey: readKeyAt(slot.privateKey, readings),
    publicKeys: withReading<readonly Uint8Array[]>(slot.publicKey, readings, (bytes) =>
      readPublicKeys(slot.publicKey, bytes),
    ),
    objects: objectFacts([slot.publicKey, slot.privateKey], readings),
  };
}

/** Reads public keys like client-go's keyutil.ParsePublicKeysPEM, which also accepts private keys and certificates. */
function readPublicKeys(address: Address, bytes: Uint8Array): Stored<readonly Uint8Array[]> {
  const { blocks, faults } = parsePem(bytes);
  const found = blocks.filter(({ label }) => label === "PUBLIC KEY").map(({ der }) => der);
  const certificates = certificatesIn(bytes).map(({ spkiDer }) => spkiDer);
  const isPrivate = blocks.some(({ label }) => label.endsWith("PRIVATE KEY"));
  const key = isPrivate ? readKey(address, bytes) : null;
  const all = [...found, ...certificates, ...(key?.state === "present" ? [key.value.spkiDer] : [])];
  if (all.length > 0) return { state: "present", value: all };
  const isTruncated = isBlank(bytes) || faults.some(({ kind }) => kind === "truncated");
  return isTruncated ? truncatedFile(address, bytes) : broken(address, "key", makeReason("no-public-key"));
}

/** Parses all certificates in PEM content and skips invalid ones. Suitable for trust bundles, whose entries are independent. */
export function certificatesIn(pem: Uint8Array): readonly Certificate[] {
  return parsePem(pem)
    .blocks.filter((block) => block.label === "CERTIFICATE")
    .flatMap((block) => {
      const parsed = attempt(() => parseCertificate(block.der));
      return parsed instanceof AppError ? [] : [parsed];
    });
}

function readCertificates(
  address: Address,
  bytes: Uint8Array,
  key: Stored<KeyFacts>,
): Stored<CertificateFacts> {
  const pem = parsePem(bytes);
  const blocks = pem.blocks.filter((block) => block.label === "CERTIFICATE");
  const truncated = pem.faults.find((fault) => fault.kind === "truncated");
  if (blocks.length === 0) {
    if (isBlank(bytes) || truncated) return truncatedFile(address, bytes);
    return broken(
      address,
      "certificate",
      pem.faults[0] ? makeReason(pem.faults[0].kind) : makeReason("no-pem-certificate"),
    );
  }
  if (isHiddenByBom(pem)) return broken(address, "certificate", hiddenByBom);
  const parsed = blocks.map((block) => attempt(() => parseCertificate(block.der)));
  const failed = parsed.findIndex((result) => result instanceof AppError);
  if (failed >= 0) {
    const error = parsed[failed];
    const reason = error instanceof AppError ? toReasonWithLine(error) : noReason;
    return broken(
      address,
      "certificate",
      makeReason("certificate-at-line", { line: blocks[failed]?.line ?? 0, cause: reason }),
    );
  }
  const certificates = parsed.filter((result): result is Certificate => !(result instanceof AppError));
  return { state: "present", value: chooseLeaf(certificates, key, truncated?.line ?? null) };
}

const hiddenByBom = makeReason("byte-order-mark");

/** Checks whether a byte order mark hides the first block. Go's encoding/pem requires BEGIN at the start of a line. */
function isHiddenByBom({ hasBom, blocks }: PemFile): boolean {
  return hasBom && blocks[0]?.start === 3;
}

function chooseLeaf(
  certificates: readonly Certificate[],
  key: Stored<KeyFacts>,
  truncatedAtLine: number | null,
): CertificateFacts {
  const matchesKey = (certificate: Certificate): boolean =>
    key.state === "present" && isSamePublicKey(certificate.spkiDer, key.value.spkiDer);
  const matchingIndex = certificates.length > 1 ? certificates.findIndex(matchesKey) : 0;
  const leafIndex = Math.max(0, matchingIndex);
  const leaf = certificates[leafIndex];
  if (!leaf) throw new TypeError("a certificate file without certificates reached chooseLeaf");
  return { certificates, leaf, leafIndex, truncatedAtLine };
}

/** Parses the private key stored in a file, an API object or a database row, without checking it against a certificate. */
export function readKeyAt(address: Address, readings: Readings): Stored<KeyFacts> {
  const read = keyReaderFor(readings.get(formatAddress(address)));
  return withReading(address, readings, (bytes) => read(address, bytes));
}

/** Chooses the key parser. A public key in place of a private key is an error on a node, but expected in collected facts. */
function keyReaderFor(reading: ObjectReading | undefined): typeof readKey {
  return reading?.state === "present" && reading.isKeyFree === true ? readCollectedKey : readKey;
}

function readCollectedKey(address: Address, bytes: Uint8Array): Stored<KeyFacts> {
  const key = parseCollectedKey(bytes);
  if (key === null) return readKey(address, bytes);
  switch (key.state) {
    case "public-half": {
      const spec = attempt(() => readKeySpec(key.spkiDer));
      if (isAppError(spec)) return broken(address, "key", toReasonWithLine(spec));
      return { state: "present", value: { spkiDer: key.spkiDer, spec, address } };
    }
    case "encrypted":
      return {
        state: "broken",
        address,
        fault: "encrypted",
        format: key.format,
        reason: foreignText(key.format),
      };
    case "truncated":
      return { state: "broken", address, fault: "truncated", reason: makeReason("truncated"), bytes: 0 };
    case "broken":
      return broken(address, "key", makeReason("openssl-failed"));
    case "unread":
      return { state: "unreadable", address, reason: makeReason("openssl-missing") };
    default:
      return assertNever(key);
  }
}

function readKey(address: Address, bytes: Uint8Array): Stored<KeyFacts> {
  const pem = parsePem(bytes);
  const result = attempt(() => derivePublicKey(bytes, pem));
  if (result instanceof AppError) {
    if (isAppError(result, "key-encrypted"))
      return {
        state: "broken",
        address,
        fault: "encrypted",
        format: result.params.format,
        reason: foreignText(result.params.format),
      };
    const { blocks, faults } = pem;
    const isTruncated = isBlank(bytes) || faults.some((fault) => fault.kind === "truncated");
    const labels = blocks.map(({ label }) => label);
    if (!isTruncated && labels.length > 0 && !labels.some((label) => label.endsWith("PRIVATE KEY")))
      return broken(address, "not-a-key", makeReason("other-pem-label", { label: labels[0] ?? "" }));
    return isTruncated ? truncatedFile(address, bytes) : broken(address, "key", toReasonWithLine(result));
  }
  // Reject keys that parse here but not in Kubernetes: tls.LoadX509KeyPair and client-go accept only PEM.
  if (isHiddenByBom(pem)) return broken(address, "key", hiddenByBom);
  if (pem.blocks.length === 0) return broken(address, "key", makeReason("der-instead-of-pem"));
  const { spkiDer, spec } = result;
  return { state: "present", value: { spkiDer, spec, address } };
}

function readKubeconfig(address: Address, bytes: Uint8Array): Stored<Kubeconfig> {
  if (isBlank(bytes)) return truncatedFile(address, bytes);
  const result = attempt(() => parseKubeconfig(bytes));
  if (!(result instanceof AppError)) return { state: "present", value: result };
  return endsInEmbeddedData(bytes)
    ? truncatedFile(address, bytes)
    : broken(address, "kubeconfig", toReasonWithLine(result));
}

/**
 * Checks whether a kubeconfig ends inside a base64 line. Most of the file is base64, so an interrupted write usually ends there.
 */
function endsInEmbeddedData(bytes: Uint8Array): boolean {
  const lastLine = bytes.subarray(bytes.lastIndexOf(0x0a) + 1);
  return /^ *[a-z-]+-data: /.test(Buffer.from(lastLine.subarray(0, 48)).toString("latin1"));
}

/** Checks whether a file is empty or all zeros (XFS), as it is after a power failure before its data was written. */
function isBlank(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0);
}

function withReading<T>(
  address: Address,
  readings: Readings,
  read: (bytes: Uint8Array) => Stored<T>,
): Stored<T> {
  const reading = readings.get(formatAddress(address));
  if (!reading) throw new TypeError(`not read: ${formatAddress(address)}`);
  if (reading.state === "absent") return { state: "missing", address, danglingLink: reading.danglingLink };
  if (reading.state === "unreadable") return { state: "unreadable", address, reason: reading.reason };
  return read(reading.bytes);
}

function embedded<T>(
  source: KubeconfigSource | undefined,
  read: (pem: Uint8Array) => Stored<T>,
): Stored<T> | null {
  return source?.form === "embedded" ? read(source.pem) : null;
}

function objectFacts(addresses: readonly Address[], readings: Readings): readonly ObjectFacts[] {
  return addresses
    .map((address): ObjectReading | undefined => readings.get(formatAddress(address)))
    .flatMap((reading) => (reading?.state === "present" ? [reading.facts] : []));
}

function missing(address: Address): Stored<never> {
  return { state: "missing", address, danglingLink: null };
}

function truncatedFile(address: Address, { length }: Uint8Array): Stored<never> {
  return {
    state: "broken",
    address,
    fault: "truncated",
    reason: makeReason("byte-count", { bytes: length }),
    bytes: length,
  };
}

function broken(
  address: Address,
  fault: "certificate" | "key" | "not-a-key" | "kubeconfig",
  reason: Reason,
): Stored<never> {
  return { state: "broken", address, fault, reason };
}
