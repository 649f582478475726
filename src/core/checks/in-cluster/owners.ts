// Finds the owner of a certificate in the table of owners, and decides whether that owner is renewing it on time.
import type { BackendAddress, CertificateOwner } from "../../model/cluster/in-cluster.ts";
import { dayMs, tryParseDurationMs } from "../../model/duration.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isAuthority } from "../../pki/verify.ts";
import type { Caller, ObjectMetadata, StoredObject } from "./facts.ts";
import { type MatchedObject, matchesPattern, findOperator } from "./object-pattern.ts";
import { type InstanceSource, type OwnerEntry, type OwnerPattern, ownerTable } from "./owner-table.ts";

const entries: ReadonlyMap<string, OwnerEntry> = new Map(Object.entries(ownerTable));

export interface OwnerEvidence {
  /** The Secret or ConfigMap with the certificate; null if the pods mount none, or if it could not be read. */
  readonly secret: StoredObject | null;
  readonly callers: readonly Caller[];
  /** null if the certificate does not belong to a backend. */
  readonly address: BackendAddress | null;
}

/** Returns the product or tool that issues a certificate, or null if the objects name none. */
export function findCertificateOwner({ secret, callers }: OwnerEvidence): CertificateOwner | null {
  const stored = secret === null ? [] : [secret];
  for (const [id, entry] of entries) {
    const eligible = entry.isUnverified === true ? callers.filter((one) => one.skipsVerification) : callers;
    const skipsCallers = secret === null ? entry.needsSecret : entry.isInMemory;
    const match =
      findMatch(stored, entry.stored) ?? (skipsCallers === true ? null : findMatch(eligible, entry.callers));
    if (match === null) continue;
    const { product, role, renews } = entry;
    return { id, product, instance: match.instance, role, renewsAutomatically: renews !== undefined };
  }
  return null;
}

function findMatch(
  objects: readonly MatchedObject[],
  patterns: readonly OwnerPattern[] = [],
): { readonly instance: string | null } | null {
  if (objects.length === 0) return null;
  for (const pattern of patterns) {
    const object = objects.find((one) => matchesPattern(one, pattern));
    if (object !== undefined) return { instance: readInstance(object.metadata, pattern.instance) };
  }
  return null;
}

/** Returns `NAMESPACE/NAME`, `KIND/NAME` for an owner reference, or the name of a release or application. */
function readInstance(metadata: ObjectMetadata, source: InstanceSource | undefined): string | null {
  if (source === undefined) return null;
  if (source === "managed-by") return metadata.managedBy?.name ?? null;
  if (source === "operator") return findOperator(metadata);
  if (source === "controller") {
    const reference = metadata.ownerReferences.find(({ isController }) => isController);
    return reference === undefined ? null : `${reference.kind}/${reference.name}`;
  }
  const { name, namespace } = metadata.ref;
  const value = "name" in source ? source.name.exec(name)?.[1] : metadata.annotations[source.annotation];
  if (value === undefined) return null;
  return namespace === null || value.includes("/") ? value : `${namespace}/${value}`;
}

/**
 * Returns the time after which an automatic renewal is overdue, or null if the owner never renews this certificate.
 * `renewalTime` is the time that the owner itself has scheduled, if it is known. `holder` is the object with the certificate.
 */
export function renewalDeadline(
  owner: CertificateOwner | null,
  certificate: Certificate,
  {
    renewalTime,
    holder,
  }: { readonly renewalTime: number | undefined; readonly holder: StoredObject | undefined },
): number | null {
  const { renews, keepsCa, leafLifetime } = (owner === null ? undefined : entries.get(owner.id)) ?? {};
  if (renews === undefined || (keepsCa === true && isAuthority(certificate))) return null;
  const { notBefore, notAfter } = certificate;
  const lifetime =
    leafLifetime === undefined || isAuthority(certificate)
      ? notAfter - notBefore
      : (findGoDurationMs(holder?.metadata.annotations[leafLifetime.annotation]) ??
        leafLifetime.days * dayMs);
  const defaultLead = "share" in renews ? lifetime * renews.share : renews.days * dayMs;
  // A lead time that exceeds the lifetime shows that the defaults were changed.
  const estimate = notAfter - (defaultLead < lifetime ? defaultLead : lifetime / 3);
  const due = renewalTime !== undefined && renewalTime < notAfter ? renewalTime : estimate;
  // Owners check periodically, and issuing takes time.
  return Math.round(due + Math.min((notAfter - due) / 10, dayMs));
}

/** Finds a duration such as `24h0m0s` in a text. KubeVirt writes `&Duration{Duration:24h0m0s,}`. */
function findGoDurationMs(text = ""): number | null {
  return tryParseDurationMs(/\d[\dh]*m[\d.]+s/.exec(text)?.[0] ?? "");
}
