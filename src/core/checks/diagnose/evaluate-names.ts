// Evaluates host name mismatches: which certificate lacks the name, on this node or on the host that presented it.
import { canonicalizeHost, coversHost } from "../../formats/hosts.ts";
import type { Evidence, Symptom } from "../../model/checks/diagnosis.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import { tryParseIpAddress } from "../../pki/ip-address.ts";
import type { SlotFacts } from "../facts.ts";
import { isSignedByCluster } from "../kubeconfigs/relation.ts";
import { memberCountBeyondNode } from "../nodes/several-members.ts";
import { addNameStep } from "./add-name-step.ts";
import { findCandidateSlotNames } from "./candidate-slots.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import { isApiServerName } from "./holder.ts";
import { type NodeKnowledge, toConcernedCertificate, storedLeaf, slotsNamed } from "./knowledge.ts";
import { isEtcdMember, isLocalTarget, isThisNode } from "./node-addresses.ts";
import { recoveryStep } from "./recovery-step.ts";

const cause = "wrong-name";
const controlPlaneServers = ["apiserver", "etcd-server", "etcd-peer"];
const servers = [...controlPlaneServers, "kubelet-server"];

/**
 * Diagnoses a host name mismatch. Identifies the certificate by the SANs that the log line lists, and checks whether the
 * certificate lacks the requested name.
 */
export function evaluateNameMismatch(
  symptom: Symptom,
  node: NodeKnowledge | null,
): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const { wanted, names = [], isCut, side } = symptom.params;
  // A truncated name would mislead.
  const subject = isCut === true ? null : (wanted ?? null);
  if (node === null) return [{ cause, certainty: "likely", evidence: [log, { code: "no-facts" }], subject }];
  if (wanted === undefined) return [{ cause, certainty: "possible", evidence: [log], subject }];
  const all = slotsNamed(node, listServersAt(symptom.params.port));
  const byNames = names.length === 0 ? [] : all.filter((slot) => isListed(slot, names));
  if (side === "client") return evaluatePeerAddress(symptom, byNames, node);
  const candidateNames = findCandidateSlotNames(symptom);
  const byPlace = slotsNamed(node, candidateNames ?? []).filter((slot) => all.includes(slot));
  const relevant = byNames.length > 0 ? byNames : byPlace;
  const lacking = relevant.filter((slot) => !hasName(slot, wanted));
  if (lacking.length > 0 && isCut !== true) {
    const evidence =
      byNames.length > 0
        ? lacking.map(({ slot }) => sameNames(slot.name, wanted))
        : confirmOwnKubelet(symptom, lacking, node);
    const certainty = evidence.length > 0 ? "confirmed" : "likely";
    return [
      {
        cause,
        certainty,
        certificates: lacking.map(toConcernedCertificate),
        evidence: [...evidence, log],
        subject,
      },
    ];
  }
  const slotsWithName = isCut === true ? [] : all.filter((slot) => hasName(slot, wanted));
  if (slotsWithName.length === 0) {
    const certainty = isCut === true && lacking.length > 0 ? "likely" : "possible";
    return [
      { cause, certainty, certificates: lacking.map(toConcernedCertificate), evidence: [log], subject },
    ];
  }
  return (
    evaluateOtherApiServer(symptom, slotsWithName, node) ?? ruleOutMissingName(symptom, slotsWithName, wanted)
  );
}

/** Separates the kubelet from the other servers of its node, whose certificates often have the same addresses. */
function listServersAt(port: number | undefined): readonly string[] {
  if (port === undefined) return servers;
  return port === 10_250 ? ["kubelet-server"] : controlPlaneServers;
}

/** Returns evidence if the client requested this node's kubelet. A self-signed certificate needs more than the name. */
function confirmOwnKubelet(
  { params: { port, wanted = "" } }: Symptom,
  lacking: readonly SlotFacts[],
  node: NodeKnowledge,
): readonly Evidence[] {
  if (port !== 10_250 || isThisNode(wanted, node) !== true) return [];
  return lacking
    .filter((slot) => isSignedByCluster(node.facts, slot))
    .map(({ slot }) => ({ code: "name-missing", name: slot.name, wanted }));
}

