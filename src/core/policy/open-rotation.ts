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

/**
 * Adapts findings to the open rotations. A CA bundle is part of a rotation, so it is not reported. Pods that hold the old CA are
 * marked, because the rotation restarts them and a renewal does not.
 */
export function adaptToOpenRotations(
  findings: readonly AnyFinding[],
  { openRotations = [] }: Facts,
): readonly AnyFinding[] {
  const rotated = new Set<string>(
    openRotations.flatMap(({ record }) => record?.keys.map(({ name }) => name) ?? []),
  );
  return findings.flatMap((finding): readonly AnyFinding[] => {
    if (finding.code === "authority-bundle" && rotated.has(finding.name)) return [];
    return finding.code === "pods-old-ca" && rotated.has("ca")
      ? [{ ...finding, params: { ...finding.params, isRotating: true } }]
      : [finding];
  });
}
