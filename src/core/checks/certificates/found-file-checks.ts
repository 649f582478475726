// Reports the unusable files next to the cluster's certificates, and the limits that the search has reached. Pure.
import { type Address, fileAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { escapeInvalidUtf8 } from "../../model/file-name-encoding.ts";
import type { SearchGap } from "../../model/pki/file-search.ts";
import { isInHome } from "../../model/pki/kubeconfig-file.ts";
import { findStoreOfAnchor } from "../../model/pki/trust-stores.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { isAuthority } from "../../pki/verify.ts";
import type { Facts, FoundFile, ObjectFacts } from "../facts.ts";
import { createFileFindingFactory } from "../finding-factory.ts";
import { parseInstallerPath } from "../nodes/etcd-installer-files.ts";
import { addressOf } from "../readable-slot.ts";
import { checkCaCopies } from "./ca-copies.ts";
import { checkFoundCertificates } from "./found-certificates.ts";
import { chainsToAnchor } from "./issuer-checks.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** No Kubernetes component uses the file. `owner` is the node whose etcd certificate an installer has copied here. */
    "found-file-unusable": {
      readonly path: string;
      readonly fault: "damaged" | "other-issuer" | "expired" | "key" | "reference" | "missing";
      readonly owner?: string;
      /** The node's CA certificate, if other nodes have a copy of it at `path`. */
      readonly caPath?: string;
    };
    "search-incomplete": { readonly path: string; readonly limit: SearchGap["cause"] };
  }
}

export function checkFoundFiles(facts: Facts, withinMs: number): readonly AnyFinding[] {
  const directories = listClusterDirectories(facts);
  return [
    ...checkCaCopies(facts, withinMs),
    ...checkFoundCertificates(facts, withinMs),
    ...checkNeighbors(facts, directories),
    ...checkReferences(facts),
    ...checkKeys(facts),
    ...checkLoneKeys(facts),
    ...checkFilesOfOtherNodes(facts),
    ...checkGaps(facts, directories),
  ];
}

/** Checks whether the finding is about a found file that no renewal repairs, so that its own advice is the next step. */
export function isAboutFoundFile({ code, slot }: AnyFinding, facts: Facts | null): boolean {
  if (code === "found-file-unusable" || code === "found-certificate-due" || code === "ca-copy-outdated")
    return true;
  const isDue = code === "certificate-expired" || code === "certificate-expiring";
  return isDue && facts?.slots.get(slot ?? "")?.slot.foundKey !== undefined;
}

/** Directories that many programs share, so that a file there says nothing about its neighbors. */
const sharedDirectory = /^\/etc(?:\/ssl(?:\/certs|\/private)?|\/pki\/tls\/\w+)?\/$|\/\.kube\/$/;

/** Returns the keys of the directories that hold a certificate of the cluster. */
function listClusterDirectories(facts: Facts): ReadonlySet<string> {
  const { foundFiles = [], slots, authorities } = facts;
  const anchors = [...authorities.values()].flatMap(({ signing }) => signing ?? []);
  const inDer = foundFiles
    .filter((file) => file.state === "der" && chainsToAnchor(file.certificate, [], anchors))
    .map(({ address }) => ({ address, link: null }));
  const ofCluster = [...slots.values()].filter(
    ({ slot }) =>
      slot.management === "renew" ||
      slot.isUntraced === true ||
      slot.foundKey !== undefined ||
      slot.ownerProcedures !== undefined,
  );
  return new Set(
    [
      ...[...ofCluster, ...authorities.values()].flatMap(({ objects }) => objects),
      ...listCaFiles(facts),
      ...inDer,
    ]
      .flatMap(({ address, link }) => [address, { ...address, path: link ?? address.path }])
      .filter(({ path }) => !sharedDirectory.test(path.replace(/[^/]*$/, "")))
      .map(toDirectoryKey),
  );
}

function checkNeighbors(facts: Facts, directories: ReadonlySet<string>): readonly AnyFinding[] {
  return (facts.foundFiles ?? [])
    .filter(
      ({ address, state }) =>
        directories.has(toDirectoryKey(address)) || (state === "damaged" && isInHome(address.path)),
    )
    .flatMap((file) => {
      const fault = findFault(facts, file);
      const report = createFileFindingFactory(file.address);
      if (fault === null) return [];
      const source = fault === "damaged" ? findCopiedCa(facts, file.address) : {};
      return report("found-file-unusable", "warning", { path: file.address.path, fault, ...source });
    });
}

/** Returns the path of the node's CA certificate of which another node has a copy at the damaged file's path. */
function findCopiedCa(
  { foundFiles = [], authorities }: Facts,
  damaged: Address,
): { readonly caPath?: string } {
  const copies = foundFiles.flatMap((file) =>
    file.state === "present" && file.isSingle && file.address.path === damaged.path
      ? (file.bundles[0]?.certificates ?? [])
      : [],
  );
  const source = [...authorities.values()].find(
    ({ slot, certificate, signing }) =>
      slot.node === damaged.node &&
      certificate.state === "present" &&
      certificate.value.certificates.length === 1 &&
      copies.some(({ der }) => signing !== null && equalBytes(der, signing.der)),
  );
  return source === undefined ? {} : { caPath: source.slot.certificate.path };
}

