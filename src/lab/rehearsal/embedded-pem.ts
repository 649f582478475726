// Finds and edits the PEM in a collected file: its own blocks, and those in a kubeconfig's base64 fields.
import { createPublicKey } from "node:crypto";
import { isAppError } from "../../core/model/errors.ts";
import { parseCertificate, type Certificate } from "../../core/pki/certificate.ts";
import { parsePem, type PemBlock } from "../../core/pki/pem.ts";

const field = /(-data:[ \t]+)([A-Za-z0-9+/]+={0,2})/g;

/** Applies `change` to the whole file, and then to each PEM text that it embeds as base64. */
export function mapEmbeddedPem(bytes: Uint8Array, change: (piece: Uint8Array) => Uint8Array): Uint8Array {
  const text = Buffer.from(change(bytes)).toString("latin1");
  const next = text.replaceAll(field, (whole, head: string, data: string) => {
    const piece = Buffer.from(data, "base64");
    return piece.includes("-----BEGIN ") ? `${head}${Buffer.from(change(piece)).toString("base64")}` : whole;
  });
  return new Uint8Array(Buffer.from(next, "latin1"));
}

export function listAllPemBlocks(bytes: Uint8Array): readonly PemBlock[] {
  const blocks: PemBlock[] = [];
  mapEmbeddedPem(bytes, (piece) => {
    blocks.push(...parsePem(piece).blocks);
    return piece;
  });
  return blocks;
}

/** Returns a block's certificate, or null if the block is not a valid certificate. */
export function tryParseCertificateBlock({ label, der }: PemBlock): Certificate | null {
  if (label !== "CERTIFICATE") return null;
  try {
    return parseCertificate(der);
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}

/**
 * Returns the SubjectPublicKeyInfo of a PEM block that holds a certificate, a public key, or the placeholder that `collect`
 * writes for a private key. Returns null for any other block.
 */
export function extractSpki(block: PemBlock): Uint8Array | null {
  switch (block.label) {
    case "PUBLIC KEY":
    case "PERENNIAL PUBLIC HALF":
      return block.der;
    case "RSA PUBLIC KEY":
      return spkiOfPkcs1(block.der);
    default:
      return tryParseCertificateBlock(block)?.spkiDer ?? null;
  }
}

function spkiOfPkcs1(der: Uint8Array): Uint8Array | null {
  try {
    const key = createPublicKey({ key: Buffer.from(der), format: "der", type: "pkcs1" });
    return new Uint8Array(key.export({ type: "spki", format: "der" }));
  } catch {
    // A block that is damaged on the node is left unchanged.
    return null;
  }
}
