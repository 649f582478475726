// Completes the `sign` procedures of a read-only distribution with the node's files, or removes them if the node cannot sign.
import { certificatesIn } from "../../../core/checks/observe.ts";
import type { ManualSigning } from "../../../core/model/cluster/owner.ts";
import type { CertificateSlot } from "../../../core/model/pki/inventory.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { extendedKeyUsages, isAuthority, subjectAltNames } from "../../../core/pki/extensions.ts";
import { isSamePublicKey } from "../../../core/pki/public-keys.ts";
import { isSignedBy } from "../../../core/pki/verify.ts";
import type { DiscoveryContext } from "../context.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { readKubeconfig } from "./kubeconfigs.ts";

interface Stored {
  readonly slot: CertificateSlot;
  readonly path: string;
  readonly leaf: Certificate;
}

function needsSigning({ ownerProcedures = [] }: CertificateSlot): boolean {
  return ownerProcedures.some((procedure) => procedure.for === "sign");
}

export async function withManualSigning(
  discovery: DiscoveryContext,
  slots: readonly CertificateSlot[],
): Promise<readonly CertificateSlot[]> {
  if (!slots.some(needsSigning)) return slots;
  const stored = (await Promise.all(slots.map((slot) => readStored(discovery, slot)))).flat();
  return Promise.all(
    slots.map(async (slot) => {
      if (!needsSigning(slot)) return slot;
      const own = stored.find((one) => one.slot === slot);
      const signs = own === undefined ? null : await describeSigning(discovery, own, stored);
      const ownerProcedures = (slot.ownerProcedures ?? []).flatMap((procedure) => {
        if (procedure.for !== "sign") return procedure;
        return signs === null ? [] : { ...procedure, signs };
      });
      return { ...slot, ownerProcedures };
    }),
  );
}

/** Reads a slot's certificate. A kubeconfig counts only if it has one user, whose certificate is embedded. */
async function readStored(discovery: DiscoveryContext, slot: CertificateSlot): Promise<readonly Stored[]> {
  const { holder } = slot;
  if (holder.form === "pem") {
    const { path } = holder.certificate;
    const [leaf] = await readCertificateFile(discovery.view, path);
    return leaf === undefined ? [] : [{ slot, path, leaf }];
  }
  const { path } = holder.file;
  const { users = [] } = (await readKubeconfig(discovery, path, "told by its slot")) ?? {};
  const source = users.length === 1 ? users[0]?.certificate : undefined;
  const [leaf] = source?.form === "embedded" ? certificatesIn(source.pem) : [];
  return leaf === undefined ? [] : [{ slot, path, leaf }];
}

/** A kubeconfig is renewed through the certificate file with the same key, from which the distribution built it. */
async function describeSigning(
  { view }: DiscoveryContext,
  own: Stored,
  stored: readonly Stored[],
): Promise<ManualSigning | null> {
  const isFile = ({ slot }: Stored): boolean => slot.holder.form === "pem";
  const sameKey = stored.filter(
    ({ slot, leaf }) => needsSigning(slot) && isSamePublicKey(leaf.spkiDer, own.leaf.spkiDer),
  );
  const file = isFile(own) ? own : sameKey.find(isFile);
  if (file === undefined) return null;
  const ca = stored.find((one) => isFile(one) && isAuthority(one.leaf) && isSignedBy(file.leaf, one.leaf));
  if (ca === undefined) return null;
  const [key, caKey] = [adjacentKey(file.path), adjacentKey(ca.path)];
  for (const path of [key, caKey]) if ((await view.read(path)).state === "absent") return null;
  return {
    certificate: file.path,
    key,
    caCertificate: ca.path,
    caKey,
    names: subjectAltNames(file.leaf).flatMap(({ kind, value }) =>
      kind === "dns" || kind === "ip" ? value : [],
    ),
    usages: extendedKeyUsages(file.leaf)?.usages ?? [],
    kubeconfigs: sameKey.filter((one) => !isFile(one)).map(({ path }) => path),
  };
}

function adjacentKey(path: string): string {
  return path.endsWith(".pem") ? path.replace(/\.pem$/, "-key.pem") : `${path.replace(/\.crt$/, "")}.key`;
}
