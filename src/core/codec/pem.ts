// The PEM codec. A write preserves comments, intermediates, `EC PARAMETERS` of the same curve, line endings and a missing final
// newline. It removes openssl's description of a replaced block. A kept key is unchanged.
import { makeReason } from "../model/reason.ts";
import { type Certificate, parseCertificate } from "../pki/certificate.ts";
import { concatBytes } from "../pki/der.ts";
import { readPrivateKey } from "../pki/keys.ts";
import { encodePem, parsePem, replacePemBlocks, type PemBlock } from "../pki/pem.ts";
import { type Codec, type ContentOf, type IssuedMaterial, stepFailedError } from "./codec.ts";
import { withDescription } from "./described-block.ts";

export const pem: Codec<ContentOf<"pem-certificate" | "pem-key" | "pem-combined">> = {
  name: "pem",
  compose(content, { old, issued }) {
    const material = issued(content.slot);
    if (content.form === "pem-key") return withKey(old, material);
    const hasKey = content.form === "pem-combined";
    // A missing or truncated file holds nothing that could be kept.
    if (content.index === 0 && !parsePem(old).blocks.some(({ label }) => label === "CERTIFICATE"))
      return concatBytes([chainPem(material), ...(hasKey ? [material.keyPem] : [])]);
    const edits = [
      ...certificateEdit(old, content.index, material),
      ...(hasKey ? keyEdit(old, material) : []),
    ];
    return replacePemBlocks(old, new Map(edits));
  },
  pem: {
    parts(content) {
      const key = { kind: "key", slot: content.slot } as const;
      if (content.form === "pem-key") return [key];
      const certificate = { kind: "certificate", slot: content.slot, index: content.index } as const;
      return content.form === "pem-combined" ? [certificate, key] : [certificate];
    },
    read: (bytes, parts) =>
      parts.map((part) =>
        part.kind === "key"
          ? { part, certificates: null, key: bytes }
          : { part, certificates: bytes, key: null },
      ),
    all: (bytes) => [bytes],
    map: (bytes, change) => change(bytes),
  },
};

/** Returns the certificate at `index` in a PEM file. @throws AppError `step-failed` if there is none */
export function certificateAt(bytes: Uint8Array, index: number): Certificate {
  return parseCertificate(certificateBlock(bytes, index).der);
}

/** Returns only the certificates of a PEM file, without other blocks or surrounding text. */
export function extractCertificatePem(bytes: Uint8Array): Uint8Array {
  const blocks = parsePem(bytes).blocks.filter(({ label }) => label === "CERTIFICATE");
  return concatBytes(blocks.map(({ label, der }) => encodePem(label, der)));
}

export function chainPem({ certificateDer, chainDer = [] }: IssuedMaterial): Uint8Array {
  return concatBytes([certificateDer, ...chainDer].map((der) => encodePem("CERTIFICATE", der)));
}

/** Replaces the first certificate in a PEM file, or all of them if `material` has a chain. */
export function withLeaf(old: Uint8Array, material: IssuedMaterial): Uint8Array {
  return replacePemBlocks(old, certificateEdit(old, 0, material));
}

/** Replaces the private key in a PEM file. A file without a PEM key (missing, empty, truncated or DER) is replaced entirely. */
export function withKey(old: Uint8Array, material: IssuedMaterial): Uint8Array {
  if (material.keyKept) return old;
  const { blocks, hasBom } = parsePem(old);
  if (!blocks.some(({ label }) => label.endsWith("PRIVATE KEY"))) return Uint8Array.from(material.keyPem);
  // Go does not find a key after a byte order mark.
  const kept = hasBom ? old.subarray(3) : old;
  return replacePemBlocks(kept, keyEdit(kept, material));
}

type PemEdits = ReadonlyMap<PemBlock, Uint8Array>;

function certificateEdit(old: Uint8Array, index: number, material: IssuedMaterial): PemEdits {
  const { certificateDer, chainDer } = material;
  if (chainDer) return chainEdit(old, [certificateDer, ...chainDer]);
  const block = certificateBlock(old, index);
  // Go ignores `X509 CERTIFICATE` and `TRUSTED CERTIFICATE` blocks, so they never count as certificates.
  return new Map([[withDescription(old, block), encodePem(block.label, certificateDer)]]);
}

/** Writes the whole chain in place of the first certificate, and removes the others, which belong to the old chain. */
function chainEdit(old: Uint8Array, chain: readonly Uint8Array[]): PemEdits {
  const first = certificateBlock(old, 0);
  const others = parsePem(old).blocks.filter(
    ({ label, start }) => label === "CERTIFICATE" && start !== first.start,
  );
  return new Map([
    [withDescription(old, first), concatBytes(chain.map((der) => encodePem("CERTIFICATE", der)))],
    ...others.map((block) => [withDescription(old, block), new Uint8Array()] as const),
  ]);
}

function keyEdit(old: Uint8Array, { keyPem, keyKept }: IssuedMaterial): PemEdits {
  if (keyKept) return new Map();
  const parameters = parsePem(old).blocks.filter(({ label }) => label === "EC PARAMETERS");
  const stale = parameters.filter(({ der }) => !isCurveOf(der, keyPem));
  return new Map([
    [withDescription(old, keyBlock(old)), keyPem],
    ...stale.map((block) => [block, new Uint8Array()] as const),
  ]);
}

/** `openssl ecparam -genkey` puts the curve in front of the key. */
function isCurveOf(parametersDer: Uint8Array, keyPem: Uint8Array): boolean {
  const key = readPrivateKey(keyPem);
  return key.spec.kind === "ecdsa" && Buffer.from(key.spkiDer).includes(Buffer.from(parametersDer));
}

/** Returns the certificate block at `index` in a PEM file. */
function certificateBlock(bytes: Uint8Array, index: number): PemBlock {
  const block = parsePem(bytes).blocks.filter(({ label }) => label === "CERTIFICATE")[index];
  if (!block) throw stepFailedError("stage", makeReason("no-certificate-at", { position: index + 1 }));
  return block;
}

/** Returns the first private key of a PEM file, which is the one that programs read. */
function keyBlock(bytes: Uint8Array): PemBlock {
  const block = parsePem(bytes).blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  if (!block) throw stepFailedError("stage", makeReason("no-key-to-replace"));
  return block;
}
