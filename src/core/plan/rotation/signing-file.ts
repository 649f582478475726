// Gives the controller-manager a file with only its signing certificate while the CA file is a bundle. Pure.
import type { Facts } from "../../checks/facts.ts";
import { certificatesIn } from "../../checks/observe.ts";
import { formatAddress } from "../../model/address.ts";
import { AppError } from "../../model/errors.ts";
import type { RotatedKey } from "../../model/plan/key-rotation.ts";
import { absentObject } from "../common/planned-write.ts";
import { encodePublicHalf, holdsKey, type KeyAge } from "./bundle.ts";
import type { Draft } from "./draft.ts";
import { fileAt, type RotationFile, type RotationFiles } from "./files.ts";
import { listSigners, type Signer } from "./locations.ts";

export interface KeyEdit {
  readonly facts: Facts;
  readonly files: RotationFiles;
  readonly draft: Draft;
  readonly key: RotatedKey;
}

/** Returns the controller-managers that sign with the old or the new key. */
export function listSignersOfKey({ facts, files, key }: Omit<KeyEdit, "draft">): readonly Signer[] {
  return listSigners(facts).filter(({ file, bundle, usesFile }) => {
    const found = (usesFile ? fileAt(files, file) : undefined) ?? (bundle && fileAt(files, bundle.address));
    return found != null && (holdsKey(found.bytes, key, "old") || holdsKey(found.bytes, key, "new"));
  });
}

/**
 * Writes the signing file and points the manifest at it, unless the manifest refers to a CA file without the old key. If `which`
 * is null, the node has no private key, and an existing signing file is kept.
 */
export function useSigningFile(edit: KeyEdit, signer: Signer, which: KeyAge | null): void {
  const { files, draft, key } = edit;
  const { bundle, usesFile } = signer;
  const bundleFile = bundle ? fileAt(files, bundle.address) : undefined;
  if (!usesFile && !(bundleFile && holdsKey(bundleFile.bytes, key, "old"))) return;
  const existing = fileAt(files, signer.file);
  const isCurrent = existing !== undefined && (which === null ? usesFile : holdsOnly(existing, key, which));
  if (!isCurrent) {
    const object = existing?.object ?? absentObject(signer.file, 0o644, bundleFile?.object);
    draft.write(key, object, encodePublicHalf(key, which ?? "old"));
  }
  if (bundle && !usesFile) replaceFlag(edit, signer, [bundle.flag, bundle.fileFlag]);
}

/** Points the manifest at the CA file again, if that file is left with one certificate. */
export function restoreManifest(edit: KeyEdit, signer: Signer): void {
  const { bundle, usesFile } = signer;
  const file = bundle && fileAt(edit.files, bundle.address);
  if (file && usesFile && certificatesIn(edit.draft.read(file)).length === 1)
    replaceFlag(edit, signer, [bundle.fileFlag, bundle.flag]);
}

function holdsOnly({ bytes }: RotationFile, key: RotatedKey, which: KeyAge): boolean {
  return holdsKey(bytes, key, which) && certificatesIn(bytes).length === 1;
}

/** Edits the flag's value as text, so that the reverse edit restores the manifest byte for byte. */
function replaceFlag({ files, draft, key }: KeyEdit, signer: Signer, [from, to]: [string, string]): void {
  const manifest = fileAt(files, signer.manifest);
  const text = manifest ? Buffer.from(draft.read(manifest)).toString("latin1") : "";
  const [before, after] = [from, to].map((path) => Buffer.from(path).toString("latin1"));
  const changed = text.replace(
    /(cluster-signing-cert-file(?:=|["']?,?\s+(?:-\s+)?)["']?)([^\s"',\]]+)/g,
    (whole, flag: string, value: string) => (value === before ? `${flag}${after ?? ""}` : whole),
  );
  // If the pod mounts only the CA file, it cannot see a file next to it.
  const mounts = [...text.matchAll(/mountPath["']?:\s*["']?([^\s"',}]+)/g)].map(([, path]) => path);
  if (manifest === undefined || changed === text || mounts.includes(before)) {
    const address = formatAddress(signer.manifest);
    throw new AppError("rotation-refused", { why: "layout", key: key.name, address });
  }
  draft.write(key, manifest.object, Buffer.from(changed, "latin1"));
}
