// Reads the file that marks an unfinished key rotation on a node.
import type { Facts } from "../../core/checks/facts.ts";
import { formatAddress } from "../../core/model/address.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import type { NodeInventory } from "../../core/model/pki/inventory.ts";
import { findRecordPath, listRecordAddresses } from "../../core/plan/rotation/locations.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";

/** Predicts the record's path, so that it can be prefetched from a remote node together with the certificates. */
export function expectedRecordPaths(node: NodeInventory): readonly string[] {
  const path = findRecordPath(node);
  return path === null ? [] : [path];
}

/** Adds the record of an open rotation to the facts of one node. The parser is loaded only if the record exists. */
export async function withOpenRotation(view: NodeView, facts: Facts): Promise<Facts> {
  const [address] = listRecordAddresses(facts);
  if (address === undefined) return facts;
  const reading = await view.read(address.path);
  if (reading.state !== "present") return facts;
  const { parseRotationRecord } = await import("../../core/plan/rotation/record.ts");
  const record = attempt(() => parseRotationRecord(formatAddress(address), reading.bytes));
  return { ...facts, openRotations: [{ address, record: isAppError(record) ? null : record }] };
}
