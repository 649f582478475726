// Reads and writes strict DER (X.690). Readers return offsets and views, and do not copy.
import { AppError } from "../model/errors.ts";
import { type Reason, makeReason } from "../model/reason.ts";

/** The position of one DER tag-length-value, as offsets into the byte array that contains it. `tag` is the raw identifier octet. */
export interface Tlv {
  readonly tag: number;
  /** Offset of the tag, in bytes. */
  readonly start: number;
  readonly contentStart: number;
  /** Offset just after the last content byte. */
  readonly end: number;
}

export const tags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  oid: 0x06,
  utf8String: 0x0c,
  numericString: 0x12,
  printableString: 0x13,
  t61String: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  universalString: 0x1c,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

const maxDepth = 32;

/** Creates the error for malformed DER. `offset` is in bytes from the start of the array. */
export function derMalformed(reason: Reason, offset: number): AppError<"der-malformed"> {
  return new AppError("der-malformed", { reason, offset });
}

function longLength(der: Uint8Array, offset: number, end: number, first: number): number {
  const count = first & 0x7f;
  if (count === 0) throw derMalformed(makeReason("der-length-indefinite"), offset);
  if (count > 4) throw derMalformed(makeReason("der-length-too-long"), offset);
  if (offset + 2 + count > end) throw derMalformed(makeReason("der-length-truncated"), offset);
  let length = 0;
  for (let i = 0; i < count; i++) length = length * 256 + (der[offset + 2 + i] ?? 0);
  if (length < 0x80 || length < 256 ** (count - 1))
    throw derMalformed(makeReason("der-length-not-minimal"), offset);
  return length;
}

/**
 * Reads the tag and length at `offset`. The value must fit before `end`, by default the end of the array. Bytes after the value
 * are not checked; `readWhole` and `readChildren` do that.
 * @throws AppError der-malformed
 */
export function readTlv(der: Uint8Array, offset: number, end: number = der.length): Tlv {
  if (offset < 0 || offset + 2 > end) throw derMalformed(makeReason("truncated"), offset);
  const tag = der[offset] ?? 0;
  if ((tag & 0x1f) === 0x1f) throw derMalformed(makeReason("der-tag-too-high"), offset);
  if (tag === 0) throw derMalformed(makeReason("der-end-of-contents"), offset);
  const first = der[offset + 1] ?? 0;
  const length = first < 0x80 ? first : longLength(der, offset, end, first);
  const contentStart = offset + 2 + (first < 0x80 ? 0 : first & 0x7f);
  const valueEnd = contentStart + length;
  if (valueEnd > end) throw derMalformed(makeReason("der-value-overflow"), offset);
  return { tag, start: offset, contentStart, end: valueEnd };
}

/** Reads a DER value that must have the tag `tag` and must fill the whole array. */
export function readWhole(der: Uint8Array, tag: number): Tlv {
  const tlv = expectTag(readTlv(der, 0), tag);
  if (tlv.end !== der.length) throw derMalformed(makeReason("der-trailing-bytes"), tlv.end);
  return tlv;
}

export function expectTag(tlv: Tlv, tag: number): Tlv {
  if (tlv.tag === tag) return tlv;
  throw derMalformed(
    makeReason("der-tag-unexpected", { found: tlv.tag.toString(16), expected: tag.toString(16) }),
    tlv.start,
  );
}

/** Returns the children of a constructed DER value, such as a SEQUENCE. The children must fill the value exactly. */
export function readChildren(der: Uint8Array, tlv: Tlv): Tlv[] {
  const children: Tlv[] = [];
  for (let at = tlv.contentStart; at < tlv.end;) {
    const child = readTlv(der, at, tlv.end);
    children.push(child);
    at = child.end;
  }
  return children;
}

/**
 * Checks that a complete DER value is well-formed, is nested at most 32 deep, and has no trailing bytes.
 * @throws AppError der-malformed
 */
export function checkDer(der: Uint8Array): void {
  const endOffsets: number[] = [der.length];
  let at = 0;
  for (;;) {
    const limit = endOffsets[endOffsets.length - 1] ?? der.length;
    const tlv = readTlv(der, at, limit);
    if (endOffsets.length === 1 && tlv.end !== der.length)
      throw derMalformed(makeReason("der-trailing-bytes"), tlv.end);
    if ((tlv.tag & 0x20) !== 0) {
      if (endOffsets.length >= maxDepth) throw derMalformed(makeReason("der-too-deep"), at);
      endOffsets.push(tlv.end);
      at = tlv.contentStart;
    } else {
      at = tlv.end;
    }
    while (endOffsets.length > 0 && endOffsets[endOffsets.length - 1] === at) endOffsets.pop();
    if (endOffsets.length === 0) return;
  }
}

/** Returns a view of a value's content bytes. */
export function contentOf(der: Uint8Array, tlv: Tlv): Uint8Array {
  return der.subarray(tlv.contentStart, tlv.end);
}

/** Returns a view of a whole value, including its tag and length. */
export function bytesOf(der: Uint8Array, tlv: Tlv): Uint8Array {
  return der.subarray(tlv.start, tlv.end);
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && Buffer.compare(a, b) === 0;
}

/** Concatenates byte arrays into a new array. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

function encodeLength(length: number): readonly number[] {
  if (length < 0x80) return [length];
  const bytes: number[] = [];
  for (let rest = length; rest > 0; rest = Math.floor(rest / 256)) bytes.unshift(rest % 256);
  return [0x80 | bytes.length, ...bytes];
}

/**
 * Encodes one DER tag-length-value whose value is the concatenation of `contents`. `tag` is the identifier octet (0x30 for
 * SEQUENCE).
 */
export function encodeTlv(tag: number, ...contents: readonly Uint8Array[]): Uint8Array {
  const length = contents.reduce((sum, part) => sum + part.length, 0);
  return concatBytes([Uint8Array.of(tag, ...encodeLength(length)), ...contents]);
}

export function encodeSequence(...contents: readonly Uint8Array[]): Uint8Array {
  return encodeTlv(tags.sequence, ...contents);
}
