// Finds the certificates in the files that the operator names by their path.
import { posix } from "node:path";
import type { CertificateSlot, NodeInventory } from "../../../core/model/pki/inventory.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { DiscoveryContext } from "../context.ts";
import { findSlotsAt } from "../processes/readers.ts";
import { resolveHolderLocation } from "./adopt.ts";
import { slotsInFile, usesKeyOfOther } from "./stored-credentials.ts";

/**
 * Converts a certificate path from the command line to an absolute path on the node. The accepted forms are `/PATH`, `PATH`,
 * `NODE/PATH` and `NODE:/PATH`.
 */
export function pathOnNode(name: string, node: string): string {
  const hasNode = name.startsWith(`${node}/`) || name.startsWith(`${node}:`);
  // `#USER` selects one user of a kubeconfig.
  return posix.resolve("/", name.slice(hasNode ? node.length + 1 : 0).replace(/#.*$/, ""));
}

/**
 * Reads the certificates in the files that the operator specified (`names`), except those already discovered (`known`). The
 * results are not yet marked as renewable.
 */
export async function requestedSlots(
  discovery: DiscoveryContext,
  names: readonly string[],
  known: readonly CertificateSlot[],
): Promise<readonly CertificateSlot[]> {
  const { view } = discovery;
  const slots: CertificateSlot[] = [];
  for (const name of names) {
    const path = pathOnNode(name, view.node);
    if ((await findSlotsAt(view, [path], [...known, ...slots])).length > 0) continue;
    const taken = await Promise.all(
      [...known, ...slots].map(({ holder }) => resolveHolderLocation(view, holder)),
    );
    for (const slot of await slotsInFile(discovery, path)) {
      if (taken.includes(await resolveHolderLocation(view, slot.holder))) continue;
      if (!(await usesKeyOfOther(view, slot, known))) slots.push(slot);
    }
  }
  return slots;
}

/**
 * Maps each path that the operator specified (`names`) to the ids of the matching certificates on this node. Omits paths that
 * match no certificate.
 */
export async function matchRequested(
  view: NodeView,
  names: readonly string[],
  slots: readonly CertificateSlot[],
): Promise<NonNullable<NodeInventory["requested"]>> {
  const matches = await Promise.all(
    names.map(async (name) => {
      const [user = ""] = /#.*$/.exec(name) ?? [];
      const found = await findSlotsAt(view, [pathOnNode(name, view.node)], slots);
      return { name, slots: found.map(({ id }) => id).filter((id) => id.endsWith(user)) };
    }),
  );
  return matches.filter((match) => match.slots.length > 0);
}
