// Runs all checks on one stored certificate. Each check is named after the problem that it finds and returns its findings.
import type { AnyFinding, Severity } from "../../model/checks/finding.ts";
import { expiresWithin, isExpired, isValidForDecades, isNotYetValid } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { formatName, parseName } from "../../pki/names.ts";
import {
  type Facts,
  type SlotFacts,
  findSigningAuthority,
  isExternallyManaged,
  namedAuthority,
  findAuthorityWithKey,
  workerFlag,
} from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { isFreshShortLived, withPersonalUser } from "../kubeconfigs/user-credential.ts";
import { withObstacle } from "../obstacle.ts";
import { type SlotCheck, type CheckContext, addressOf, type ReadableSlot } from "../readable-slot.ts";
import {
  anomalies,
  commonNameUnexpected,
  holdsSystemMasters,
  isAuthorityItself,
  kubeletEmbedded,
  moreThanOneCertificate,
  namesOtherNode,
  organizationUnexpected,
  sanMissing,
  usageDiffers,
} from "./identity-checks.ts";
import {
  keyDoesNotMatch,
  kubeconfigAuthorityDiffers,
  checkExpiringTrust,
  wrongIssuer,
  trustedFileDiffers,
} from "./issuer-checks.ts";
import { clientIsNoLink } from "./kubeconfig-checks.ts";
import {
  findKubeletRepair,
  isKubeletServer,
  isWithheldOnExpiry,
  kubeletVerification,
  type KubeletVerification,
} from "./kubelet-serving.ts";
import { findUnreadableOriginal, findOriginalSlot } from "./originals.ts";
import { isRotationOverdue, isRotatingAutomatically } from "./rotation.ts";
import { absentOrUnusable, keyProblems, truncated } from "./stored-checks.ts";
import { authorityKeyIdMissing, subjectEqualsIssuer } from "./strict-client-checks.ts";
import { truncationRepair } from "./truncated-certificate.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "certificate-expired": {
      readonly notAfter: number;
      readonly obstacle?: Obstacle;
      /** Set for a kubelet's serving certificate. */
      readonly kubeletVerification?: KubeletVerification;
      /** Set if the kubelet no longer serves the certificate, so that every TLS handshake with it fails. */
      readonly isWithheld?: true;
    };
    "certificate-expiring": {
      readonly notAfter: number;
      readonly withinMs: number;
      readonly obstacle?: Obstacle;
    };
    "certificate-not-yet-valid": { readonly notBefore: number };
    "outlives-authority": {
      readonly notAfter: number;
      readonly authority: string;
      readonly authorityNotAfter: number;
    };
    /** `user` is set for a person's certificate from the cluster CA. */
    "copy-of-nothing": { readonly subject: string; readonly user?: string; readonly isOtherCluster?: true };
    /** A stolen credential would stay valid until `notAfter`, because Kubernetes does not check revocation lists. */
    "lives-for-decades": { readonly notAfter: number };
    /** A private key is stored where users without access to Secrets can read it. */
    "key-in-clear": { readonly path: string; readonly store: "configmap" | "database" };
    "externally-managed": {
      readonly authority: string;
      readonly isWorker?: true;
      /** Set if a certificate that this CA signed has expired or is due for renewal. */
      readonly certificates?: "expired" | "due";
    };
  }
}

const checks: readonly SlotCheck[] = [
  expired,
  notYetValid,
  outlivesAuthority,
  keyProblems,
  keyDoesNotMatch,
  wrongIssuer,
  commonNameUnexpected,
  namesOtherNode,
  organizationUnexpected,
  sanMissing,
  usageDiffers,
  isAuthorityItself,
  moreThanOneCertificate,
  truncated,
  anomalies,
  subjectEqualsIssuer,
  authorityKeyIdMissing,
  kubeconfigAuthorityDiffers,
  checkExpiringTrust,
  copyWithoutOriginal,
  replicaDiffers,
  clientIsNoLink,
  holdsSystemMasters,
  livesForDecades,
  keyInClear,
  kubeletEmbedded,
  trustedFileDiffers,
];

/**
 * Returns all findings for one stored certificate. If the certificate cannot be read, returns only the finding that explains why.
 */
export function checkSlot(facts: SlotFacts, context: CheckContext): readonly AnyFinding[] {
  const findings = runSlotChecks(facts, context).map((finding) => withRepair(finding, facts, context));
  if (isWritten(facts, context)) return findings;
  const { obstacle } = withObstacle(facts, context);
  return obstacle === undefined ? findings : findings.map((finding) => ({ ...finding, unwritten: obstacle }));
}

function withRepair(finding: AnyFinding, slot: SlotFacts, context: CheckContext): AnyFinding {
  const restart = isWritten(slot, context) ? null : findKubeletRepair(slot);
  if (restart && finding.code === "certificate-missing") return { ...finding, params: { repair: restart } };
  if (restart && finding.code === "certificate-broken")
    return { ...finding, params: { ...finding.params, repair: restart } };
  if (finding.code !== "file-truncated" || finding.params.isRenewable) return finding;
  const repair = truncationRepair(context.facts, slot);
  return repair === null ? finding : { ...finding, params: { ...finding.params, repair } };
}

function isWritten({ slot }: SlotFacts, { facts }: CheckContext): boolean {
  if (slot.isSelfSigned) return true;
  return (
    slot.management === "copy" ||
    (slot.management !== "observe" && findSigningAuthority(facts, slot) !== null)
  );
}

