// Checks the kubeconfigs that no component of the cluster depends on, such as those in home directories. Pure.
import { formatAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import { isDefaultKubeconfig, isInHome } from "../../model/pki/kubeconfig-file.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isSignedBy } from "../../pki/verify.ts";
import { isSameAuthority } from "../certificates/issuer-checks.ts";
import { findOriginalSlot, findUnreadableOriginal } from "../certificates/originals.ts";
import type { Facts, KubeconfigEntry } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { checkConnection } from "./connection.ts";
import {
  type Relation,
  hasOwnServer,
  listClusterCas,
  listTrustedCas,
  relateToCluster,
  isSignedByCluster,
} from "./relation.ts";
import { findUserName, isComponentUser } from "./user-credential.ts";

export interface WrongKubeconfig {
  readonly path: string;
  /** The node's admin kubeconfig. Empty if it has none. */
  readonly original: string;
  /** True if the file contains nothing else. */
  readonly isAlone: boolean;
  /** Set if nothing shows that the file's owner is an administrator, so that it must not get the credentials of `original`. */
  readonly isUnprivileged?: true;
  /** Set if writing to the file would also change another path. */
  readonly isLinked?: true;
  /** Set on a read-only distribution, for which `kubeconfig refresh` and `kubeconfig issue` do not sign. */
  readonly isReadOnly?: true;
}

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** A kubeconfig left over from an earlier cluster on this node. */
    "kubeconfig-of-older-cluster": WrongKubeconfig;
    /** kubectl's default kubeconfig authenticates as a node or a control-plane component. */
    "kubeconfig-of-component": WrongKubeconfig & { readonly user: string };
    /** The entry `cluster` has no valid certificate of the CA in `caPath`, and no renewal updates it. */
    "kubeconfig-rejects-server": {
      readonly path: string;
      readonly cluster: string;
      readonly caPath: string;
      /** Set if the entry has the right CA, but an expired certificate of it. */
      readonly isExpired?: true;
    };
  }
}

/** Checks whether the advice for a wrong kubeconfig is to replace it with the admin kubeconfig. */
export function isReplaceable({ original, isAlone, isUnprivileged }: WrongKubeconfig): boolean {
  return original !== "" && isAlone && isUnprivileged !== true;
}

export function isWrongKubeconfig(
  finding: AnyFinding,
): finding is Extract<
  AnyFinding,
  { readonly code: "kubeconfig-of-older-cluster" | "kubeconfig-of-component" }
> {
  return finding.code === "kubeconfig-of-older-cluster" || finding.code === "kubeconfig-of-component";
}

/** Adds the findings about users' kubeconfigs, and removes the problems of those that belong to other clusters. */
export function withUserKubeconfigs(findings: readonly AnyFinding[], facts: Facts): readonly AnyFinding[] {
  const related = (facts.kubeconfigs ?? [])
    .filter((entry) => isOptional(facts, entry))
    .map((entry) => ({ entry, relation: relateToCluster(facts, entry) }));
  const relations = new Map(related.map(({ entry, relation }) => [getSubjectId(entry), relation]));
  const outdated = new Set(
    findings.flatMap(({ code, address }) => (code === "ca-copy-outdated" ? formatAddress(address) : [])),
  );
  const added = related.flatMap(({ entry, relation }) => checkEntry(facts, entry, relation));
  const withKnownSigner = new Set(
    added.flatMap(({ code, slot }) => (code === "kubeconfig-wrong-signer" ? [slot] : [])),
  );
  return [
    ...findings
      .filter(({ code, slot }) => code !== "wrong-issuer" || !withKnownSigner.has(slot))
      .flatMap((finding) => adaptToRelation(finding, relations.get(finding.slot ?? "") ?? "own")),
    ...added.filter(
      ({ code, address }) => code !== "kubeconfig-rejects-server" || !outdated.has(formatAddress(address)),
    ),
  ];
}

/** Returns the `slot` field of the findings about an entry. */
export function getSubjectId({ slot, file }: KubeconfigEntry): string {
  return slot ?? formatAddress(file);
}

function isOptional({ slots }: Facts, entry: KubeconfigEntry): boolean {
  const slot = slots.get(entry.slot ?? "")?.slot;
  if (slot === undefined) return isInHome(entry.file.path);
  return slot.optional && !isIssued(slot);
}

/** The findings that compare a certificate with the cluster CA, or that call for its renewal. */
const ownClusterCodes: ReadonlySet<AnyFinding["code"]> = new Set([
  "wrong-issuer",
  "outlives-authority",
  "certificate-expiring",
] as const);

