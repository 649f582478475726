// Parsing the first page of etcd's database in either byte order.
import { describe, expect, it } from "vitest";
import { boltHeadBytes, readBoltHead } from "../../../src/drivers/etcd/bolt-meta.ts";

/** Page header and meta as bbolt writes them (db.go, meta.write): 4 pages of 4 KiB. */
function page(order: "BE" | "LE", changes: { readonly version?: number } = {}): Buffer {
  const head = Buffer.alloc(boltHeadBytes);
  const word = (value: number, at: number): void => {
    if (order === "BE") head.writeUInt32BE(value, at);
    else head.writeUInt32LE(value, at);
  };
  const long = (value: bigint, at: number): void => {
    if (order === "BE") head.writeBigUInt64BE(value, at);
    else head.writeBigUInt64LE(value, at);
  };
  word(0xed0cdaed, 16);
  word(changes.version ?? 2, 20);
  word(4096, 24);
  long(4n, 56);
  let hash = 0xcbf29ce484222325n;
  for (const byte of head.subarray(16, 72)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  long(hash, 72);
  return head;
}

describe("a bbolt file", () => {
  it.each(["LE", "BE"] as const)("is recognized with %s numbers", (order) => {
    expect(readBoltHead(page(order), 4 * 4096)).toEqual({ pageSizeBytes: 4096 });
    expect(readBoltHead(page(order), 4095)).toEqual({ fault: "4095 bytes instead of 16384" });
    expect(readBoltHead(page(order, { version: 3 }), 4 * 4096)).toEqual({ fault: "bbolt version 3" });
    const torn = page(order);
    torn.writeUInt8(1, 60);
    expect(readBoltHead(torn, 4 * 4096)).toEqual({ fault: "checksum of the first page" });
  });

  it("is rejected without the bbolt magic number", () => {
    expect(readBoltHead(Buffer.alloc(boltHeadBytes), 0)).toEqual({ fault: "no bbolt magic" });
    expect(readBoltHead(Buffer.alloc(8), 0)).toEqual({ fault: "cut off" });
  });
});
