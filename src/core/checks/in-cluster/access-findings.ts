// Reports on the kubeconfig, the API server's certificate and the cluster CA, and lists what could not be checked.
import { fileAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { CertificateLocation, InClusterCertificateRow } from "../../model/checks/in-cluster-result.ts";
import type { AccessCertificate, AccessFailure, AccessRole } from "../../model/checks/stored-finding.ts";
import { dayMs } from "../../model/duration.ts";
import { expiresWithin, isExpired, isNotYetValid } from "../../model/pki/validity.ts";
import type { UncheckedItem } from "../../model/plan/stage.ts";
import type { Reason } from "../../model/reason.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { verifyChain } from "../../pki/verify.ts";
import { createFindingFactory } from "../finding-factory.ts";
import { certificateRow } from "./certificate-row.ts";
import type { ConnectionFacts, InClusterFacts } from "./facts.ts";
import { findIssuer } from "./needed-certificates.ts";
import { hasServerName } from "./tls-fault.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "access-certificate-expired": AccessCertificate;
    "access-certificate-expiring": AccessCertificate;
    "api-inaccessible": {
      readonly server: string;
      readonly failure: AccessFailure;
      readonly reason: Reason;
    };
    /** `items` are the first of `count` resources or servers that could not be read, all for lack of permission or all for the same `reason`. */
    "in-cluster-not-checked": {
      readonly items: readonly string[];
      readonly count: number;
      readonly reason: Reason;
      readonly isForbidden: boolean;
    };
  }
}

const maxItems = 20;
/** Platforms that issue the API server's certificate for up to 90 days also rotate it. */
const shortLifetimeMs = 91 * dayMs;

interface Needed {
  readonly role: AccessRole;
  readonly certificate: Certificate;
}

const subjectNames: Readonly<Record<AccessRole, string>> = {
  client: "kubeconfig",
  "kubeconfig-ca": "kubeconfig",
  server: "api-server",
  "server-ca": "api-server",
  "cluster-ca": "cluster-ca",
};

export function accessFindings(
  facts: InClusterFacts,
  { withinMs }: { readonly withinMs: number },
): readonly AnyFinding[] {
  const { connection, at } = facts;
  if (connection === null) return uncheckedFindings(facts.unchecked);
  const needed = findNeeded(connection, facts);
  const { server, failure: reason, path } = connection;
  const failure = reason === null ? null : explainFailure(connection, needed, at);
  const dated = needed
    .filter(({ certificate }) => expiresWithin(certificate, at, withinMs))
    .filter(({ role }) => failure?.code !== "expired" || failure.role !== role)
    .toSorted((a, b) => a.certificate.notAfter - b.certificate.notAfter)
    .map((one) => {
      const name = subjectNames[one.role];
      const report = reporter(name, name === "kubeconfig" ? (path ?? "") : "");
      return isExpired(one.certificate, at)
        ? report("access-certificate-expired", "critical", describe(one))
        : report("access-certificate-expiring", "warning", describe(one));
    });
  return [
    ...(failure === null || reason === null
      ? []
      : [reporter("api-server")("api-inaccessible", "critical", { server, failure, reason })]),
    ...dated,
    ...uncheckedFindings(facts.unchecked),
  ];
}

/** Returns the rows for the kubeconfig, the API server and the cluster CA. On a node, the node's own rows cover them. */
export function accessRows(facts: InClusterFacts): readonly InClusterCertificateRow[] {
  const { connection, clusterCa } = facts;
  if (connection === null) return [];
  const { path, server, clientChain, authorities } = connection;
  const needed = findNeeded(connection, facts);
  const rows = (
    certificates: readonly Certificate[],
    location: CertificateLocation,
    roles: readonly AccessRole[],
  ) =>
    certificates.map((certificate) => {
      const alarm = needed.some((one) => one.certificate === certificate && roles.includes(one.role));
      return certificateRow(certificate, { location, owner: null, users: [], alarm });
    });
  return [
    ...rows(clientChain, { kind: "kubeconfig", path, role: "client" }, ["client"]),
    ...rows(authorities, { kind: "kubeconfig", path, role: "authority" }, ["kubeconfig-ca"]),
    ...rows(servedChain(connection), { kind: "api-server", server }, ["server", "server-ca"]),
    ...rows(clusterCa, { kind: "cluster-ca" }, ["cluster-ca"]),
  ];
}

function reporter(name: string, path = ""): ReturnType<typeof createFindingFactory> {
  return createFindingFactory({ id: name, node: "", name }, fileAddress("", path));
}

