// Reads the text of a configuration file: a cluster file, a profile file, or a file of the daemon.
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { type KeyLookup, peekKeys } from "../../core/config/config-document.ts";
import { decodeTextFile } from "../../core/formats/text-form.ts";
import { defaultBounds } from "../../core/formats/yaml/yaml-bounds.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";

/**
 * Reads a file or a pipe of at most 1 MiB, in UTF-8, UTF-16 or GB18030. Returns null if it is not text.
 * @throws AppError `input-unreadable`
 */
export function readConfigFile(path: string): Promise<string | null> {
  const { sizeBytes } = defaultBounds;
  return orUnreadable(path, async () => {
    // `end` is inclusive, so a larger file yields one byte too many.
    const bytes = Buffer.concat(await createReadStream(path, { end: sizeBytes }).toArray());
    if (bytes.length <= sizeBytes) return decodeTextFile(bytes);
    throw new AppError("input-unreadable", {
      path,
      reason: makeReason("size-limit-exceeded", { bytes: sizeBytes }),
    });
  });
}

/**
 * Reads the top-level keys of a file, to find out its kind. A pipe has none, because it can be read only once.
 * @throws AppError `input-unreadable`
 */
export async function peekConfigFile(path: string): Promise<KeyLookup> {
  const stats = await orUnreadable(path, () => stat(path));
  return peekKeys((stats.isFile() ? await readConfigFile(path) : null) ?? "");
}

/** Converts an error of the file system. @throws AppError `input-unreadable` */
export async function orUnreadable<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (isAppError(error) || code === undefined) throw error;
    throw new AppError("input-unreadable", { path, reason: foreignText(code) }, { cause: error });
  }
}
