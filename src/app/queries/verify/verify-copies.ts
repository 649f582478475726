// Reports the outdated certificate copies that were found in the cluster's API. Pure.
import {
  copyFindings,
  copyProof,
  oldCaFindings,
  uncheckedFindings,
  brokenTrustFindings,
} from "../../../core/checks/verify/api-copies.ts";
import type { AnyFinding } from "../../../core/model/checks/finding.ts";
import type { VerificationResult } from "../../../core/model/checks/verification.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import type { CopyStage } from "../../../core/model/plan/stage.ts";
import { clusterCaName } from "../../../core/plan/copies/select.ts";
import type { CopySearch } from "../../snapshot/api/cluster-health.ts";
import type { SnapshotWithFacts } from "../../snapshot/snapshot.ts";

export interface VerifiedCopies {
  readonly findings: readonly AnyFinding[];
  /** Set if the cluster's API server did not respond. `findings` then reports only that failure. */
  readonly isUnreached?: true;
  readonly proofs: readonly VerificationResult[];
}

export function evaluateCopies(
  { facts, live }: SnapshotWithFacts,
  search: CopySearch | null,
): VerifiedCopies {
  if (search === null)
    return { findings: [], proofs: live.length === 0 ? [] : [skipped("copies", "no-identity")] };
  const { stages, isPlanned, server, surveys, broken } = search;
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
      ...(isPlanned
        ? [...brokenTrustFindings(broken, surveys, context), ...copyFindings(surveys, context)]
        : []),
      ...uncheckedFindings(surveys, context),
    ],
    ...(surveys.every(({ isReached }) => !isReached) && { isUnreached: true }),
    proofs: [
      ...(isPlanned ? surveys.map((one) => copyProof(one, one.stage === "copies" ? broken : [])) : []),
      ...(hasUnsearchedCredential ? [skipped("platform-copies", "no-global-cluster")] : []),
    ],
  };
}

function skipped(subject: CopyStage["id"], because: "no-identity" | "no-global-cluster"): VerificationResult {
  return { kind: "copies", subject, outcome: "skipped", evidence: { code: "not-asked", because } };
}
