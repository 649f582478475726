// Builds the commands that restore a lost CA certificate and its key.
import { shellQuote } from "../shell.ts";
import { isUnderSudo } from "../sudo.ts";
import { quotedRootPrefix } from "../tool-command.ts";
import type { Tool } from "../tool-command.ts";
import { copyWithSudo } from "./copy-from-node.ts";

/** Returns the path of a certificate's key: `ca.key` for kubeadm, `ca-key.pem` for cfssl. */
function keyPathFor(certificate: string): string {
  return certificate.replace(/\.[^./]+$/, (end) => (end === ".pem" ? "-key.pem" : ".key"));
}

/**
 * Returns two alternative commands that restore the CA certificate at `path` and its key. The command in `fromOtherNode` copies both files
 * from another node. The command in `fromBackup` copies them from an old certificate at `found` on the same node. `path` and `found`
 * are paths on the node.
 */
export function restoreCaCommands(
  path: string,
  found: string,
  tool: Tool,
): { readonly fromOtherNode: string; readonly fromBackup: string } {
  const localPath = (file: string): string => `${quotedRootPrefix(tool)}${shellQuote(file)}`;
  return {
    fromOtherNode: isUnderSudo()
      ? copyWithSudo([path, keyPathFor(path)], tool.root)
      : `scp -p OTHER:${shellQuote(path)} OTHER:${shellQuote(keyPathFor(path))} ${localPath(path.replace(/[^/]*$/, ""))}`,
    fromBackup: `cp -p ${localPath(found)} ${localPath(path)} && cp -p ${localPath(keyPathFor(found))} ${localPath(keyPathFor(path))}`,
  };
}
