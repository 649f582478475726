// Writes CSRs into the operator's output directory on this machine. The path is never resolved below a node's root.
//
// Outputs: DIR (0755 if created) and DIR/NAME.csr (0644). Files are replaced by rename, so a symlink is never followed.
import { lstatSync, readFileSync, renameSync } from "node:fs";
import { join, resolve } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { parsePem } from "../../core/pki/pem.ts";
import { isRequestLabel } from "../../core/plan/external-ca/parse-pending.ts";
import { errnoOf } from "../system/errno.ts";
import { createOperatorDirectory, createOperatorFile, syncOperatorDirectory } from "./operator-files.ts";

/** An existing file that is larger than this is not a CSR. */
const limitBytes = 64 * 1024;

/** Writes a CSR unless it is unchanged, and returns its absolute path. @throws AppError `store-write-failed` */
export function writeCsrFile(directory: string, name: string, pem: Uint8Array): string {
  const dir = resolve(directory);
  const path = join(dir, name);
  try {
    createOperatorDirectory(dir);
    if (isSame(path, pem)) return path;
    writeSibling(dir, path, pem);
    return path;
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    throw failed(path, errnoOf(cause) ?? "unknown", cause);
  }
}

/** Returns true if the file already holds this CSR. Throws if it holds anything but a CSR, which must not be replaced. */
function isSame(path: string, pem: Uint8Array): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (!stats) return false;
  if (!stats.isFile() || stats.size > limitBytes) throw failed(path, "EEXIST");
  const old = readFileSync(path);
  if (!parsePem(old).blocks.some(({ label }) => isRequestLabel(label))) throw failed(path, "EEXIST");
  return Buffer.compare(old, pem) === 0;
}

function writeSibling(directory: string, path: string, pem: Uint8Array): void {
  const temporary = join(directory, `.perennial-${process.pid}.csr`);
  createOperatorFile(temporary, pem, 0o644);
  renameSync(temporary, path);
  syncOperatorDirectory(directory);
}

function failed(path: string, cause: string, error?: unknown): AppError {
  return new AppError(
    "store-write-failed",
    { address: path, operation: "write", cause: foreignText(cause) },
    { cause: error },
  );
}
