// Diagnoses kubeconfigs that still connect to a previous address of the API server.
import { canonicalizeHost } from "../../formats/hosts.ts";
import type { DiagnosisStep, Symptom } from "../../model/checks/diagnosis.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import { type NodeKnowledge, findConcernedCertificate } from "./knowledge.ts";

type Moved = Extract<AnyFinding, { readonly code: "server-has-moved" }>;

function listMoved({ findings }: NodeKnowledge): readonly Moved[] {
  return findings.filter((finding) => finding.code === "server-has-moved");
}

export function isFormerAddress(host: string, node: NodeKnowledge): boolean {
  return listMoved(node).some(({ params }) => canonicalizeHost(params.former) === canonicalizeHost(host));
}

/** Returns one preliminary diagnosis for each kubeconfig with a previous address. */
export function diagnoseMovedServer(node: NodeKnowledge): readonly DiagnosisDraft[] {
  return listMoved(node).map((finding) => ({
    cause: "server-moved",
    certainty: "confirmed",
    certificates: [findConcernedCertificate(node, finding)],
    evidence: [
      {
        code: "former-address",
        path: finding.params.path,
        former: finding.params.former,
        now: finding.params.now,
      },
    ],
    subject: finding.params.former,
    ...(node.isBusy !== true &&
      node.next?.code !== "change-address" && { step: replaceServerStep(finding, node) }),
  }));
}

/** Explains a failed connection to a previous address. Returns null for every other symptom. */
export function evaluateFormerAddress(
  symptom: Symptom,
  node: NodeKnowledge,
): readonly DiagnosisDraft[] | null {
  const { code, params } = symptom;
  const isDialFailure = code === "unreachable" || code === "connection-refused";
  if (!isDialFailure || params.target === undefined || !isFormerAddress(params.target, node)) return null;
  const target = canonicalizeHost(params.target);
  return diagnoseMovedServer(node)
    .filter(({ subject }) => canonicalizeHost(subject ?? "") === target)
    .map((draft) => ({ ...draft, evidence: [...draft.evidence, logEvidence(symptom)] }));
}

function replaceServerStep({ params: { former, now } }: Moved, node: NodeKnowledge): DiagnosisStep {
  const paths = [
    ...new Set(listMoved(node).flatMap(({ params }) => (params.former === former ? params.path : []))),
  ];
  const consumers = node.facts.inventory.nodes
    .flatMap(({ processes = [] }) => processes)
    .filter(({ files }) => files.some(({ path }) => paths.includes(path)))
    .map(({ component, name }) => component ?? name);
  const restarts = listMoved(node).flatMap(({ params }) =>
    params.former === former ? (params.restarts ?? []) : [],
  );
  return { code: "replace-server", paths, former, now, restarts, consumers: [...new Set(consumers)] };
}
