// Reports the expired and expiring certificates in Secrets and ConfigMaps that something depends on.
import { addressAt, fileAddress, formatObjectPath } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { InClusterCertificateRow } from "../../model/checks/in-cluster-result.ts";
import type { ImplicitUse, StoredCertificate } from "../../model/checks/stored-finding.ts";
import { expiresWithin, isExpired } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { isAuthority, isSignedBy } from "../../pki/verify.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { alarmingCertificates, groupCopies, type StoredAssessment } from "./assess-stored.ts";
import { certificateRow, formatBoundedName } from "./certificate-row.ts";
import type { InClusterFacts } from "./facts.ts";

/** Several objects: the names of the first ones, and the number of all. */
interface ObjectList {
  readonly objects: readonly string[];
  readonly count: number;
}

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "stored-certificate-expired": StoredCertificate;
    "stored-certificate-expiring": StoredCertificate;
    /** Further objects in use with an expired or expiring certificate, which have no finding of their own. */
    "stored-certificates-omitted": ObjectList;
    /** Objects with an expired certificate and no known user. `isUseKnown` is false if a kind of user could not be listed. */
    "stored-certificates-unused": ObjectList & { readonly isUseKnown: boolean };
  }
}

/** The number of findings is limited, because any tenant can create Secrets. */
const maxFindings = 50;
const maxNames = 5;

/** The network comes first, then what depends on it. Objects that only pods, Ingresses or Gateways use come last. */
const usesByEffect: readonly (ImplicitUse | null)[] = [
  "etcd-client",
  "mesh",
  "webhook",
  "managed-cluster",
  "database",
  null,
];

interface Due {
  readonly params: StoredCertificate;
  readonly name: string;
  readonly isCritical: boolean;
}

/** Returns the findings, the most urgent first. */
export function storedFindings(
  facts: InClusterFacts,
  assessments: readonly StoredAssessment[],
  { withinMs }: { readonly withinMs: number },
): readonly AnyFinding[] {
  const due = groupCopies(assessments)
    .flatMap((group) => findDue(group, facts, withinMs) ?? [])
    .toSorted(
      (a, b) =>
        Number(b.isCritical) - Number(a.isCritical) ||
        rankUse(a.params) - rankUse(b.params) ||
        a.params.notAfter - b.params.notAfter,
    );
  const omitted = due.slice(maxFindings);
  const unused = assessments.filter(
    ({ isInUse, needed: [first] }) =>
      !isInUse && first !== undefined && isExpired(first.certificate, facts.at),
  );
  const report = createFindingFactory({ id: "secrets", node: "", name: "secrets" }, fileAddress("", ""));
  const omittedSeverity = omitted[0]?.isCritical === true ? "critical" : "warning";
  return [
    ...due.slice(0, maxFindings).map((one) => toFinding(one, facts.at)),
    ...(omitted.length === 0
      ? []
      : [report("stored-certificates-omitted", omittedSeverity, listObjects(omitted))]),
    ...(unused.length === 0
      ? []
      : [
          report("stored-certificates-unused", "info", {
            ...listObjects(unused),
            isUseKnown: facts.hasAllUsers,
          }),
        ]),
  ];
}

/** Returns a row for each certificate in the scope's Secrets and ConfigMaps, except for the Secrets of backends. */
export function storedRows(assessments: readonly StoredAssessment[]): readonly InClusterCertificateRow[] {
  const originals = new Set(groupCopies(assessments).map(([original]) => original));
  const described = new Map<Certificate, InClusterCertificateRow>();
  return assessments.flatMap((assessment) => {
    const { object, owner, users } = assessment;
    const alarming = originals.has(assessment) ? alarmingCertificates(assessment) : [];
    return object.fields.flatMap(({ key, certificates }) =>
      [...new Set(certificates)].map((certificate) => {
        const location = { kind: "object", object: object.metadata.ref, key } as const;
        const context = {
          location,
          owner,
          users,
          alarm: alarming.some((one) => one.certificate === certificate),
        };
        const known = described.get(certificate);
        if (known !== undefined) return { ...known, ...context };
        const row = certificateRow(certificate, context);
        described.set(certificate, row);
        return row;
      }),
    );
  });
}

