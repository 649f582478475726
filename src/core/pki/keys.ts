// Reads and writes private keys (PKCS#1, SEC1 and PKCS#8, encrypted or not, PEM or DER), and identifies key types.
import { createPrivateKey, createPublicKey, type KeyObject } from "node:crypto";
import { AppError, assertNever } from "../model/errors.ts";
import { foreignText, makeReason } from "../model/reason.ts";
import {
  decodeBitString,
  decodeOid,
  encodeInteger,
  encodeOctetString,
  encodeOid,
  readIntegerBytes,
} from "./der-values.ts";
import {
  checkDer,
  derMalformed,
  encodeSequence,
  expectTag,
  readChildren,
  readWhole,
  tags,
  type Tlv,
} from "./der.ts";
import { parsePem, type PemBlock } from "./pem.ts";
import { keyAlgorithms, namedCurves, exportSpki } from "./public-keys.ts";

export type KeySpec =
  | { readonly kind: "rsa"; readonly bits: number }
  | { readonly kind: "ecdsa"; readonly curve: "P-256" | "P-384" | "P-521" }
  | { readonly kind: "ed25519" };

export type KeyFormat = "pkcs1" | "sec1" | "pkcs8";

export interface PrivateKey {
  readonly keyObject: KeyObject;
  readonly spec: KeySpec;
  /** The format in which the key was stored, so that it can be written in the same one. */
  readonly format: KeyFormat;
  readonly spkiDer: Uint8Array;
}

function modulusBits(rsaPublicKey: Uint8Array): number {
  const [modulus] = readChildren(rsaPublicKey, readWhole(rsaPublicKey, tags.sequence));
  if (!modulus) throw derMalformed(makeReason("rsa-modulus-missing"), 0);
  const bytes = readIntegerBytes(rsaPublicKey, modulus);
  const significant = bytes[0] === 0 ? bytes.subarray(1) : bytes;
  return significant.length * 8 - Math.clz32(significant[0] ?? 0) + 24;
}

/**
 * Returns the algorithm and the size or curve of a public key.
 * @param spkiDer SubjectPublicKeyInfo (RFC 5280 section 4.1)
 * @throws AppError key-unsupported for DSA, RSA-PSS, other curves; der-malformed
 */
export function readKeySpec(spkiDer: Uint8Array): KeySpec {
  const [algorithm, key] = readChildren(spkiDer, readWhole(spkiDer, tags.sequence));
  if (!algorithm || !key) throw derMalformed(makeReason("public-key-structure-invalid"), 0);
  const [oidTlv, parameters] = readChildren(spkiDer, expectTag(algorithm, tags.sequence));
  if (!oidTlv) throw derMalformed(makeReason("public-key-algorithm-missing"), algorithm.start);
  const oid = decodeOid(spkiDer, oidTlv);
  if (oid === keyAlgorithms.rsa)
    return { kind: "rsa", bits: modulusBits(decodeBitString(spkiDer, key).bytes) };
  if (oid === keyAlgorithms.ed25519) return { kind: "ed25519" };
  const curveOid =
    oid === keyAlgorithms.ec && parameters?.tag === tags.oid ? decodeOid(spkiDer, parameters) : "";
  const curve = namedCurves[curveOid];
  if (curve) return { kind: "ecdsa", curve };
  throw new AppError("key-unsupported", { algorithm: curveOid || oid });
}

/** Formats a key type as kubeadm does (`RSA-2048`, `ECDSA-P256`), or as `Ed25519`. */
export function formatKeySpec(spec: KeySpec): string {
  switch (spec.kind) {
    case "rsa":
      return `RSA-${spec.bits}`;
    case "ecdsa":
      return `ECDSA-${spec.curve.replace("-", "")}`;
    case "ed25519":
      return "Ed25519";
    default:
      return assertNever(spec);
  }
}

/** The key algorithms that can be requested: those of kubeadm v1beta4 `encryptionAlgorithm`, and two more. */
const keySpecs: readonly KeySpec[] = [
  { kind: "rsa", bits: 2048 },
  { kind: "rsa", bits: 3072 },
  { kind: "rsa", bits: 4096 },
  { kind: "ecdsa", curve: "P-256" },
  { kind: "ecdsa", curve: "P-384" },
  { kind: "ecdsa", curve: "P-521" },
  { kind: "ed25519" },
];

/** Parses a key algorithm such as `RSA-2048`, `ecdsa-p256` or `Ed25519`, ignoring case. */
export function parseKeySpec(text: string): KeySpec {
  const spec = keySpecs.find((known) => formatKeySpec(known).toLowerCase() === text.trim().toLowerCase());
  if (spec) return spec;
  const expected = makeReason("expect-key-algorithm", {
    others: keySpecs.slice(1).map(formatKeySpec).join(", "),
  });
  throw new AppError("value-invalid", { what: makeReason("value-key-algorithm"), value: text, expected });
}

/**
 * Returns the format in which to store a private key. Returns PKCS#8 if that format is requested or the key is Ed25519. Otherwise
 * returns PKCS#1 for RSA and SEC1 for ECDSA.
 */
export function formatFor(spec: KeySpec, format: KeyFormat): KeyFormat {
  if (format === "pkcs8" || spec.kind === "ed25519") return "pkcs8";
  return spec.kind === "rsa" ? "pkcs1" : "sec1";
}

/**
 * Wraps a newly generated private key. `format` is the format in which the key will be stored. kubeadm uses PKCS#1 for RSA and
 * SEC1 for ECDSA.
 */
export function asPrivateKey(keyObject: KeyObject, format: KeyFormat = "pkcs1"): PrivateKey {
  if (keyObject.type !== "private") throw new TypeError("not a private key");
  const spkiDer = exportSpki(createPublicKey(keyObject));
  const spec = readKeySpec(spkiDer);
  return { keyObject, spec, format: formatFor(spec, format), spkiDer };
}

