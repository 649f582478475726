// Stops a rotation while a Kubernetes component could not survive a restart. Pure.
import {
  type DamagedFile,
  listDamagedFiles,
  mayBeTemporary,
  needsRenewal,
} from "../../checks/certificates/damaged-files.ts";
import { type Facts, isSlotExpired } from "../../checks/facts.ts";
import { nodeDifferences } from "../../checks/nodes/node-differences.ts";
import { formatAddress } from "../../model/address.ts";
import { distinct } from "../../model/distinct.ts";
import { AppError } from "../../model/errors.ts";
import type { RotatedKey, RotationRecord } from "../../model/plan/key-rotation.ts";
import type { RunId } from "../../model/run/run-state.ts";
import { listUnreadFiles, refuseUnreadFiles } from "../common/unread-files.ts";
import type { StageChanges } from "./changes.ts";
import type { StageProgress } from "./stage-progress.ts";

/** The keys of a rotation, and the names that the operator passed to `--ignore`. */
type Scope = Pick<RotationRecord, "keys"> & { readonly ignored?: readonly string[] };

/**
 * Refuses a stage if a Kubernetes component cannot use one of its files. It does not matter which stage restarts that
 * component, because a repair is simplest before the keys change.
 * @throws AppError `rotation-refused` (`damaged-files`)
 */
export function refuseDamagedFiles(facts: Facts, scope: Scope): void {
  refuse(listBlockingFiles(facts, scope));
}

/**
 * Refuses a rotation that would leave the old keys in a file that it cannot read. Damaged files have their own refusal.
 * @throws AppError `refused`
 */
export function refuseUncheckedFiles(facts: Facts, ignored: readonly string[]): void {
  const unread = listUnreadFiles(facts);
  if (unread.length === 0) return;
  const excluded = new Set([...ignored, ...listDamagedFiles(facts).map(formatName)]);
  refuseUnreadFiles(unread.filter((file) => !excluded.has(formatName(file))));
}

/**
 * Refuses to resume the run of a stage if one of its remaining restarts would fail.
 * @throws AppError `rotation-refused` (`damaged-files`)
 */
export function refuseDamagedResume(facts: Facts, scope: Scope, progress: StageProgress): void {
  const files = listBlockingFiles(facts, scope).filter(
    (file) =>
      isReadBy(file, progress.pendingRestarts) &&
      !(progress.partialNodes.includes(file.address.node) && mayBeTemporary(file)),
  );
  // `check` advises these repairs only after the run has ended.
  const needsClose = files.some((file) => needsRenewal(file) || mayBeTemporary(file));
  refuse(files, needsClose ? progress.run : undefined);
}

/**
 * Refuses to roll back runs if that restarts a process which needs a damaged file. The rollback itself checks the files that
 * it restores.
 * @throws AppError `rotation-refused` (`damaged-files`)
 */
export function refuseDamagedRollback(facts: Facts, scope: Scope, runs: readonly StageProgress[]): void {
  const restarts = runs.flatMap(({ startedRestarts }) => startedRestarts);
  const restored = new Set(runs.flatMap(({ written }) => written));
  refuse(
    listBlockingFiles(facts, scope).filter(
      (file) =>
        isReadBy(file, restarts) && !mayBeTemporary(file) && !restored.has(formatAddress(file.address)),
    ),
  );
}

/**
 * Refuses to edit a manifest that has a duplicate. The kubelet may keep running the duplicate, and a controller-manager with the
 * previous flags looks healthy until it becomes the leader.
 * @throws AppError `rotation-refused` (`duplicate-manifests`)
 */
export function refuseDuplicateManifests({ inventory }: Facts, { writes }: StageChanges): void {
  const files = inventory.nodes.flatMap(({ node, copiedManifests = [] }) =>
    copiedManifests
      .filter(({ original }) =>
        writes.some(({ object: { address } }) => address.node === node && address.path === original),
      )
      .map(({ path }) => `${node}:${path}`),
  );
  if (files.length > 0) throw new AppError("rotation-refused", { why: "duplicate-manifests", files });
}

function refuse(damaged: readonly DamagedFile[], openRun?: RunId): void {
  if (damaged.length === 0) return;
  const files = distinct(damaged.map(formatName));
  throw new AppError("rotation-refused", { why: "damaged-files", files, ...(openRun && { openRun }) });
}

function formatName({ address }: Pick<DamagedFile, "address">): string {
  return `${address.node}:${address.path}`;
}

function isReadBy({ address, readers }: DamagedFile, processes: StageChanges["restarts"]): boolean {
  return processes.some(
    ({ node, consumer }) => node === address.node && readers.some((one) => one === consumer),
  );
}

function listBlockingFiles(facts: Facts, { keys, ignored = [] }: Scope): readonly DamagedFile[] {
  // `renew` is refused on a node that has missed stages, so only the rotation can replace its expired certificates.
  const lagging = new Set(
    nodeDifferences(facts).flatMap(({ node, name }) => (keys.some((key) => key.name === name) ? node : [])),
  );
  return listDamagedFiles(facts).filter(
    (file) =>
      !ignored.includes(formatName(file)) &&
      !(file.fault === "rejected" && lagging.has(file.address.node)) &&
      !keys.some((key) => isLeftToRotation(facts, file, key)),
  );
}

/** Checks whether the damage cannot be repaired before `key` is replaced, or is repaired by repeating a stage. */
function isLeftToRotation(facts: Facts, file: DamagedFile, { name, isLost }: RotatedKey): boolean {
  if (file.kind === "ca-key" || file.kind === "token-key")
    return file.name === name && (isLost === true || file.fault === "mismatched");
  if (file.kind !== "leaf" || isLost !== true) return false;
  // The rotation that ends an outage also renews the expired certificates of the other CAs.
  return file.slot.authority === name || (file.fault === "rejected" && isSlotExpired(facts, file.slot.id));
}
