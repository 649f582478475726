// Decodes a byte stream into text incrementally. Detects the encoding, decompresses gzip, and identifies non-text formats.
import { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import {
  type StreamingTextDecoder,
  createTextDecoder,
  formHeadBytes,
  detectTextForm,
} from "../../core/formats/text-form.ts";
import type { UnsupportedFormat } from "../../core/model/unreadable-input.ts";

export type TextReadResult =
  | { readonly state: "read" }
  /** The input is not text, and `onText` was not called. `isPacked` is true if it was inside gzip. */
  | { readonly state: "foreign"; readonly form: UnsupportedFormat; readonly isPacked: boolean }
  /** The compressed input is damaged. The text before the damage was passed to `onText`. */
  | { readonly state: "damaged" };

/** Nested gzip occurs when a compressed file is compressed again. */
const maxGzipLayers = 3;

/** Decodes `source` and passes its text to `onText` in pieces. Errors of the source are thrown unchanged. */
export async function readText(
  source: AsyncIterable<Uint8Array>,
  onText: (text: string) => void,
  layer = 0,
): Promise<TextReadResult> {
  let head = Buffer.alloc(0);
  let decoder: StreamingTextDecoder | null = null;
  const chunks = source[Symbol.asyncIterator]();
  for (let next = await chunks.next(); ; next = await chunks.next()) {
    if (decoder !== null) {
      if (next.done === true) break;
      onText(decoder.write(next.value));
      continue;
    }
    // A log that was truncated while it was being written starts with NUL bytes.
    if (next.done !== true) head = withoutZeros(Buffer.concat([head, next.value]));
    if (next.done !== true && head.length < formHeadBytes) continue;
    const form = detectTextForm(head.subarray(0, formHeadBytes));
    if (form.kind === "gzip" && layer < maxGzipLayers)
      return unpacked(restOf(head, next.done === true ? null : chunks), onText, layer);
    if (form.kind !== "text") {
      await chunks.return?.();
      return { state: "foreign", form: form.kind === "gzip" ? "binary" : form.form, isPacked: layer > 0 };
    }
    decoder = createTextDecoder(form.encoding);
    onText(decoder.write(head.subarray(form.markBytes)));
    if (next.done === true) break;
  }
  onText(decoder.end());
  return { state: "read" };
}

function withoutZeros(bytes: Buffer<ArrayBuffer>): Buffer<ArrayBuffer> {
  // Fewer NUL bytes may belong to a byte order mark or to UTF-16.
  const zeros = 4;
  if (bytes.length <= zeros || bytes.subarray(0, zeros).some((byte) => byte !== 0)) return bytes;
  const first = bytes.findIndex((byte) => byte !== 0);
  return first < 0 ? bytes.subarray(0, zeros) : bytes.subarray(first);
}

async function* restOf(
  head: Uint8Array,
  chunks: AsyncIterator<Uint8Array> | null,
): AsyncGenerator<Uint8Array> {
  yield head;
  if (chunks === null) return;
  for (let next = await chunks.next(); next.done !== true; next = await chunks.next()) yield next.value;
}

async function unpacked(
  packed: AsyncGenerator<Uint8Array>,
  onText: (text: string) => void,
  layer: number,
): Promise<TextReadResult> {
  const source = Readable.from(packed);
  const gunzip = createGunzip();
  source.once("error", (error) => gunzip.destroy(error));
  const damage = { isThere: false };
  try {
    const end = await readText(untilDamage(source.pipe(gunzip), damage), onText, layer + 1);
    return damage.isThere && end.state === "read" ? { state: "damaged" } : end;
  } finally {
    source.destroy();
  }
}

/** Yields decompressed chunks up to any damage, so that a truncated file is read as far as possible. */
async function* untilDamage(
  unzipped: AsyncIterable<Uint8Array>,
  damage: { isThere: boolean },
): AsyncGenerator<Uint8Array> {
  try {
    yield* unzipped;
  } catch (error) {
    if (!(error instanceof Error && "code" in error && String(error.code).startsWith("Z_"))) throw error;
    damage.isThere = true;
  }
}
