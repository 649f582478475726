// Reports key rotations that are not finished.
import { distinctBy } from "../model/distinct.ts";
import type { AnyFinding } from "../model/finding.ts";
import type { Facts } from "./facts.ts";

/** Returns one finding for each open rotation, at the first node that has its record. */
export function openRotationFindings({ openRotations = [] }: Facts): readonly AnyFinding[] {
  return distinctBy(openRotations, ({ record }) => record?.id ?? "").map(({ address, record }) => ({
    code: "rotation-open",
    severity: "warning",
    node: address.node,
    slot: null,
    name: address.path,
    address,
    params: { keys: record?.keys.map(({ name }) => name) ?? [], startedAt: record?.startedAt ?? null },
  }));
}
