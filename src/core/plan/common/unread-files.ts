// Finds the unreadable files that a plan would otherwise leave out (ADR 0041). Pure.
import type { Facts } from "../../checks/facts.ts";
import { type Address, addressAt, formatAddress } from "../../model/address.ts";
import { distinctBy } from "../../model/distinct.ts";
import { AppError } from "../../model/errors.ts";
import { isIssued, type NodeInventory } from "../../model/pki/inventory.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import type { Reason } from "../../model/reason.ts";

export interface UnreadFile {
  readonly address: Address;
  readonly reason: Reason;
}

/** An unreadable manifest hides its process, which would be neither drained nor restarted. A dangling link starts no process. */
export function listUnreadManifests({ notes }: NodeInventory): readonly UnreadFile[] {
  return notes.flatMap(({ code, address, detail }) =>
    code === "manifest-unreadable" && detail.code !== "link-dangling" ? { address, reason: detail } : [],
  );
}

/** Returns the unreadable manifests, certificates and keys. No process depends on a user's copy, which may be on a closed NFS export. */
export function listUnreadFiles({ inventory, slots }: Facts): readonly UnreadFile[] {
  const stored = [...slots.values()]
    .filter(({ slot }) => isIssued(slot) && slot.copyOf.length === 0)
    .flatMap(({ certificate, key }) => [certificate, key]);
  return [
    ...inventory.nodes.flatMap(listUnreadManifests),
    ...stored.filter((file) => file.state === "unreadable"),
  ];
}

/** Returns the directories that could not be listed. Those of a hosted control plane are collections of API objects. */
export function listUnreadDirectories(node: NodeInventory): readonly UnreadFile[] {
  const { notes, unlistedDirectories = [] } = node;
  return [
    ...notes.flatMap(({ code, address, detail }) =>
      code === "home-unreadable" ? { address, reason: detail } : [],
    ),
    ...unlistedDirectories.map(({ path, reason }) => ({ address: addressAt(node, path), reason })),
  ];
}

export function toUnreadRefusal({ address: { node, path }, reason }: UnreadFile): Refusal {
  return { code: "not-observed", slots: [`${node}:${path}`], reason, mayBeHung: false };
}

/** @throws AppError `refused` unless `files` is empty */
export function refuseUnreadFiles(files: readonly UnreadFile[]): void {
  const refusals = distinctBy(files, ({ address }) => formatAddress(address)).map(toUnreadRefusal);
  if (refusals.length > 0) throw new AppError("refused", { refusals });
}
