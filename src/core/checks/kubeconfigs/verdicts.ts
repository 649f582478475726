// Decides for each user of each kubeconfig whether it works for this cluster. Pure.
import { formatAddress } from "../../model/address.ts";
import type { KubeconfigVerdict } from "../../model/checks/check.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { groupBy } from "../../model/group-by.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import { isExpired } from "../../model/pki/validity.ts";
import { organizations, parseName } from "../../pki/names.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { isSameAuthority } from "../certificates/issuer-checks.ts";
import { findOriginalSlot } from "../certificates/originals.ts";
import { type Facts, type KubeconfigEntry, namedAuthority } from "../facts.ts";
import { fatalCodes } from "../fatal-codes.ts";
import { findMissingName, isConnectionFinding, lacksClientAuth, reachesApiServer } from "./connection.ts";
import { isSignedByCluster, listClusterCas, listTrustedCas, relateToCluster } from "./relation.ts";
import { findUserName } from "./user-credential.ts";
import { getSubjectId } from "./user-kubeconfigs.ts";

const connectionCodes: ReadonlySet<AnyFinding["code"]> = new Set([
  "kubeconfig-of-older-cluster",
  "kubeconfig-rejects-server",
  "server-has-moved",
  "trusted-file-differs",
] as const);

/** Checks whether the clients of a file already fail at the time `at`. */
export function breaksClients(finding: AnyFinding, at: number): boolean {
  const { code, params } = finding;
  if (code === "ca-copy-outdated") return isExpired(params, at);
  return (
    (fatalCodes.has(code) && !("isUnlimited" in params)) ||
    connectionCodes.has(code) ||
    isConnectionFinding(finding) ||
    code === "found-file-unusable"
  );
}

/** Returns the verdicts. A kubeconfig fails only because of one of `findings`, which has the advice. */
export function listKubeconfigVerdicts(
  facts: Facts,
  findings: readonly AnyFinding[],
): readonly KubeconfigVerdict[] {
  const bySlot = groupBy(findings, ({ slot }) => slot ?? "");
  const outdated = findings.filter(({ code }) => code === "ca-copy-outdated");
  return (facts.kubeconfigs ?? []).map((entry) => {
    const stored = facts.slots.get(entry.slot ?? "");
    const leaf = stored?.certificate.state === "present" ? stored.certificate.value.leaf : null;
    const ca = (stored && namedAuthority(facts, stored.slot)?.slot.id) ?? `${entry.file.node}/ca`;
    const relevant = [
      ...(bySlot.get(getSubjectId(entry)) ?? []).filter(({ code }) => code !== "ca-copy-outdated"),
      ...(bySlot.get(formatAddress(entry.file)) ?? []).filter(({ code }) => code === "context-missing"),
      ...outdated.filter(({ address }) => formatAddress(address) === formatAddress(entry.file)),
      ...(bySlot.get(ca) ?? []).filter(
        ({ code }) => code === "authority-expired" || code === "authority-not-yet-valid",
      ),
    ];
    return {
      node: entry.file.node,
      path: entry.file.path,
      entry: entry.name,
      slot: entry.slot,
      server: entry.cluster?.server ?? null,
      user: stored ? findUserName(stored) : null,
      groups: leaf ? organizations(parseName(leaf.subjectDer)) : [],
      isManaged:
        stored !== undefined &&
        (isIssued(stored.slot) || !stored.slot.optional || findOriginalSlot(facts, stored) !== null),
      ...decide(facts, entry, relevant),
    };
  });
}

function decide(
  facts: Facts,
  entry: KubeconfigEntry,
  findings: readonly AnyFinding[],
): Pick<KubeconfigVerdict, "verdict" | "finding"> {
  if (relateToCluster(facts, entry) === "other") return { verdict: "other-cluster", finding: null };
  const failure = findings.find(
    (one) =>
      breaksClients(one, facts.at) ||
      (one.code === "credential-without-certificate" && !entry.hasOtherCredential),
  );
  if (failure === undefined)
    return { verdict: isVerified(facts, entry) ? "works" : "unknown", finding: null };
  return { verdict: failure.code === "object-unreadable" ? "unknown" : "fails", finding: failure.code };
}

/** Checks whether the files show that both ends accept each other. Only the API server can validate a token. */
function isVerified(facts: Facts, entry: KubeconfigEntry): boolean {
  const stored = facts.slots.get(entry.slot ?? "");
  if (stored === undefined || (entry.key ?? stored.key).state !== "present") return false;
  if (!isSignedByCluster(facts, stored) || lacksClientAuth(stored) || !entry.hasCurrentContext) return false;
  if (entry.conflict !== undefined || entry.isIndirect) return false;
  if (!reachesApiServer(facts, entry) || findMissingName(facts, entry) !== null) return false;
  return listTrustedCas(entry).some(
    (one) =>
      !isExpired(one, facts.at) &&
      listClusterCas(facts).some((ca) => isSameAuthority(ca, one) || isSignedBy(ca, one)),
  );
}
