// Reads a password from a file, provided that other users cannot access the file.
import { closeSync, fstatSync, openSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { decodeTextFile } from "../../core/formats/text-form.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { hideMissingPath, type SecretSetting } from "../../core/model/secret-path.ts";
import { isPodGroup } from "./pod-group.ts";

/**
 * Returns a secret file's content without its trailing newline. Group access is allowed for this process's own group and for
 * a pod's `fsGroup`, because Kubernetes mounts Secrets that way.
 * @throws AppError `input-unreadable`, `secret-open`
 */
export function readSecretFile(path: string): string {
  try {
    const file = openSync(path, "r");
    try {
      const { mode, gid } = fstatSync(file);
      // systemd grants a root-owned credential to the service's user through an ACL, whose mask appears in the group bits
      // (acl(5)).
      const isCredential = gid === 0 && dirname(resolve(path)) === process.env["CREDENTIALS_DIRECTORY"];
      const others = isCredential || gid === process.getgid?.() || isPodGroup(gid) ? 0o007 : 0o077;
      if ((mode & others) !== 0)
        throw new AppError("secret-open", { path, mode: (mode & 0o7777).toString(8).padStart(4, "0") });
      const bytes = readFileSync(file);
      // A password may begin like a binary format.
      return (decodeTextFile(bytes) ?? bytes.toString()).replace(/\r?\n$/, "");
    } finally {
      closeSync(file);
    }
  } catch (error) {
    if (error instanceof AppError) throw error;
    const reason = error instanceof Error && "code" in error ? String(error.code) : "";
    throw new AppError("input-unreadable", { path, reason: foreignText(reason) }, { cause: error });
  }
}

/** Like {@link readSecretFile}, but does not report the path of a missing file, which may be the secret itself. */
export function readSecretSetting(path: string, setting: SecretSetting): string {
  try {
    return readSecretFile(path);
  } catch (error) {
    throw hideMissingPath(error, setting);
  }
}
