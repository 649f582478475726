// Evaluates time-related symptoms: expired or not yet valid certificates, old certificates held in memory, and wrong clocks.
import type { Evidence, Symptom } from "../../model/checks/diagnosis.ts";
import { dayMs } from "../../model/duration.ts";
import { isExpired } from "../../model/pki/validity.ts";
import { type AuthorityFacts, isSlotExpired, type SlotFacts } from "../facts.ts";
import { findExpiredIssuer } from "../owner-procedures.ts";
import { findCandidateSlotNames } from "./candidate-slots.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import {
  type NodeKnowledge,
  buildValidEvidence,
  changedAt,
  toConcernedCertificate,
  toConcernedAuthority,
  storedLeaf,
  renewedSince,
  findSlotByPath,
  slotsNamed,
} from "./knowledge.ts";
import { isObsoleteError, wasStartedAfter } from "./obsolete-errors.ts";
import { mayInvolveKubeletServer } from "./unrelated-findings.ts";

const yearMs = 365 * dayMs;
/** The lifetime of an API server's loopback certificate: one year from startup, backdated by an hour. */
const loopbackMs = yearMs - 3_600_000;

const hosted = "-hosted-apiserver";

/** A slot that the log line identifies, with the evidence for that. */
interface Named {
  readonly slot: SlotFacts;
  readonly evidence: readonly Evidence[];
}

export function evaluateExpired(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  // The hosted mesh manages these certificates. They are not among the node's files.
  if (symptom.component?.endsWith(hosted) === true) {
    const mesh = symptom.component.slice(0, -hosted.length);
    return [{ cause: "hosted-mesh-certificate", certainty: "likely", evidence: [log], subject: mesh }];
  }
  if (node === null)
    return [{ cause: "certificate-expired", certainty: "likely", evidence: [log, { code: "no-facts" }] }];
  const named = namedSlots(symptom, node);
  if (named.length > 0) return named.flatMap((one) => evaluateNamed(symptom, node, one));
  const names = findCandidateSlotNames(symptom);
  const byRole = names === null ? [] : slotsNamed(node, names);
  // On a read-only distribution, roles are inferred, so a certificate without a known role may still be the one.
  const isRoleUnknown =
    names === null || (byRole.length === 0 && node.facts.inventory.nodes[0]?.owner !== undefined);
  const uninvolved = mayInvolveKubeletServer(symptom) ? [] : slotsNamed(node, ["kubelet-server"]);
  const candidates = (isRoleUnknown ? [...node.facts.slots.values()] : byRole).filter(
    (slot) => !uninvolved.includes(slot),
  );
  const expired = candidates.flatMap((slot) =>
    isSlotExpired(node.facts, slot.slot.id) ? slot : (findExpiredIssuer(node.facts, slot) ?? []),
  );
  const authorities = expiredAuthorities(node).filter(({ slot }) => maySign(slot.name, names));
  if (authorities.length > 0) {
    const certificates = authorities.map(toConcernedAuthority);
    return [{ cause: "authority-expired", certainty: "confirmed", certificates, evidence: [log] }];
  }
  if (expired.length > 0) {
    const certificates = expired.map(toConcernedCertificate);
    return [{ cause: "certificate-expired", certainty: "confirmed", certificates, evidence: [log] }];
  }
  // Older Go versions print the same message for a certificate that is not valid yet.
  if (symptom.params.isUndated === true && hasFutureStart(node, candidates))
    return evaluateNotYetValid(symptom, node);
  return notOnDisk(symptom, node, candidates);
}

/** Checks whether a CA can be the issuer of one of the named certificates. `names` is null if they are unknown. */
function maySign(authority: string, names: readonly string[] | null): boolean {
  const purpose = /^(etcd|front-proxy)-ca$/.exec(authority)?.[1];
  return names === null || purpose === undefined || names.some((name) => name.includes(purpose));
}

/** Checks whether a CA or one of the given certificates is not valid yet. */
function hasFutureStart({ facts, findings }: NodeKnowledge, slots: readonly SlotFacts[]): boolean {
  return (
    findings.some(({ code }) => code === "authority-not-yet-valid") ||
    slots.some((slot) => (storedLeaf(slot)?.notBefore ?? 0) > facts.at)
  );
}

