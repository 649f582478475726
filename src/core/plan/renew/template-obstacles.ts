// Detects certificates that cannot be the template for their replacement, because a renewal would reproduce their defect.
import { findCorrections, isNameless } from "../../checks/certificates/correction.ts";
import type { CertificateFacts, Facts, SlotFacts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import { isAppError, attempt } from "../../model/errors.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import { basicConstraints } from "../../pki/extensions.ts";
import { readKeySpec } from "../../pki/keys.ts";

/**
 * Returns the reason why a stored certificate cannot serve as the template for its replacement, or null if it can. A certificate
 * with such a defect is skipped even if it is due for renewal or was requested.
 */
export function findTemplateDefect(facts: Facts, slot: SlotFacts, stored: CertificateFacts): Reason | null {
  const { correction } = findCorrections(facts, slot, stored.leaf);
  if (basicConstraints(stored.leaf)?.isCa === true && correction?.anew === undefined)
    return makeReason("is-ca-certificate");
  if (correction?.subject !== undefined && correction.subject.unit === undefined && isNameless(facts, slot))
    return makeReason("certificate-of-other", { owner: correction.subject.from });
  return findKeyFileObstacle(slot);
}

/**
 * Returns the reason why a certificate that is selected for renewal cannot be reissued, such as unwritable files or an
 * unsupported key algorithm. Returns null if it can be reissued.
 */
export function findReissueObstacle(
  facts: Facts,
  slot: SlotFacts,
  { keyAlgorithm }: RenewRequest,
): Reason | null {
  if (slot.unwritable !== undefined) return describeUnwritable(slot);
  if (slot.certificate.state !== "present") return null;
  const { leaf } = slot.certificate.value;
  const { correction } = findCorrections(facts, slot, leaf);
  if (leaf.anomalies.includes("duplicate-extension") && correction?.anew === undefined)
    return makeReason("extension-repeated");
  const spec = attempt(() => readKeySpec(leaf.spkiDer));
  return isAppError(spec) && keyAlgorithm === null ? makeReason("key-algorithm-unsupported") : null;
}

export function describeUnwritable({ unwritable }: SlotFacts): Reason | null {
  return unwritable === undefined ? null : makeReason("files-not-replaceable", { cause: unwritable });
}

/** Returns the reason why the slot's private key cannot be read or safely replaced, or null. */
function findKeyFileObstacle({ slot, key }: SlotFacts): Reason | null {
  if (key.state === "unreadable")
    return makeReason("key-unreadable", { path: key.address.path, cause: key.reason });
  if (key.state === "missing" && key.danglingLink !== null) {
    return makeReason("key-link-dangling", { path: key.address.path, target: key.danglingLink });
  }
  if (key.state === "broken" && key.fault === "not-a-key")
    return makeReason("file-contains", { path: key.address.path, content: key.reason });
  const { holder } = slot;
  if (key.state === "missing" && (holder.form === "kubeconfig" || holder.key === null))
    return makeReason("key-not-found");
  const isCombined =
    holder.form === "pem" &&
    holder.key !== null &&
    formatAddress(holder.key) === formatAddress(holder.certificate);
  return isCombined && key.state === "broken" && key.fault !== "encrypted" ? makeReason("key-corrupt") : null;
}
