// The body of an HTTP answer, as far as it may be large.
import type { IncomingMessage } from "node:http";

/** null when it is longer; the connection is given up then. */
export async function bodyOf(answer: IncomingMessage, limitBytes: number): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > limitBytes) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
