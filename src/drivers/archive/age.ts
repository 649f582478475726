// Encrypts streams in the age format (age-encryption.org/v1). The library is slow to load, so it is imported on first use.
import type * as Age from "age-encryption";

export function loadAge(): Promise<typeof Age> {
  return import("age-encryption");
}

export interface EncryptedStream {
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Returns the size of the encrypted output for a plaintext of the given size. */
  sizeFor(plainBytes: number): number;
  /** Decrypts the output to verify it. Uses the file key, which is kept only in memory and is erased by `forget`. */
  decrypted(chunks: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>>;
  forget(): void;
}

/** Encrypts a stream for the recipients. The file key is wrapped separately for each recipient. */
export async function encryptStream(
  plain: AsyncIterable<Uint8Array>,
  recipients: readonly string[],
): Promise<EncryptedStream> {
  const { Encrypter, Decrypter } = await loadAge();
  const fileKey = new Uint8Array(16);
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  // This extra recipient captures the file key and adds no stanza to the header.
  encrypter.addRecipient({
    wrapFileKey(key) {
      fileKey.set(key);
      return [];
    },
  });
  const stream = await encrypter.encrypt(streamOf(plain));
  return {
    chunks: iterate(stream),
    sizeFor: (plainBytes) => stream.size(plainBytes),
    decrypted: async (chunks) => {
      const decrypter = new Decrypter();
      decrypter.addIdentity({ unwrapFileKey: () => Uint8Array.from(fileKey) });
      return iterate(await decrypter.decrypt(streamOf(chunks)));
    },
    forget: () => void fileKey.fill(0),
  };
}

/** Wraps the chunks in a stream that pulls them on demand, which keeps memory use low. */
function streamOf(chunks: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await iterator.next();
      if (done === true) controller.close();
      else controller.enqueue(value);
    },
    async cancel() {
      await iterator.return?.();
    },
  });
}

async function* iterate(stream: ReadableStream<Uint8Array>): AsyncGenerator<Uint8Array> {
  const reader = stream.getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      yield value;
    }
  } finally {
    await reader.cancel();
  }
}
