// Reads buckets of a bbolt file without locking it, so that it works next to a running etcd (etcd-io/bbolt, page.go and
// bucket.go).
import { boltHeadBytes, type BoltMeta, readBoltMeta } from "./bolt-meta.ts";

/** Reads part of a file. The result is shorter at the end of the file, and null if the file is absent or unreadable. */
export type ReadRange = (offset: number, length: number) => Promise<Uint8Array | null>;

export interface BoltEntry {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly isBucket: boolean;
}

export interface BoltFile {
  /**
   * Yields the entries of a top-level bucket, last key first; nothing if there is no such bucket. etcd appends at the end of a
   * bucket, so this order reads the pages that it may reuse before all others.
   * @throws BoltDamage
   */
  entries(bucket: string): AsyncGenerator<BoltEntry>;
  /** Checks whether the file ends before its last page. */
  isTruncated(): Promise<boolean>;
}

/** Thrown if a bbolt database file is damaged, or if etcd reused a page while the page was being read. */
export class BoltDamage extends Error {}

const pageHeaderBytes = 16;
const elementBytes = 16;
const bucketHeaderBytes = 16;
const branchFlag = 0x01;
const leafFlag = 0x02;
/** A flag of a leaf's element. */
const bucketFlag = 0x01;
/** Stops a cycle in a damaged file. The tree of an 8 GiB database is far shallower. */
const maxDepth = 16;
/** etcd's requests are limited to a few MiB. */
const maxPageBytes = 64 * 2 ** 20;
/** Covers both meta pages for every page size. */
const headBytes = 65_536 + boltHeadBytes;

/** Opens a bbolt file. Returns null if it is absent, unreadable or not a little-endian bbolt file. @throws BoltDamage */
export async function openBolt(read: ReadRange): Promise<BoltFile | null> {
  const meta = newestMeta(asBuffer(await read(0, headBytes)));
  if (meta === null) return null;
  const { pageSizeBytes, rootPage } = meta;

  async function readPage(id: number): Promise<Buffer> {
    const offset = id * pageSizeBytes;
    if (!Number.isSafeInteger(offset)) throw new BoltDamage(`page ${id} is out of range`);
    const first = asBuffer(await read(offset, pageSizeBytes));
    if (first.length < pageSizeBytes || Number(first.readBigUInt64LE(0)) !== id)
      throw new BoltDamage(`page ${id} is missing`);
    const bytes = (first.readUInt32LE(12) + 1) * pageSizeBytes;
    if (bytes > maxPageBytes) throw new BoltDamage(`page ${id} is too large`);
    return bytes === pageSizeBytes ? first : asBuffer(await read(offset, bytes));
  }

  async function* walk(page: Buffer, depth: number): AsyncGenerator<BoltEntry> {
    const header = slice(page, 0, pageHeaderBytes);
    const flags = header.readUInt16LE(8);
    if ((flags !== branchFlag && flags !== leafFlag) || depth > maxDepth)
      throw new BoltDamage("a page is not part of a bucket");
    for (let index = header.readUInt16LE(10) - 1; index >= 0; index -= 1) {
      const offset = pageHeaderBytes + index * elementBytes;
      const element = slice(page, offset, elementBytes);
      if (flags === branchFlag) {
        yield* walk(await readPage(Number(element.readBigUInt64LE(8))), depth + 1);
        continue;
      }
      const keyOffset = offset + element.readUInt32LE(4);
      const key = slice(page, keyOffset, element.readUInt32LE(8));
      const value = slice(page, keyOffset + key.length, element.readUInt32LE(12));
      yield { key, value, isBucket: (element.readUInt32LE(0) & bucketFlag) !== 0 };
    }
  }

  const buckets = new Map<string, Buffer>();
  for await (const { key, value, isBucket } of walk(await readPage(rootPage), 0)) {
    // On a slow link, etcd may have reused the page as the root of all its keys, which would take minutes to read.
    if (!isBucket) throw new BoltDamage("the root page does not list buckets");
    buckets.set(key.toString(), value);
  }

  return {
    isTruncated: async () => asBuffer(await read(Number(meta.pages) * pageSizeBytes - 1, 1)).length === 0,
    async *entries(name) {
      const bucket = buckets.get(name);
      if (bucket === undefined) return;
      const root = Number(slice(bucket, 0, bucketHeaderBytes).readBigUInt64LE(0));
      // A small bucket has no page of its own: its only leaf follows the header.
      yield* walk(root === 0 ? bucket.subarray(bucketHeaderBytes) : await readPage(root), 0);
    },
  };
}

/** Transactions write the two meta pages in turn; the valid one with the higher transaction id is current. */
function newestMeta(head: Buffer): BoltMeta | null {
  const first = readBoltMeta(head);
  if ("fault" in first || first.isBigEndian) return null;
  const second = readBoltMeta(head.subarray(first.pageSizeBytes));
  return "fault" in second || second.transaction < first.transaction ? first : second;
}

function slice(page: Buffer, offset: number, length: number): Buffer {
  if (offset + length > page.length) throw new BoltDamage("an element lies outside its page");
  return page.subarray(offset, offset + length);
}

function asBuffer(bytes: Uint8Array | null): Buffer {
  return bytes === null ? Buffer.alloc(0) : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/**
 * Runs a query on a bbolt database file, and retries if etcd reused a page during the query. Returns null if the file cannot be
 * read or is damaged.
 */
export async function queryBolt<T>(
  read: ReadRange,
  query: (file: BoltFile) => Promise<T>,
): Promise<T | null> {
  for (let attempt = 0; attempt < 3; attempt += 1) {
    try {
      const file = await openBolt(read);
      return file === null ? null : await query(file);
    } catch (error) {
      if (!(error instanceof BoltDamage)) throw error;
    }
  }
  return null;
}
