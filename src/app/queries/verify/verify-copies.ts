// Searches the cluster's API for outdated copies, with the rules that `renew` without options would use. It changes nothing.
import { parseAddress } from "../../../core/model/address.ts";
import type { AnyFinding } from "../../../core/model/finding.ts";
import type { CopyStage, Survey } from "../../../core/model/stage.ts";
import type { VerificationResult } from "../../../core/model/verification.ts";
import { clusterCaName } from "../../../core/plan/copies/select.ts";
import { draftStages } from "../../../core/plan/copies/stages.ts";
import {
  copyFindings,
  copyProof,
  oldCaFindings,
  uncheckedFindings,
  brokenTrustFindings,
} from "../../../core/policy/verify/api-copies.ts";
import { previewStages, type ReadNodes, stagesFor } from "../../operations/renew/plan-stages.ts";
import type { Session } from "../../target/target.ts";
import { readTrustHistory } from "../../snapshot/trust-history.ts";
import {
  findBrokenTrust,
  findHeldTrust,
  type HeldTrust,
  listTrustDomains,
} from "../../../core/policy/verify/pod-trust.ts";
import type { Pod } from "../../../core/model/cluster/pod.ts";
import type { BrokenTrust } from "../../../core/model/pod-trust.ts";
import type { SearchObserver } from "../../../engine/stages/survey.ts";

export interface VerifiedCopies {
  readonly findings: readonly AnyFinding[];
  /** Set if the cluster's API server did not respond. `findings` then reports only that failure. */
  readonly isUnreached?: true;
  readonly proofs: readonly VerificationResult[];
}

/**
 * Searches Kubernetes API objects for outdated certificate copies, and returns the findings and verification results.
 * @throws the signal's reason
 */
export async function verifyCopies(
  session: Session,
  nodes: ReadNodes,
  { withinMs, signal }: { readonly withinMs: number; readonly signal: AbortSignal },
): Promise<VerifiedCopies> {
  const { facts, live } = nodes;
  const request = { names: [], all: false, withinSeconds: withinMs / 1000 };
  const selection = { request, replaced: new Set<string>() };
  const planned = stagesFor(session, nodes, selection);
  // A plan for a hosted control plane has no API stages. Draft them here, to report the objects that contain its old CA
  // certificate.
  const stages = planned.length > 0 ? planned : draftStages({ facts, live, ...selection });
  const [server] = stages[0]?.place.id === "cluster" ? stages[0].place.servers : [];
  if (server === undefined)
    return { findings: [], proofs: live.length === 0 ? [] : [skipped("copies", "no-identity")] };
  const { surveys, broken } = await search(session, nodes, stages, signal);
  signal.throwIfAborted();
  const { node } = server;
  const caPath = facts.authorities.get(`${node}/${clusterCaName}`)?.slot.certificate.path ?? "";
  const context = {
    node,
    path: parseAddress(server.kubeconfig).path,
    ca: { name: clusterCaName, path: caPath },
    at: facts.at,
  };
  const hasUnsearchedCredential =
    !stages.some(({ id }) => id === "platform-copies") &&
    facts.inventory.nodes.some(({ apiCopies = [] }) =>
      apiCopies.some(({ store }) => store === "cluster-credential"),
    );
  return {
    findings: [
      ...oldCaFindings(surveys, context),
      ...(planned.length > 0
        ? [...brokenTrustFindings(broken, surveys, context), ...copyFindings(surveys, context)]
        : []),
      ...uncheckedFindings(surveys, context),
    ],
    ...(surveys.every(({ isReached }) => !isReached) && { isUnreached: true }),
    proofs: [
      ...(planned.length > 0
        ? surveys.map((one) => copyProof(one, one.stage === "copies" ? broken : []))
        : []),
      ...(hasUnsearchedCredential ? [skipped("platform-copies", "no-global-cluster")] : []),
    ],
  };
}

/** Searches for outdated copies, and compares what the pods have loaded with the servers in the same pass. */
async function search(
  session: Session,
  nodes: ReadNodes,
  stages: readonly CopyStage[],
  signal: AbortSignal,
): Promise<{ readonly surveys: readonly Survey[]; readonly broken: readonly BrokenTrust[] }> {
  const { rotations, updates } = await readTrustHistory(session);
  const domains = listTrustDomains(nodes.facts, nodes.live, rotations);
  const held: HeldTrust[] = [];
  let pods: readonly Pod[] = [];
  const observer: SearchObserver = {
    onObject: (object) => void held.push(...findHeldTrust(object, domains)),
    onPods: (listed) => void (pods = listed),
  };
  const surveys = await previewStages(session, nodes, stages, { signal, observer });
  return { surveys, broken: findBrokenTrust(held, pods, { updates, at: nodes.facts.at }) };
}

function skipped(subject: CopyStage["id"], because: "no-identity" | "no-global-cluster"): VerificationResult {
  return { kind: "copies", subject, outcome: "skipped", evidence: { code: "not-asked", because } };
}