function rankUse({ use }: StoredCertificate): number {
  return usesByEffect.indexOf(use === "cert-manager" ? null : use);
}

function listObjects(objects: readonly { readonly name: string }[]) {
  return { objects: objects.slice(0, maxNames).map(({ name }) => name), count: objects.length };
}

function findDue(
  group: readonly StoredAssessment[],
  { at, clusterCa, endangered }: InClusterFacts,
  withinMs: number,
): Due | null {
  const [original] = group;
  if (original === undefined) return null;
  // An estimate proves nothing outside the threshold, because the owner may be configured to renew later.
  const due = alarmingCertificates(original).find(
    ({ certificate, renewal }) => renewal === "missed-scheduled" || expiresWithin(certificate, at, withinMs),
  );
  if (due === undefined) return null;
  const { certificate, renewal } = due;
  const { object, name, use, owner } = original;
  const { group: apiGroup, resource, namespace } = object.metadata.ref;
  const users = [...new Set(group.flatMap((one) => one.users ?? []))];
  const isCa = isAuthority(certificate);
  // A client may not need the CA that it is given, whereas an expired certificate with a key is presented to peers.
  const isPresented = object.fields.some(({ hasPrivateKey }) => hasPrivateKey);
  return {
    name,
    isCritical:
      isExpired(certificate, at) &&
      (use === "mesh" || (isPresented && (use !== "cert-manager" || users.length > 0))),
    params: {
      object: { group: apiGroup, resource, namespace, name: object.metadata.ref.name },
      key: object.fields.find(({ certificates }) => certificates.includes(certificate))?.key ?? "",
      subject: formatBoundedName(certificate.subjectDer),
      notAfter: certificate.notAfter,
      isCa,
      use,
      users: users.slice(0, maxNames),
      userCount: users.length,
      workloads: (original.users ?? [])
        .slice(0, maxNames)
        .flatMap((user) => endangered?.get(user) ?? parseWorkload(user)),
      copies: group.length - 1,
      owner,
      isOverdue: renewal !== "manual",
      ...(isPresented && !isCa && mayReissue(original, certificate, clusterCa) && { isReissuable: true }),
    },
  };
}

/** The API does not publish the etcd CA, so only the issuer's name shows it. `renew` verifies the signature. */
function mayReissue(
  { object: { metadata }, owner }: StoredAssessment,
  leaf: Certificate,
  clusterCa: readonly Certificate[],
): boolean {
  const isManaged = owner?.role === "controller" || (metadata.managedBy?.tool ?? "helm") !== "helm";
  if (isManaged || metadata.ref.resource !== "secrets") return false;
  return (
    /^(?:etcd|front-proxy)-ca(?:@|$)/.test(commonName(parseName(leaf.issuerDer)) ?? "") ||
    clusterCa.some((ca) => isSignedBy(leaf, ca))
  );
}

function parseWorkload(user: string): StoredCertificate["workloads"] {
  const [type, namespace = "", name = ""] = user.split("/");
  const kind = (["deployment", "daemonset", "statefulset"] as const).find((one) => one === type);
  return kind === undefined ? [] : [{ kind, namespace, name }];
}

function toFinding({ name, params, isCritical }: Due, at: number): AnyFinding {
  const path = formatObjectPath({ ...params.object, namespace: params.object.namespace ?? "" }, params.key);
  const report = createFindingFactory(
    { id: name, node: "", name },
    addressAt({ node: "", storesObjects: true }, path),
  );
  const code = isExpired(params, at) ? "stored-certificate-expired" : "stored-certificate-expiring";
  return report(code, isCritical ? "critical" : "warning", params);
}
