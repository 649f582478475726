// Describes an object that a plan writes and how its content is produced.
import type { ObjectFacts } from "../../checks/facts.ts";
import { type Address, formatAddress } from "../../model/address.ts";
import type { Content } from "../../model/plan/plan.ts";
import type { SettingsEdit } from "../../model/plan/reconfiguration.ts";

export interface PlannedWrite {
  readonly address: string;
  readonly facts: ObjectFacts;
  readonly content: Content;
  readonly edit?: SettingsEdit;
  readonly isKey: boolean;
  /** True if a rollback keeps the object. See `SwapStep`. */
  readonly isKept?: true;
}

/**
 * Returns the hash and attributes that represent a file or Secret that does not exist yet. A file gets the permissions
 * `mode`, and the owner of the existing file `like`. If `like` is omitted, the owner is root.
 */
export function absentObject(address: Address, mode: number, like?: ObjectFacts): ObjectFacts {
  const owner = like ? like.permissions : { uid: 0, gid: 0 };
  return {
    address,
    sha256: "absent",
    size: 0,
    link: null,
    linkLeavesTree: false,
    ...(owner && { permissions: { ...owner, mode } }),
  };
}

export interface FileEdit {
  readonly object: ObjectFacts;
  readonly edit: SettingsEdit;
}

/** Adds edits to the writes of the same files, and appends a write for each other edit. */
export function withEdits(
  written: readonly PlannedWrite[],
  edits: readonly FileEdit[],
): readonly PlannedWrite[] {
  if (edits.length === 0) return written;
  const writes = new Map(written.map((write) => [write.address, write]));
  for (const { object, edit } of edits) {
    const address = formatAddress(object.address);
    const unchanged = {
      address,
      facts: object,
      content: { form: "copy", from: address },
      isKey: false,
    } as const;
    writes.set(address, { ...(writes.get(address) ?? unchanged), edit });
  }
  return [...writes.values()];
}
