// Prepares a file for `inspect`: converts text to UTF-8, passes DER through, and identifies other formats. Pure.
import { Buffer } from "node:buffer";
import { decodeBase64 } from "../../formats/base64.ts";
import { detectTextForm, decodeTextFile, formHeadBytes } from "../../formats/text-form.ts";
import type { UnsupportedFormat } from "../../model/unreadable-input.ts";

/** A format that must be opened or unpacked with another program. */
export type OpaqueFormat = UnsupportedFormat | "pkcs12" | "java-keystore" | "gzip";

export type InspectInput =
  | { readonly state: "open"; readonly bytes: Uint8Array }
  | { readonly state: "closed"; readonly form: OpaqueFormat };

/**
 * Returns a file's content as UTF-8 text or DER. If the file has to be opened with another program, such as a keystore,
 * returns the name of its format instead.
 */
export function decodeInspectInput(bytes: Uint8Array): InspectInput {
  if (isPkcs12(bytes)) return { state: "closed", form: "pkcs12" };
  if (bytes[0] === 0x30) return { state: "open", bytes };
  if (isJavaKeystore(bytes)) return { state: "closed", form: "java-keystore" };
  const form = detectTextForm(bytes.subarray(0, formHeadBytes));
  if (form.kind === "gzip") return { state: "closed", form: "gzip" };
  if (form.kind === "foreign") return { state: "closed", form: form.form };
  const isPlain = form.encoding === "utf-8" && form.markBytes === 0;
  return { state: "open", bytes: isPlain ? bytes : Buffer.from(decodeTextFile(bytes) ?? "", "utf8") };
}

/** Detects PKCS#12: SEQUENCE { INTEGER 3, SEQUENCE ... } (RFC 7292, section 4). */
function isPkcs12(bytes: Uint8Array): boolean {
  if (bytes[0] !== 0x30) return false;
  const length = bytes[1] ?? 0;
  const at = length < 0x80 ? 2 : 2 + (length & 0x7f);
  return bytes[at] === 2 && bytes[at + 1] === 1 && bytes[at + 2] === 3 && bytes[at + 3] === 0x30;
}

/** Detects the JKS and JCEKS formats. */
function isJavaKeystore(bytes: Uint8Array): boolean {
  const magic = Buffer.from(bytes.subarray(0, 4)).toString("hex");
  return magic === "feedfeed" || magic === "cececece";
}

/** Decodes a Secret value that was copied as base64. Returns null unless the input is base64 of text or DER. */
export function decodePastedBase64(bytes: Uint8Array): Uint8Array | null {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1");
  const digits = text
    .replace(/^\s*(?:[\w.-]+\s*:\s*)?["']?/, "")
    .replace(/["',]?\s*$/, "")
    .replace(/\s+/g, "");
  if (digits.length < 64) return null;
  const inner = decodeBase64(digits);
  if (inner === undefined) return null;
  return inner[0] === 0x30 || decodeTextFile(inner) !== null ? inner : null;
}

/**
 * Removes the artifacts that chat programs, web pages and editors add to text: code fences, special spaces and CR line
 * breaks. Returns null if there are none.
 */
export function cleanPastedText(bytes: Uint8Array): Uint8Array | null {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
  const clean = text
    .replace(/\r\n?/g, "\n")
    .replace(/[\u00a0\u2007\u202f]/g, " ")
    .replace(/[\u200b\ufeff]/g, "")
    .replace(/^\s*(?:```|~~~).*$/gm, "");
  // PEM may be indented in YAML or quoted in an email.
  const isIndented = /^[ \t>|]+-----BEGIN /m.test(clean);
  return asBytes(isIndented ? clean.replace(/^[ \t>|]+/gm, "") : clean, text);
}

function asBytes(clean: string, text: string): Uint8Array | null {
  return clean === text ? null : Buffer.from(clean, "utf8");
}
