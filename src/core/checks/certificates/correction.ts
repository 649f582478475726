// Finds the properties of an old certificate that contradict its role, which a renewal corrects instead of copying. Pure.
import { isLoopback } from "../../formats/hosts.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import type { ExpectedIdentity } from "../../model/pki/inventory.ts";
import type { Correction } from "../../model/plan/certificate-step.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import {
  basicConstraints,
  encodeGeneralName,
  extendedKeyUsages,
  subjectAltNames,
} from "../../pki/extensions.ts";
import { commonName, formatName, nameStringFaults, organizations, parseName } from "../../pki/names.ts";
import { isSelfIssued, isSignedBy, looksSelfSigned } from "../../pki/verify.ts";
import { type Facts, findSigningAuthority, type SlotFacts } from "../facts.ts";
import { findMissingEndpoints } from "../nodes/endpoint-names.ts";
import { findOtherNode } from "../nodes/other-node.ts";
import { withoutFormerAddresses } from "./former-addresses.ts";

export interface SanValue {
  readonly kind: "dns" | "ip";
  readonly value: string;
}

/** The changes that a renewal makes to the old certificate's identity. */
export interface CorrectionResult {
  /** The correction, or null if the old certificate fits its role. */
  readonly correction: Correction | null;
  /** The SANs that flags and kubeconfigs require and the old certificate lacks. */
  readonly addSans: readonly SanValue[];
}

/**
 * Returns the changes to the subject, SANs and usages that a renewal must make because the old values are wrong for the
 * certificate's purpose. `leaf` is the old certificate, or a backup of it if the old certificate is missing.
 */
export function findCorrections(facts: Facts, slot: SlotFacts, leaf: Certificate): CorrectionResult {
  const { expected } = slot.slot;
  const subject = subjectOfRole(facts, slot, leaf);
  const rebuildReason = findRebuildReason(leaf, expected, isNameless(facts, slot));
  const isRebuilt = subject !== undefined || rebuildReason !== undefined;
  const usages = usagesOfRole(leaf, expected, isRebuilt ? usagesOfFile(facts, slot) : null);
  const usesRoleNames =
    subject !== undefined || (rebuildReason !== undefined && subjectAltNames(leaf).length === 0);
  const kept = usesRoleNames ? namesElsewhere(facts, slot) : [];
  // A copy from another node also lacks the names that no flag requires, such as the host name.
  const isCopied = findOtherNode(facts, slot.slot, leaf) !== null;
  const names = [...namesOfRole(facts, slot, usesRoleNames || isCopied), ...kept];
  const hasWrongHostName = subject !== undefined && isNamedAfterHost(slot);
  const withoutSans = hasWrongHostName ? namesOfOtherHost(leaf, names) : [];
  const isRecoded = leaf.anomalies.some(isOfEncoding) || nameStringFaults(leaf.subjectDer).length > 0;
  const newSubject = subject ?? distinctSubject(leaf, rebuildReason === "was-authority");
  const correction: Correction = {
    ...(newSubject === undefined ? {} : { subject: newSubject }),
    ...usages,
    ...(rebuildReason === undefined ? {} : { anew: rebuildReason }),
    ...(withoutSans.length === 0 ? {} : { withoutSans }),
    ...(usesRoleNames && names.length > 0 && kept.length === 0 ? { isNamedByFlags: true } : {}),
    ...(isRecoded ? { isRecoded } : {}),
  };
  return {
    correction: Object.keys(correction).length === 0 ? null : correction,
    addSans: missingNames(leaf, [...names, ...findMissingEndpoints(facts, slot).confirmed]),
  };
}

/** Returns a subject with the same user and groups for a certificate that has its CA's subject. */
function distinctSubject(leaf: Certificate, wasAuthority: boolean): Correction["subject"] {
  if (!looksSelfSigned(leaf) && !(wasAuthority && isSelfIssued(leaf))) return undefined;
  const subject = parseName(leaf.subjectDer);
  const name = commonName(subject);
  if (name === undefined) return undefined;
  return {
    commonName: name,
    organizations: organizations(subject),
    unit: "end-entity",
    from: formatName(subject),
  };
}

function isOfEncoding(anomaly: string): boolean {
  return anomaly === "non-der-critical-false" || anomaly === "critical-identifier";
}

/**
 * Returns the reason to rebuild the extensions, if any. Unless the X.509 version is old, the extensions are rebuilt only
 * if the certificate's role is known.
 */
function findRebuildReason(
  leaf: Certificate,
  { usages }: ExpectedIdentity,
  lacksNames: boolean,
): Correction["anew"] {
  if (leaf.version < 3) return "old-version";
  if (usages.length === 0) return undefined;
  if (leaf.anomalies.includes("duplicate-extension")) return "extension-twice";
  // A serving certificate without SANs would look repaired, although every client rejects it.
  if (lacksNames && subjectAltNames(leaf).length === 0) return undefined;
  return basicConstraints(leaf)?.isCa === true ? "was-authority" : undefined;
}

