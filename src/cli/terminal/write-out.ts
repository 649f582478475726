// Writes the file that `--out` names, readable only by its owner.
import { accessSync, chmodSync, constants, lstatSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { createOperatorFile } from "../../app/target/operator.ts";
import { AppError } from "../../core/model/errors.ts";

/**
 * Writes an output file. Mode 0o700 makes it executable, and is applied to an existing file too. @throws AppError `out-failed`
 */
export function writeOut(path: string, content: string | Uint8Array, mode = 0o600): void {
  try {
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) {
      createOperatorFile(path, content, mode);
      return;
    }
    writeFileSync(path, content, { mode });
    if (mode === 0o700) chmodSync(path, mode);
  } catch (cause) {
    throw outFailed(path, cause);
  }
}

/** Creates a file, by default a private one. It never overwrites a file or follows a symlink. @throws AppError `out-failed` */
export function writeNewFile(path: string, content: string | Uint8Array, mode = 0o600): void {
  try {
    createOperatorFile(path, content, mode);
  } catch (cause) {
    throw outFailed(path, cause);
  }
}

/** Checks in advance that `writeNewFile` can create a file. @throws `existsError` if it exists; AppError `out-failed` */
export function checkNewFile(path: string, existsError: AppError): void {
  try {
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) {
      accessSync(dirname(path), constants.W_OK);
      return;
    }
  } catch (cause) {
    throw outFailed(path, cause);
  }
  throw existsError;
}

/** Converts a system error about an output file into `out-failed`. */
export function outFailed(path: string, cause: unknown): AppError<"out-failed"> {
  const code = cause instanceof Error && "code" in cause ? String(cause.code) : "unknown";
  return new AppError("out-failed", { path: resolve(path), cause: code }, { cause });
}
