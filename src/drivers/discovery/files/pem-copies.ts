// Finds copies of a control plane's certificates in other objects of a cluster, by public key rather than by name.
import { certificatesIn } from "../../../core/checks/observe.ts";
import { addressAt } from "../../../core/model/address.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { CertificateSlot } from "../../../core/model/pki/inventory.ts";
import { readPrivateKey } from "../../../core/pki/keys.ts";
import { isSamePublicKey } from "../../../core/pki/public-keys.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { Discovery } from "../context.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { anyIdentity } from "./observed-slot.ts";
import { expandPattern } from "./patterns.ts";

/**
 * Searches Kubernetes API objects for copies of the certificates in `known`, comparing public keys. Returns the location of each
 * copy, with the matching private key from the same object. Skips the paths in `taken`, which have already been discovered.
 */
export async function pemCopies(
  discovery: Discovery,
  known: readonly CertificateSlot[],
  taken: ReadonlySet<string>,
): Promise<readonly CertificateSlot[]> {
  const { view, profile } = discovery;
  const originals = await Promise.all(
    known.map(async ({ id, authority, holder }) => {
      const [leaf] = holder.form === "pem" ? await readCertificateFile(view, holder.certificate.path) : [];
      return leaf === undefined ? [] : [{ id, authority, leaf }];
    }),
  );
  const patterns = profile.copies.search ?? [];
  const paths = new Set((await Promise.all(patterns.map((one) => expandPattern(discovery, one)))).flat());
  const copies: CertificateSlot[] = [];
  for (const path of paths) {
    const reading = taken.has(path) ? null : await view.read(path);
    if (reading?.state !== "present") continue;
    const [leaf] = certificatesIn(reading.bytes);
    const original = leaf && originals.flat().find((one) => isSamePublicKey(one.leaf.spkiDer, leaf.spkiDer));
    if (!leaf || !original) continue;
    const neighbours = [
      path,
      ...[...paths].filter((one) => one !== path && parentDirectory(one) === parentDirectory(path)),
    ];
    const key = await findKey(view, neighbours, leaf.spkiDer);
    const name = path.slice(1);
    copies.push({
      id: `${view.node}/${name}`,
      node: view.node,
      name,
      holder: {
        form: "pem",
        certificate: addressAt(view, path),
        key: key === null ? null : addressAt(view, key),
      },
      authority: original.authority,
      expected: anyIdentity,
      management: "copy",
      sharing: "per-node",
      optional: true,
      copyOf: [original.id],
      origin: { kind: "scan", source: path },
    });
  }
  return copies;
}

function parentDirectory(path: string): string {
  return path.slice(0, path.lastIndexOf("/"));
}

/** Returns the first of the files that holds the private key for this public key. */
export async function findKey(
  view: NodeView,
  paths: readonly string[],
  spkiDer: Uint8Array,
): Promise<string | null> {
  for (const path of paths) {
    const reading = await view.read(path);
    if (reading.state !== "present" || !Buffer.from(reading.bytes).includes("PRIVATE KEY-----")) continue;
    const key = attempt(() => readPrivateKey(reading.bytes));
    if (!isAppError(key) && isSamePublicKey(key.spkiDer, spkiDer)) return path;
  }
  return null;
}

/** Returns the conventional paths of a certificate's key: those of openssl guides and cfssl, and `private` next to `certs`. */
export function listUsualKeyPaths(certificate: string): readonly string[] {
  const stem = certificate.replace(/\.(?:crt|cer|cert|pem)$/, "");
  const stems = new Set([stem, stem.replace(/\/certs(?=\/[^/]+$)/, "/private")]);
  return [...stems].flatMap((one) => [`${one}.key`, `${one}-key.pem`]);
}
