// Finds the files that would stop a Kubernetes component at its next start. A running process hides such damage. Pure.
import { type Address, fileAddress } from "../../model/address.ts";
import type { FindingCode } from "../../model/checks/finding.ts";
import { type Component, isSigningFile, type NamedFile } from "../../model/cluster/processes.ts";
import { type CertificateSlot, isIssued, type NodeInventory } from "../../model/pki/inventory.ts";
import type { Certificate } from "../../pki/certificate.ts";
import type { Facts, SlotFacts, Stored } from "../facts.ts";
import { isFixedByRenewal } from "../fixed-by-renewal.ts";
import { isKubeletSlot } from "../nodes/consumers.ts";
import { addressOf } from "../readable-slot.ts";
import { hasSystemCode, isForbidden } from "../unreadable.ts";
import { checkSlot } from "./certificate-checks.ts";
import { hasMatchingKey } from "./issuer-checks.ts";
import { isWithoutCertificate } from "./stored-checks.ts";

interface FileFault {
  readonly address: Address;
  /**
   * - `unusable`: the file is missing, or cannot be read or parsed.
   * - `mismatched`: the key belongs to another certificate.
   * - `rejected`: the process can load the file, but its TLS handshakes would fail.
   */
  readonly fault: "unusable" | "mismatched" | "rejected";
}

export type DamagedFile = FileFault & { readonly readers: readonly Component[] } & (
    | { readonly kind: "leaf"; readonly slot: CertificateSlot }
    /** `name` is the name of the CA or the service account key pair. */
    | { readonly kind: "trust" | "ca-key" | "token-key"; readonly name: string }
    | { readonly kind: "configuration" | "manifest" }
  );

/** Returns the damaged files that Kubernetes components need. `check` has a finding for each of them. */
export function listDamagedFiles(facts: Facts): readonly DamagedFile[] {
  return [
    ...listDamagedSharedFiles(facts),
    ...[...facts.slots.values()].flatMap((slot) => findDamagedLeaf(facts, slot) ?? []),
    ...facts.inventory.nodes.flatMap(listDamagedConfiguration),
  ];
}

/** Checks whether the repair is a renewal, which cannot start while another run is unfinished. */
export function needsRenewal(file: DamagedFile): boolean {
  return file.kind === "leaf" && isIssued(file.slot);
}

/** Checks whether an interrupted run can be the cause. It may have replaced one file of a pair, or moved a manifest to stop a pod. */
export function mayBeTemporary({ kind, fault }: DamagedFile): boolean {
  return fault !== "unusable" || kind === "manifest";
}

/** Returns the damaged files of CAs and service account key pairs. A renewal cannot recreate them. */
export function listDamagedSharedFiles(facts: Facts): readonly DamagedFile[] {
  const candidates = [
    ...[...facts.authorities.values()].flatMap(({ slot: { name }, certificate, key, signing }) => [
      { kind: "trust" as const, name, found: findUnusable(certificate) },
      { kind: "ca-key" as const, name, found: findKeyFault(signing, key) },
    ]),
    ...facts.keyPairs.flatMap(({ slot: { name }, privateKey, publicKeys }) => [
      { kind: "token-key" as const, name, found: findUnusable(privateKey) },
      { kind: "trust" as const, name, found: findUnusable(publicKeys) },
    ]),
  ];
  return candidates.flatMap(({ kind, name, found }) => {
    if (found === null) return [];
    const readers = listReferences(facts, found.address).map(({ component }) => component);
    return readers.length === 0 ? [] : [{ ...found, kind, name, readers }];
  });
}

/** Returns why a process cannot load a certificate and its key, or null if it can or if the certificate is optional and absent. */
export function findLoadFault(found: SlotFacts): FileFault | null {
  const { slot, certificate, key } = found;
  if (certificate.state === "missing" && (slot.optional || isWithoutCertificate(found))) return null;
  if (certificate.state !== "present") return findUnusable(certificate);
  return slot.holder.form === "pem" && slot.holder.key === null
    ? null
    : findKeyFault(certificate.value.leaf, key);
}

/** A file that only the current user may not read is not damaged. */
function findUnusable(stored: Stored<unknown>): FileFault | null {
  if (stored.state === "present" || (stored.state === "unreadable" && isForbidden(stored.reason)))
    return null;
  return { address: stored.address, fault: "unusable" };
}

function findKeyFault(certificate: Certificate | null, key: SlotFacts["key"]): FileFault | null {
  if (key.state !== "present") return findUnusable(key);
  return certificate === null || hasMatchingKey(certificate, key)
    ? null
    : { address: key.value.address, fault: "mismatched" };
}

function findDamagedLeaf(facts: Facts, found: SlotFacts): DamagedFile | null {
  const { slot } = found;
  const readers: readonly Component[] = isKubeletSlot(slot)
    ? ["kubelet"]
    : [addressOf(found), ...(slot.namedBy ? [slot.namedBy.file] : [])]
        .flatMap((address) => listReferences(facts, address))
        // A rotation maintains the separate signing certificate file, so only damage to the CA itself counts.
        .flatMap(({ component, file }) => (isSigningFile(file) ? [] : component));
  const fault = readers.length === 0 ? null : findLeafFault(facts, found);
  return fault && { ...fault, kind: "leaf", slot, readers };
}

/** Returns why a client or server would not work with a certificate, or null. */
export function findLeafFault(facts: Facts, found: SlotFacts): FileFault | null {
  return findLoadFault(found) ?? findRejection(facts, found);
}

const rejectionCodes: ReadonlySet<FindingCode> = new Set([
  "certificate-expired",
  "kubeconfig-authority-differs",
  "wrong-issuer",
] as const);

function findRejection(facts: Facts, found: SlotFacts): FileFault | null {
  const finding = checkSlot(found, { facts, withinMs: 0 }).find(
    (one) => one.severity === "critical" && rejectionCodes.has(one.code) && isFixedByRenewal(one),
  );
  if (finding === undefined) return null;
  const { node, code, params, address } = finding;
  return {
    address: code === "kubeconfig-authority-differs" ? fileAddress(node, params.path) : address,
    fault: "rejected",
  };
}

/** Returns the damaged manifests, and the damaged or missing files that are not certificates, such as the kubelet's configuration. */
export function listDamagedConfiguration(inventory: NodeInventory): readonly DamagedFile[] {
  const { node, notes, processes = [], missingManifests = [] } = inventory;
  const describe = (kind: "configuration" | "manifest", path: string, reader: Component): DamagedFile => ({
    kind,
    address: fileAddress(node, path),
    fault: "unusable",
    readers: [reader],
  });
  return [
    ...notes.flatMap(({ code, address: { path } }) => {
      if (code === "manifest-broken") return describe("manifest", path, "kubelet");
      return code === "kubelet-config-broken" ? describe("configuration", path, "kubelet") : [];
    }),
    ...missingManifests.map(({ manifest }) => describe("manifest", manifest, "kubelet")),
    ...processes.flatMap(({ component, unread }) =>
      unread.flatMap(({ path, reason }) =>
        component !== null && hasSystemCode(reason, "ENOENT")
          ? describe("configuration", path, component)
          : [],
      ),
    ),
  ];
}

/** Returns the components on the file's node that need it, each with its reference to the file. */
export function listReferences(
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
