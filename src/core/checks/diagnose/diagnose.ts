// Derives causes from log symptoms and node facts, most certain first. Pure: the current time comes from the facts.
import type { DiagnoseResult, Diagnosis, Symptom } from "../../model/checks/diagnosis.ts";
import { compareDiagnoses, type DiagnosisDraft, mergeDrafts } from "./draft.ts";
import { evaluateSymptom } from "./evaluate.ts";
import { type NewestLine, diagnoseFromFacts } from "./from-facts.ts";
import { correctUnaffected } from "./impact.ts";
import type { NodeKnowledge } from "./knowledge.ts";
import { findUnrelatedCauses } from "./unrelated-findings.ts";

/**
 * Returns the diagnoses for the errors found in logs, most certain first. If `node` is null, only the log text is
 * available and no cause is confirmed or rejected. If `symptoms` is empty, only the data read from the node is evaluated.
 * `newestLine` is the latest log line whose timestamp includes a year. It is used to detect a wrong clock.
 * Stored problems that cannot explain the errors follow the causes that can.
 */
export function diagnose(
  symptoms: readonly Symptom[],
  node: NodeKnowledge | null,
  newestLine: NewestLine | null = null,
): readonly Diagnosis[] {
  const fromLogs = symptoms.flatMap((symptom) => evaluateSymptom(symptom, node));
  if (node === null) return mergeRelated(fromLogs, null);
  const fromFacts = diagnoseFromFacts(node, newestLine);
  const unrelatedCauses = findUnrelatedCauses(symptoms, { fromLogs, fromFacts }, node);
  const isUnrelated = ({ cause }: DiagnosisDraft): boolean => unrelatedCauses.has(cause);
  const { next: _, ...withoutRecovery } = node;
  // Symptoms go first, so that the certificates that the log mentions are listed first for each cause.
  const related = mergeRelated(
    [...fromLogs, ...fromFacts].filter((draft) => !isUnrelated(draft)),
    fromFacts.length > 0 && fromFacts.every(isUnrelated) ? withoutRecovery : node,
  );
  const unrelated = mergeDrafts(fromFacts.filter(isUnrelated), node);
  const diagnoses = [
    ...related.filter(({ certainty }) => certainty !== "rejected"),
    ...unrelated.map((one): Diagnosis => ({ ...one, isUnrelated: true })),
    ...related.filter(({ certainty }) => certainty === "rejected"),
  ];
  return correctUnaffected(diagnoses, node.findings);
}

function mergeRelated(drafts: readonly DiagnosisDraft[], node: NodeKnowledge | null): readonly Diagnosis[] {
  return mergeDrafts(withoutRepeatedNames(withoutConsequences(withoutHints(withoutNameless(drafts)))), node);
}

/** Drops a finding about missing SANs if a log line confirms a missing SAN of the same certificate. */
function withoutRepeatedNames(drafts: readonly DiagnosisDraft[]): readonly DiagnosisDraft[] {
  const confirmed = new Set(
    drafts
      .filter(({ cause, certainty }) => cause === "wrong-name" && certainty === "confirmed")
      .flatMap(({ certificates = [] }) => certificates.map(({ slot }) => slot)),
  );
  return drafts.filter(
    ({ evidence, certificates = [] }) =>
      !evidence.every((one) => one.code === "finding" && one.finding === "san-missing") ||
      !certificates.some(({ slot }) => confirmed.has(slot)),
  );
}

/** Combines browser errors about one page. Chrome shows the server on one line and the error on another. */
function withoutNameless(drafts: readonly DiagnosisDraft[]): readonly DiagnosisDraft[] {
  const named = drafts.find(({ service }) => service?.kind === "page" && service.address !== null);
  if (named === undefined) return drafts;
  const { subject = null, service } = named;
  const pageRefusals = drafts.flatMap(({ refusal, service: of }) =>
    of?.kind === "page" && refusal !== undefined && refusal !== "refused" ? [refusal] : [],
  );
  return drafts.map((draft) => {
    if (draft.service?.kind !== "page" || service === undefined) return draft;
    return {
      ...draft,
      subject,
      service,
      ...(pageRefusals[0] === undefined ? {} : { refusal: pageRefusals[0] }),
    };
  });
}

/** Drops systemctl's generic hint about shortened lines if such lines already identify their unit. */
function withoutHints(drafts: readonly DiagnosisDraft[]): readonly DiagnosisDraft[] {
  const isHint = ({ cause, subject = null }: DiagnosisDraft): boolean =>
    cause === "log-shortened" && subject === null;
  const hasSpecificLine = drafts.some((draft) => draft.cause === "log-shortened" && !isHint(draft));
  return hasSpecificLine ? drafts.filter((draft) => !isHint(draft)) : drafts;
}

/** Drops the causes that are consequences of an expired certificate or an API server outage. */
function withoutConsequences(drafts: readonly DiagnosisDraft[]): readonly DiagnosisDraft[] {
  const isExpired = drafts.some(
    ({ cause, certainty }) => cause === "certificate-expired" && certainty === "confirmed",
  );
  const isOutage = drafts.some(({ cause }) => cause === "api-server-down");
  return drafts.filter(({ cause, certainty, attribution }) => {
    if (cause === "process-not-running" && attribution?.owner !== "host") return !isOutage;
    if (cause === "renewed-not-loaded" && certainty === "possible") return !isExpired;
    return true;
  });
}

/** Checks whether any diagnosis has the certainty `confirmed` or `likely`, or the API server did not respond. */
export function needsAttention(diagnoses: readonly Diagnosis[]): boolean {
  return diagnoses.some(
    ({ cause, certainty }) =>
      certainty === "confirmed" || certainty === "likely" || cause === "api-server-down",
  );
}

/** Returns the node whose next step is the most urgent, or undefined if no node has a problem. */
export function findMostUrgentNode(nodes: readonly DiagnoseResult[]): DiagnoseResult | undefined {
  const [worst] = nodes
    .flatMap((node) => node.diagnoses.map((diagnosis) => ({ node, diagnosis })))
    .filter(({ diagnosis }) => diagnosis.certainty !== "rejected" && diagnosis.isPast !== true)
    .toSorted((a, b) => compareDiagnoses(a.diagnosis, b.diagnosis));
  // A node can have a step without a cause, for example to read the log of an unreachable etcd.
  return worst?.node ?? nodes.findLast(({ next }) => next.code !== "none" && next.code !== "verify");
}
