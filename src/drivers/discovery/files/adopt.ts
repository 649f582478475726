// Adopts leaf certificates that no profile lists, making them renewable if a process uses them and a CA of the cluster signed
// them.
import { adoptedSlot } from "../../../core/checks/certificates/adoption.ts";
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { isRotatedName } from "../../../core/checks/certificates/kubeconfig-checks.ts";
import { certificatesIn } from "../../../core/checks/observe.ts";
import { parseKubeconfig } from "../../../core/formats/kubeconfig.ts";
import { addressAt } from "../../../core/model/address.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { AuthoritySlot, CertificateSlot, Holder } from "../../../core/model/pki/inventory.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import { commonName, parseName } from "../../../core/pki/names.ts";
import { isAuthority, isSignedBy } from "../../../core/pki/verify.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { findKey, listUsualKeyPaths } from "./pem-copies.ts";

export interface AdoptionContext {
  readonly view: NodeView;
  readonly authorities: readonly AuthoritySlot[];
  /** Paths of the keys that sign or verify service-account tokens. */
  readonly tokenKeys: ReadonlySet<string>;
}

/**
 * Marks a certificate as renewable even though the profile does not list it, if it is a leaf certificate signed by a CA on this
 * node and its private key is known. If the signer is unknown and the certificate is not self-signed, sets `isSignerUnknown`
 * instead, so that the CAs of other nodes are tried later. Otherwise returns `slot` unchanged.
 */
export async function adoptSlot(context: AdoptionContext, slot: CertificateSlot): Promise<CertificateSlot> {
  const { view, authorities, tokenKeys } = context;
  const [leaf, ...chain] = await readCertificates(view, slot.holder);
  if (leaf === undefined || isAuthority(leaf)) return slot;
  const holder = await withKey(view, slot.holder, leaf);
  if (holder === null) return slot;
  const paths = holder.form === "pem" ? [holder.certificate.path, holder.key?.path ?? ""] : [];
  if (authorities.some(({ key }) => paths.includes(key.path))) return slot;
  const signsTokens = paths.some((path) => tokenKeys.has(path));
  const pair: CertificateSlot = { ...slot, holder, ...(signsTokens ? { signsTokens } : {}) };
  for (const authority of authorities) {
    const anchors = await readCertificateFile(view, authority.certificate.path);
    if (chainsToAnchor(leaf, chain, anchors)) return adoptedSlot(pair, leaf, { authority, anchors });
  }
  return isSelfSigned(leaf) ? slot : { ...pair, isSignerUnknown: true };
}

/**
 * Checks whether a leaf certificate is self-signed. The kubelet's own serving certificate also counts: the kubelet signs it with
 * a CA named `HOST-ca@TIME` and then discards the key of that CA (client-go util/cert: GenerateSelfSignedCertKey).
 */
export function isSelfSigned(leaf: Certificate): boolean {
  if (isAuthority(leaf)) return false;
  return /-ca@\d+$/.test(commonName(parseName(leaf.issuerDer)) ?? "") || isSignedBy(leaf, leaf);
}

/**
 * Applies {@link adoptSlot} to the certificates whose ids are in `inUse`, which can make them renewable, and returns all
 * certificates. Copies of a certificate that the profile lists are not changed. If several paths resolve to the same file, only
 * one is kept for renewal.
 */
export async function adoptInUse(
  context: AdoptionContext,
  slots: readonly CertificateSlot[],
  inUse: ReadonlySet<string>,
): Promise<readonly CertificateSlot[]> {
  const { view } = context;
  const isCandidate = async (slot: CertificateSlot): Promise<boolean> =>
    inUse.has(slot.id) &&
    slot.isRotatedByKubelet !== true &&
    !(slot.holder.form === "pem" && isRotatedName(slot.holder.certificate.path)) &&
    (slot.management === "observe" ||
      (slot.management === "copy" && !(await hasOriginal(view, slot, slots))));
  const candidates = new Set<CertificateSlot>();
  for (const slot of slots) if (await isCandidate(slot)) candidates.add(slot);
  if (candidates.size === 0) return slots;
  const taken = new Set<string>();
  for (const slot of slots)
    if (!candidates.has(slot) && slot.management !== "observe")
      taken.add(await resolveHolderLocation(view, slot.holder));
  const result: CertificateSlot[] = [];
  for (const slot of slots) {
    const location = candidates.has(slot) ? await resolveHolderLocation(view, slot.holder) : null;
    // A run must write each file only once, so keep only the first slot that resolves to the file.
    if (location !== null && taken.has(location)) continue;
    const adopted = location === null ? slot : await adoptSlot(context, slot);
    if (location !== null && adopted !== slot) taken.add(location);
    result.push(adopted);
  }
  return result;
}

/** Resolves symbolic links in a path. Returns the path unchanged if the file cannot be read. */
export async function resolvePath(view: NodeView, path: string): Promise<string> {
  const reading = await view.read(path);
  return (reading.state === "present" ? reading.facts.link : null) ?? path;
}

/**
 * Returns a string that identifies where a certificate is stored: the path with symbolic links resolved, followed by `#USER` for
 * a kubeconfig.
 */
export async function resolveHolderLocation(view: NodeView, holder: Holder): Promise<string> {
  return holder.form === "pem"
    ? resolvePath(view, holder.certificate.path)
    : `${await resolvePath(view, holder.file.path)}#${holder.user}`;
}

/**
 * Checks whether the certificate that `copy` was copied from is still known. That is the case if a location in `copy.copyOf` holds
 * a certificate with the same subject. It is also the case if the certificate at such a location is missing and will be recreated
 * with the same Common Name.
 */
export async function hasOriginal(
  view: NodeView,
  copy: CertificateSlot,
  slots: readonly CertificateSlot[],
): Promise<boolean> {
  const [leaf] = await readCertificates(view, copy.holder);
  if (leaf === undefined) return true;
  const name = commonName(parseName(leaf.subjectDer)) ?? "";
  for (const { holder, expected } of slots.filter(({ id }) => copy.copyOf.includes(id))) {
    const [original] = await readCertificates(view, holder);
    if (
      original === undefined
        ? expected.commonNames?.includes(name)
        : equalBytes(original.subjectDer, leaf.subjectDer)
    )
      return true;
  }
  return false;
}

export async function readCertificates(view: NodeView, holder: Holder): Promise<readonly Certificate[]> {
  if (holder.form === "pem") return readCertificateFile(view, holder.certificate.path);
  const reading = await view.read(holder.file.path);
  const kubeconfig = reading.state === "present" ? attempt(() => parseKubeconfig(reading.bytes)) : null;
  if (kubeconfig === null || isAppError(kubeconfig)) return [];
  const { certificate } = kubeconfig.users.find(({ name }) => name === holder.user) ?? {};
  return certificate?.form === "embedded" ? certificatesIn(certificate.pem) : [];
}

/** If no flag specifies the private key, searches for a matching key in the certificate file and at the usual paths. */
async function withKey(view: NodeView, holder: Holder, leaf: Certificate): Promise<Holder | null> {
  if (holder.form === "kubeconfig" || holder.key !== null) return holder;
  const { path } = holder.certificate;
  const key = await findKey(view, [path, ...listUsualKeyPaths(path)], leaf.spkiDer);
  return key === null ? null : { ...holder, key: addressAt(view, key) };
}
