// Decides what happens to leaf certificates whose files are missing or damaged: a renewal recreates them, or the operator has to
// restore them. Pure.
import { hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import { isDirectory } from "../../checks/certificates/truncated-certificate.ts";
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import { findInstallerCopy, findInstallerOriginal } from "../../checks/nodes/etcd-installer-files.ts";
import { isWorkersOnly } from "../../checks/obstacle.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { FileRepair, NodeFile } from "../../model/checks/next-step.ts";
import { distinct, distinctBy } from "../../model/distinct.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import { isSelfIssued } from "../../pki/verify.ts";
import { type Planner, renewalOfDue } from "./trial-renewal.ts";

export interface DamagedLeaves {
  /** The files that must be removed before a renewal can recreate them, or copied from another node. */
  readonly repairs: readonly FileRepair[];
  /** The files that no renewal recreates, because the certificate's identity is unknown or its CA is external. */
  readonly lost: readonly NodeFile[];
}

/** Returns each file once, even if it serves several roles. A needed file that cannot be recreated is never moved aside. */
export function classifyDamagedLeaves(
  facts: Facts,
  findings: readonly AnyFinding[],
  plan: Planner,
): DamagedLeaves {
  const damaged = findings.flatMap((finding) => {
    const { node, slot, address } = finding;
    const state = findState(facts, finding);
    return state === null || slot === null ? [] : [{ slot, state, file: { node, path: address.path } }];
  });
  const overwritten = findings.flatMap(({ code, params, node, slot, address }) =>
    code === "is-authority" &&
    params.isCorrected !== true &&
    slot !== null &&
    holdsRootCa(facts.slots.get(slot))
      ? { slot, file: { node, path: address.path } }
      : [],
  );
  if (damaged.length + overwritten.length === 0) return { repairs: [], lost: [] };
  const request = { ...renewalOfDue(0), slots: damaged.map(({ slot }) => slot), skipsUnreachable: true };
  const { refusals = [] } =
    plan(
      request,
      damaged.map(({ file }) => file),
    ) ?? {};
  const refused = refusals.flatMap((one) => listUnrecreatable(facts, one));
  const unknown = new Set(refused.filter((id) => !isDispensable(facts.slots.get(id))));
  const keyOf = ({ file }: { readonly file: NodeFile }): string => `${file.node}:${file.path}`;
  const recreated = new Set(damaged.filter(({ slot }) => !unknown.has(slot)).map(keyOf));
  const files = distinctBy(damaged, keyOf);
  const removals = files.flatMap((one) =>
    one.state !== "missing" && recreated.has(keyOf(one)) ? { code: one.state, file: one.file } : [],
  );
  const others = [...files, ...distinctBy(overwritten, keyOf)]
    .filter((one) => !recreated.has(keyOf(one)))
    .map(({ slot, file }) => ({ file, copies: copyFromOtherNode(facts, slot, file) }));
  return {
    repairs: [...removals, ...others.flatMap(({ copies }) => copies)],
    lost: others.flatMap(({ file, copies }) => (copies.length === 0 ? file : [])),
  };
}

/** Returns the repairs that restore a certificate, and its key if necessary. Empty if no other node has them. */
function copyFromOtherNode(facts: Facts, id: string, file: NodeFile): readonly FileRepair[] {
  const lost = facts.slots.get(id);
  const source = lost && findInstallerCopy(facts, lost);
  if (!lost || source?.certificate.state !== "present" || source.key.state !== "present") return [];
  const { holder } = lost.slot;
  if (holder.form !== "pem" || holder.key === null || holder.key.path === file.path) return [];
  const { node, path } = source.key.value.address;
  const certificate: FileRepair = {
    code: "copy",
    file,
    from: { node, path: file.path },
    isPrivate: path === file.path,
    exists: lost.certificate.state !== "missing",
  };
  if (hasMatchingKey(source.certificate.value.leaf, lost.key)) return [certificate];
  const key = { file: { ...file, path: holder.key.path }, from: { node, path } };
  return [{ code: "copy", ...key, isPrivate: true, exists: lost.key.state !== "missing" }, certificate];
}

/** Returns the repairs that replace an installer's damaged copies with the pairs of the nodes that they belong to. */
export function repairInstallerCopies(facts: Facts, findings: readonly AnyFinding[]): readonly FileRepair[] {
  return findings.flatMap(({ code, params, node, address }) => {
    if (code !== "found-file-unusable" || params.fault !== "damaged") return [];
    const { key } = findInstallerOriginal(facts, address) ?? {};
    if (key?.state !== "present") return [];
    const source = key.value.address;
    const keys = facts.inventory.nodes.find((one) => one.node === node)?.search?.keys ?? [];
    return distinct([source.path, address.path]).map((path): FileRepair => ({
      code: "copy",
      file: { node, path },
      from: { node: source.node, path },
      isPrivate: path === source.path,
      exists: path === address.path || keys.includes(path),
    }));
  });
}

/** Returns the missing certificates that a refusal gives up on. A CSR needs the old certificate as its template. */
function listUnrecreatable(facts: Facts, refusal: Refusal): readonly string[] {
  // The control plane has the CA key that a worker lacks.
  const isExternal = refusal.code === "externally-managed" && !isWorkersOnly(facts);
  return isExternal || refusal.code === "missing-not-recreated" ? refusal.slots : [];
}

/** Checks whether a CA's own certificate has overwritten a leaf, whose identity is then lost. */
function holdsRootCa(found: SlotFacts | undefined): boolean {
  return found?.certificate.state === "present" && isSelfIssued(found.certificate.value.leaf);
}

/** Checks for a file such as super-admin.conf, which a node need not have and which the installer can create at any time. */
function isDispensable(found: SlotFacts | undefined): boolean {
  return found?.slot.optional === true && found.slot.expected.commonNames !== null;
}

function findState(
  facts: Facts,
  { code, params, slot, address, refusals = [] }: AnyFinding,
): "missing" | "move-aside" | "replace-directory" | null {
  const found = facts.slots.get(slot ?? "");
  if (found === undefined) return null;
  const stored = found.certificate;
  if (stored.state === "present" || stored.address.path !== address.path) return null;
  const isRefused = (wanted: string): boolean => refusals.some((refusal) => refusal.code === wanted);
  if (code === "object-unreadable") {
    if (params.isDirectory === true) return "replace-directory";
    return isDirectory(stored) && isIssued(found.slot) ? "move-aside" : null;
  }
  if (code === "certificate-missing" || code === "kubeconfig-missing")
    return refusals.some((one) => listUnrecreatable(facts, one).length > 0) ? "missing" : null;
  const repair = code === "file-truncated" ? params.repair?.code : undefined;
  if (repair !== undefined && (repair !== "renew-from-control-plane" || isWorkersOnly(facts))) return null;
  return stored.state === "broken" && isRefused("certificate-damaged") ? "move-aside" : null;
}