/** Checks whether a slot needs a serving certificate but no manifest or profile specifies its names. */
export function isNameless(facts: Facts, { slot }: SlotFacts): boolean {
  const names = facts.recreationSources?.roles.get(slot.id)?.names ?? slot.expected.sans;
  return slot.expected.usages.includes("serverAuth") && names.length === 0;
}

/** Returns the usages of all roles that the certificate's file serves. */
function usagesOfFile(facts: Facts, { slot }: SlotFacts): readonly string[] {
  const holder = JSON.stringify(slot.holder);
  const sharing = [...facts.slots.values()].filter((other) => JSON.stringify(other.slot.holder) === holder);
  return [...new Set([...slot.expected.usages, ...sharing.flatMap((other) => other.slot.expected.usages)])];
}

/**
 * Returns the corrected usages. Extra usages are kept, unless the certificate is rebuilt or had another identity: `rebuilt` then
 * replaces them.
 */
function usagesOfRole(
  leaf: Certificate,
  identity: ExpectedIdentity,
  rebuilt: readonly string[] | null,
): Pick<Correction, "usages" | "addedUsages"> {
  const found = extendedKeyUsages(leaf)?.usages ?? [];
  const expected = identity.usages;
  if (expected.length === 0) {
    const added = listMissingUsages(leaf, identity);
    return added.length === 0 ? {} : { usages: [...found, ...added], addedUsages: added };
  }
  if (found.includes("any")) return {};
  const addedUsages = expected.filter((usage) => !found.includes(usage));
  if (addedUsages.length === 0 && rebuilt === null) return {};
  return {
    usages: rebuilt ?? [...found, ...addedUsages],
    ...(addedUsages.length === 0 ? {} : { addedUsages }),
  };
}

/** Returns the usages for whose lack peers reject a certificate. One without the extension allows any usage. */
export function listMissingUsages(
  leaf: Certificate,
  { usages, minimalUsages = usages }: ExpectedIdentity,
): readonly string[] {
  const found = extendedKeyUsages(leaf)?.usages;
  return found === undefined || found.includes("any")
    ? []
    : minimalUsages.filter((one) => !found.includes(one));
}

/** Returns the subject of the slot's role if the certificate has that of another role or node. */
export function subjectOfRole(facts: Facts, slot: SlotFacts, leaf: Certificate): Correction["subject"] {
  const { commonNames, organizations: sets } = slot.slot.expected;
  const [own] = commonNames ?? [];
  if (own === undefined || commonNames === null) return undefined;
  const subject = parseName(leaf.subjectDer);
  const name = commonName(subject) ?? "";
  const isOwn = commonNames.includes(name);
  const groups = organizations(subject);
  const isWrong = isOwn
    ? lacksRequiredGroup(sets, groups)
    : basicConstraints(leaf)?.isCa === true ||
      (isForeignIdentity(facts, slot, { leaf, name }) && !isOtherAdministrator(slot, groups));
  if (!isWrong) return undefined;
  const role = facts.recreationSources?.roles.get(slot.slot.id);
  return {
    commonName: own,
    organizations: role?.organizations ?? sets?.[0] ?? [],
    from: formatName(subject),
  };
}

/**
 * Checks whether the subject lacks an organization that grants permissions and that every kubeadm version sets, such as
 * `system:nodes`.
 */
function lacksRequiredGroup(sets: ExpectedIdentity["organizations"], found: readonly string[]): boolean {
  const [only = [], ...others] = sets ?? [];
  return others.length === 0 && only.some((organization) => !found.includes(organization));
}

/**
 * Detects `super-admin.conf` copied over `admin.conf`. That works around a missing role binding, so correcting it could lock the
 * operator out.
 */
function isOtherAdministrator({ slot }: SlotFacts, found: readonly string[]): boolean {
  const sets = slot.expected.organizations ?? [];
  const isKubeconfig = slot.holder.form === "kubeconfig" && slot.management !== "kubelet";
  return isKubeconfig && found.length > 0 && sets.some((set) => set.join("\n") === found.join("\n"));
}

interface NamedLeaf {
  readonly leaf: Certificate;
  readonly name: string;
}

/** Checks whether the common name belongs to another role or host. A name that belongs to neither may be intentional. */
function isForeignIdentity(facts: Facts, slot: SlotFacts, { leaf, name }: NamedLeaf): boolean {
  const { id, management } = slot.slot;
  const isOfOther = [...facts.slots.values()].some(
    (other) => other.slot.id !== id && other.slot.expected.commonNames?.includes(name) === true,
  );
  if (isOfOther) return true;
  if (management === "kubelet") return isOtherNode(facts, slot, { leaf, name });
  return name.startsWith("system:node:") || (isNamedAfterHost(slot) && isForOtherHost(slot, leaf));
}

