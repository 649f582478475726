// Chooses the repair for the damaged files that would stop a component at its next start, and that no renewal replaces. Pure.
import {
  type DamagedFile,
  listDamagedConfiguration,
  listDamagedFiles,
  listDamagedSharedFiles,
  mayBeTemporary,
  needsRenewal,
} from "../../checks/certificates/damaged-files.ts";
import type { Facts } from "../../checks/facts.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { FileRepair, NextStep, NodeFile, Renewal } from "../../model/checks/next-step.ts";
import { repairSharedFiles, repairSigningKeys } from "../renew/shared-file-repairs.ts";
import { repairInstallerCopies } from "./damaged-leaves.ts";
import type { SituationWithFacts } from "./situation.ts";

/** Returns the repair for the damage that is reported only as a warning: a missing signing key, an installer's copy or a configuration file. */
export function repairBeforeRestart(facts: Facts, findings: readonly AnyFinding[]): NextStep | null {
  const repairs = [...repairSigningKeys(facts), ...repairInstallerCopies(facts, findings)];
  if (repairs.length > 0) return { code: "repair-files", repairs };
  return resolveFirst(facts.inventory.nodes.flatMap(listDamagedConfiguration), findings);
}

/**
 * Returns the lost files without which a renewal cannot restart a component. The trial planner misses them, because it plans no
 * restarts. As in `refuseDamagedRestarts`, a CA's private key is exempt.
 */
export function listLostForRestarts(
  { recreatedAuthorities, peers }: Renewal,
  { facts, findings, restartsProcesses }: SituationWithFacts,
): readonly NodeFile[] {
  // Other nodes may have copies.
  if (restartsProcesses !== true || (peers !== undefined && !("endpoint" in peers))) return [];
  const needed = listDamagedSharedFiles(facts).filter(
    (file) =>
      (file.kind === "trust" || file.kind === "token-key") && !recreatedAuthorities.includes(file.name),
  );
  return repairSharedFiles(facts, findings).flatMap(({ code, file }) =>
    code === "lost" && includesFile(needed, file) ? file : [],
  );
}

/** Returns the repairs for the CA keys that also sign tokens, as in kubeasz. No restart is planned without them. */
export function repairTokenSigningKeys(facts: Facts): readonly FileRepair[] {
  const needed = listDamagedSharedFiles(facts).filter(({ kind }) => kind !== "ca-key");
  return repairSigningKeys(facts).filter(({ file }) => includesFile(needed, file));
}

/** Returns the step for the signing keys that no checked node has. */
export function restoreSigningKeys(findings: readonly AnyFinding[]): NextStep | null {
  const files = findings.flatMap(({ code, node, params }) =>
    code === "signing-key-missing" && params.holder === undefined ? { node, path: params.path } : [],
  );
  return files.length > 0 ? { code: "restore-lost-files", files } : null;
}

/** Returns the repair that an unfinished run needs before it restarts processes. */
export function repairBeforeResume(facts: Facts | null, findings: readonly AnyFinding[]): NextStep | null {
  if (facts === null) return null;
  const damaged = listDamagedFiles(facts).filter((file) => !mayBeTemporary(file) && !needsRenewal(file));
  const repairs = [...repairSharedFiles(facts, findings), ...repairSigningKeys(facts)]
    .filter((repair) => repair.code !== "lost")
    .filter(({ file }) => includesFile(damaged, file));
  if (repairs.length > 0) return { code: "repair-files", repairs };
  // Only a rotation refuses to resume for other files, and it replaces a lost private key itself.
  if (facts.openRotations === undefined) return null;
  return resolveFirst(
    damaged.filter(({ kind }) => kind !== "ca-key" && kind !== "token-key"),
    findings,
  );
}

function resolveFirst(damaged: readonly DamagedFile[], findings: readonly AnyFinding[]): NextStep | null {
  const finding = findings.find(({ code, node, address, params }) =>
    includesFile(damaged, code === "named-unread" ? { node, path: params.path } : address),
  );
  return finding === undefined ? null : { code: "resolve-finding", finding };
}

function includesFile(damaged: readonly DamagedFile[], { node, path }: NodeFile): boolean {
  return damaged.some(({ address }) => address.node === node && address.path === path);
}