/** Returns the slots that the line identifies by serial number, file path or exact expiry time. */
function namedSlots(symptom: Symptom, node: NodeKnowledge): readonly Named[] {
  const { params } = symptom;
  const all = [...node.facts.slots.values()];
  const { serialHex, notAfter } = params;
  if (serialHex !== undefined) {
    const slots = all.filter((slot) => storedLeaf(slot)?.serialHex.replace(/^0+/, "") === serialHex);
    if (slots.length > 0)
      return slots.map((slot) => ({
        slot,
        evidence: [{ code: "same-serial", name: slot.slot.name, serialHex }],
      }));
  }
  const atPath = findSlotByPath(node, params.path);
  if (atPath !== null) return [{ slot: atPath, evidence: [] }];
  if (notAfter === undefined) return [];
  const sameExpiry = all.filter((slot) => storedLeaf(slot)?.notAfter === notAfter);
  // Certificates issued in the same second expire in the same second, so the rest of the line decides among them.
  const names = findCandidateSlotNames(symptom);
  const byRole = slotsNamed(node, names ?? []);
  const relevant = byRole.filter((slot) => sameExpiry.includes(slot));
  // A program that reports its own certificate does not mean another one, even if its own has been renewed since.
  const isOwn = params.side === "own" && byRole.length > 0;
  return (relevant.length > 0 || isOwn ? relevant : sameExpiry).map((slot) => ({
    slot,
    evidence: [{ code: "same-date", name: slot.slot.name, notAfter }],
  }));
}

function evaluateNamed(
  symptom: Symptom,
  node: NodeKnowledge,
  { slot, evidence }: Named,
): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  if (isSlotExpired(node.facts, slot.slot.id)) {
    const certificates = [toConcernedCertificate(slot)];
    return [
      { cause: "certificate-expired", certainty: "confirmed", certificates, evidence: [...evidence, log] },
    ];
  }
  const { currentAt } = symptom.params;
  const { notAfter } = symptom.params;
  // The logging host's clock was past an expiry date that this node's clock has not reached.
  if (currentAt !== undefined && notAfter !== undefined && storedLeaf(slot)?.notAfter === notAfter)
    return [
      { cause: "clock-wrong", certainty: "likely", evidence: [{ code: "clock-of-writer", currentAt }, log] },
    ];
  return notOnDisk(symptom, node, [slot]);
}

/**
 * Evaluates an expiry error when no candidate file has expired: the line predates a renewal, a process still holds the old
 * certificate, or the certificate belongs to another party.
 */
function notOnDisk(
  symptom: Symptom,
  node: NodeKnowledge,
  candidates: readonly SlotFacts[],
): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const slots = candidates.filter((slot) => storedLeaf(slot) !== null);
  const rejected: DiagnosisDraft = {
    cause: "certificate-expired",
    certainty: "rejected",
    certificates: slots.map(toConcernedCertificate),
    evidence: [...(slots.length > 0 ? [buildValidEvidence(slots)] : []), log],
  };
  if (isObsoleteError(symptom, node, slots))
    return [{ ...rejected, evidence: [...slots.map(renewedSince), log] }];
  const renewed = slots.filter((slot) => isRenewedBefore(slot, symptom));
  const stale: DiagnosisDraft = {
    cause: "renewed-not-loaded",
    certainty: "likely",
    certificates: renewed.map(toConcernedCertificate),
    evidence: [...renewed.map(renewedSince), log],
  };
  // The API server is the only client that presents a certificate to a kubelet, so the API server holds the old certificate.
  if (symptom.params.side === "client" && symptom.component === "kubelet" && slots.length > 0)
    return [rejected, { ...stale, certificates: slots.map(toConcernedCertificate) }];
  if (symptom.params.side === "client")
    return [rejected, ...evaluateClient(symptom, node, { renewed, stale })];
  if (renewed.length > 0) return [rejected, stale];
  return [
    rejected,
    {
      cause: "renewed-not-loaded",
      certainty: "possible",
      // If the line does not show whose certificate is affected, listing all certificates would not help.
      certificates:
        slots.length === 1 || findCandidateSlotNames(symptom) !== null
          ? slots.map(toConcernedCertificate)
          : [],
      evidence: [log],
    },
  ];
}