/** Detects a name that was added on this control-plane node only: the line lists the SANs of another API server. */
function evaluateOtherApiServer(
  symptom: Symptom,
  slotsWithName: readonly SlotFacts[],
  node: NodeKnowledge,
): readonly DiagnosisDraft[] | null {
  const { wanted = "", names = [] } = symptom.params;
  const own = slotsWithName.find(({ slot }) => slot.name === "apiserver");
  if (own === undefined || memberCountBeyondNode(node.facts) === null) return null;
  if (!names.some(isApiServerName) || names.every((name) => hasName(own, name))) return null;
  const step = addNameStep([own.slot.id], wanted, node);
  if (step.scope !== "control-plane") return null;
  const evidence = [{ code: "name-is-there", name: own.slot.name, wanted } as const, logEvidence(symptom)];
  return [{ cause, certainty: "likely", evidence, subject: wanted, step: recoveryStep(node) ?? step }];
}

function ruleOutMissingName(
  symptom: Symptom,
  slotsWithName: readonly SlotFacts[],
  wanted: string,
): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const nameEvidence = slotsWithName.map(({ slot }): Evidence => ({
    code: "name-is-there",
    name: slot.name,
    wanted,
  }));
  const loaded: DiagnosisDraft = {
    cause: "renewed-not-loaded",
    certainty: "possible",
    certificates: slotsWithName.map(toConcernedCertificate),
    evidence: [log],
  };
  return [
    {
      cause,
      certainty: "rejected",
      certificates: slotsWithName.map(toConcernedCertificate),
      evidence: [...nameEvidence, log],
      subject: wanted,
    },
    loaded,
  ];
}

/** Evaluates a client certificate that does not match the client's address. etcd checks this for its peers (etcd#7687). */
function evaluatePeerAddress(
  symptom: Symptom,
  own: readonly SlotFacts[],
  node: NodeKnowledge,
): readonly DiagnosisDraft[] {
  const { params } = symptom;
  const subject = params.peer ?? params.wanted ?? null;
  const log = logEvidence(symptom);
  if (own.length === 0) {
    const step = subject === null ? undefined : ({ code: "renew-there", host: subject } as const);
    return [
      { cause, certainty: "likely", evidence: [log], subject, ...(step === undefined ? {} : { step }) },
    ];
  }
  const evidence = own.map(({ slot }): Evidence => sameNames(slot.name, params.wanted ?? ""));
  return [
    {
      cause: "copied-certificate",
      certainty: isEtcdMember(subject ?? "", node) === true ? "confirmed" : "likely",
      certificates: own.map(toConcernedCertificate),
      evidence: [...evidence, log],
      subject,
    },
  ];
}

/**
 * Returns true if the SANs listed in a log line match a serving certificate of this node, or include an IP address of this node.
 */
export function listsNamesOfOwnServer({ params: { names = [] } }: Symptom, node: NodeKnowledge): boolean {
  if (names.length === 0) return false;
  const isOwnAddress = (name: string): boolean =>
    tryParseIpAddress(name) !== undefined && !isLocalTarget(name) && isThisNode(name, node) === true;
  return slotsNamed(node, servers).some((slot) => isListed(slot, names)) || names.some(isOwnAddress);
}

/**
 * Returns true if the SANs listed in a name mismatch error are exactly those of this node's kubelet serving certificate. This
 * indicates that the node's address has changed.
 */
export function listsNamesOfOwnKubelet(
  { params: { names = [], port } }: Symptom,
  node: NodeKnowledge,
): boolean {
  const isDistinct = names.some((name) => !isLocalTarget(name));
  return (
    port === 10_250 &&
    isDistinct &&
    slotsNamed(node, ["kubelet-server"]).some((slot) => isListed(slot, names))
  );
}

function sameNames(name: string, wanted: string): Evidence {
  return { code: "same-names", name, wanted };
}

/**
 * Checks whether the listed names are exactly the slot's. Go lists all IP SANs if an IP was requested, otherwise all DNS SANs.
 */
function isListed(slot: SlotFacts, names: readonly string[]): boolean {
  const listed = names.map(canonicalizeHost);
  const kind = names.every((name) => tryParseIpAddress(name) !== undefined) ? "ip" : "dns";
  const own = sansOf(slot, kind);
  return own.length > 0 && own.length === listed.length && own.every((name) => listed.includes(name));
}

function hasName(slot: SlotFacts, wanted: string): boolean {
  return coversHost([...sansOf(slot, "ip"), ...sansOf(slot, "dns")], wanted);
}

function sansOf(slot: SlotFacts, kind: "ip" | "dns"): readonly string[] {
  const leaf = storedLeaf(slot);
  if (leaf === null) return [];
  const sans = subjectAltNames(leaf).filter((san) => san.kind === kind);
  return [...new Set(sans.map((san) => canonicalizeHost(san.value)))];
}
