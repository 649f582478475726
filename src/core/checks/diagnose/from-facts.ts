// Derives diagnoses from the node's data alone, without logs: findings that cause failures, the kubelet's client certificates, the
// clock and API outages.
import type { CauseCode } from "../../model/checks/diagnosis.ts";
import type { AnyFinding, FindingCode } from "../../model/checks/finding.ts";
import { isInHome } from "../../model/pki/kubeconfig-file.ts";
import { isSlotExpired, type SlotFacts } from "../facts.ts";
import { getObstacleCode } from "../fixed-by-renewal.ts";
import { isConnectionFinding } from "../kubeconfigs/connection.ts";
import { isPermissionFinding } from "../unreadable.ts";
import { clockEvidence, isOnlyActivityGap } from "./clock-evidence.ts";
import { clockToleranceMs } from "./clock-tolerance.ts";
import type { DiagnosisDraft } from "./draft.ts";
import { diagnoseBootstrap } from "./evaluate-join.ts";
import { diagnoseUserKubeconfigs } from "./evaluate-kubeconfigs.ts";
import {
  type NodeKnowledge,
  toConcernedCertificate,
  findConcernedCertificate,
  toFindingEvidence,
  isOfAnotherAuthority,
  slotCertificatePath,
  slotsNamed,
} from "./knowledge.ts";
import { findCaDateCause } from "./kubeconfig-ca-dates.ts";
import { diagnoseLostAddresses } from "./moved-node.ts";
import { diagnoseMovedServer, isFormerAddress } from "./moved-server.ts";
import { diagnoseApiOutage } from "./outage-draft.ts";
import { diagnoseNonstandard } from "./strict-clients.ts";

/** The cause for each finding. Other findings, such as those about modes, copies and permissions, cause no errors in logs. */
const causes: Partial<Readonly<Record<FindingCode, CauseCode>>> = {
  "certificate-expired": "certificate-expired",
  "authority-expired": "authority-expired",
  "certificate-expiring": "certificate-expiring",
  "authority-expiring": "certificate-expiring",
  "certificate-not-yet-valid": "certificate-not-yet-valid",
  "authority-not-yet-valid": "certificate-not-yet-valid",
  "certificate-missing": "file-missing",
  "key-missing": "file-missing",
  "kubeconfig-missing": "file-missing",
  "authority-missing": "file-missing",
  "link-dangling": "file-missing",
  "object-unreadable": "file-unusable",
  "certificate-broken": "file-unusable",
  "authority-is-leaf": "file-unusable",
  "file-truncated": "file-unusable",
  "key-broken": "file-unusable",
  "key-encrypted": "file-unusable",
  "kubeconfig-broken": "file-unusable",
  "key-does-not-match": "key-mismatch",
  "authority-key-does-not-match": "key-mismatch",
  "service-account-pair-differs": "credentials-refused",
  "authority-renamed": "unknown-authority",
  "authority-differs-between-nodes": "unknown-authority",
  "wrong-issuer": "unknown-authority",
  "kubeconfig-authority-differs": "unknown-authority",
  "kubeconfig-rejects-server": "unknown-authority",
  "kubeconfig-wrong-signer": "unknown-authority",
  "kubeconfig-without-client-auth": "wrong-usage",
  "kubeconfig-wrong-server-name": "wrong-name",
  "san-missing": "wrong-name",
  "usage-missing": "wrong-usage",
};

export interface NewestLine {
  readonly at: number;
  readonly source: string;
}

export function diagnoseFromFacts(
  node: NodeKnowledge,
  newestLine: NewestLine | null,
): readonly DiagnosisDraft[] {
  return [
    ...fromFindings(node),
    ...diagnoseLostAddresses(node),
    ...kubeletFiles(node),
    ...diagnoseUserKubeconfigs(node),
    ...diagnoseBootstrap(node),
    ...diagnoseMovedServer(node),
    ...diagnoseNonstandard(node),
    ...clock(node, newestLine),
    ...diagnoseApiOutage(node),
  ];
}

function fromFindings(node: NodeKnowledge): readonly DiagnosisDraft[] {
  return node.findings.flatMap((finding): readonly DiagnosisDraft[] => {
    const cause = causes[finding.code];
    if (cause === undefined || finding.severity === "info" || hasBetterExplanation(node, finding)) return [];
    // A name that the manifests require but the certificate lacks may not be used by any client.
    const certainty =
      finding.code === "san-missing" || isUnreferenced(node, finding) ? "likely" : "confirmed";
    // A file that this user cannot read may still be readable by its process, so it implies no impact.
    const certificates = isPermissionFinding(finding) ? [] : [findConcernedCertificate(node, finding)];
    const evidence = [toFindingEvidence(finding)];
    if (isConnectionFinding(finding))
      return [{ cause, certainty, certificates, evidence, harms: ["user-access"] }];
    const ofDates = findCaDateCause(finding);
    if (ofDates === null) return [{ cause, certainty, certificates, evidence }];
    // The dates of the kubeconfig's client certificate would mislead.
    const files = certificates.map((one) => ({ ...one, notBefore: null, notAfter: null }));
    return [{ cause: ofDates, certainty, certificates: files, evidence, subject: "kubeconfig-ca" }];
  });
}