/**
 * Evaluates a rejected client whose certificate is in no local file. Only a process that predates a renewal implicates this node.
 */
function evaluateClient(
  symptom: Symptom,
  node: NodeKnowledge,
  { renewed, stale }: { readonly renewed: readonly SlotFacts[]; readonly stale: DiagnosisDraft },
): readonly DiagnosisDraft[] {
  const isReloaded = wasStartedAfter(symptom, node, renewed);
  const { peer } = symptom.params;
  const mayBeStale = renewed.length > 0 && isReloaded !== true;
  if (mayBeStale && (isReloaded === false || peer !== undefined)) return [stale];
  const client: DiagnosisDraft = {
    cause: "certificate-refused",
    certainty: "likely",
    evidence: [logEvidence(symptom)],
    subject: peer ?? "client",
    refusal: "expired",
    attribution: { owner: "unknown" },
    ...(mayBeStale || peer !== undefined ? {} : { step: { code: "nodes" } }),
  };
  return mayBeStale ? [client, { ...stale, certainty: "possible" }] : [client];
}

/**
 * Checks whether the line reports an earlier expiry date than that of the stored certificate, and was logged after the
 * stored certificate was written.
 */
function isRenewedBefore(slot: SlotFacts, { lastAt, params: { notAfter } }: Symptom): boolean {
  const leaf = storedLeaf(slot);
  if (leaf === null || lastAt === null || lastAt < (changedAt(slot) ?? 0)) return false;
  return notAfter !== undefined && notAfter < leaf.notAfter;
}

function expiredAuthorities({ facts }: NodeKnowledge): readonly AuthorityFacts[] {
  return [...facts.authorities.values()].filter(
    ({ signing }) => signing !== null && isExpired(signing, facts.at),
  );
}

export function evaluateNotYetValid(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const { notBefore, currentAt } = symptom.params;
  const writer: readonly Evidence[] = currentAt === undefined ? [] : [{ code: "clock-of-writer", currentAt }];
  if (node === null)
    return [
      {
        cause: "certificate-not-yet-valid",
        certainty: "likely",
        evidence: [...writer, log, { code: "no-facts" }],
      },
      { cause: "clock-wrong", certainty: "possible", evidence: [...writer, log] },
    ];
  const all = [...node.facts.slots.values()];
  const future = all.filter((slot) => (storedLeaf(slot)?.notBefore ?? 0) > node.facts.at);
  if (future.length > 0) {
    const relevant = future.filter(
      (slot) => notBefore === undefined || storedLeaf(slot)?.notBefore === notBefore,
    );
    const certificates = (relevant.length > 0 ? relevant : future).map(toConcernedCertificate);
    return [
      {
        cause: "certificate-not-yet-valid",
        certainty: "confirmed",
        certificates,
        evidence: [...writer, log],
      },
      { cause: "clock-wrong", certainty: "possible", evidence: [...writer, log] },
    ];
  }
  // The certificates are valid by this node's clock, so the clock was behind when the line was logged, on this host or on another.
  return [
    { cause: "certificate-not-yet-valid", certainty: "rejected", evidence: [buildValidEvidence(all), log] },
    {
      cause: "clock-wrong",
      certainty: currentAt === undefined ? "possible" : "likely",
      evidence: [...writer, log],
    },
  ];
}

export function evaluateClock(symptom: Symptom): readonly DiagnosisDraft[] {
  return [{ cause: "clock-wrong", certainty: "likely", evidence: [logEvidence(symptom)] }];
}

/**
 * Diagnoses an expired API server loopback certificate (kubernetes/kubernetes#86552). This certificate exists only in memory, so
 * the diagnosis is confirmed or rejected by how long the API server has been running, if that is known.
 */
export function evaluateLoopback(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const cause = "loopback-certificate-expired";
  const log = logEvidence(symptom);
  const startedAt = node?.startedAt.get("kube-apiserver");
  if (node === null || startedAt === undefined) return [{ cause, certainty: "likely", evidence: [log] }];
  const since: Evidence = { code: "running-since", consumer: "kube-apiserver", startedAt };
  const isOld = node.facts.at - startedAt > loopbackMs;
  return [{ cause, certainty: isOld ? "confirmed" : "rejected", evidence: [since, log] }];
}
