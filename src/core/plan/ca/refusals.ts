// Finds the reasons why a CA certificate cannot be renewed with its existing key.
import { hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import type { AuthorityFacts, Facts } from "../../checks/facts.ts";
import { nodeDifferences } from "../../checks/nodes/node-differences.ts";
import { formatAddress } from "../../model/address.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { type Reason, foreignText, makeReason } from "../../model/reason.ts";
import { publicKeyFingerprint } from "../../pki/fingerprints.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { oldAuthorityPath } from "../recreate/decide.ts";
import { missingAuthority } from "../recreate/refusals.ts";
import { cannotSign, describeUnusable, locateRefusedSlot } from "../renew/refusals.ts";

/** Returns the reason why a CA cannot be renewed, or null if it can. */
export function renewalObstacle(facts: Facts, authority: AuthorityFacts): Refusal | null {
  const { slot, certificate, key, signing } = authority;
  if (certificate.state === "missing")
    return missingAuthority(facts, authority, oldAuthorityPath(facts, authority))[0] ?? null;
  if (certificate.state !== "present" || signing === null)
    return {
      code: "authority-not-usable",
      ...locateRefusedSlot(slot),
      reason: makeReason("with-subject", {
        subject: slot.name,
        cause:
          certificate.state === "present" ? foreignText(certificate.state) : describeUnusable(certificate),
      }),
    };
  const signingProblem = cannotSign(signing) ?? renamed(facts, authority);
  if (signingProblem !== null)
    return {
      code: "authority-not-usable",
      ...locateRefusedSlot(slot),
      reason: makeReason("with-subject", { subject: slot.name, cause: signingProblem }),
    };
  if (!isSignedBy(signing, signing))
    return {
      code: "authority-not-self-signed",
      ...locateRefusedSlot(slot),
      issuer: formatName(parseName(signing.issuerDer)),
    };
  const keyAt = formatAddress(key.state === "present" ? key.value.address : key.address);
  if (key.state === "broken" && key.fault === "encrypted")
    return { code: "key-encrypted", ...locateRefusedSlot(slot, keyAt), format: key.format };
  if (key.state === "missing") {
    const absent: Refusal<"authority-key-absent"> = {
      code: "authority-key-absent",
      ...locateRefusedSlot(slot, keyAt),
      authority: slot.name,
    };
    return facts.inventory.nodes.every(({ isWorker }) => isWorker) ? { ...absent, isWorker: true } : absent;
  }
  if (key.state !== "present")
    return {
      code: "authority-not-usable",
      ...locateRefusedSlot(slot, keyAt),
      reason: makeReason("ca-key-state", { name: slot.name, state: describeUnusable(key) }),
    };
  if (hasMatchingKey(signing, key)) return null;
  return {
    code: "authority-key-other",
    ...locateRefusedSlot(slot, keyAt),
    authority: slot.name,
    fingerprints: {
      certificate: publicKeyFingerprint(signing.spkiDer),
      key: publicKeyFingerprint(key.value.spkiDer),
    },
  };
}

/**
 * Detects a CA that was manually reissued under another subject. A renewal would keep that subject, which the other nodes reject.
 */
function renamed(facts: Facts, { slot, signing }: AuthorityFacts): Reason | null {
  const differingSlots = new Set(nodeDifferences(facts).map((finding) => finding.slot));
  if (signing === null || !differingSlots.has(slot.id)) return null;
  const isShared = [...facts.authorities.values()].some(
    (other) =>
      !differingSlots.has(other.slot.id) &&
      other.signing !== null &&
      isSamePublicKey(other.signing.spkiDer, signing.spkiDer),
  );
  return isShared ? makeReason("ca-subject-differs") : null;
}