/**
 * Encodes a private key as unencrypted PEM in `format`. If the key's algorithm does not support that format, uses the
 * format that `formatFor` returns.
 */
export function encodePrivateKey(keyObject: KeyObject, format: KeyFormat): Uint8Array {
  const type = asPrivateKey(keyObject, format).format;
  return Uint8Array.from(Buffer.from(keyObject.export({ type, format: "pem" }), "latin1"));
}

type StoredForm = KeyFormat | "encrypted-pkcs8";

/** Detects a key's format from its DER. PEM labels are unreliable: PKCS#8 has been seen under `RSA PRIVATE KEY`. */
function formOf(der: Uint8Array): StoredForm {
  checkDer(der);
  const [first, second] = readChildren(der, readWhole(der, tags.sequence)).map((tlv: Tlv) => tlv.tag);
  if (first === tags.sequence && second === tags.octetString) return "encrypted-pkcs8";
  if (first === tags.integer && second === tags.sequence) return "pkcs8";
  if (first === tags.integer && second === tags.octetString) return "sec1";
  if (first === tags.integer && second === tags.integer) return "pkcs1";
  throw derMalformed(makeReason("private-key-structure-invalid"), 0);
}

function codeOf(cause: unknown): string {
  return cause instanceof Error && "code" in cause && typeof cause.code === "string"
    ? cause.code
    : "unreadable";
}

interface Source {
  readonly key: Buffer;
  readonly format: "der" | "pem";
  readonly type?: KeyFormat;
}

function load(source: Source, format: KeyFormat, passphrase?: string): PrivateKey {
  const { key, type } = source;
  const input = type ? { key, type, format: "der" as const } : { key, format: "pem" as const };
  let keyObject: KeyObject;
  try {
    keyObject = createPrivateKey(passphrase === undefined ? input : { ...input, passphrase });
  } catch (cause) {
    const code = passphrase === undefined ? "key-parse-failed" : "key-decrypt-failed";
    const reason = makeReason(code, { cause: foreignText(codeOf(cause)) });
    throw new AppError("key-malformed", { reason }, { cause });
  }
  return asPrivateKey(keyObject, format);
}

/**
 * RFC 5915 allows a SEC1 key to omit the curve if a preceding `EC PARAMETERS` block names it. Inserts the curve into the
 * key, where OpenSSL expects it.
 */
function withCurve(der: Uint8Array, parameters: Uint8Array | undefined): Uint8Array | undefined {
  const hasCurve = readChildren(der, readWhole(der, tags.sequence)).some((tlv) => tlv.tag === 0xa0);
  if (hasCurve || !parameters) return undefined;
  const algorithm = encodeSequence(encodeOid(keyAlgorithms.ec), parameters);
  return encodeSequence(encodeInteger(0n), algorithm, encodeOctetString(der));
}

function readDer(der: Uint8Array, passphrase?: string, ecParameters?: Uint8Array): PrivateKey {
  const form = formOf(der);
  const key = Buffer.from(der.buffer, der.byteOffset, der.byteLength);
  if (form === "encrypted-pkcs8") {
    if (passphrase === undefined) throw new AppError("key-encrypted", { format: "PKCS#8" });
    return load({ key, format: "der", type: "pkcs8" }, "pkcs8", passphrase);
  }
  const wrapped = form === "sec1" ? withCurve(der, ecParameters) : undefined;
  if (wrapped) return load({ key: Buffer.from(wrapped), format: "der", type: "pkcs8" }, "sec1");
  return load({ key, format: "der", type: form }, form);
}

function readBlock(
  bytes: Uint8Array,
  block: PemBlock,
  options: { passphrase?: string; ecParameters?: Uint8Array },
): PrivateKey {
  const { passphrase, ecParameters } = options;
  if (!/^(RSA |EC |ENCRYPTED )?PRIVATE KEY$/.test(block.label)) {
    throw new AppError("key-unsupported", { algorithm: block.label });
  }
  if (!(block.headers["Proc-Type"] ?? "").includes("ENCRYPTED"))
    return readDer(block.der, passphrase, ecParameters);
  if (passphrase === undefined) throw new AppError("key-encrypted", { format: "PEM with DEK-Info" });
  const key = Buffer.from(bytes.subarray(block.start, block.end));
  return load({ key, format: "pem" }, block.label.startsWith("EC") ? "sec1" : "pkcs1", passphrase);
}

function readPem(bytes: Uint8Array, passphrase?: string): PrivateKey {
  const { blocks, faults } = parsePem(bytes);
  const block = blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  const [fault] = faults;
  if (!block && fault) throw new AppError("pem-malformed", { reason: fault.kind, line: fault.line });
  if (!block) throw new AppError("key-malformed", { reason: makeReason("no-private-key") });
  const ecParameters = blocks.find(({ label }) => label === "EC PARAMETERS")?.der;
  return readBlock(bytes, block, {
    ...(passphrase !== undefined && { passphrase }),
    ...(ecParameters && { ecParameters }),
  });
}

/**
 * Parses the first private key in a PEM file, ignoring other blocks, or a single DER key.
 * @throws AppError key-encrypted without a passphrase; key-malformed; key-unsupported; pem-malformed
 */
export function readPrivateKey(
  bytes: Uint8Array,
  options: { readonly passphrase?: string } = {},
): PrivateKey {
  const isPem = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).includes("-----BEGIN ");
  try {
    return isPem ? readPem(bytes, options.passphrase) : readDer(bytes, options.passphrase);
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "der-malformed") throw error;
    throw new AppError(
      "key-malformed",
      { reason: makeReason("private-key-structure-invalid") },
      { cause: error },
    );
  }
}
