// Finds the reasons to refuse a plan (exit code 4). A refusal names the object and the cause; src/report adds the advice.
import { hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import { findUnreadableOriginal, findOriginalSlot } from "../../checks/certificates/originals.ts";
import {
  type AuthorityFacts,
  type Facts,
  type SlotFacts,
  findSigningAuthority,
  isExpectedOrPresent,
  isExternallyManaged,
} from "../../checks/facts.ts";
import { formatOwnerProcedure } from "../../checks/format-owner-procedure.ts";
import { countMembersIfExpired } from "../../checks/nodes/several-members.ts";
import { isWorkersOnly } from "../../checks/obstacle.ts";
import { formatAddress } from "../../model/address.ts";
import { encodeCapabilities, sharedCapabilities } from "../../model/cluster/capabilities.ts";
import { dayMs } from "../../model/duration.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import { expiresWithin, isExpired } from "../../model/pki/validity.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { SlotsAt } from "../../model/plan/refusal-fields.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { type Reason, foreignText, makeReason } from "../../model/reason.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { keyUsage } from "../../pki/extensions.ts";
import { isAuthority } from "../../pki/verify.ts";
import { isNamed } from "../common/named.ts";
import { keepsKey } from "../common/preserved-properties.ts";
import { decideMissing } from "../recreate/decide.ts";
import { missingAuthorities, missingAuthority } from "../recreate/refusals.ts";
import { describeCertificateDamage } from "./damage.ts";
import { findTemplateDefect, findReissueObstacle } from "./template-obstacles.ts";

/** Returns the reasons why the selected renewals must not be carried out. */
export function findSelectionRefusals(
  facts: Facts,
  decisions: readonly Decision[],
  request: RenewRequest,
): readonly Refusal[] {
  const written = decisions.filter((decision) => decision.action !== "keep");
  return withOneLimit([
    ...refuseUnrenewableNames(facts, request),
    ...missingAuthorities(facts, decisions, request),
    ...written.flatMap((decision) => {
      const slot = facts.slots.get(decision.slot);
      if (!slot) return [];
      return [
        ...linkRefusals(slot, request),
        ...(decision.action === "renew" ? renewalRefusals(facts, slot, request) : []),
      ];
    }),
  ]);
}

/** Gives all `outlives-authority` refusals the smallest limit, so that the advised validity fits every CA. */
function withOneLimit(refusals: readonly Refusal[]): readonly Refusal[] {
  const atMostDays = Math.min(
    ...refusals.flatMap((each) => (each.code === "outlives-authority" ? (each.atMostDays ?? []) : [])),
  );
  return refusals.map((each) => (each.code === "outlives-authority" ? { ...each, atMostDays } : each));
}

/** Returns the fields of a refusal that identify the affected certificate. `address` defaults to the certificate's file. */
export function locateRefusedSlot(
  slot: SlotFacts["slot"] | AuthorityFacts["slot"],
  address?: string,
): SlotsAt {
  const own =
    "holder" in slot
      ? slot.holder.form === "kubeconfig"
        ? slot.holder.file
        : slot.holder.certificate
      : slot.certificate;
  return { slots: [slot.id], address: address ?? formatAddress(own) };
}

/** Refuses the named certificates and keys that cannot be renewed, so that none is skipped silently. */
function refuseUnrenewableNames(facts: Facts, request: RenewRequest): readonly Refusal[] {
  const authorities = [...facts.authorities.values()]
    .filter(({ slot }) => request.names.includes(slot.name))
    .map(({ slot }): Refusal => ({
      code: "authority-not-renewable",
      ...locateRefusedSlot(slot),
      name: slot.name,
      isServiceAccountKey: false,
    }));
  const pairs = facts.keyPairs
    .filter(({ slot }) => request.names.includes(slot.name))
    .map(({ slot }): Refusal => ({
      code: "authority-not-renewable",
      slots: [slot.id],
      address: formatAddress(slot.privateKey),
      name: slot.name,
      isServiceAccountKey: true,
    }));
  const slots = [...facts.slots.values()]
    .filter((one) => isNamed(one.slot, request) && !belongsToOtherNodes(facts, one, request))
    .flatMap((slot) => impossible(facts, slot, request));
  return [...authorities, ...pairs, ...slots];
}

/** A name without a node selects a certificate where it exists. kubeadm writes super-admin.conf on one node only. */
function belongsToOtherNodes(facts: Facts, named: SlotFacts, { names }: RenewRequest): boolean {
  if (names.includes(named.slot.id) || isUsedOnNode(facts, named)) return false;
  return [...facts.slots.values()].some(
    (one) => one.slot.name === named.slot.name && isUsedOnNode(facts, one),
  );
}

/** Returns false for a missing certificate that its node does not need. */
function isUsedOnNode(facts: Facts, one: SlotFacts): boolean {
  if (one.slot.optional || one.certificate.state !== "missing") return isExpectedOrPresent(one);
  return facts.recreationSources?.roles.get(one.slot.id)?.isUsedHere !== false;
}

function impossible(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly Refusal[] {
  const stored = slot.certificate;
  if (stored.state === "missing") return refuseUnrecreatable(facts, slot, request);
  if (stored.state !== "present") {
    if (decideMissing(facts, slot, { request, isAsked: true }).action === "renew") return [];
    const isRenewable = isIssued(slot.slot);
    const code = stored.state === "broken" && isRenewable ? "certificate-damaged" : "certificate-not-usable";
    return [{ code, ...locateRefusedSlot(slot.slot), reason: describeCertificateDamage(stored) }];
  }
  const reason = findTemplateDefect(facts, slot, stored.value) ?? findReissueObstacle(facts, slot, request);
  if (reason !== null && isIssued(slot.slot))
    return [{ code: "certificate-not-usable", ...locateRefusedSlot(slot.slot), reason }];
  if (slot.slot.management === "copy" && !findOriginalSlot(facts, slot)) {
    const hidden = findUnreadableOriginal(facts, slot);
    const why: Reason =
      hidden === null
        ? makeReason("original-not-found")
        : makeReason("original-unreadable", { name: hidden.slot.name });
    return [{ code: "certificate-not-usable", ...locateRefusedSlot(slot.slot), reason: why }];
  }
  const authority = findSigningAuthority(facts, slot.slot);
  if (authority && isExternallyManaged(authority)) {
    return [
      {
        code: "externally-managed",
        ...locateRefusedSlot(slot.slot, formatAddress(authority.slot.key)),
        authority: authority.slot.name,
        ...(isWorkersOnly(facts) && { isWorker: true as const }),
      },
    ];
  }
  if (slot.slot.management !== "observe") return [];
  if (slot.slot.isRotatedByKubelet)
    return [{ code: "kubelet-managed", ...locateRefusedSlot(slot.slot), name: slot.slot.name }];
  return [
    {
      code: "renewed-elsewhere",
      ...locateRefusedSlot(slot.slot),
      procedure: formatOwnerProcedure(facts.inventory, slot.slot.node) || null,
    },
  ];
}

/** Returns the refusal for a named certificate that is missing and cannot be recreated. */
function refuseUnrecreatable(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly Refusal[] {
  const decision = slot.slot.optional ? null : decideMissing(facts, slot, { request, isAsked: true });
  if (decision?.action === "renew") return [];
  const [reason] = decision?.action === "keep" ? decision.reasons : [];
  const authority = findSigningAuthority(facts, slot.slot);
  if (reason?.code === "externally-managed" && authority)
    return [
      {
        code: "externally-managed",
        ...locateRefusedSlot(slot.slot, formatAddress(authority.slot.key)),
        authority: authority.slot.name,
        ...(isWorkersOnly(facts) && { isWorker: true as const }),
      },
    ];
  if (reason?.code === "authority-missing" && authority)
    return missingAuthority(facts, authority, reason.found);
  const { certificate } = slot;
  const path = certificate.state === "missing" ? certificate.address.path : slot.slot.name;
  return [{ code: "missing-not-recreated", ...locateRefusedSlot(slot.slot), path }];
}

/**
 * Records in each refusal whether the plan is for nodes or for a hosted control plane. Readers need this to tell whether
 * the refusal's address is a file or a Kubernetes API object. A refusal that kubeadm could resolve also records if it is absent.
 */
export function withCapabilities(refusals: readonly Refusal[], { inventory }: Facts): readonly Refusal[] {
  const stored = encodeCapabilities(sharedCapabilities(inventory.nodes));
  const withoutKubeadm = inventory.nodes.some(({ installation }) => installation?.isKubeadm === false);
  return refusals.map((one) =>
    withoutKubeadm && (one.code === "certificate-not-usable" || one.code === "missing-not-recreated")
      ? { ...one, ...stored, withoutKubeadm }
      : { ...one, ...stored },
  );
}

/**
 * Refuses to write a file through a symlink that points outside the directories that Perennial writes by default, unless the operator
 * has allowed the symlink's target.
 */
export function linkRefusals(
  slot: Pick<SlotFacts | AuthorityFacts, "slot" | "objects">,
  request: RenewRequest,
): readonly Refusal[] {
  return slot.objects
    .filter(
      (object) =>
        object.linkLeavesTree && !request.allowLinksTo.some((prefix) => isBelow(object.link ?? "", prefix)),
    )
    .map((object): Refusal => ({
      code: "link-leaves-tree",
      ...locateRefusedSlot(slot.slot, formatAddress(object.address)),
      target: object.link ?? "",
    }));
}

/** Returns why a file cannot be used, with the cause of a failed read. */
export function describeUnusable(
  file: { readonly state: "missing" | "broken" } | { readonly state: "unreadable"; readonly reason: Reason },
): Reason {
  return file.state === "unreadable" ? file.reason : makeReason(file.state);
}

function isBelow(path: string, prefix: string): boolean {
  return path === prefix || path.startsWith(prefix.endsWith("/") ? prefix : `${prefix}/`);
}

/** Returns the reasons why one certificate must not be renewed. */
export function renewalRefusals(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly Refusal[] {
  const authority = findSigningAuthority(facts, slot.slot);
  if (!authority && slot.slot.isSelfSigned !== true)
    return [
      {
        code: "authority-not-usable",
        ...locateRefusedSlot(slot.slot),
        reason: makeReason("ca-unknown"),
      },
    ];
  return [
    ...(authority ? authorityRefusals(facts, slot, authority, request) : []),
    ...keyRefusals(slot, request),
    ...sharedKeyRefusals(facts, slot, request),
  ];
}

function authorityRefusals(
  facts: Facts,
  slot: SlotFacts,
  authority: AuthorityFacts,
  request: RenewRequest,
): readonly Refusal[] {
  const { certificate, key, signing, plannedIssue } = authority;
  const address = formatAddress(authority.slot.certificate);
  if (plannedIssue) return outlives(facts, slot, { notAfter: plannedIssue.notAfter, address, request });
  const keyAt = formatAddress(authority.slot.key);
  if (certificate.state !== "present" || !signing) {
    return [
      {
        code: "authority-not-usable",
        ...locateRefusedSlot(slot.slot, address),
        reason: makeReason("with-subject", {
          subject: authority.slot.name,
          cause:
            certificate.state === "present" ? foreignText(certificate.state) : describeUnusable(certificate),
        }),
      },
    ];
  }
  const signingProblem = cannotSign(signing);
  if (signingProblem !== null)
    return [
      {
        code: "authority-not-usable",
        ...locateRefusedSlot(slot.slot, address),
        reason: makeReason("with-subject", { subject: authority.slot.name, cause: signingProblem }),
      },
    ];
  if (isExpired(signing, facts.at)) {
    const members = countMembersIfExpired(facts);
    const authorities = listExpiringAuthorities(facts, request);
    return [
      {
        code: "authority-expired",
        ...locateRefusedSlot(slot.slot, address),
        at: signing.notAfter,
        authorities,
        ...(members === null ? {} : { members }),
      },
    ];
  }
  if (expiresWithin(signing, facts.at, request.withinSeconds * 1000)) {
    const authorities = listExpiringAuthorities(facts, request);
    return [
      {
        code: "authority-ending",
        ...locateRefusedSlot(slot.slot, address),
        at: signing.notAfter,
        authorities,
      },
    ];
  }
  const tooLong = outlives(facts, slot, { notAfter: signing.notAfter, address, request });
  if (tooLong.length > 0) return tooLong;
  if (key.state !== "present") {
    if (key.state === "broken" && key.fault === "encrypted")
      return [{ code: "key-encrypted", ...locateRefusedSlot(slot.slot, keyAt), format: key.format }];
    return [
      {
        code: "authority-not-usable",
        ...locateRefusedSlot(slot.slot, keyAt),
        reason: makeReason("ca-key-state", { name: authority.slot.name, state: describeUnusable(key) }),
      },
    ];
  }
  return hasMatchingKey(signing, key)
    ? []
    : [
        {
          code: "authority-key-mismatch",
          ...locateRefusedSlot(slot.slot, keyAt),
          authority: authority.slot.name,
        },
      ];
}

/** Returns the names of all expired or expiring CAs, so that the advised command renews them together. */
function listExpiringAuthorities(
  { authorities, at }: Facts,
  { withinSeconds }: RenewRequest,
): readonly string[] {
  const ending = [...authorities.values()].filter(
    ({ signing }) => signing !== null && expiresWithin(signing, at, withinSeconds * 1000),
  );
  return [...new Set(ending.map(({ slot }) => slot.name))];
}

/**
 * Refuses an explicitly requested validity that exceeds the CA's. A default validity is capped at the CA's expiry date instead.
 */
function outlives(
  facts: Facts,
  { slot }: SlotFacts,
  {
    notAfter,
    address,
    request,
  }: { readonly notAfter: number; readonly address: string; readonly request: RenewRequest },
): readonly Refusal[] {
  if (!request.validityIsExplicit || facts.at + request.validitySeconds * 1000 <= notAfter) return [];
  const atMostDays = Math.floor((notAfter - facts.at) / dayMs);
  return [{ code: "outlives-authority", ...locateRefusedSlot(slot, address), at: notAfter, atMostDays }];
}

/** Returns the reason why `renewCertificate` would reject this CA, or null. A version 1 root is accepted without CA:TRUE. */
export function cannotSign(signing: Certificate): Reason | null {
  if (!isAuthority(signing)) return makeReason("not-ca-certificate");
  return keyUsage(signing)?.bits.includes("keyCertSign") === false ? makeReason("cannot-sign") : null;
}

/** Refuses to replace a key file that another certificate also uses, because that certificate would lose its key. */
export function sharedKeyRefusals(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly Refusal[] {
  const { holder } = slot.slot;
  if (keepsKey(slot.slot, request) || holder.form !== "pem" || holder.key === null) return [];
  const key = formatAddress(holder.key);
  const certificate = formatAddress(holder.certificate);
  const other = [...facts.slots.values()].find(
    ({ slot: { holder: otherHolder } }) =>
      otherHolder.form === "pem" &&
      otherHolder.key !== null &&
      formatAddress(otherHolder.key) === key &&
      formatAddress(otherHolder.certificate) !== certificate,
  );
  return other
    ? [
        {
          code: "key-not-usable",
          ...locateRefusedSlot(slot.slot, key),
          reason: makeReason("key-shared", { name: other.slot.name }),
        },
      ]
    : [];
}

/** Returns the reasons why a certificate's private key cannot be kept or replaced as requested. */
export function keyRefusals(slot: SlotFacts, request: RenewRequest): readonly Refusal[] {
  const { key, certificate } = slot;
  // A missing certificate is recreated with a new key.
  if (certificate.state === "missing" && slot.slot.signsTokens === true) {
    const reason: Reason = makeReason("token-signer-certificate-missing");
    return [{ code: "key-not-usable", ...locateRefusedSlot(slot.slot, tokenKeyAddress(slot)), reason }];
  }
  if (certificate.state !== "present") return [];
  if (key.state === "broken" && key.fault === "encrypted") {
    return [
      {
        code: "key-encrypted",
        ...locateRefusedSlot(slot.slot, formatAddress(key.address)),
        format: key.format,
      },
    ];
  }
  if (!keepsKey(slot.slot, request)) return [];
  if (key.state !== "present")
    return [
      {
        code: "key-not-usable",
        ...locateRefusedSlot(slot.slot, formatAddress(key.address)),
        reason: describeUnusable(key),
      },
    ];
  return hasMatchingKey(certificate.value.leaf, key)
    ? []
    : [
        {
          code: "key-not-usable",
          ...locateRefusedSlot(slot.slot, formatAddress(key.value.address)),
          reason: makeReason("not-key-of-certificate"),
        },
      ];
}

export function tokenKeyAddress({ slot: { holder } }: SlotFacts): string {
  return formatAddress(holder.form === "pem" ? (holder.key ?? holder.certificate) : holder.file);
}
