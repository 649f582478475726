// Decides which certificate files carry the cross-signed certificate of a rotated CA. Pure.
import type { Address } from "../../model/address.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { RotatedKey, RotationRecord } from "../../model/plan/key-rotation.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { extendedKeyUsages } from "../../pki/extensions.ts";
import { isSignedBy, keyMatches } from "../../pki/verify.ts";
import { type Facts, type SlotFacts } from "../facts.ts";
import { certificatesIn } from "../observe.ts";

/** A certificate file that needs the cross-signed certificate and lacks it. */
export interface MissingChain {
  readonly slot: SlotFacts["slot"];
  readonly file: Address;
  /** True if the new CA signed the certificate, so that a peer which trusts only the old CA already rejects it. */
  readonly isRejected: boolean;
}

/** The chain is added while the old CA's certificate is still in the file. Renewals replace only that first certificate. */
export function listMissingChains(
  facts: Facts,
  record: RotationRecord,
  key: RotatedKey,
): readonly MissingChain[] {
  if (key.crossPem === undefined) return [];
  const [old, cross] = certificatesIn(Buffer.from(key.oldPem + key.crossPem));
  if (old === undefined || cross === undefined || isExpired(cross, facts.at)) return [];
  return [...facts.slots.values()].flatMap(({ slot, certificate }) => {
    const isManaged = slot.management === "renew" || slot.management === "copy" || slot.isRotatedByKubelet;
    if (!isManaged || slot.holder.form !== "pem" || certificate.state !== "present") return [];
    const { leaf, certificates } = certificate.value;
    if (certificates.some(({ der }) => equalBytes(der, cross.der)) || !isPresented(key, leaf)) return [];
    const isRejected = isSignedBy(leaf, cross);
    const isCa = keyMatches(leaf, old.spkiDer) || keyMatches(leaf, cross.spkiDer);
    if (isCa || !(isRejected || isSignedBy(leaf, old))) return [];
    // A kubelet requests its next certificate at any time and stores no chain, which must not end the pause.
    if (isRejected && slot.isRotatedByKubelet) return [];
    const bundle = facts.authorities.get(`${slot.authorityNode ?? slot.node}/${key.name}`)?.certificate;
    const trustsOld =
      bundle?.state === "present" && bundle.value.certificates.some((one) => keyMatches(one, old.spkiDer));
    return trustsOld || isOpenRevocation(facts, record)
      ? { slot, file: slot.holder.certificate, isRejected }
      : [];
  });
}

/** Checks for an open rotation with `--revoke-now`. It pauses after `distrust`, and still needs the chain then. */
export function isOpenRevocation({ openRotations = [] }: Facts, { id, revokesNow }: RotationRecord): boolean {
  return revokesNow === true && openRotations.some(({ record }) => record?.id === id);
}

/**
 * Checks whether peers outside the nodes may verify a certificate. These are the clients of a server, and the aggregated API
 * servers. Only the certificate decides, so that all copies of a file stay equal.
 */
function isPresented({ name }: RotatedKey, leaf: Certificate): boolean {
  return name === "front-proxy-ca" || (extendedKeyUsages(leaf)?.usages.includes("serverAuth") ?? true);
}
