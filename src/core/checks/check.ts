// Runs all checks on the facts and returns every finding, most severe first. Reads neither the clock nor any file.
import { fileAddress, formatAddress } from "../model/address.ts";
import type { AnyFinding, Severity } from "../model/checks/finding.ts";
import type { LostAddress } from "../model/cluster/moved-node.ts";
import type { DiscoveryNote, NodeInventory } from "../model/pki/inventory.ts";
import type { Reason } from "../model/reason.ts";
import { isSamePublicKey } from "../pki/public-keys.ts";
import { checkAuthority } from "./certificates/authority-checks.ts";
import { checkSlot, externallyManaged } from "./certificates/certificate-checks.ts";
import { checkFoundFiles } from "./certificates/found-file-checks.ts";
import { formerAddresses } from "./certificates/kubeconfig-checks.ts";
import { fileFindings, objectFindings } from "./certificates/object-checks.ts";
import { withSigningKeyFindings } from "./certificates/signing-key.ts";
import type { Facts, KeyPairFacts, Stored } from "./facts.ts";
import { createFindingFactory, createFileFindingFactory } from "./finding-factory.ts";
import { withUserKubeconfigs } from "./kubeconfigs/user-kubeconfigs.ts";
import { clockFindings } from "./nodes/clock-ahead.ts";
import { checkCoverage } from "./nodes/coverage-checks.ts";
import { oldAuthorityFindings } from "./nodes/missed-rotation.ts";
import { nodeDifferences } from "./nodes/node-differences.ts";
import { adaptToOpenRotations, missingChangeFindings, openRotationFindings } from "./nodes/open-rotation.ts";
import { platformFindings, managerFindings } from "./nodes/platform-checks.ts";
import { checkRejectedKubelets } from "./nodes/rejected-kubelets.ts";
import type { CheckOptions } from "./readable-slot.ts";
import { isForbidden, isPermissionFinding } from "./unreadable.ts";

declare module "../model/checks/finding.ts" {
  interface FindingParams {
    /** `context` is the context that points to this cluster, or empty. */
    "context-missing": {
      readonly path: string;
      readonly context: string;
      /** Set if no component depends on the file. */
      readonly isOptional?: true;
    };
    "manifest-broken": { readonly path: string; readonly reason: Reason };
    "kubelet-config-broken": { readonly path: string; readonly reason: Reason };
    "service-account-pair-differs": { readonly path: string };
    /** In `path`, each byte that is not valid UTF-8 is escaped, as in `\\xff`. */
    "name-not-utf8": { readonly path: string };
    "node-address-lost": LostAddress;
    "external-etcd": { readonly source: string };
    "etcd-unit-unclear": { readonly path: string; readonly reason: Reason };
    "credential-without-certificate": { readonly path: string; readonly kind: string };
  }
}

const rank: Readonly<Record<Severity, number>> = { critical: 0, warning: 1, info: 2 };

/** Returns all findings about stored files, sorted by severity, node and name. A clock finding comes first. */
export function check(facts: Facts, options: CheckOptions): readonly AnyFinding[] {
  const context = { facts, ...options };
  const all = [
    ...[...facts.slots.values()].flatMap((slot) => [
      ...checkSlot(slot, context),
      ...fileFindings(facts, slot, options.withinMs),
    ]),
    ...[...facts.authorities.values()].flatMap((authority) => checkAuthority(authority, facts, options)),
    ...facts.keyPairs.flatMap((pair) => checkKeyPair(pair, facts)),
    ...checkFoundFiles(facts, options.withinMs),
    ...nodeDifferences(facts),
    ...oldAuthorityFindings(facts),
    ...formerAddresses(facts),
    ...checkRejectedKubelets(facts),
    ...externallyManaged(facts),
    ...managerFindings(facts),
    ...openRotationFindings(facts),
    ...missingChangeFindings(facts),
    ...facts.inventory.nodes.flatMap((node) => [
      ...notesWithoutTokenKubeconfigs(node).flatMap(noteFinding),
      ...lostAddressFindings(node),
      ...platformFindings(node),
      ...checkCoverage(node, context),
    ]),
  ];
  const order = (a: AnyFinding, b: AnyFinding): number =>
    rank[a.severity] - rank[b.severity] ||
    compare(a.node, b.node) ||
    compare(a.name, b.name) ||
    compare(a.code, b.code);
  return [
    ...clockFindings(facts),
    ...withoutGuesses(
      unique(
        markDueExternalCas(
          adaptToOpenRotations(withSigningKeyFindings(withUserKubeconfigs(all, facts), facts), facts),
        ),
      ).map(escalateIfForbidden),
      facts,
    ).sort(order),
  ];
}

function lostAddressFindings({ node, lostAddresses = [] }: NodeInventory): readonly AnyFinding[] {
  return lostAddresses
    .filter(({ isInferred }) => !isInferred)
    .map((params) => ({
      code: "node-address-lost",
      severity: "critical",
      node,
      slot: null,
      name: node,
      address: fileAddress(node, "/"),
      params,
    }));
}

/** Marks the findings about external CAs whose certificates have expired or are due for renewal. */
function markDueExternalCas(findings: readonly AnyFinding[]): readonly AnyFinding[] {
  return findings.map((finding) => {
    if (finding.code !== "externally-managed") return finding;
    const due = findings.filter(
      ({ code, params }) =>
        (code === "certificate-expired" || code === "certificate-expiring") &&
        params.obstacle?.code === "authority-elsewhere" &&
        params.obstacle.authority === finding.params.authority,
    );
    if (due.length === 0) return finding;
    const certificates = due.some(({ code }) => code === "certificate-expired") ? "expired" : "due";
    return { ...finding, params: { ...finding.params, certificates } };
  });
}

