// The conclusions about a backend that its findings and its rows share.
import type { BackendOutage } from "../../model/checks/backend-findings.ts";
import { formatObjectName } from "../../model/cluster/api-object.ts";
import type { Certificate } from "../../pki/certificate.ts";
import type { BackendDiagnosis, CallerDiagnosis } from "./diagnosis.ts";
import type { Backend, InClusterFacts } from "./facts.ts";
import { renewalDeadline } from "./owners.ts";
import { isSameCertificate } from "./serving-secret.ts";

/** A kubelet updates a mounted Secret within about two minutes, and an issuer may backdate a certificate by five. */
const reloadGraceMs = 10 * 60_000;

/** Returns why nothing receives the calls to a backend, or null. */
export function findOutage({ state, lacksPort, pods }: Backend): BackendOutage | null {
  if (state === "missing") return "service-missing";
  if (lacksPort === true) return "port-missing";
  return state === "found" && !pods.some(({ isReady }) => isReady) ? "no-ready-pods" : null;
}

/** Returns the names of the Secrets that do not exist, and without which a new pod cannot start. */
export function listMissingSecrets({ missingSecrets = [] }: Backend): readonly string[] {
  return missingSecrets.flatMap(({ name, isOptional }) => (isOptional ? [] : name));
}

/** Returns the callers that the check is about. The others only share the backend. */
export function callersInScope({ callers }: BackendDiagnosis): readonly CallerDiagnosis[] {
  return callers.filter(({ caller }) => caller.isInScope);
}

/** Checks whether the Secret was renewed so recently that its pods may still load it without a restart. */
export function isReloading({ secret, owner }: BackendDiagnosis, at: number): boolean {
  if (secret === null) return false;
  // Some controllers backdate a certificate by hours or days.
  const writtenAt = owner?.renewsAutomatically === true ? secret.object.writtenAt : undefined;
  return at - Math.max(secret.leaf.notBefore, writtenAt ?? 0) < reloadGraceMs;
}

/** Returns whether the backend's owner renews a certificate, and if so, whether it is late. */
export function findRenewalState(
  { owner, secret }: BackendDiagnosis,
  certificate: Certificate,
  { at, renewalTimes }: InClusterFacts,
): "manual" | "on-time" | "overdue" {
  const isStoredLeaf = secret !== null && isSameCertificate(certificate, secret.leaf);
  const scheduled = isStoredLeaf ? renewalTimes.get(formatObjectName(secret.object.metadata.ref)) : undefined;
  const deadline = renewalDeadline(owner, certificate, { renewalTime: scheduled, holder: secret?.object });
  if (deadline === null) return "manual";
  return at > deadline ? "overdue" : "on-time";
}

/** Checks whether an operator has to act before a certificate that calls depend on expires. */
export function needsOperator(
  diagnosis: BackendDiagnosis,
  { certificate, isStale }: { readonly certificate: Certificate; readonly isStale: boolean },
  facts: InClusterFacts,
): boolean {
  return isStale
    ? !isReloading(diagnosis, facts.at)
    : findRenewalState(diagnosis, certificate, facts) !== "on-time";
}

/** Checks whether the API server ever verifies a certificate on behalf of this caller. */
export function isVerified({ caller, effect }: CallerDiagnosis, { backend }: BackendDiagnosis): boolean {
  return effect.code !== "none" && !caller.skipsVerification && backend.state !== "missing";
}
