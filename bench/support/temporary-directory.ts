// Provides a temporary directory for the duration of an action.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export async function withTemporaryDirectory<T>(action: (directory: string) => T | Promise<T>): Promise<T> {
  // The name is short because the paths of Unix sockets below it are limited to 107 bytes.
  const directory = mkdtempSync(join(tmpdir(), "pb-"));
  try {
    return await action(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