/** Returns the found files that consist of a CA certificate of the cluster, outside the system's trust store. */
function listCaFiles({ foundFiles = [], authorities }: Facts): readonly ObjectFacts[] {
  const isOfCluster = ({ spkiDer }: Certificate): boolean =>
    [...authorities.values()].some(({ signing }) => signing !== null && equalBytes(signing.spkiDer, spkiDer));
  return foundFiles
    .filter((file) => file.state === "present")
    .filter(({ isSingle, address }) => isSingle && findStoreOfAnchor(address.path) === undefined)
    .flatMap(({ bundles, object }) => (bundles[0]?.certificates.some(isOfCluster) ? object : []));
}

function toDirectoryKey({ node, path }: Address): string {
  return `${node}:${path.replace(/[^/]*$/, "")}`;
}

function findFault(facts: Facts, file: FoundFile): "damaged" | "other-issuer" | null {
  if (file.state === "damaged") return "damaged";
  const chain = file.state === "present" && file.codec === "pem" ? (file.bundles[0]?.certificates ?? []) : [];
  return hasFormerIssuer(facts, chain) ? "other-issuer" : null;
}

/** Checks whether a leaf certificate names a CA of the cluster as its issuer, although another key has signed it. */
function hasFormerIssuer({ authorities }: Facts, [leaf, ...chain]: readonly Certificate[]): boolean {
  if (leaf === undefined || isAuthority(leaf)) return false;
  const anchors = [...authorities.values()].flatMap(({ certificate }) =>
    certificate.state === "present" ? certificate.value.certificates : [],
  );
  const isNamed = anchors.some(({ subjectDer }) => equalBytes(subjectDer, leaf.issuerDer));
  return isNamed && !chainsToAnchor(leaf, chain, anchors);
}

function checkReferences({ inventory }: Facts): readonly AnyFinding[] {
  return inventory.nodes.flatMap(({ node, search }) =>
    (search?.incompleteKubeconfigs ?? []).map((path) =>
      createFileFindingFactory(fileAddress(node, path))("found-file-unusable", "warning", {
        path,
        fault: "reference",
      }),
    ),
  );
}

function checkKeys({ slots }: Facts): readonly AnyFinding[] {
  return [...slots.values()]
    .filter(({ slot }) => slot.foundKey === "unusable")
    .map(addressOf)
    .map((address) =>
      createFileFindingFactory(address)("found-file-unusable", "warning", {
        path: address.path,
        fault: "key",
      }),
    );
}

/** A node need not have an optional certificate of its profile, but the key shows that it had one. */
function checkLoneKeys({ slots }: Facts): readonly AnyFinding[] {
  return [...slots.values()].flatMap(({ slot, certificate, key }) => {
    const isLost =
      certificate.state === "missing" && certificate.danglingLink === null && key.state === "present";
    if (!isLost || !slot.optional || slot.management !== "renew") return [];
    const { address } = certificate;
    return createFileFindingFactory(address)("found-file-unusable", "warning", {
      path: address.path,
      fault: "missing",
    });
  });
}

/** Checks the installer's copies that a renewal cannot update, for example because their node was not read. */
function checkFilesOfOtherNodes(facts: Facts): readonly AnyFinding[] {
  return (facts.filesOfOtherNodes ?? []).flatMap((file) => {
    if (facts.slots.has(file.slot.id) || file.certificate.state !== "present") return [];
    const { leaf, certificates } = file.certificate.value;
    const isForeign = hasFormerIssuer(facts, certificates);
    if (!isForeign && !isExpired(leaf, facts.at)) return [];
    const address = addressOf(file);
    return createFileFindingFactory(address)("found-file-unusable", "warning", {
      path: address.path,
      fault: isForeign ? "other-issuer" : "expired",
      owner: parseInstallerPath(address.path)?.node ?? "",
    });
  });
}

/** These are only notes, because the files that the control plane needs are read by their paths. */
function checkGaps({ inventory }: Facts, directories: ReadonlySet<string>): readonly AnyFinding[] {
  const isNearCluster = (address: Address): boolean =>
    address.path.startsWith("/etc/kubernetes/") || directories.has(toDirectoryKey(address));
  return inventory.nodes.flatMap(({ node, search, unlistedDirectories = [] }) =>
    (search?.gaps ?? [])
      .filter(({ path, cause }) => cause !== "keystore" || isNearCluster(fileAddress(node, path)))
      .filter((gap) => !unlistedDirectories.some(({ path }) => path === gap.path))
      .map(({ path, cause }) => ({ path: escapeInvalidUtf8(path), limit: cause }))
      .map(({ path, limit }) =>
        createFileFindingFactory(fileAddress(node, path))("search-incomplete", "info", { path, limit }),
      ),
  );
}
