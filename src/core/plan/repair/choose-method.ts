// Chooses the smallest change that repairs the backends that share one serving Secret.
import type { BackendDiagnosis } from "../../checks/in-cluster/diagnosis.ts";
import type { Caller, InClusterFacts, StoredObject } from "../../checks/in-cluster/facts.ts";
import { findCertificateOwner } from "../../checks/in-cluster/owners.ts";
import { isSameCertificate, secretsIn } from "../../checks/in-cluster/serving-secret.ts";
import { findLeafFault, findPairFault } from "../../checks/in-cluster/tls-fault.ts";
import { backendServerName } from "../../model/cluster/in-cluster.ts";
import { dayMs } from "../../model/duration.ts";
import { expiresWithin, isNotYetValid } from "../../model/pki/validity.ts";
import { defaultValiditySeconds } from "../../model/plan/plan.ts";
import type { IssueServingStep, SecretKeyRef } from "../../model/plan/repair.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isAuthority, isSignedBy, keyMatches, verifyChain } from "../../pki/verify.ts";
import { breaksOnRestart, chooseTemplate, type Template } from "./choose-template.ts";
import type { BackendGroup } from "./select-backends.ts";
import { toPem } from "./values.ts";

export type Method =
  | { readonly name: "restart" }
  /** `anchor` is the CA that every `caBundle` must have. */
  | { readonly name: "update-bundle"; readonly anchor: Certificate }
  | ({ readonly name: "reissue"; readonly anchor: Certificate } & Issuing)
  /** `caSecret` has the CA's key. */
  | ({ readonly name: "renew-ca"; readonly caSecret: StoredObject } & Issuing)
  | ({ readonly name: "new-ca" } & Issuing);

type Issuing = Pick<IssueServingStep, "issuer" | "validitySeconds"> & { readonly template: Template };

const caValiditySeconds = 10 * defaultValiditySeconds;
/** A CA that expires sooner than this is not worth signing with. */
const minCaRemainingMs = 90 * dayMs;

/** Returns the callers of a group that verify the certificate. */
export function verifyingCallers({ diagnoses }: BackendGroup): readonly Caller[] {
  return diagnoses.flatMap(({ callers }) =>
    callers.flatMap(({ caller }) => (caller.skipsVerification ? [] : [caller])),
  );
}

/** Checks whether a `caBundle` has a CA's key. A renewed certificate for that key gives no new party any trust. */
export function isKnownCa(ca: Certificate, callers: readonly Caller[]): boolean {
  return callers.some(({ bundle }) => bundle.certificates.some((one) => keyMatches(one, ca.spkiDer)));
}

/** Checks whether a backend's pods have to be replaced even if its Secret does not change. */
export function needsRestart({ stalePods, isDeadlocked }: BackendDiagnosis): boolean {
  return stalePods.length > 0 || isDeadlocked;
}

/** @param validitySeconds the period that the operator specified, which always requests a new certificate */
export function chooseMethod(
  group: BackendGroup,
  facts: InClusterFacts,
  validitySeconds: number | null,
): Method {
  const { secret } = group;
  const neighbours = secretsIn(facts.stored, secret.object.metadata.ref.namespace ?? "");
  const known = [
    ...neighbours.flatMap(({ fields }) => fields.flatMap(({ certificates }) => certificates)),
    ...verifyingCallers(group).flatMap(({ bundle }) => bundle.certificates),
  ]
    .filter(isAuthority)
    .toSorted((a, b) => b.notAfter - a.notAfter);
  const kept = validitySeconds === null ? keepCertificate(group, known, facts.at) : null;
  if (kept !== null) return kept;

  const template = chooseTemplate(group, facts.at);
  // Nothing renews such a certificate, so its replacement is at least as long-lived.
  const seconds = validitySeconds ?? Math.max(defaultValiditySeconds, lifetimeMs(template.leaf) / 1000);
  const caSeconds = Math.max(caValiditySeconds, seconds);
  const signer = findSigner(template, known, neighbours);
  if (signer !== null) {
    const { certificate, key, caSecret } = signer;
    const issuer = { kind: "existing", certificate: toPem([certificate]), key } as const;
    const neededMs = validitySeconds === null ? minCaRemainingMs : validitySeconds * 1000;
    const anchor = findLastingAnchor({ ...template, leaf: certificate }, known, { at: facts.at, neededMs });
    if (anchor !== null)
      return {
        name: "reissue",
        anchor,
        template,
        validitySeconds: seconds,
        issuer: { ...issuer, renewalSeconds: null },
      };
    if (isSignedBy(certificate, certificate) && canRewrite(caSecret, certificate))
      return {
        name: "renew-ca",
        caSecret,
        template,
        validitySeconds: seconds,
        issuer: { ...issuer, renewalSeconds: caSeconds },
      };
  }
  const commonName = `${secret.object.metadata.ref.name.slice(0, 48)}-ca@${Math.floor(facts.at / 1000)}`;
  return {
    name: "new-ca",
    template,
    validitySeconds: seconds,
    issuer: { kind: "new", commonName, validitySeconds: caSeconds },
  };
}