function runSlotChecks(facts: SlotFacts, context: CheckContext): readonly AnyFinding[] {
  const stored = facts.certificate;
  if (stored.state !== "present") return absentOrUnusable(facts, stored, context);
  const report = createFindingFactory(facts.slot, addressOf(facts));
  const readable = { facts, stored: stored.value, leaf: stored.value.leaf, report, context };
  return checks.flatMap((check) => check(readable));
}

/** Reports external CAs, whose private key is on no node of the cluster. */
export function externallyManaged(facts: Facts): readonly AnyFinding[] {
  const external = [...facts.authorities.values()].filter(
    (authority) => isExternallyManaged(authority) && !findAuthorityWithKey(facts, authority),
  );
  return external.map((authority) =>
    createFindingFactory(authority.slot, authority.slot.certificate)("externally-managed", "info", {
      authority: authority.slot.name,
      ...workerFlag(facts, authority.slot.node),
    }),
  );
}

// Checks of copies: whether they have an original, and whether they still match it.

function copyWithoutOriginal({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  if (facts.slot.management !== "copy" || findOriginalSlot(context.facts, facts)) return [];
  // The unreadable original has its own finding. The copy cannot be matched until that is fixed.
  if (findUnreadableOriginal(context.facts, facts) !== null) return [];
  const subject = formatName(parseName(leaf.subjectDer));
  return [report("copy-of-nothing", "info", { subject, ...withPersonalUser(context.facts, facts) })];
}

function replicaDiffers({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  if (facts.slot.management !== "copy") return [];
  const original = findOriginalSlot(context.facts, facts);
  if (!original) return [];
  if (Buffer.compare(original.leaf.der, leaf.der) === 0) return [];
  return [
    report("replica-differs", "warning", {
      original: original.slot.id,
      originalSerialHex: original.leaf.serialHex,
      serialHex: leaf.serialHex,
      originalNotAfter: original.leaf.notAfter,
      notAfter: leaf.notAfter,
    }),
  ];
}

/** Reports a private key in a database row or a ConfigMap. */
function keyInClear({ facts, report }: ReadableSlot): readonly AnyFinding[] {
  const { holder } = facts.slot;
  const key = holder.form === "kubeconfig" ? holder.file : holder.key;
  if (key?.kind === "row") return [report("key-in-clear", "info", { path: key.path, store: "database" })];
  return key?.kind === "object" && key.object?.resource === "configmaps"
    ? [report("key-in-clear", "info", { path: key.path, store: "configmap" })]
    : [];
}

// Checks of the validity period: expired, expiring, not yet valid, or outliving the CA.

export function expired({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  const { notAfter } = leaf;
  if (isCaCopy(facts, leaf, context.facts)) return [];
  const { at } = context.facts;
  const obstacle = withObstacle(facts, context);
  if (isExpired(leaf, at)) {
    const effect = isKubeletServer(facts.slot) && {
      kubeletVerification: kubeletVerification(context.facts.inventory),
      ...(isWithheldOnExpiry(facts.slot) && { isWithheld: true as const }),
    };
    return [
      report("certificate-expired", severityOfExpiry(facts, context), { notAfter, ...obstacle, ...effect }),
    ];
  }
  if (!expiresWithin(leaf, at, context.withinMs)) return [];
  // The kubelet rotates a symlinked certificate automatically while it is valid.
  const rotates =
    isRotatingAutomatically(facts, at) ||
    (facts.slot.isRotatedByKubelet === true && !isRotationOverdue(leaf, at));
  return [
    report("certificate-expiring", rotates || isFreshShortLived(context.facts, facts) ? "info" : "warning", {
      notAfter,
      withinMs: context.withinMs,
      ...obstacle,
    }),
  ];
}

/** Checks whether a slot holds a copy of a CA certificate that is renewed with the CA, and is covered by the CA's finding. */
function isCaCopy({ slot }: SlotFacts, leaf: Certificate, { authorities }: Facts): boolean {
  if (slot.management !== "observe") return false;
  return [...authorities.values()].some(
    (authority) =>
      authority.slot.isRenewedWhenDue === true &&
      authority.signing !== null &&
      equalBytes(authority.signing.der, leaf.der),
  );
}

/** Returns the severity of an expired certificate: critical if the cluster needs it, otherwise warning. */
function severityOfExpiry(facts: SlotFacts, context: CheckContext): Severity {
  const { management } = facts.slot;
  if (isWithheldOnExpiry(facts.slot)) return "critical";
  if (isKubeletServer(facts.slot))
    return kubeletVerification(context.facts.inventory) === "verified" ? "critical" : "warning";
  if (management === "copy") return findOriginalSlot(context.facts, facts) ? "critical" : "warning";
  // A certificate that a process refers to must be valid, even if Perennial does not renew it.
  return management === "observe" && facts.slot.optional ? "warning" : "critical";
}

function notYetValid({ leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  const { notBefore } = leaf;
  return isNotYetValid(leaf, context.facts.at)
    ? [report("certificate-not-yet-valid", "critical", { notBefore })]
    : [];
}

function outlivesAuthority({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  // Use the node's own copy of the CA. The copy next to the key, on another node, may have a different expiry date.
  const authority = namedAuthority(context.facts, facts.slot);
  if (!authority?.signing || leaf.notAfter <= authority.signing.notAfter) return [];
  return [
    report("outlives-authority", "warning", {
      notAfter: leaf.notAfter,
      authority: authority.slot.name,
      authorityNotAfter: authority.signing.notAfter,
    }),
  ];
}

function livesForDecades({ facts, leaf, report, context }: ReadableSlot): readonly AnyFinding[] {
  if (!isValidForDecades(leaf) || isExpired(leaf, context.facts.at)) return [];
  return facts.slot.management === "copy"
    ? []
    : [report("lives-for-decades", "info", { notAfter: leaf.notAfter })];
}
