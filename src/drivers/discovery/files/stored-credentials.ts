// Builds certificate locations (slots) for a file that no configuration refers to: a kubeconfig, or a certificate with its key in
// the same directory.
import { posix } from "node:path";
import { hasInvalidUtf8 } from "../../../core/model/file-name-encoding.ts";
import type { CertificateSlot, Origin } from "../../../core/model/pki/inventory.ts";
import { isSamePublicKey } from "../../../core/pki/public-keys.ts";
import { isAuthority } from "../../../core/pki/verify.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { DiscoveryContext } from "../context.ts";
import { resolvePath } from "./adopt.ts";
import { isBackupName } from "./backup-copies.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { readKubeconfigUserSlots } from "./kubeconfigs.ts";
import { listDirectoryOrEmpty } from "./list-directory-or-empty.ts";
import { observedSlot } from "./observed-slot.ts";
import { findKey, listUsualKeyPaths } from "./pem-copies.ts";

const maxNeighbours = 64;

/**
 * Lists the certificates in a PEM file or kubeconfig, as certificates to check but not renew. Returns an empty list if the file
 * has none.
 */
export async function slotsInFile(
  discovery: DiscoveryContext,
  path: string,
): Promise<readonly CertificateSlot[]> {
  const { view } = discovery;
  const reading = await view.read(path);
  if (reading.state !== "present") return [];
  const origin: Origin = { kind: "scan", source: path };
  const [leaf] = await readCertificateFile(view, path);
  if (leaf !== undefined) {
    const key = isAuthority(leaf) ? null : await findKeyNextTo(view, path, leaf.spkiDer);
    return [observedSlot(view, { name: path.slice(1), certificate: path, key, origin })];
  }
  if (!Buffer.from(reading.bytes).includes("client-certificate")) return [];
  const users = await readKubeconfigUserSlots(discovery, path, origin);
  return users
    .filter(({ holder }) => holder.form === "pem" || holder.user !== "")
    .map((slot) => ({ ...slot, optional: true }));
}

/**
 * Finds a certificate's key at its usual paths or in its directory. A key with an unrelated name counts only if no other
 * certificate there uses it, because a renewal replaces it.
 */
async function findKeyNextTo(view: NodeView, path: string, spkiDer: Uint8Array): Promise<string | null> {
  const directory = posix.dirname(path);
  const neighbours = (await listDirectoryOrEmpty(view, directory))
    .filter((name) => !hasInvalidUtf8(name))
    .map((name) => posix.join(directory, name));
  const usual = [path, ...listUsualKeyPaths(path)].filter(
    (one) => neighbours.includes(one) || posix.dirname(one) !== directory,
  );
  const key = await findKey(view, usual, spkiDer);
  if (key !== null) return key;
  const others = neighbours
    .filter((one) => /key|\.(?:crt|cer|cert|pem)$/.test(posix.basename(one)) && one !== path)
    .filter((one) => !isBackupName(posix.basename(one)));
  if (others.length > maxNeighbours) return null;
  const realPath = await resolvePath(view, path);
  const isShared = await Promise.all(
    others.map(async (other) => {
      const [leaf] = await readCertificateFile(view, other);
      const hasKey = leaf !== undefined && isSamePublicKey(leaf.spkiDer, spkiDer);
      return hasKey && (await resolvePath(view, other)) !== realPath;
    }),
  );
  return isShared.includes(true) ? null : findKey(view, others, spkiDer);
}

/**
 * Returns true if a certificate shares its private key file with another certificate. Replacing that key during a renewal would
 * break the other certificate.
 */
export async function usesKeyOfOther(
  view: NodeView,
  { holder, id }: CertificateSlot,
  slots: readonly CertificateSlot[],
): Promise<boolean> {
  if (holder.form !== "pem" || holder.key === null) return false;
  const key = await resolvePath(view, holder.key.path);
  const keys = slots.flatMap((other) =>
    other.id !== id && other.holder.form === "pem" ? (other.holder.key?.path ?? []) : [],
  );
  return (await Promise.all(keys.map((path) => resolvePath(view, path)))).includes(key);
}