/** Checks whether a finding is a consequence of a cause that is diagnosed separately. */
function hasBetterExplanation(node: NodeKnowledge, finding: AnyFinding): boolean {
  if (finding.code === "san-missing")
    return finding.params.missing.every(({ value }) => isFormerAddress(value, node));
  return getObstacleCode(finding) === "kubelet-bootstraps" || isForeignRotatedCertificate(node, finding);
}

/** Checks whether no process refers to the file. Setup guides leave behind the files that kubeconfigs were built from. */
function isUnreferenced({ facts }: NodeKnowledge, finding: AnyFinding): boolean {
  return (
    !isInHome(finding.name) &&
    getObstacleCode(finding) === "observed" &&
    facts.slots.get(finding.slot ?? "")?.slot.origin.kind === "scan"
  );
}

/** Checks for a rotated kubelet certificate from another CA, which `kubeletFiles` reports more precisely than any finding. */
function isForeignRotatedCertificate(node: NodeKnowledge, { slot, name }: AnyFinding): boolean {
  const facts = slot === null ? undefined : node.facts.slots.get(slot);
  if (facts === undefined || !isOfAnotherAuthority(node, facts)) return false;
  return name === "kubelet-client" || (name === "kubelet.conf" && facts.slot.holder.form === "pem");
}

/**
 * Diagnoses a kubelet that uses the wrong client certificate. It starts only with a valid kubelet.conf (k/kubeadm#1753), and then
 * prefers the rotated file, even a leftover from another CA.
 */
function kubeletFiles(node: NodeKnowledge): readonly DiagnosisDraft[] {
  const configured = slotsNamed(node, ["kubelet.conf"]);
  const embedded = configured.filter(({ slot }) => slot.holder.form === "kubeconfig");
  const linked = configured.filter(({ slot }) => slot.holder.form === "pem");
  const rotated = slotsNamed(node, ["kubelet-client"]);
  const isFromOtherCa = (slot: SlotFacts): boolean => isOfAnotherAuthority(node, slot);
  return [
    ...rotated.filter(isFromOtherCa).map((slot) => otherCaDraft(slot, "other-authority")),
    ...linked.filter(isFromOtherCa).map((slot) => otherCaDraft(slot, "linked")),
    ...embedded
      .filter((slot) => isSlotExpired(node.facts, slot.slot.id))
      .flatMap((slot) =>
        rotated.filter((other) => isUsable(node, other)).map((other) => embeddedDraft(slot, other)),
      ),
  ];
}

function embeddedDraft(slot: SlotFacts, rotated: SlotFacts): DiagnosisDraft {
  return {
    cause: "wrong-kubelet-client",
    certainty: "confirmed",
    certificates: [toConcernedCertificate(slot), toConcernedCertificate(rotated)],
    evidence: [
      { code: "finding", finding: "kubelet-embedded", name: slot.slot.name, path: slotCertificatePath(slot) },
      { code: "file-is-there", path: slotCertificatePath(rotated) },
    ],
    subject: "embedded",
  };
}

/** Returns the draft for a kubelet certificate from another CA. `linked` means that kubelet.conf refers to the file. */
function otherCaDraft(slot: SlotFacts, subject: "linked" | "other-authority"): DiagnosisDraft {
  return {
    cause: "wrong-kubelet-client",
    certainty: "confirmed",
    certificates: [toConcernedCertificate(slot)],
    evidence: [
      { code: "finding", finding: "wrong-issuer", name: slot.slot.name, path: slotCertificatePath(slot) },
    ],
    subject,
  };
}

function isUsable(node: NodeKnowledge, slot: SlotFacts): boolean {
  return (
    slot.certificate.state === "present" &&
    !isSlotExpired(node.facts, slot.slot.id) &&
    !isOfAnotherAuthority(node, slot)
  );
}

/**
 * Diagnoses a wrong clock. Future timestamps make it likely; a second piece of evidence or another machine's time confirms it.
 */
function clock(node: NodeKnowledge, newestLine: NewestLine | null): readonly DiagnosisDraft[] {
  const seen = clockEvidence(node);
  const isLine = newestLine !== null && newestLine.at > node.facts.at + clockToleranceMs;
  const evidence = [
    ...seen,
    ...(isLine
      ? [{ code: "clock-behind-log", source: newestLine.source, newestAt: newestLine.at } as const]
      : []),
  ];
  if (evidence.length === 0) return [];
  const isConfirmed = evidence.length > 1 || seen.some(({ code }) => code === "clock-of-peer");
  if (isOnlyActivityGap(evidence))
    return [
      {
        cause: "clock-wrong",
        certainty: "likely",
        evidence,
        subject: "ahead",
        step: { code: "compare-clock" },
      },
    ];
  return [{ cause: "clock-wrong", certainty: isConfirmed ? "confirmed" : "likely", evidence }];
}
