// Finds the Secret that holds a backend's serving certificate. Products name these Secrets and their keys freely.
import { backendServerName } from "../../model/in-cluster.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { keyMatches, verifyChain } from "../../pki/verify.ts";
import type { ServingSecret } from "./diagnosis.ts";
import type { Backend, BackendPod, StoredField, StoredObject } from "./facts.ts";
import { hasServerName } from "./tls-fault.ts";

export function servedLeaf({ served }: BackendPod): Certificate | undefined {
  return served.state === "served" ? served.chain[0] : undefined;
}

/** Checks whether a field is named like the CA for clients. For a self-signed certificate, only the name tells the two apart. */
export function isCaField({ key }: StoredField): boolean {
  return /^ca(?:[._-]?(?:crt|cert|pem|bundle))*$/i.test(key);
}

export function isSameCertificate(a: Certificate, b: Certificate): boolean {
  return equalBytes(a.der, b.der);
}

/**
 * Selects the serving Secret among those in the backend's namespace. A Secret qualifies if a pod serves its certificate, or if the
 * pods mount it and it names the Service. Some servers read their Secret through the API, so if no pod could be probed, a Secret
 * also qualifies if it names the Service and a `caBundle` has its CA.
 */
export function findServingSecret(
  backend: Backend,
  secrets: readonly StoredObject[],
  anchors: readonly Certificate[],
): ServingSecret | null {
  const serverName = backendServerName(backend.address);
  const mounted = new Set([...backend.pods, ...backend.workloads].flatMap((one) => one.secrets));
  const served = backend.pods.flatMap((pod) => servedLeaf(pod) ?? []);
  const ranked = secrets.flatMap(listCandidates).flatMap((candidate) => {
    const { object, leaf, intermediates, keyField } = candidate;
    const isServed = served.some((one) => isSameCertificate(one, leaf));
    const isNamed = hasServerName(leaf, serverName);
    if (!isServed && !isNamed) return [];
    const isMounted = mounted.has(object.metadata.ref.name);
    const isTrusted = verifyChain({ leaf, intermediates, anchors, atMs: 0, ignoreTime: true }).ok;
    if (!isServed && !isMounted && !(isTrusted && served.length === 0)) return [];
    // A mounted Secret outranks a copy of the previous one, which a stale pod still serves.
    const evidence = [
      isMounted,
      keyField !== null,
      isServed,
      isTrusted,
      !isCaField(candidate.certificateField),
    ];
    return [{ candidate, score: evidence.reduce((score, holds) => score * 2 + Number(holds), 0) }];
  });
  return ranked.toSorted((a, b) => b.score - a.score)[0]?.candidate ?? null;
}

function listCandidates(object: StoredObject): readonly ServingSecret[] {
  const fields = object.fields.filter(({ form }) => form === "pem");
  return fields.flatMap((certificateField) => {
    const [leaf, ...intermediates] = certificateField.certificates;
    if (leaf === undefined) return [];
    const keyField = fields.find(({ publicKeys }) => publicKeys.some((key) => keyMatches(leaf, key))) ?? null;
    return [{ object, certificateField, keyField, leaf, intermediates }];
  });
}

/** Returns the Secrets of one namespace. */
export function secretsIn(stored: readonly StoredObject[], namespace: string): readonly StoredObject[] {
  return stored.filter(({ metadata: { ref } }) => ref.namespace === namespace && ref.resource === "secrets");
}
