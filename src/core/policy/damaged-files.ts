// Finds the damaged files that would stop a Kubernetes component at its next start. Pure.
import type { Address } from "../model/address.ts";
import type { AnyFinding, FindingCode } from "../model/finding.ts";
import { type Component, isSigningFile, type NamedFile } from "../model/processes.ts";
import { check } from "./check.ts";
import type { Facts } from "./facts.ts";

export interface DamagedFile {
  readonly finding: AnyFinding;
  /** True for a CA or a service account key, which a renewal cannot recreate. */
  readonly isShared: boolean;
}

const damageCodes: ReadonlySet<FindingCode> = new Set([
  "authority-key-does-not-match",
  "authority-missing",
  "certificate-broken",
  "certificate-missing",
  "file-truncated",
  "key-broken",
  "key-does-not-match",
  "key-missing",
  "kubeconfig-broken",
  "kubeconfig-missing",
  "link-dangling",
] as const);

/** Returns the files that a component refers to and cannot load. A running process hides such damage until it restarts. */
export function listDamagedFiles(facts: Facts): readonly DamagedFile[] {
  return check(facts, { withinMs: 0 }).flatMap((finding) => {
    const { code, severity, slot, address } = finding;
    if (code !== "signing-key-missing" && !(damageCodes.has(code) && severity === "critical")) return [];
    const isShared = facts.authorities.has(slot ?? "") || facts.keyPairs.some((one) => one.slot.id === slot);
    // A rotation maintains the separate signing certificate file, so only damage to the CA itself counts for it.
    const isRead = listReaders(facts, address).some(({ file }) => isShared || !isSigningFile(file));
    return isRead ? [{ finding, isShared }] : [];
  });
}

/** Returns the components on the file's node that need it, each with its reference to the file. */
export function listReaders(
  { inventory }: Facts,
  address: Address,
): readonly { readonly component: Component; readonly file: NamedFile }[] {
  const { processes = [] } = inventory.nodes.find(({ node }) => node === address.node) ?? {};
  return processes.flatMap(({ component, files }) =>
    files.flatMap((file) =>
      component !== null && file.isOptional !== true && [file.path, file.key].includes(address.path)
        ? [{ component, file }]
        : [],
    ),
  );
}
