// Decides for each certificate in a Secret or ConfigMap whether its expiry date needs an operator's attention.
import type { ImplicitUse } from "../../model/checks/stored-finding.ts";
import { formatObjectName } from "../../model/cluster/api-object.ts";
import type { CertificateOwner } from "../../model/cluster/in-cluster.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { isAuthority } from "../../pki/verify.ts";
import type { BackendDiagnosis } from "./diagnosis.ts";
import type { InClusterFacts, StoredObject } from "./facts.ts";
import { findNeededCertificates } from "./needed-certificates.ts";
import { matchesPattern, type ObjectPattern } from "./object-pattern.ts";
import type { OwnerId } from "./owner-table.ts";
import { findCertificateOwner, renewalDeadline } from "./owners.ts";

export interface NeededCertificate {
  readonly certificate: Certificate;
  /** `scheduled` and `estimated`: the owner has missed the time that it scheduled, or its default lead time. */
  readonly renewal: "manual" | "on-time" | "missed-scheduled" | "missed-estimated";
}

export interface StoredAssessment {
  readonly object: StoredObject;
  readonly name: string;
  readonly owner: CertificateOwner | null;
  /** null if they are unknown. */
  readonly users: readonly string[] | null;
  readonly use: ImplicitUse | null;
  readonly isInUse: boolean;
  /** The certificates that its users depend on and that no other check reports, the first to expire first. */
  readonly needed: readonly NeededCertificate[];
}

/** Assesses the objects in the scope, except for the Secrets of backends, which the backends' findings cover. */
export function assessStored(
  facts: InClusterFacts,
  diagnoses: readonly BackendDiagnosis[],
): readonly StoredAssessment[] {
  const serving = new Set(diagnoses.map(({ secret }) => secret?.object));
  const objects = facts.stored
    .filter((object) => object.isInScope && !serving.has(object))
    .map((object) => describeUse(object, facts));
  const meshIssuers = objects.flatMap(({ use, object: { fields, metadata } }) =>
    use === "mesh" && metadata.ref.resource === "secrets"
      ? fields.flatMap(({ certificates }) => certificates.slice(0, 1))
      : [],
  );
  return objects.map(({ object, name, owner, users, use, isInUse }) => {
    const elsewhere =
      use === "webhook"
        ? [...facts.clusterCa, ...judgedWithBackend(owner, diagnoses, object)]
        : facts.clusterCa;
    const needed = findNeededCertificates(object.fields, use === "mesh" ? meshIssuers : [])
      .filter(
        (one) =>
          !elsewhere.some((other) => other.notAfter === one.notAfter && equalBytes(other.der, one.der)),
      )
      .toSorted((a, b) => a.notAfter - b.notAfter)
      .map((certificate) => {
        // The schedule of a Certificate applies to the certificate that it issues, and not to the issuer's CA.
        const renewalTime = facts.renewalTimes.get(name);
        const scheduled =
          renewalTime !== undefined && isIssued(certificate, object) ? renewalTime : undefined;
        const deadline = renewalDeadline(owner, certificate, { renewalTime: scheduled, holder: object });
        return { certificate, renewal: judgeRenewal(deadline, scheduled, facts.at) };
      });
    return { object, name, owner, users, use, isInUse, needed };
  });
}

function describeUse(object: StoredObject, facts: InClusterFacts): Omit<StoredAssessment, "needed"> {
  const name = formatObjectName(object.metadata.ref);
  const owner = findCertificateOwner({ secret: object, callers: [], address: null });
  const users = facts.users.get(name) ?? (facts.hasAllUsers ? [] : null);
  // Custom resources, such as Issuers and the routes of ingress controllers, refer to Secrets too. A Certificate shows that
  // its Secret is wanted.
  const use = findImplicitUse(object, owner) ?? (facts.renewalTimes.has(name) ? "cert-manager" : null);
  return { object, name, owner, users, use, isInUse: use !== null || (users ?? []).length > 0 };
}

function isIssued(certificate: Certificate, { fields }: StoredObject): boolean {
  const issued = fields.find(({ key }) => key === "tls.crt")?.certificates[0];
  return issued !== undefined && equalBytes(issued.der, certificate.der);
}

function judgeRenewal(
  deadline: number | null,
  scheduled: number | undefined,
  at: number,
): NeededCertificate["renewal"] {
  if (deadline === null) return "manual";
  if (at <= deadline) return "on-time";
  return scheduled === undefined ? "missed-estimated" : "missed-scheduled";
}

