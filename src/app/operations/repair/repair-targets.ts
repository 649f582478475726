// Decides which arguments of `plan` and `renew` are repair targets. A certificate's name, ID or path takes precedence.
import { isAppError } from "../../../core/model/errors.ts";
import { type RepairTarget, tryParseRepairTarget } from "../../../core/model/in-cluster.ts";
import { readRunning } from "../../snapshot/live.ts";
import type { Session } from "../../target/target.ts";

export interface SortedNames {
  readonly targets: readonly RepairTarget[];
  /** The arguments that are not repair targets. */
  readonly certificates: readonly string[];
}

/** Separates repair targets from certificates. For example, `csr/apiserver` is a certificate if a node is named `csr`. */
export async function sortNames(
  session: Session,
  names: readonly string[],
  at: number,
): Promise<SortedNames> {
  const unique = [...new Set(names)];
  const ambiguous = unique.filter((name) => tryParseRepairTarget(name) !== null);
  const taken = ambiguous.length === 0 ? [] : await findCertificateNames(session, ambiguous, at);
  const parsed = unique.map((name) => ({
    name,
    target: taken.includes(name) ? null : tryParseRepairTarget(name),
  }));
  return {
    targets: parsed.flatMap(({ target }) => target ?? []),
    certificates: parsed.flatMap(({ name, target }) => (target === null ? name : [])),
  };
}

async function findCertificateNames(
  session: Session,
  names: readonly string[],
  at: number,
): Promise<readonly string[]> {
  if (session.places.length === 0) return [];
  try {
    const { read, unread } = await readRunning(session, { at, commands: null, names });
    const known = new Set(
      read.flatMap(({ facts }) => [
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