function describe({ role, certificate }: Needed): AccessCertificate {
  return { role, subject: formatName(parseName(certificate.subjectDer)), notAfter: certificate.notAfter };
}

function servedChain({ served }: ConnectionFacts): readonly Certificate[] {
  return served.state === "served" ? served.chain : [];
}

/** Returns the certificates that the connection depends on. Of a bundle, that is the CA in use, or else the newest one. */
function findNeeded(connection: ConnectionFacts, { clusterCa, at }: InClusterFacts): readonly Needed[] {
  const [leaf, ...presented] = servedChain(connection);
  const intermediate = leaf && findIssuer(leaf, presented);
  const findAnchor = (bundle: readonly Certificate[]): Certificate | undefined =>
    [leaf, ...presented].map((one) => one && findIssuer(one, bundle)).find((one) => one !== undefined) ??
    bundle.toSorted((a, b) => b.notAfter - a.notAfter)[0];
  const isTrustedDirectly = leaf !== undefined && findIssuer(leaf, connection.authorities) !== undefined;
  const candidates: readonly (readonly [AccessRole, Certificate | undefined])[] = [
    ["cluster-ca", findAnchor(clusterCa)],
    ["kubeconfig-ca", findAnchor(connection.authorities)],
    ["server-ca", isTrustedDirectly ? undefined : intermediate],
    ["server", leaf && !isRotatedOnTime(leaf, at) ? leaf : undefined],
    ["client", connection.clientChain[0]],
  ];
  return candidates
    .flatMap(([role, certificate]) => (certificate === undefined ? [] : [{ role, certificate }]))
    .filter(
      ({ certificate }, index, all) =>
        all.findIndex((one) => equalBytes(one.certificate.der, certificate.der)) === index,
    );
}

function isRotatedOnTime({ notBefore, notAfter }: Certificate, at: number): boolean {
  const lifetime = notAfter - notBefore;
  return lifetime <= shortLifetimeMs && notAfter - at > lifetime / 4;
}

/** Returns the first obstacle, in the order in which a client meets them. */
function explainFailure(connection: ConnectionFacts, needed: readonly Needed[], at: number): AccessFailure {
  const { authorities: anchors, serverName } = connection;
  const [leaf, ...intermediates] = servedChain(connection);
  // A response shows that the server was reached and trusted, so only the client certificate can be the cause.
  if (connection.isUnauthorized === true)
    return (
      findInvalid(
        needed.filter(({ role }) => role === "client"),
        at,
      ) ?? { code: "unauthorized" }
    );
  if (leaf === undefined) return { code: "unreachable" };
  const isVerified = anchors.length > 0;
  if (isVerified) {
    const chain = verifyChain({ leaf, intermediates, anchors, atMs: at, ignoreTime: true });
    if (!chain.ok && chain.reason === "no-path")
      return { code: "untrusted", issuer: formatName(parseName(leaf.issuerDer)) };
  }
  const invalid = findInvalid([...needed, { role: "server", certificate: leaf }], at);
  if (invalid !== null) return invalid;
  return isVerified && !hasServerName(leaf, serverName)
    ? { code: "wrong-name", expected: serverName }
    : { code: "request-failed" };
}

function findInvalid(needed: readonly Needed[], at: number): AccessFailure | null {
  const expired = needed.find(({ certificate }) => isExpired(certificate, at));
  if (expired !== undefined) return { code: "expired", ...describe(expired) };
  const early = needed.find(({ certificate }) => isNotYetValid(certificate, at));
  return early === undefined
    ? null
    : { code: "not-yet-valid", role: early.role, notBefore: early.certificate.notBefore };
}

/** Returns one finding for each reason. It is a warning only if the check is incomplete without the item. */
function uncheckedFindings(unchecked: readonly UncheckedItem[]): readonly AnyFinding[] {
  const groups = new Map<string, readonly [UncheckedItem, ...UncheckedItem[]]>();
  for (const item of unchecked) {
    const key = `${item.isRequired === true} ${item.isForbidden === true ? "" : String(item.reason)}`;
    const group = groups.get(key);
    groups.set(key, group === undefined ? [item] : [...group, item]);
  }
  return [...groups.values()].map((group) => {
    const [{ reason, isRequired, isForbidden = false }] = group;
    const items = [...new Set(group.map(({ what }) => what))];
    const params = { items: items.slice(0, maxItems), count: items.length, reason, isForbidden };
    return reporter("cluster")("in-cluster-not-checked", isRequired === true ? "warning" : "info", params);
  });
}
