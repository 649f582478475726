// Finds and edits the old and the new public half of a rotated key in PEM text. Other blocks and comments are preserved.
import { withDescription } from "../../codec/described-block.ts";
import { certificateAt } from "../../codec/pem.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import { memoize } from "../../model/memoize.ts";
import type { RotatedKey } from "../../model/plan/key-rotation.ts";
import { type Certificate, parseCertificate } from "../../pki/certificate.ts";
import { concatBytes, equalBytes } from "../../pki/der.ts";
import { encodePem, parsePem, type PemBlock, replacePemBlocks } from "../../pki/pem.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isAuthority, isSelfIssued } from "../../pki/verify.ts";

export type KeyAge = "old" | "new";

const nothing = new Uint8Array();

export function encodePublicHalf(key: RotatedKey, which: KeyAge): Uint8Array {
  return Buffer.from(which === "old" ? key.oldPem : key.newPem);
}

const parseCas = memoize((key: RotatedKey) => ({
  old: certificateAt(encodePublicHalf(key, "old"), 0),
  new: certificateAt(encodePublicHalf(key, "new"), 0),
}));

/** Returns the old or the new certificate of a rotated CA. */
export function parseCa(key: RotatedKey, which: KeyAge): Certificate {
  return parseCas(key)[which];
}

export function readSpki(key: RotatedKey, which: KeyAge): Uint8Array {
  if (key.name !== "sa") return parseCa(key, which).spkiDer;
  return parsePem(encodePublicHalf(key, which)).blocks[0]?.der ?? nothing;
}

/** Returns the blocks that make a reader trust the old or the new key. The cross-signed certificate is not one of them. */
export function findKeyBlocks(pem: Uint8Array, key: RotatedKey, which: KeyAge): readonly PemBlock[] {
  const spki = readSpki(key, which);
  return parsePem(pem).blocks.filter(({ label, der }) => {
    if (key.name === "sa") return label === "PUBLIC KEY" && isSamePublicKey(der, spki);
    const found = label === "CERTIFICATE" ? attempt(() => parseCertificate(der)) : null;
    if (found === null || isAppError(found) || !isSamePublicKey(found.spkiDer, spki)) return false;
    return isAuthority(found) && (which === "old" || isSelfIssued(found));
  });
}

export function holdsKey(pem: Uint8Array, key: RotatedKey, which: KeyAge): boolean {
  return findKeyBlocks(pem, key, which).length > 0;
}

/** Inserts the new key after the old one, unless the text already has the new key or lacks the old one. */
export function addNewKey(pem: Uint8Array, key: RotatedKey): Uint8Array {
  const old = findKeyBlocks(pem, key, "old").at(-1);
  if (old === undefined || holdsKey(pem, key, "new")) return pem;
  return replaceBlocks(pem, [[old, concatBytes([encodeBlock(old), encodePublicHalf(key, "new")])]]);
}

/** Swaps the keys if the old one comes first. */
export function putNewKeyFirst(pem: Uint8Array, key: RotatedKey): Uint8Array {
  const [[old], [added]] = [findKeyBlocks(pem, key, "old"), findKeyBlocks(pem, key, "new")];
  if (old === undefined || added === undefined || added.start < old.start) return pem;
  return replaceBlocks(pem, [
    [withDescription(pem, old), encodeBlock(added)],
    [withDescription(pem, added), encodeBlock(old)],
  ]);
}

/** Removes the old key. A text that has only the old key gets the new one instead. */
export function removeOldKey(pem: Uint8Array, key: RotatedKey): Uint8Array {
  const both = addNewKey(pem, key);
  return removeBlocks(both, findKeyBlocks(both, key, "old"));
}

/**
 * Adds the cross-signed certificate directly after the leaf, unless the text already has it. OpenSSL follows the first issuer that
 * it finds, so the new root must not precede it.
 */
export function addCrossCertificate(pem: Uint8Array, crossPem: string): Uint8Array {
  const leaf = parsePem(pem).blocks.find(({ label }) => label === "CERTIFICATE");
  if (leaf === undefined || findCrossBlocks(pem, crossPem).length > 0) return pem;
  return replaceBlocks(pem, [[leaf, concatBytes([encodeBlock(leaf), Buffer.from(crossPem)])]]);
}

/** Removes the cross-signed certificate from a chain. A file that has nothing else is not a chain, and is kept. */
export function removeCrossCertificate(pem: Uint8Array, crossPem: string): Uint8Array {
  return parsePem(pem).blocks.length > 1 ? removeBlocks(pem, findCrossBlocks(pem, crossPem)) : pem;
}

function findCrossBlocks(pem: Uint8Array, crossPem: string): readonly PemBlock[] {
  const cross = certificateAt(Buffer.from(crossPem), 0);
  return parsePem(pem).blocks.filter(({ der }) => equalBytes(der, cross.der));
}

function encodeBlock({ label, der }: PemBlock): Uint8Array {
  return encodePem(label, der);
}

function removeBlocks(pem: Uint8Array, blocks: readonly PemBlock[]): Uint8Array {
  const edits = blocks.map((block) => [withDescription(pem, block), nothing] as const);
  return edits.length === 0 ? pem : replaceBlocks(pem, edits);
}

/** Replaces blocks. A text without a final newline, such as a database value, does not get one. */
function replaceBlocks(pem: Uint8Array, edits: readonly (readonly [PemBlock, Uint8Array])[]): Uint8Array {
  const result = replacePemBlocks(pem, new Map(edits));
  if (pem.at(-1) === 0x0a || result.at(-1) !== 0x0a) return result;
  return result.subarray(0, result.at(-2) === 0x0d ? -2 : -1);
}
