// Reads from etcd's database how much of the raft log a member has applied.
import { queryBolt, type ReadRange } from "./bolt-reader.ts";

/** Returns the index of the last applied entry, or null if the database is truncated or cannot be read. */
export function readStoredIndex(read: ReadRange): Promise<bigint | null> {
  return queryBolt(read, async (file) => {
    if (await file.isTruncated()) return null;
    for await (const { key, value } of file.entries("meta"))
      if (key.toString() === "consistent_index" && value.length === 8)
        return Buffer.from(value).readBigUInt64BE();
    return null;
  });
}