function adaptToRelation(finding: AnyFinding, relation: Relation): readonly AnyFinding[] {
  if (relation === "own") return [finding];
  if (finding.code === "copy-of-nothing" && relation !== "unknown")
    return relation === "other" ? [{ ...finding, params: { ...finding.params, isOtherCluster: true } }] : [];
  if (finding.code === "certificate-expired" || finding.code === "credential-without-certificate")
    return [{ ...finding, severity: "info" }];
  const isIrrelevant = relation === "other" ? finding.severity !== "info" : ownClusterCodes.has(finding.code);
  return isIrrelevant ? [] : [finding];
}

function checkEntry(facts: Facts, entry: KubeconfigEntry, relation: Relation): readonly AnyFinding[] {
  if (relation === "other" || relation === "unknown") return [];
  const { file, cluster } = entry;
  const stored = facts.slots.get(entry.slot ?? "");
  const subject = { id: getSubjectId(entry), node: file.node, name: stored?.slot.name ?? file.path };
  const report = createFindingFactory(subject, file);
  const user = (stored && findUserName(stored)) ?? "";
  const wrong = describeWrongFile(facts, entry, user);
  // A worker has no better credentials to offer, and may use those of its kubelet on purpose.
  const severity = wrong.original === "" ? "info" : "warning";
  if (relation === "previous") return [report("kubeconfig-of-older-cluster", severity, wrong)];
  if (isDefaultKubeconfig(file.path) && entry.isCurrent && isComponentUser(user))
    return [report("kubeconfig-of-component", severity, { ...wrong, user })];
  const caPath = facts.authorities.get(`${file.node}/ca`)?.slot.certificate.path;
  if (file.kind !== "file" || caPath === undefined || cluster === undefined || !lacksValidCa(facts, entry))
    return checkConnection(facts, entry);
  // A renewal corrects the CA of a copy.
  const isCopy = stored && (findOriginalSlot(facts, stored) ?? findUnreadableOriginal(facts, stored));
  if (isCopy && cluster.isEmbedded) return [];
  const expiry = listMatchingCas(facts, entry).length > 0 && ({ isExpired: true } as const);
  return [
    report("kubeconfig-rejects-server", "warning", {
      path: file.path,
      cluster: cluster.name,
      caPath,
      ...expiry,
    }),
  ];
}

function describeWrongFile(
  { slots }: Facts,
  { file, cluster, isAlone }: KubeconfigEntry,
  user: string,
): WrongKubeconfig {
  const admin = [`${file.node}/admin.conf`, `${file.node}/super-admin.conf`]
    .flatMap((id) => slots.get(id) ?? [])
    .concat([...slots.values()].filter(({ slot }) => slot.isOwnerAdmin && slot.node === file.node))
    .find(({ certificate }) => certificate.state === "present");
  const isAdmin = file.path.startsWith("/root/") || (admin !== undefined && findUserName(admin) === user);
  const isLinked =
    cluster !== undefined && (cluster.object.link !== null || cluster.object.hardLinks !== undefined);
  return {
    path: file.path,
    original: admin?.cluster?.object.address.path ?? "",
    isAlone,
    ...(!isAdmin && { isUnprivileged: true }),
    ...(isLinked && { isLinked }),
    ...(admin?.slot.isOwnerAdmin && { isReadOnly: true }),
  };
}

function listCurrentCas(facts: Facts): readonly Certificate[] {
  return listClusterCas(facts).filter((one) => !isExpired(one, facts.at));
}

/** Returns the entry's certificates of the cluster CA or of its issuer, regardless of their dates. */
function listMatchingCas(facts: Facts, entry: KubeconfigEntry): readonly Certificate[] {
  const current = listCurrentCas(facts);
  return listTrustedCas(entry).filter((one) =>
    current.some((ca) => isSameAuthority(ca, one) || isSignedBy(ca, one)),
  );
}

/** Checks whether an entry rejects the API server. Behind another address, a proxy may have a certificate from another CA. */
function lacksValidCa(facts: Facts, entry: KubeconfigEntry): boolean {
  const trusted = listTrustedCas(entry);
  const matching = listMatchingCas(facts, entry);
  if (matching.length > 0) return matching.every((one) => isExpired(one, facts.at));
  // If the API server's certificate is not from the stored CA, that CA may be the wrong one.
  const server = facts.slots.get(`${entry.file.node}/apiserver`);
  const isCaInUse =
    listCurrentCas(facts).length > 0 && server !== undefined && isSignedByCluster(facts, server);
  return trusted.length > 0 && isCaInUse && hasOwnServer(facts, entry);
}
