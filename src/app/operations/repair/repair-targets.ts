// Decides which arguments of `plan` and `renew` are repair targets. A certificate's name, ID or path takes precedence.
import { type RepairTarget, tryParseRepairTarget } from "../../../core/model/cluster/in-cluster.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { readSnapshot } from "../../snapshot/read-snapshot.ts";
import type { Target } from "../../target/target.ts";

export interface SortedNames {
  readonly targets: readonly RepairTarget[];
  /** The arguments that are not repair targets. */
  readonly certificates: readonly string[];
}

/** Separates repair targets from certificates. For example, `csr/apiserver` is a certificate if a node is named `csr`. */
export async function sortNames(target: Target, names: readonly string[], at: number): Promise<SortedNames> {
  const unique = [...new Set(names)];
  const ambiguous = unique.filter((name) => tryParseRepairTarget(name) !== null);
  const taken = ambiguous.length === 0 ? [] : await findCertificateNames(target, ambiguous, at);
  const parsed = unique.map((name) => ({
    name,
    repair: taken.includes(name) ? null : tryParseRepairTarget(name),
  }));
  return {
    targets: parsed.flatMap(({ repair }) => repair ?? []),
    certificates: parsed.flatMap(({ name, repair }) => (repair === null ? name : [])),
  };
}

async function findCertificateNames(
  target: Target,
  names: readonly string[],
  at: number,
): Promise<readonly string[]> {
  if (target.places.length === 0) return [];
  try {
    const { nodes, unread } = await readSnapshot(target, {
      at,
      names,
      requiresRenewable: true,
      allowsMixedProfiles: true,
      afterRead: "keep",
    });
    const known = new Set(
      nodes.flatMap(({ facts }) => [
        ...[...facts.slots.values(), ...facts.authorities.values()].flatMap(({ slot }) => [
          slot.id,
          slot.name,
        ]),
        ...facts.inventory.nodes.flatMap(({ requested = [] }) => requested.map(({ name }) => name)),
      ]),
    );
    return names.filter((name) => known.has(name) || unread.some((node) => name.startsWith(`${node.name}/`)));
  } catch (error) {
    // Such a machine has no certificate that Perennial renews.
    if (isAppError(error, "not-a-node") || isAppError(error, "not-kubeadm")) return [];
    throw error;
  }
}
