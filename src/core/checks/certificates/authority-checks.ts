// Checks a stored CA: its dates, its key and its structure. Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import { expiresWithin, isExpired, isValidForDecades, isNotYetValid } from "../../model/pki/validity.ts";
import { publicKeyFingerprint } from "../../pki/fingerprints.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { isAuthority, isSignedBy } from "../../pki/verify.ts";
import { type AuthorityFacts, type Facts, findAuthorityWithKey, workerFlag } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { countMembersIfExpired } from "../nodes/several-members.ts";
import type { CheckOptions } from "../readable-slot.ts";
import { hasMatchingKey } from "./issuer-checks.ts";
import { objectFindings } from "./object-checks.ts";
import { authorityRenamed } from "./renamed-authority.ts";
import { subjectKeyIdMissing } from "./strict-client-checks.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /**
     * `key` is the location of the CA's private key, if the CA can be renewed with it here. `members` is the number of etcd
     * members, if a single node was read and there are several.
     */
    "authority-expired": { readonly notAfter: number; readonly key?: string; readonly members?: number };
    "authority-expiring": { readonly notAfter: number; readonly withinMs: number; readonly key?: string };
    "authority-not-yet-valid": { readonly notBefore: number };
    "authority-missing": NoParams;
    "authority-key-does-not-match": { readonly certificateSpki: string; readonly keySpki: string };
    "authority-is-leaf": NoParams;
    "authority-bundle": { readonly count: number; readonly signing: number | null };
    /** The CA key file holds the key of an intermediate CA, whose certificate is in `path`. */
    "authority-is-intermediate": { readonly subject: string; readonly path: string };
  }
}

export function checkAuthority(
  authority: AuthorityFacts,
  facts: Facts,
  options: CheckOptions,
): readonly AnyFinding[] {
  const { slot, certificate: stored } = authority;
  const report = createFindingFactory(slot, slot.certificate);
  const { path } = slot.certificate;
  switch (stored.state) {
    case "missing":
      if (stored.danglingLink !== null)
        return [report("link-dangling", "critical", { path, target: stored.danglingLink })];
      return [report("authority-missing", "critical", {})];
    case "unreadable":
      return [report("object-unreadable", "critical", { path, reason: stored.reason })];
    case "broken":
      return stored.fault === "truncated"
        ? [
            report("file-truncated", "critical", {
              path,
              bytes: stored.bytes,
              ...(workerFlag(facts, slot.node).isWorker && {
                repair: { code: "copy-from-control-plane", files: [path] },
              }),
            }),
          ]
        : [report("certificate-broken", "critical", { path, reason: stored.reason })];
    case "present":
      return [
        ...authorityDates(authority, facts, options),
        ...authorityKey(authority),
        ...authorityShape(authority),
        ...subjectKeyIdMissing(facts, authority),
        ...authorityRenamed(facts, authority),
        ...authority.objects.flatMap((object) =>
          objectFindings(authority.slot, object, slot.key.path, facts),
        ),
      ];
  }
}

function authorityDates(
  authority: AuthorityFacts,
  facts: Facts,
  options: CheckOptions,
): readonly AnyFinding[] {
  const report = createFindingFactory(authority.slot, authority.slot.certificate);
  const { signing } = authority;
  if (!signing) return [];
  if (isNotYetValid(signing, facts.at))
    return [report("authority-not-yet-valid", "critical", { notBefore: signing.notBefore })];
  if (isExpired(signing, facts.at)) {
    const members = countMembersIfExpired(facts);
    return [
      report("authority-expired", "critical", {
        notAfter: signing.notAfter,
        ...ownKey(facts, authority),
        ...(members === null ? {} : { members }),
      }),
    ];
  }
  if (expiresWithin(signing, facts.at, options.withinMs)) {
    return [
      report("authority-expiring", "critical", {
        notAfter: signing.notAfter,
        withinMs: options.withinMs,
        ...ownKey(facts, authority),
      }),
    ];
  }
  return isValidForDecades(signing)
    ? [report("lives-for-decades", "info", { notAfter: signing.notAfter })]
    : [];
}

/** Returns the key path of a root CA that can be renewed, because its key is on this or another node of the cluster. */
function ownKey(facts: Facts, authority: AuthorityFacts): { readonly key?: string } {
  const { key, signing, slot } = authority;
  if (signing === null || !isSignedBy(signing, signing)) return {};
  const hasKey = hasMatchingKey(signing, key) || findAuthorityWithKey(facts, authority) !== undefined;
  return hasKey ? { key: slot.key.path } : {};
}

function authorityKey(authority: AuthorityFacts): readonly AnyFinding[] {
  const { key, slot, signing } = authority;
  const report = createFindingFactory(slot, slot.key);
  const { path } = slot.key;
  if (key.state === "unreadable")
    return [report("object-unreadable", "critical", { path, reason: key.reason })];
  if (key.state === "broken") {
    if (key.fault === "encrypted") return [report("key-encrypted", "warning", { path, format: key.format })];
    return key.fault === "truncated"
      ? [report("file-truncated", "critical", { path, bytes: key.bytes })]
      : [report("key-broken", "critical", { path, reason: key.reason })];
  }
  if (key.state === "missing") {
    return key.danglingLink === null
      ? []
      : [report("link-dangling", "critical", { path, target: key.danglingLink })];
  }
  if (signing && authority.signingAt) {
    const subject = formatName(parseName(signing.subjectDer));
    return [report("authority-is-intermediate", "info", { subject, path: authority.signingAt.address.path })];
  }
  if (!signing || isSamePublicKey(signing.spkiDer, key.value.spkiDer)) return [];
  const certificateSpki = publicKeyFingerprint(signing.spkiDer);
  const keySpki = publicKeyFingerprint(key.value.spkiDer);
  return [report("authority-key-does-not-match", "critical", { certificateSpki, keySpki })];
}

function authorityShape(authority: AuthorityFacts): readonly AnyFinding[] {
  if (authority.certificate.state !== "present" || !authority.signing) return [];
  const report = createFindingFactory(authority.slot, authority.slot.certificate);
  const { certificates, leafIndex, truncatedAtLine } = authority.certificate.value;
  const signing = authority.key.state === "present" ? leafIndex + 1 : null;
  return [
    ...(certificates.length > 1
      ? [report("authority-bundle", "info", { count: certificates.length, signing })]
      : []),
    ...(isAuthority(authority.signing) ? [] : [report("authority-is-leaf", "critical", {})]),
    ...(truncatedAtLine === null
      ? []
      : [
          report("file-truncated", "warning", {
            path: authority.slot.certificate.path,
            bytes: authority.objects[0]?.size ?? 0,
          }),
        ]),
    ...authority.signing.anomalies
      // Older kubeadm versions (up to 1.2x) give their CAs serial number 0.
      .filter((anomaly) => anomaly !== "serial-zero")
      .map((anomaly) => report("certificate-anomaly", "warning", { anomaly, keptBy: "authority" })),
  ];
}
