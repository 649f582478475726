// Decodes base64 as strictly as Go's encoding/pem: whitespace is skipped, and anything else invalid is rejected. Node.js does the
// decoding, because a JavaScript loop costs several milliseconds at start-up. Errors that it tolerates are checked separately.

const blanks = /[ \t\r\n]+/g;
const nonBase64Character = /[^A-Za-z0-9+/]/;

/** Decodes the range of ASCII bytes; undefined when it is not base64 (RFC 4648 section 4). */
export function decodeBase64(bytes: Uint8Array, start: number, end: number): Uint8Array | undefined {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start)
    .toString("latin1")
    .replace(blanks, "");
  if (text.length % 4 !== 0 || !hasValidAlphabet(text)) return undefined;
  const decoded = Buffer.from(text, "base64");
  // The padding bits must be zero, so encoding the last group again must reproduce the input.
  const tail = decoded.subarray(Math.floor((decoded.length - 1) / 3) * 3);
  if (text !== "" && tail.toString("base64") !== text.slice(-4)) return undefined;
  return new Uint8Array(decoded.buffer, decoded.byteOffset, decoded.length);
}

/** Checks that the text has only base64 characters, followed by at most two `=`. */
function hasValidAlphabet(text: string): boolean {
  const at = text.search(nonBase64Character);
  return at === -1 || (at >= text.length - 2 && /^={1,2}$/.test(text.slice(at)));
}
