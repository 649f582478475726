// Determines the CSRs to create for an external CA, one for each selected certificate, or the reasons why they cannot be created.
import { findSigningAuthority, isExternallyManaged, type Facts, type SlotFacts } from "../../checks/facts.ts";
import type { NodeName } from "../../model/address.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import type { Decision } from "../../model/plan/decision.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { formatKeySpec, readKeySpec, parseKeySpec } from "../../pki/keys.ts";
import { repairNameStrings } from "../../pki/names.ts";
import { requestedExtensions } from "../../pki/renew-extensions.ts";
import { isNamed } from "../common/named.ts";
import { toUnreadRefusal } from "../common/unread-files.ts";
import { namesToAdd, toPkiCorrection, withCorrection } from "../renew/corrections.ts";
import {
  keyRefusals,
  locateRefusedSlot,
  findSelectionRefusals,
  sharedKeyRefusals,
  tokenKeyAddress,
  withCapabilities,
} from "../renew/refusals.ts";
import { select } from "../renew/select.ts";
import { findReissueObstacle } from "../renew/template-obstacles.ts";
import { refuseUnprovenCsr } from "../renew/worker-identities.ts";

/** The content of the CSR to create for one certificate. */
export interface PlannedCsr {
  readonly slot: SlotFacts;
  /** The existing certificate that the CSR is meant to replace. */
  readonly leaf: Certificate;
  readonly authority: string;
  /** The key algorithm in kubeadm's notation, such as `RSA-2048`. */
  readonly algorithm: string;
  readonly subjectDer: Uint8Array;
  readonly extensionsDer: readonly Uint8Array[];
}

export interface CsrPlan {
  readonly wanted: readonly PlannedCsr[];
  readonly refusals: readonly Refusal[];
  /**
   * The certificates that are skipped because they are missing, or a worker's identity is unverified. If the operator named one
   * of them, the request is refused.
   */
  readonly leftOut: readonly Decision[];
}

/**
 * Returns the CSRs for the selected certificates whose CA key is not available.
 * @throws AppError `name-unknown` or `value-invalid`
 */
export function planCsrs(facts: Facts, request: RenewRequest, workers: readonly NodeName[]): CsrPlan {
  const selected = select(facts, request)
    .filter(({ reasons }) => reasons.some(({ code }) => code === "externally-managed"))
    .flatMap(({ slot }) => facts.slots.get(slot) ?? []);
  const unproven = selected
    .filter(({ certificate }) => certificate.state === "present")
    .flatMap((one) =>
      refuseUnprovenCsr(facts, one, { request, workers }).map((refusal) => ({ slot: one.slot, refusal })),
    );
  const slots = withoutSharedFiles(selected.filter(({ slot }) => unproven.every((one) => one.slot !== slot)));
  const missing = slots.filter(({ certificate }) => certificate.state === "missing");
  return {
    wanted: slots.flatMap((slot) => wantedFor(facts, slot, request)),
    refusals: withCapabilities(
      [
        ...findSelectionRefusals(facts, [], request).filter(({ code }) => code !== "externally-managed"),
        ...namedWithKeyHere(facts, request),
        ...unproven.flatMap(({ slot, refusal }) => (isNamed(slot, request) ? refusal : [])),
        ...missing.flatMap((slot) => namedButMissing(slot, request)),
        ...slots.flatMap((slot) => [
          ...keyRefusals(slot, request),
          ...sharedKeyRefusals(facts, slot, request),
          ...tokenKeyRefusals(slot, request),
          ...templateRefusals(facts, slot, request),
        ]),
      ],
      facts,
    ),
    leftOut: [
      ...missing.map(({ slot }): Decision => ({
        slot: slot.id,
        action: "keep",
        reasons: [{ code: "missing" }],
      })),
      ...unproven.map(({ slot, refusal }): Decision => ({
        slot: slot.id,
        action: "keep",
        reasons: [{ code: "refused", refusal }],
      })),
    ],
  };
}

/** Refuses a CSR with a new key if the old key signs tokens, because installing the certificate would replace that key. */
function tokenKeyRefusals(slot: SlotFacts, { keepKey }: RenewRequest): readonly Refusal[] {
  if (slot.slot.signsTokens !== true || keepKey) return [];
  const reason: Reason = makeReason("key-signs-tokens");
  return [{ code: "key-not-usable", ...locateRefusedSlot(slot.slot, tokenKeyAddress(slot)), reason }];
}

function namedButMissing({ slot, certificate }: SlotFacts, request: RenewRequest): readonly Refusal[] {
  if (certificate.state !== "missing" || !isNamed(slot, request)) return [];
  return [{ code: "missing-not-requested", ...locateRefusedSlot(slot), path: certificate.address.path }];
}

/** Removes slots that share their files with an earlier slot, because they need only one CSR. */
function withoutSharedFiles(slots: readonly SlotFacts[]): readonly SlotFacts[] {
  return [
    ...new Map(slots.toReversed().map((slot) => [JSON.stringify(slot.slot.holder), slot])).values(),
  ].toReversed();
}

/** Refuses a CSR for a named certificate whose CA key is available locally. */
function namedWithKeyHere(facts: Facts, request: RenewRequest): readonly Refusal[] {
  return [...facts.slots.values()].flatMap((slot) => {
    const authority = findSigningAuthority(facts, slot.slot);
    const isRenewable = isIssued(slot.slot);
    if (!isRenewable || !isNamed(slot.slot, request) || !authority || isExternallyManaged(authority))
      return [];
    const unread = [authority.certificate, authority.key].find((file) => file.state === "unreadable");
    if (unread) return [toUnreadRefusal(unread)];
    return [{ code: "authority-key-here", ...locateRefusedSlot(slot.slot), authority: authority.slot.name }];
  });
}

function templateRefusals(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly Refusal[] {
  const reason = findReissueObstacle(facts, slot, request);
  return reason === null ? [] : [{ code: "certificate-not-usable", ...locateRefusedSlot(slot.slot), reason }];
}

function wantedFor(facts: Facts, slot: SlotFacts, request: RenewRequest): readonly PlannedCsr[] {
  if (slot.certificate.state !== "present" || templateRefusals(facts, slot, request).length > 0) return [];
  const { leaf } = slot.certificate.value;
  const { subjectDer = repairNameStrings(leaf.subjectDer), ...corrected } = toPkiCorrection(
    withCorrection(facts, slot).correction,
  );
  return [
    {
      slot,
      leaf,
      authority: findSigningAuthority(facts, slot.slot)?.slot.name ?? "",
      algorithm: formatKeySpec(
        request.keyAlgorithm === null ? readKeySpec(leaf.spkiDer) : parseKeySpec(request.keyAlgorithm),
      ),
      subjectDer,
      extensionsDer: requestedExtensions(leaf, namesToAdd(facts, slot, request), corrected),
    },
  ];
}
