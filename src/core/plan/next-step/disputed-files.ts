// Finds the CAs and service account keys on which the control-plane nodes disagree, if no majority decides. Pure.
import { type Facts, workerFlag } from "../../checks/facts.ts";
import { nodeDifferences } from "../../checks/nodes/node-differences.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { NextStep } from "../../model/checks/next-step.ts";
import { distinctBy } from "../../model/distinct.ts";
import { fileAt, rightCertificate, rightTokenKey } from "../renew/right-keys.ts";
import { byName, isPublicHalf } from "../renew/shared-file-repairs.ts";
import { listAnchors } from "./anchor-repairs.ts";

export interface Dispute {
  readonly step: NextStep;
  /** True if a renewal comes first, because it ends an outage whichever of these keys is right. */
  readonly canWait: boolean;
}

/** Returns the step that asks the operator for the original files, or null if the nodes' files show which are right. */
export function findDispute(facts: Facts, findings: readonly AnyFinding[]): Dispute | null {
  const differing = new Set(
    nodeDifferences(facts).flatMap(({ name, address }) => (address.kind === "object" ? [] : name)),
  );
  const authorities = byName([...facts.authorities.values()].filter(({ slot }) => differing.has(slot.name)))
    .filter((copies) => rightCertificate(copies, facts) === undefined)
    .flat()
    .filter(({ slot }) => workerFlag(facts, slot.node).isWorker !== true);
  const pairs = byName(facts.keyPairs.filter(({ slot }) => differing.has(slot.name)))
    .filter((copies) => rightTokenKey(copies) === undefined)
    .flat();
  const all = [
    ...authorities.flatMap(({ slot, key }) => [
      slot.certificate,
      ...(key.state === "missing" ? [] : [slot.key]),
    ]),
    ...pairs.flatMap(({ slot }) => [slot.privateKey, ...(isPublicHalf(slot) ? [slot.publicKey] : [])]),
  ].map(fileAt);
  if (all.length === 0) return null;
  const files = distinctBy(all, ({ node, path }) => `${node}:${path}`).flatMap((file) => [
    file,
    ...listAnchors(file, facts),
  ]);
  return {
    step: { code: "restore-lost-files", files, isDisputed: true },
    canWait:
      findings.some(({ code }) => code === "certificate-expired") &&
      authorities.every(({ slot }) => slot.name === "front-proxy-ca"),
  };
}
