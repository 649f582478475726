// Stops a rotation while a control-plane process could not survive a restart. Pure.
import { formatAddress } from "../../model/address.ts";
import { AppError } from "../../model/errors.ts";
import type { AnyFinding } from "../../model/finding.ts";
import type { RotatedKey, RotationRecord } from "../../model/key-rotation.ts";
import { listDamagedFiles } from "../../policy/damaged-files.ts";
import type { Facts } from "../../policy/facts.ts";

/**
 * Refuses a stage if a Kubernetes component cannot load one of its files. It does not matter which stage restarts that
 * component, because a repair is simplest before the keys change.
 * @throws AppError `rotation-refused` (`damaged-files`)
 */
export function refuseDamagedFiles(facts: Facts, { keys }: RotationRecord): void {
  const files = listDamagedFiles(facts)
    .filter(({ finding }) => !keys.some((key) => isLeftToRotation(facts, finding, key)))
    .map(({ finding: { address } }) => `${address.node}:${address.path}`);
  if (files.length > 0)
    throw new AppError("rotation-refused", { why: "damaged-files", files: [...new Set(files)] });
}

/** Checks whether the damage cannot be repaired before `key` is replaced, or is repaired by repeating a stage. */
function isLeftToRotation(facts: Facts, finding: AnyFinding, { name, isLost }: RotatedKey): boolean {
  if (finding.code === "authority-key-does-not-match") return finding.name === name;
  if (isLost !== true) return false;
  const keyFiles = [
    ...[...facts.authorities.values()].flatMap(({ slot }) => (slot.name === name ? slot.key : [])),
    ...facts.keyPairs.flatMap(({ slot }) => (slot.name === name ? slot.privateKey : [])),
  ];
  return (
    keyFiles.map(formatAddress).includes(formatAddress(finding.address)) ||
    facts.slots.get(finding.slot ?? "")?.slot.authority === name
  );
}