/** Checks whether the slot's expected common name is the host name, as for etcd's certificates. */
function isNamedAfterHost({ slot: { expected, node } }: SlotFacts): boolean {
  return expected.commonNames?.length === 1 && expected.commonNames[0] === node;
}

function isForOtherHost({ slot: { expected, node } }: SlotFacts, leaf: Certificate): boolean {
  const names = new Set(subjectAltNames(leaf).map(({ value }) => value.toLowerCase()));
  const own = expected.sans.filter(({ value }) => !isLoopback(value));
  return own.length > 0 && !names.has(node.toLowerCase()) && own.every(({ value }) => !names.has(value));
}

/**
 * Checks whether a kubelet certificate names another node. Host and node names may differ, so the node's serving certificates
 * must confirm the mismatch. If the certificate is from another CA, a kubelet certificate from the node's own CA confirms it too.
 */
function isOtherNode(facts: Facts, found: SlotFacts, { leaf, name }: NamedLeaf): boolean {
  const { node } = found.slot;
  const [, other] = /^system:node:(.+)$/.exec(name) ?? [];
  if (other === undefined) return false;
  const servers = [...facts.slots.values()].flatMap(({ slot, certificate }) =>
    slot.node === node && slot.expected.sans.length > 0 && certificate.state === "present"
      ? [certificate.value.leaf]
      : [],
  );
  const names = new Set(servers.flatMap(subjectAltNames).map(({ value }) => value));
  if (names.has(node) && !names.has(other)) return true;
  const ca = findSigningAuthority(facts, found.slot)?.signing ?? null;
  if (ca === null || isSignedBy(leaf, ca)) return false;
  // Every node has the loopback SANs, so they do not show that the name is this node's.
  if (names.has(node) && (other === "localhost" || isLoopback(other))) return true;
  return [...facts.slots.values()].some(
    ({ slot, certificate }) =>
      slot.node === node &&
      slot.management === "kubelet" &&
      certificate.state === "present" &&
      commonName(parseName(certificate.value.leaf.subjectDer)) === `system:node:${node}` &&
      isSignedBy(certificate.value.leaf, ca),
  );
}

/** Returns all SANs of the role, or only those that the current flags require. */
function namesOfRole(facts: Facts, found: SlotFacts, isComplete: boolean): readonly SanValue[] {
  const { slot } = found;
  const whole = isComplete ? facts.recreationSources?.roles.get(slot.id)?.names : undefined;
  return withoutFormerAddresses(facts, found, whole ?? slot.expected.sans);
}

/** Returns the SANs of this role's certificate if it is stored in another slot, as happens when two files were swapped. */
function namesElsewhere(facts: Facts, { slot }: SlotFacts): readonly SanValue[] {
  const { commonNames, sans } = slot.expected;
  if (sans.length === 0 || commonNames === null) return [];
  return [...facts.slots.values()].flatMap(({ slot: other, certificate }) => {
    if (other.id === slot.id || other.node !== slot.node || certificate.state !== "present") return [];
    const { leaf } = certificate.value;
    const hasExpectedName = commonNames.includes(commonName(parseName(leaf.subjectDer)) ?? "");
    if (!hasExpectedName || other.expected.commonNames?.some((name) => commonNames.includes(name)) === true)
      return [];
    return subjectAltNames(leaf).flatMap(({ kind, value }) =>
      kind === "dns" || kind === "ip" ? [{ kind, value }] : [],
    );
  });
}

function missingNames(leaf: Certificate, wanted: readonly SanValue[]): readonly SanValue[] {
  const present = subjectAltNames(leaf);
  const distinct = [...new Map(wanted.map((name) => [`${name.kind}:${name.value}`, name])).values()];
  return distinct
    .filter((name) => {
      const der = attempt(() => encodeGeneralName(name));
      return !isAppError(der) && !present.some((entry) => equalBytes(entry.der, der));
    })
    .map(({ kind, value }) => ({ kind, value }));
}

/** Returns the other host's name and IP addresses, to be removed. Shared DNS names, such as a load balancer's, are kept. */
function namesOfOtherHost(leaf: Certificate, own: readonly SanValue[]): readonly SanValue[] {
  const host = commonName(parseName(leaf.subjectDer));
  const wanted = new Set(own.map(({ value }) => value));
  return subjectAltNames(leaf).flatMap(({ kind, value }): readonly SanValue[] => {
    if (kind !== "dns" && kind !== "ip") return [];
    const belongsToOtherHost = kind === "dns" ? value === host : !isLoopback(value);
    return belongsToOtherHost && !wanted.has(value) ? [{ kind, value }] : [];
  });
}
