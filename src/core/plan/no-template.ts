// Certificates that must not become the template of their successor: a renewal would repeat what is wrong with them, signed anew.
import { type Reason, makeReason } from "../model/reason.ts";
import { formatAddress } from "../model/address.ts";
import { isAppError, attempt } from "../model/errors.ts";
import type { RenewRequest } from "../model/plan.ts";
import { basicConstraints } from "../pki/extensions.ts";
import { keySpecOfSpki } from "../pki/keys.ts";
import { correctionOf } from "../policy/correction.ts";
import type { CertificateFacts, Facts, SlotFacts } from "../policy/facts.ts";

/** Why this slot is left alone even when it is due or asked for; null when nothing speaks against it. */
export function noTemplate(facts: Facts, slot: SlotFacts, stored: CertificateFacts): Reason | null {
  const { correction } = correctionOf(facts, slot, stored.leaf);
  if (basicConstraints(stored.leaf)?.isCa === true && correction?.anew === undefined)
    return "it is a certificate authority's certificate";
  if (correction?.subject !== undefined && isNameless(facts, slot))
    return makeReason("it is the certificate of {}", correction.subject.from);
  return keyInTheWay(slot);
}

/** What stands in the way only when something is to be done. */
export function noTemplateNow(facts: Facts, slot: SlotFacts, { keyAlgorithm }: RenewRequest): Reason | null {
  if (slot.unwritable !== undefined) return makeReason("its files cannot be replaced: {}", slot.unwritable);
  if (slot.certificate.state !== "present") return null;
  const { leaf } = slot.certificate.value;
  const { correction } = correctionOf(facts, slot, leaf);
  if (leaf.anomalies.includes("duplicate-extension") && correction?.anew === undefined)
    return "it has an extension twice";
  const spec = attempt(() => keySpecOfSpki(leaf.spkiDer));
  return isAppError(spec) && keyAlgorithm === null ? "its key algorithm is not supported" : null;
}

/** A server's certificate in the place of which another one lies, and no manifest says what its names have to be. */
function isNameless(facts: Facts, { slot }: SlotFacts): boolean {
  const names = facts.remains?.roles.get(slot.id)?.names ?? slot.expected.sans;
  return slot.expected.usages.includes("serverAuth") && names.length === 0;
}

/** A new certificate needs its key's place: one that can be looked at, and that is ours to fill. */
function keyInTheWay({ slot, key }: SlotFacts): Reason | null {
  if (key.state === "unreadable")
    return makeReason("its key {} cannot be read: {}", key.address.path, key.reason);
  if (key.state === "missing" && key.danglingLink !== null) {
    return makeReason("its key {} is a link to {}, which is not there", key.address.path, key.danglingLink);
  }
  if (key.state === "broken" && key.fault === "not-a-key")
    return makeReason("{} holds {}", key.address.path, key.reason);
  const { holder } = slot;
  if (key.state === "missing" && (holder.form === "kubeconfig" || holder.key === null))
    return "no private key stands beside it";
  const isCombined =
    holder.form === "pem" &&
    holder.key !== null &&
    formatAddress(holder.key) === formatAddress(holder.certificate);
  return isCombined && key.state === "broken" && key.fault !== "encrypted"
    ? "its private key is damaged"
    : null;
}