/** Returns a method that needs no new certificate, if the Secret is in order and the bundles or the pods are not. */
function keepCertificate(group: BackendGroup, known: readonly Certificate[], at: number): Method | null {
  const { secret, diagnoses } = group;
  const { leaf } = secret;
  if (findPairFault(secret) !== null) return null;
  const verifying = verifyingCallers(group);
  if (
    verifying.some(
      ({ address }) => findLeafFault({ leaf, serverName: backendServerName(address), at }) !== null,
    )
  )
    return null;
  const isTrusted = verifying.every(
    ({ bundle }) => verifyChain({ ...secret, anchors: bundle.certificates, atMs: at }).ok,
  );
  // A controller decides when its certificate is due.
  const isOwned = diagnoses.some(({ owner }) => owner?.role === "controller");
  const neededMs = isOwned ? 0 : 30 * dayMs;
  const anchor = findLastingAnchor(secret, known, { at, neededMs });
  if (anchor === null) return null;
  // A backend that works needs no new trust. The certificate in its Secret is the mistake, and is replaced.
  if (diagnoses.some(breaksOnRestart) && !isKnownCa(anchor, verifying)) return null;
  if (!isTrusted) return { name: "update-bundle", anchor };
  return diagnoses.some(needsRestart) ? { name: "restart" } : null;
}

/** Returns the root of a chain that is valid now and for `neededMs` more, or null if there is no such chain. */
function findLastingAnchor(
  { leaf, intermediates }: Template,
  known: readonly Certificate[],
  { at, neededMs }: { readonly at: number; readonly neededMs: number },
): Certificate | null {
  const lasts = (one: Certificate): boolean => !isNotYetValid(one, at) && !expiresWithin(one, at, neededMs);
  // A self-signed certificate is its own anchor. An intermediate CA is an anchor only if its root is unknown.
  const candidates = [...known, leaf].filter(lasts);
  const roots = candidates.filter((one) => isSignedBy(one, one));
  const orphans = candidates.filter(
    (one) => known.includes(one) && !known.some((other) => isSignedBy(one, other)),
  );
  const result = verifyChain({ leaf, intermediates, anchors: [...roots, ...orphans], atMs: at });
  return result.ok && result.path.every(lasts) ? (result.path.at(-1) ?? null) : null;
}

function lifetimeMs({ notBefore, notAfter }: Certificate): number {
  return notAfter - notBefore;
}

/** Finds the CA that signed the serving certificate, if a Secret in the same namespace has its key. */
function findSigner(
  { leaf }: Template,
  known: readonly Certificate[],
  secrets: readonly StoredObject[],
): { readonly certificate: Certificate; readonly key: SecretKeyRef; readonly caSecret: StoredObject } | null {
  const certificate = known.find((one) => !isSameCertificate(one, leaf) && isSignedBy(leaf, one));
  if (certificate === undefined) return null;
  for (const caSecret of secrets) {
    const field = caSecret.fields.find(
      ({ form, publicKeys }) => form === "pem" && publicKeys.some((key) => keyMatches(certificate, key)),
    );
    if (field !== undefined)
      return { certificate, key: { secret: caSecret.metadata.ref, key: field.key }, caSecret };
  }
  return null;
}

/** Checks whether the CA certificate in a Secret can be replaced without touching a key or a controller's object. */
function canRewrite(secret: StoredObject, ca: Certificate): boolean {
  const isWithKey = secret.fields.some(
    ({ hasPrivateKey, certificates }) =>
      hasPrivateKey && certificates.some((one) => keyMatches(one, ca.spkiDer)),
  );
  const owner = findCertificateOwner({ secret, callers: [], address: null });
  return !secret.isImmutable && !isWithKey && owner?.role !== "controller";
}
