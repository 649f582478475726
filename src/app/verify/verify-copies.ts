// Searches the cluster's API for outdated copies, with the rules that `renew` without options would use. It changes nothing.
import { parseAddress } from "../../core/model/address.ts";
import type { AnyFinding } from "../../core/model/finding.ts";
import type { CopyStage } from "../../core/model/stage.ts";
import type { VerificationResult } from "../../core/model/verification.ts";
import { clusterCaName } from "../../core/plan/copies/select.ts";
import { draftStages } from "../../core/plan/copies/stages.ts";
import {
  copyFindings,
  copyProof,
  oldCaFindings,
  uncheckedFindings,
} from "../../core/policy/verify/api-copies.ts";
import { previewStages, type ReadNodes, stagesFor } from "../plan/plan-stages.ts";
import type { Session } from "../session/session.ts";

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
  const surveys = await previewStages(session, nodes, stages, signal);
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
      ...(planned.length > 0 ? copyFindings(surveys, context) : []),
      ...uncheckedFindings(surveys, context),
    ],
    ...(surveys.every(({ isReached }) => !isReached) && { isUnreached: true }),
    proofs: [
      ...(planned.length > 0 ? surveys.map(copyProof) : []),
      ...(hasUnsearchedCredential ? [skipped("platform-copies", "no-global-cluster")] : []),
    ],
  };
}

function skipped(subject: CopyStage["id"], because: "no-identity" | "no-global-cluster"): VerificationResult {
  return { kind: "copies", subject, outcome: "skipped", evidence: { code: "not-asked", because } };
}