/** Returns the certificates of a webhook's other Secrets, such as its CA, that the findings about the webhook already cover. */
function judgedWithBackend(
  owner: CertificateOwner | null,
  diagnoses: readonly BackendDiagnosis[],
  { fields, metadata }: StoredObject,
): readonly Certificate[] {
  const callers = diagnoses
    .filter(
      ({ backend: { address }, owner: other }) =>
        other?.id === owner?.id && address.kind === "service" && address.namespace === metadata.ref.namespace,
    )
    .flatMap((diagnosis) => diagnosis.callers);
  return callers.some(({ problem }) => problem !== null)
    ? fields.flatMap(({ certificates }) => certificates)
    : callers.flatMap(({ firstToExpire }) => firstToExpire?.certificate ?? []);
}

/** Returns the certificates whose expiry date needs attention, however distant it is. */
export function alarmingCertificates({ isInUse, needed }: StoredAssessment): readonly NeededCertificate[] {
  return isInUse ? needed.filter(({ renewal }) => renewal !== "on-time") : [];
}

/**
 * Groups the objects that raise an alarm with their copies: objects of the same name in other namespaces with the same
 * certificate, and a mesh's root wherever it is stored. The original, which has the private key, comes first.
 */
export function groupCopies(
  assessments: readonly StoredAssessment[],
): readonly (readonly StoredAssessment[])[] {
  const groups = new Map<string, StoredAssessment[]>();
  for (const assessment of assessments) {
    const [first] = alarmingCertificates(assessment);
    if (first === undefined) continue;
    const { resource, name } = assessment.object.metadata.ref;
    const kind = assessment.use === "mesh" ? "mesh" : `${resource}/${name}`;
    const key = `${kind} ${Buffer.from(first.certificate.signature).toString("latin1")}`;
    const group = groups.get(key) ?? [];
    groups.set(key, group);
    group.push(assessment);
  }
  return [...groups.values()].map((group) => group.toSorted((a, b) => originality(b) - originality(a)));
}

function originality({ object: { fields }, use }: StoredAssessment): number {
  return 2 * Number(fields.some(({ hasPrivateKey }) => hasPrivateKey)) + Number(use !== null);
}

/** These products read their objects through the API, or hand them to programs outside the cluster. */
const usesByOwner: Readonly<Partial<Record<string, ImplicitUse>>> = {
  calico: "etcd-client",
  cilium: "etcd-client",
  istio: "mesh",
  "istio-plugged-ca": "mesh",
  "linkerd-issuer": "mesh",
  "linkerd-roots": "mesh",
  "cert-manager-webhook": "webhook",
  rancher: "webhook",
  kyverno: "webhook",
  longhorn: "webhook",
  "cloudnative-pg-webhook": "webhook",
  "cloudnative-pg": "database",
  "cluster-api": "managed-cluster",
  "cluster-api-manual": "managed-cluster",
  kamaji: "managed-cluster",
  vcluster: "managed-cluster",
} satisfies Partial<Record<OwnerId, ImplicitUse>>;

/** A mesh may delegate its CA to cert-manager, which is then the owner. */
const meshPatterns: readonly ObjectPattern[] = [
  { name: /^linkerd-(?:identity-issuer|trust-anchor)$/ },
  { name: /^cacerts$/, namespace: "istio-system" },
];

/** Recognizes Secrets and ConfigMaps that are in use although no pod has to mount them. */
function findImplicitUse(object: StoredObject, owner: CertificateOwner | null): ImplicitUse | null {
  const use = owner === null ? undefined : usesByOwner[owner.id];
  if (use !== undefined) return use;
  if (meshPatterns.some((pattern) => matchesPattern(object, pattern))) return "mesh";
  return isEtcdClient(object) ? "etcd-client" : null;
}

/** The name of etcd's CA with kubeadm and kubespray. A rotation appends `@` and a timestamp. */
const etcdCaName = Buffer.from("etcd-ca");

/** Matches by issuer, because an old copy has the fingerprint of no certificate on the nodes. */
function isEtcdClient({ fields }: StoredObject): boolean {
  return (
    fields.some(({ hasPrivateKey }) => hasPrivateKey) &&
    fields.some(
      ({ certificates: [leaf] }) =>
        leaf !== undefined &&
        Buffer.from(leaf.issuerDer).includes(etcdCaName) &&
        commonName(parseName(leaf.issuerDer))?.split("@")[0] === "etcd-ca" &&
        !isAuthority(leaf),
    )
  );
}
