// Repairs a node that has missed the renewal of a CA. Pure.
import { isRenewalOf } from "../../checks/certificates/ca-copies.ts";
import { type AuthorityFacts, type Facts, workerFlag } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { FileRepair } from "../../model/checks/next-step.ts";
import { distinctBy } from "../../model/distinct.ts";
import { isExpired, isNotYetValid } from "../../model/pki/validity.ts";
import { isDueAuthority } from "./situation.ts";

/**
 * Returns the repairs that copy the renewed CA certificate from another node. With the key, `renew --ca` updates all nodes instead,
 * unless only workers need it: that run restarts the control plane.
 */
export function copyRenewedAuthorities(facts: Facts, findings: readonly AnyFinding[]): readonly FileRepair[] {
  const candidates = [...facts.authorities.values()].filter(isAloneInFile);
  const due = distinctBy(findings.filter(isDueAuthority), ({ address }) => formatAddress(address));
  const isOnlyOnWorkers = due.every(({ node }) => workerFlag(facts, node).isWorker);
  return due.flatMap(({ slot: id, params }): readonly FileRepair[] => {
    const own = candidates.find(({ slot }) => slot.id === id);
    const old = own?.signing;
    if (!own || !old || (params.key !== undefined && !isOnlyOnWorkers)) return [];
    const source = candidates.find(
      ({ signing }) =>
        signing !== null &&
        isRenewalOf(signing, old) &&
        !isExpired(signing, facts.at) &&
        !isNotYetValid(signing, facts.at),
    );
    if (source === undefined) return [];
    const file = { node: own.slot.node, path: own.slot.certificate.path };
    const from = { node: source.slot.node, path: source.slot.certificate.path };
    return [{ code: "copy", file, from, isPrivate: false, exists: true }];
  });
}

/** Checks that copying the CA's file neither changes which other CAs are trusted nor discloses a key. */
function isAloneInFile({ slot, certificate }: AuthorityFacts): boolean {
  return (
    slot.certificate.kind === "file" &&
    slot.certificate.path !== slot.key.path &&
    certificate.state === "present" &&
    certificate.value.certificates.length === 1
  );
}
