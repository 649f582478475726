// Rules out failures that a later success, a new certificate or a restart has superseded.
import type { Evidence, Symptom } from "../../model/checks/diagnosis.ts";
import type { DiagnosisDraft } from "./draft.ts";
import { type NodeKnowledge, changedAt, fatalFindings, renewedSince, slotsNamed } from "./knowledge.ts";
import { startupGraceMs } from "./obsolete-errors.ts";

/** Kubernetes components retry a failed connection at least every five minutes. */
const quietMs = 15 * 60_000;

/**
 * Rules out preliminary diagnoses, or lowers their certainty, if the logged failure has stopped occurring. A diagnosis that the
 * stored files confirm is never changed.
 */
export function applyHistory(
  drafts: readonly DiagnosisDraft[],
  symptom: Symptom,
  node: NodeKnowledge | null,
): readonly DiagnosisDraft[] {
  const isUndecided = ({ certainty, cause }: DiagnosisDraft): boolean =>
    certainty === "likely" || certainty === "possible" || cause === "copied-certificate";
  const first = drafts.find(isUndecided);
  if (first === undefined || drafts.some((draft) => draft.certainty === "confirmed" && !isUndecided(draft)))
    return drafts;
  const { attribution } = first;
  const isLoggedElsewhere = attribution?.owner === "host" && attribution.role === "writer";
  const local = isLoggedElsewhere ? null : node;
  const success = findSuccess(symptom, local);
  const silence = local === null ? null : findSilence(symptom, local);
  const isOfPeer = attribution?.owner === "host" || first.service?.kind === "etcd-member";
  const proof = success ?? (isOfPeer ? silence : null);
  if (proof !== null)
    return [{ ...first, certainty: "rejected", isPast: true, evidence: [proof, ...first.evidence] }];
  if (silence === null) return drafts;
  return drafts.map((draft) =>
    isUndecided(draft) ? { ...draft, certainty: "possible", evidence: [silence, ...draft.evidence] } : draft,
  );
}

function findSuccess(symptom: Symptom, node: NodeKnowledge | null): Evidence | null {
  const { laterSuccess } = symptom;
  if (laterSuccess !== undefined) return { ...laterSuccess, code: "later-success" };
  if (node === null) return null;
  // Neither a restart nor a renewal of the control plane repairs another service.
  const { service } = symptom.params;
  if (service !== undefined && service.kind !== "etcd-member") return null;
  return findIssued(symptom, node) ?? findRestart(symptom, node) ?? findVerified(symptom, node);
}

/** Returns evidence if a renewal verified the running processes after the failure last appeared in the node's logs. */
function findVerified({ lastAt }: Symptom, { proved, areLogsRead }: NodeKnowledge): Evidence | null {
  if (proved === undefined || lastAt === null || areLogsRead !== true) return null;
  return lastAt <= proved.until ? { code: "verified-since", at: proved.until } : null;
}

/** Returns evidence if the kubelet has received a certificate since it logged the failure to get one. */
function findIssued({ code, component, lastAt, params }: Symptom, node: NodeKnowledge): Evidence | null {
  if (component !== "kubelet" || (code !== "join-refused" && code !== "request-pending")) return null;
  const names = params.side === "served" ? ["kubelet-server"] : ["kubelet-client", "kubelet.conf"];
  if (fatalFindings(node, names).length > 0) return null;
  // A kubelet with a valid certificate has joined, regardless of when it logged the line. However, a line that the operator
  // supplied may come from another node, and a pending request may be for a later rotation.
  const isPastIfUndated = code === "join-refused" && node.areLogsRead === true;
  const issued = slotsNamed(node, names).find((slot) => {
    const writtenAt = changedAt(slot);
    return writtenAt !== null && (lastAt === null ? isPastIfUndated : lastAt <= writtenAt + startupGraceMs);
  });
  return issued === undefined ? null : renewedSince(issued);
}

/** Returns evidence if an earlier process logged the line and the current one has not repeated it. */
function findRestart({ component, lastAt }: Symptom, { startedAt, facts }: NodeKnowledge): Evidence | null {
  const started = startedAt.get(component ?? "");
  if (component === null || lastAt === null || started === undefined) return null;
  return lastAt < started && facts.at - started > startupGraceMs
    ? { code: "running-since", consumer: component, startedAt: started }
    : null;
}

/** Returns evidence if the line has not recurred for a while. Only the node's own logs are complete enough to show that. */
function findSilence({ component, lastAt, writerSeenAt }: Symptom, node: NodeKnowledge): Evidence | null {
  if (node.areLogsRead !== true || lastAt === null) return null;
  const until = node.startedAt.has(component ?? "") ? node.facts.at : (writerSeenAt ?? lastAt);
  return until - lastAt > quietMs ? { code: "not-repeated", at: lastAt } : null;
}
