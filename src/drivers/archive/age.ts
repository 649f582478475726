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
  const parsed = await parseRecipients(recipients);
  const encrypter = new Encrypter();
  // One recipient stands for all, and captures the file key. The library refuses a classic recipient next to any other kind,
  // whether it is a post-quantum one, which released versions accept, or a separate one that only captures the key.
  encrypter.addRecipient({
    async wrapFileKey(key) {
      fileKey.set(key);
      return (await Promise.all(parsed.map(async (recipient) => recipient.wrapFileKey(key)))).flat();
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

/** The library exports no parser for recipients, so this reads a private field of its pinned version. */
async function parseRecipients(texts: readonly string[]): Promise<readonly Age.Recipient[]> {
  const { Encrypter } = await loadAge();
  const encrypter = new Encrypter();
  for (const text of texts) encrypter.addRecipient(text);
  return encrypter["recipients"] as readonly Age.Recipient[];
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
