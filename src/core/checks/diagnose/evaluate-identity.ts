// Evaluates identity symptoms: an unknown CA, a mismatched key, a wrong usage, or a rejection by the peer.
import type { CauseCode, Evidence, Symptom } from "../../model/checks/diagnosis.ts";
import type { FindingCode } from "../../model/checks/finding.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { SlotFacts } from "../facts.ts";
import { findPersonalUser } from "../kubeconfigs/user-credential.ts";
import { findCandidateSlotNames } from "./candidate-slots.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import { evaluatePreviousCluster } from "./evaluate-kubeconfigs.ts";
import {
  type NodeKnowledge,
  buildValidEvidence,
  findConcernedCertificate,
  toFindingEvidence,
  fatalFindings,
  storedLeaf,
  findSlotByPath,
  slotsNamed,
} from "./knowledge.ts";
import { findCaDateCause } from "./kubeconfig-ca-dates.ts";
import { isStartupError, isObsoleteError } from "./obsolete-errors.ts";

export function evaluateKeyMismatch(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const codes: readonly FindingCode[] = ["key-does-not-match", "authority-key-does-not-match"];
  return byFinding(symptom, node, { cause: "key-mismatch", codes, otherwise: "rejected" });
}

export function evaluateUsage(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  return byFinding(symptom, node, { cause: "wrong-usage", codes: ["usage-missing"], otherwise: "possible" });
}

export function evaluateBrokenFile(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const codes: readonly FindingCode[] = [
    "certificate-broken",
    "key-broken",
    "file-truncated",
    "key-encrypted",
    "kubeconfig-broken",
  ];
  return byFinding(symptom, node, { cause: "file-unusable", codes, otherwise: "possible" });
}

/**
 * Diagnoses an "unknown authority" error. If the node's certificates match their CAs, the cause is a user's kubeconfig, a
 * different CA on a peer, or an old CA certificate that a process still has in memory.
 */
export function evaluateUnknownAuthority(
  symptom: Symptom,
  node: NodeKnowledge | null,
): readonly DiagnosisDraft[] {
  const codes: readonly FindingCode[] = ["authority-renamed", "wrong-issuer", "kubeconfig-authority-differs"];
  const previous = evaluatePreviousCluster(symptom, node);
  if (previous.length > 0) return previous;
  const ofUsers = symptom.component === "kubectl" ? (["kubeconfig-rejects-server"] as const) : [];
  return byFinding(symptom, node, {
    cause: "unknown-authority",
    codes: [...codes, ...ofUsers],
    otherwise: "possible",
  });
}

interface Expectation {
  readonly cause: CauseCode;
  /** The findings that confirm the cause. */
  readonly codes: readonly FindingCode[];
  /** The certainty if there is no such finding. */
  readonly otherwise: "possible" | "rejected";
}

function byFinding(
  symptom: Symptom,
  node: NodeKnowledge | null,
  { cause, codes, otherwise }: Expectation,
): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  if (node === null) return [{ cause, certainty: "likely", evidence: [log, { code: "no-facts" }] }];
  const all = node.findings.filter(
    (one) => codes.includes(one.code) && one.severity !== "info" && findCaDateCause(one) === null,
  );
  const atPath = findSlotByPath(node, symptom.params.path);
  const names = atPath === null ? findCandidateSlotNames(symptom) : [atPath.slot.name];
  const relevant = all.filter(({ name }) => names?.includes(name) !== false);
  const findings = relevant.length > 0 ? relevant : all;
  if (findings.length > 0) {
    const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
    return [
      { cause, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
    ];
  }
  const slots = names === null ? [...node.facts.slots.values()] : slotsNamed(node, names);
  const validEvidence = findValidEvidence(slots, node);
  // Without a readable certificate, the cause cannot be ruled out.
  const certainty =
    validEvidence.length > 0 && isObsoleteError(symptom, node, slots) ? "rejected" : otherwise;
  return [
    {
      cause,
      certainty: validEvidence.length === 0 ? "possible" : certainty,
      evidence: [...validEvidence, log],
    },
  ];
}

function findValidEvidence(slots: readonly SlotFacts[], { facts }: NodeKnowledge): readonly Evidence[] {
  const valid = slots.filter((slot) => {
    const leaf = storedLeaf(slot);
    return leaf !== null && !isExpired(leaf, facts.at);
  });
  return valid.length > 0 ? [buildValidEvidence(valid)] : [];
}

/**
 * Diagnoses a log line in which a peer rejects a certificate without giving a reason. The diagnosis is based on the
 * problems that were found in the certificates that this node may have presented.
 */
export function evaluatePeerRejection(
  symptom: Symptom,
  node: NodeKnowledge | null,
): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const cause = "credentials-refused";
  if (node === null) return [{ cause, certainty: "possible", evidence: [log, { code: "no-facts" }] }];
  const names = findCandidateSlotNames(symptom) ?? listPossibleNames(symptom, node);
  const findings = fatalFindings(node, names);
  if (findings.length > 0) {
    const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
    return [
      { cause, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
    ];
  }
  const slots = slotsNamed(node, names);
  if (isObsoleteError(symptom, node, slots) || isStartupError(symptom, node)) return [];
  return [{ cause, certainty: "possible", evidence: [...findValidEvidence(slots, node), log] }];
}

/** Evaluates a line that reports a failed certificate verification without details. */
export function evaluateVerificationFailure(
  symptom: Symptom,
  node: NodeKnowledge | null,
): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const base = { cause: "certificate-refused", refusal: "refused" } as const;
  if (node === null) return [{ ...base, certainty: "likely", evidence: [log, { code: "no-facts" }] }];
  const names = findCandidateSlotNames(symptom) ?? listPossibleNames(symptom, node);
  const findings = fatalFindings(node, names);
  const slots = slotsNamed(node, names);
  if (findings.length === 0 && isObsoleteError(symptom, node, slots)) return [];
  const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
  const evidence = findings.length > 0 ? findings.map(toFindingEvidence) : findValidEvidence(slots, node);
  const certainty = findings.length > 0 ? "confirmed" : "likely";
  return [{ ...base, certainty, certificates, evidence: [...evidence, log] }];
}

/** A named program other than kubectl does not present a person's certificate. */
function listPossibleNames({ component }: Symptom, { facts }: NodeKnowledge): readonly string[] {
  const slots = [...facts.slots.values()].filter(
    (one) => component === null || findPersonalUser(facts, one) === null,
  );
  return [...new Set(slots.map(({ slot }) => slot.name))];
}