/** Raises a finding to critical if the current user cannot read the file, because the file may hide any problem. */
function escalateIfForbidden(finding: AnyFinding): AnyFinding {
  return isPermissionFinding(finding) ? { ...finding, severity: "critical" } : finding;
}

/** Drops `common-name-unexpected` findings for nodes whose name is uncertain because access to a manifest was denied. */
function withoutGuesses(findings: readonly AnyFinding[], { inventory }: Facts): AnyFinding[] {
  const unnamed = new Set(
    inventory.nodes.flatMap(({ notes }) =>
      notes.flatMap(({ code, address, detail }) =>
        code === "manifest-unreadable" && isForbidden(detail) ? [address.node] : [],
      ),
    ),
  );
  return findings.filter(({ code, node }) => code !== "common-name-unexpected" || !unnamed.has(node));
}

/** Sorts findings by severity, most severe first. Findings of equal severity keep their order. */
export function worstFirst(findings: readonly AnyFinding[]): readonly AnyFinding[] {
  return findings.toSorted((a, b) => rank[a.severity] - rank[b.severity]);
}

export function findWorstSeverity(findings: readonly AnyFinding[]): Severity | null {
  return findings.reduce<Severity | null>(
    (worst, finding) => (worst === null || rank[finding.severity] < rank[worst] ? finding.severity : worst),
    null,
  );
}

function checkKeyPair(pair: KeyPairFacts, facts: Facts): readonly AnyFinding[] {
  const { slot, privateKey, publicKeys } = pair;
  const report = createFindingFactory(slot, slot.privateKey);
  const differs =
    privateKey.state === "present" &&
    publicKeys.state === "present" &&
    !publicKeys.value.some((spkiDer) => isSamePublicKey(spkiDer, privateKey.value.spkiDer));
  return [
    ...keyPairFileFindings(slot, privateKey),
    ...keyPairFileFindings(slot, publicKeys),
    ...(differs ? [report("service-account-pair-differs", "critical", { path: slot.publicKey.path })] : []),
    ...pair.objects.flatMap((object) => objectFindings(slot, object, slot.privateKey.path, facts)),
  ];
}

/** Checks one file of the service account key pair. It cannot be regenerated, and the API server does not start without it. */
function keyPairFileFindings(slot: KeyPairFacts["slot"], keyFile: Stored<unknown>): readonly AnyFinding[] {
  if (keyFile.state === "present") return [];
  const { path } = keyFile.address;
  const report = createFindingFactory(slot, keyFile.address);
  if (keyFile.state === "unreadable")
    return [report("object-unreadable", "critical", { path, reason: keyFile.reason })];
  if (keyFile.state === "missing") {
    return keyFile.danglingLink === null
      ? [report("key-missing", "critical", { path })]
      : [report("link-dangling", "critical", { path, target: keyFile.danglingLink })];
  }
  if (keyFile.fault === "encrypted")
    return [report("key-encrypted", "warning", { path, format: keyFile.format })];
  return keyFile.fault === "truncated"
    ? [report("file-truncated", "critical", { path, bytes: keyFile.bytes })]
    : [report("key-broken", "critical", { path, reason: keyFile.reason })];
}

/** Returns the node's notes, except those about the platform's token kubeconfigs, which have a separate finding. */
function notesWithoutTokenKubeconfigs({ notes, platform }: NodeInventory): readonly DiscoveryNote[] {
  return notes.filter(
    ({ code, address }) =>
      code !== "kubeconfig-without-certificate" ||
      !(platform?.tokenKubeconfigs.includes(address.path) ?? false),
  );
}

function noteFinding(note: DiscoveryNote): readonly AnyFinding[] {
  const subject = { id: formatAddress(note.address), node: note.address.node, name: note.address.path };
  const report = createFindingFactory(subject, note.address);
  const { path } = note.address;
  switch (note.code) {
    case "manifest-unreadable":
    case "kubeconfig-unreadable":
    case "home-unreadable":
    case "kubelet-config-unreadable":
      return [report("object-unreadable", "warning", { path, reason: note.detail })];
    case "manifest-broken":
      return [report("manifest-broken", "critical", { path, reason: note.detail })];
    case "kubeconfig-broken":
      return [report("kubeconfig-broken", "critical", { path, reason: note.detail })];
    case "found-kubeconfig-broken":
      return [
        createFileFindingFactory(note.address)("found-file-unusable", "warning", { path, fault: "damaged" }),
      ];
    case "context-missing":
      return [report("context-missing", "warning", { path, context: note.detail })];
    case "kubelet-config-broken":
      return [report("kubelet-config-broken", "warning", { path, reason: note.detail })];
    case "kubeconfig-without-certificate":
      return [
        report("credential-without-certificate", note.detail === "no credential" ? "warning" : "info", {
          path,
          kind: note.detail,
        }),
      ];
    case "name-not-utf8":
      return [report("name-not-utf8", "warning", { path: note.detail })];
    case "etcd-unit-unclear":
      return [report("etcd-unit-unclear", "warning", { path, reason: note.detail })];
    case "external-etcd":
      return [report("external-etcd", "info", { source: note.detail })];
  }
}

/** Removes duplicate file findings, which occur when two slots share one file. */
function unique(findings: readonly AnyFinding[]): AnyFinding[] {
  const seen = new Set<string>();
  return findings.filter((finding) => {
    const isFileFinding = [
      "mode-too-open",
      "owner-unexpected",
      "link-leaves-tree",
      "context-missing",
    ].includes(finding.code);
    const key = isFileFinding ? `${finding.code} ${formatAddress(finding.address)}` : "";
    if (!key) return true;
    if (seen.has(key)) return false;
    seen.add(key);
    return true;
  });
}

function compare(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
