// Reads part of a file that is too large to read whole, such as etcd's database, on this machine or through a host's shell.
import { closeSync, constants, fstatSync, openSync, readSync } from "node:fs";
import { join } from "node:path";
import type { ReadFileRange } from "../../engine/ports/store.ts";
import type { Host } from "../system/host.ts";
import { quote } from "../system/quote.ts";

export function localFileRanges(root: string): ReadFileRange {
  return async (path, offset, length) => Promise.resolve(readRange(join(root, path), offset, length));
}

function readRange(path: string, offset: number, length: number): Uint8Array | null {
  let descriptor: number | undefined;
  try {
    // Opening a FIFO must not wait for a writer.
    descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    if (!fstatSync(descriptor).isFile()) return null;
    const buffer = Buffer.alloc(length);
    return buffer.subarray(0, readSync(descriptor, buffer, 0, length, offset));
  } catch (error) {
    if (error instanceof Error && "syscall" in error) return null;
    throw error;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** POSIX `dd` skips whole blocks only. */
const blockBytes = 512;

export function remoteFileRanges(host: Host): ReadFileRange {
  return async (path, offset, length) => {
    const lead = offset % blockBytes;
    const blocks = `bs=${blockBytes} skip=${(offset - lead) / blockBytes} count=${Math.ceil((lead + length) / blockBytes)}`;
    const { code, stdout } = await host.sh(`[ -f ${quote(path)} ] && dd if=${quote(path)} ${blocks}\n`, {
      label: `dd ${path}`,
      isQuery: true,
    });
    return code === 0 ? stdout.subarray(lead, lead + length) : null;
  };
}
