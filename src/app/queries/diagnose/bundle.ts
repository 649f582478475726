// Packs text files into a support bundle (tar.gz).
import { gzipSync } from "node:zlib";
import { tarEnd, tarHeader, tarPadding } from "../../../core/codec/tar.ts";

export interface BundledText {
  /** The path in the archive, with `/` as the separator. */
  readonly path: string;
  readonly text: string;
}

/** Returns the files as a gzipped tar archive. `at` is their modification time, in ms since the epoch. */
export function packTexts(texts: readonly BundledText[], at: number): Uint8Array {
  const parts = texts.flatMap(({ path, text }) => {
    const bytes = Buffer.from(text, "utf8");
    const mtimeNs = BigInt(Math.floor(at / 1000)) * 1_000_000_000n;
    const head = tarHeader({ path, mode: 0o600, uid: 0, gid: 0, mtimeNs, sizeBytes: bytes.length });
    return [head, bytes, tarPadding(bytes.length)];
  });
  return gzipSync(Buffer.concat([...parts, tarEnd]));
}
