// Recognizes files in certificate directories that no program of the node uses: backups, and the certificates of other nodes.
import { posix } from "node:path";
import { parseInstallerPath } from "../../../core/checks/nodes/etcd-installer-files.ts";

export interface StoredLeaf {
  readonly path: string;
  readonly commonName: string;
}

const backupWord = /(?:^|[^a-z])(?:bak|bkp?|old|orig|save|saved|te?mp|expired|archive|rpmsave)(?:[^a-z]|$)/i;
const date = /20\d\d[-_.]?[01]\d[-_.]?[0-3]\d/;

/**
 * Checks whether a file or directory name looks like a backup. `etcd-backup` does not: a backup job may keep its client
 * certificate there.
 */
export function isBackupName(name: string): boolean {
  return (
    backupWord.test(name) ||
    date.test(name) ||
    /^(?:kubernetes|pki|ssl|certs?)[-_.]?20\d\d(?:[-_.]?\d\d)?$/i.test(name) ||
    /^\.|~$|\.damaged$|^backups?$|\.backup|^(?:kubernetes|pki|ssl|certs?|ca)[-_]?(?:backup|bak|old)/i.test(
      name,
    )
  );
}

/**
 * Returns a function that guesses whether a path is a backup. A certificate in `found` is one if it has the Common Name of one in
 * `used`, and its path contains "backup" or extends that file's name. So is every file in a copy of a whole directory.
 */
export function detectBackups(
  found: readonly StoredLeaf[],
  used: readonly StoredLeaf[],
): (path: string) => boolean {
  const originalsOf = (one: StoredLeaf): readonly string[] =>
    used.flatMap(({ path, commonName }) => (commonName === one.commonName && path !== one.path ? path : []));
  const isCopy = ({ path }: StoredLeaf, original: string): boolean =>
    /backup/i.test(path) ||
    // apiserver2.crt next to apiserver.crt
    (posix.dirname(original) === posix.dirname(path) && path.startsWith(stemOf(original)));
  const files = new Set(
    found.filter((one) => originalsOf(one).some((original) => isCopy(one, original))).map(({ path }) => path),
  );
  const mirrors = found
    .filter((one) => originalsOf(one).some((path) => posix.basename(path) === posix.basename(one.path)))
    .map(({ path }) => posix.dirname(path));
  const directories = new Set(mirrors.filter((directory, index) => mirrors.indexOf(directory) < index));
  for (const { path } of used) directories.delete(posix.dirname(path));
  return (path) => files.has(path) || directories.has(posix.dirname(path));
}

/**
 * Checks whether a certificate belongs to another node. KubeKey and kubespray store every node's `member-NODE.pem`,
 * `admin-NODE.pem` and `node-NODE.pem` on each node.
 */
export function isOfOtherNode(path: string, node: string, paths: ReadonlySet<string>): boolean {
  const file = parseInstallerPath(path);
  return file !== null && file.node !== node && paths.has(`${file.prefix}${node}.pem`);
}

function stemOf(path: string): string {
  return path.slice(0, path.length - posix.extname(path).length);
}
