// Builds the scan result of a simulated cluster.
import { createHash } from "node:crypto";
import { dayMs } from "../../core/model/duration.ts";
import type {
  LoadedCertificates,
  ScannedCertificate,
  ScanResult,
  ServedCertificate,
} from "../model/scan-result.ts";
import { listExpiryFindings, listRunFindings, listServedFindings } from "./findings.ts";
import { hashToFraction, type SimulatedCluster } from "./fleet.ts";
import { authorities, consumers, leaves } from "./layout.ts";

export interface ScanContext {
  readonly cluster: SimulatedCluster;
  /** The position of the cluster in the fleet, which determines its addresses. */
  readonly index: number;
  readonly seed: string;
  /** The start of the simulation. */
  readonly start: number;
}

type CertificateSpec = Pick<ScannedCertificate, "node" | "name" | "authority" | "path" | "kind"> & {
  /** The days from the start of the simulation until the certificate expires. */
  readonly days: number;
};

/** The expiry of the certificate in a process that was not restarted, in days from the start of the simulation. */
const oldProcessDays = 9.2;

export function simulateScan(context: ScanContext, at: number): ScanResult {
  const { cluster } = context;
  const nodes = Array.from({ length: cluster.controlPlaneNodes }, (_, index) => `m${index + 1}`);
  const workers = Array.from({ length: cluster.workers }, (_, index) => `w${index + 1}`);
  const onNodes = nodes.flatMap((node) => listControlPlaneCertificates(context, node));
  const clusterCa = onNodes.filter(({ name }) => name === "ca").slice(0, 1);
  const certificates = [
    ...onNodes,
    ...workers.flatMap((node) => [
      createKubeletCertificate(context, node),
      ...clusterCa.map((one) => ({ ...one, node, slot: `${node}/ca` })),
    ]),
  ];
  const served = nodes.flatMap((node) => listServed(context, node, onNodes));
  const findings = [
    ...listRunFindings(cluster),
    ...listExpiryFindings(certificates, at),
    ...listServedFindings(served, certificates),
  ];
  const isCritical = findings.some(({ severity }) => severity === "critical");
  return {
    at,
    cluster: cluster.id,
    profile: cluster.profile,
    nodes: [...nodes, ...workers],
    worst: isCritical ? "critical" : findings.length > 0 ? "warning" : null,
    certificates,
    served,
    loaded: nodes.flatMap((node) => listLoaded(cluster, node)),
    findings,
    probes: { proved: served.length, failed: findings.length, skipped: 0 },
  };
}

function listControlPlaneCertificates(context: ScanContext, node: string): readonly ScannedCertificate[] {
  const { id, leafDays, authorityDays } = context.cluster;
  const serving = {
    sans: [node, `${id}.internal`, toAddress(context, node), "localhost", "127.0.0.1"],
    usages: ["serverAuth", "clientAuth"],
  };
  return [
    ...leaves.map(({ name, authority, path, endpoint }) => ({
      ...createCertificate(context, { node, name, authority, path, kind: "leaf", days: leafDays }),
      ...(endpoint !== null && serving),
    })),
    ...authorities.map(({ name, path }) => {
      const days = name === "etcd-ca" ? authorityDays : Math.max(authorityDays, 900);
      return createCertificate(context, { node, name, authority: name, path, kind: "authority", days });
    }),
  ];
}

function createKubeletCertificate(context: ScanContext, node: string): ScannedCertificate {
  const days = 75 + hashToFraction(context.seed, context.cluster.id, node) * 290;
  const [name, path] = ["kubelet.conf", "/etc/kubernetes/kubelet.conf"];
  return {
    ...createCertificate(context, { node, name, authority: "ca", path, kind: "leaf", days }),
    management: "kubelet",
  };
}

function createCertificate(context: ScanContext, { days, ...spec }: CertificateSpec): ScannedCertificate {
  const { node, name, authority, path } = spec;
  const isLeaf = spec.kind === "leaf";
  const renewal = context.cluster.renewals.findLast(({ names }) => names.includes(name));
  // A certificate that expires in decades was issued for that long.
  const lifetimeDays = Math.max(isLeaf ? 365 : 3650, Math.ceil(days / 365) * 365);
  const notAfter = renewal ? toTimestamp(renewal.at, lifetimeDays) : toTimestamp(context.start, days);
  // Every node has the same CAs.
  const sha256 = fingerprint(context, renewal?.journalId ?? "0", isLeaf ? node : "", name);
  const toSubject = (commonName: string): string => `CN=${commonName === "ca" ? "kubernetes" : commonName}`;
  return {
    ...spec,
    slot: `${node}/${name}`,
    state: "ok",
    management: isLeaf ? "renew" : null,
    usedBy: consumers
      .filter(({ loads }) => loads.some((one) => one === name))
      .map(({ consumer }) => consumer),
    externallyManaged: false,
    notBefore: notAfter - lifetimeDays * dayMs,
    notAfter,
    subject: toSubject(name),
    issuer: toSubject(authority),
    isEmbedded: path.endsWith(".conf"),
    serialHex: sha256.slice(0, 16),
    sha256,
    sans: [],
    usages: isLeaf ? ["clientAuth"] : [],
    keyAlgorithm: "RSA-2048",
  };
}

function listLoaded(cluster: SimulatedCluster, node: string): readonly LoadedCertificates[] {
  return consumers.map(({ consumer, loads }) => {
    const slots = loads.map((name) => `${node}/${name}`);
    return { node, consumer, slots, old: isOldProcess(cluster, node, consumer) ? slots : [] };
  });
}

function listServed(
  context: ScanContext,
  node: string,
  stored: readonly ScannedCertificate[],
): readonly ServedCertificate[] {
  return leaves.flatMap(({ name, endpoint }) => {
    const file = stored.find(({ slot }) => slot === `${node}/${name}`);
    if (endpoint === null || !file?.notAfter) return [];
    const [consumer = "", port = ""] = endpoint.split(" ");
    const isOld = isOldProcess(context.cluster, node, consumer);
    return {
      node,
      subject: `${consumer} ${toAddress(context, node)}:${port}`,
      serialHex: isOld ? fingerprint(context, "0", node, `${name} old`).slice(0, 16) : file.serialHex,
      notAfter: isOld ? toTimestamp(context.start, oldProcessDays) : file.notAfter,
      isStored: !isOld,
    };
  });
}

function isOldProcess(
  { problem, controlPlaneNodes, renewals }: SimulatedCluster,
  node: string,
  consumer: string,
): boolean {
  return (
    problem === "not-restarted" &&
    renewals.length === 0 &&
    node === `m${controlPlaneNodes}` &&
    consumer === "kube-apiserver"
  );
}

function fingerprint({ seed, cluster }: ScanContext, ...parts: readonly string[]): string {
  return createHash("sha256")
    .update([seed, cluster.id, ...parts].join(" "))
    .digest("hex");
}

function toAddress({ index }: ScanContext, node: string): string {
  return `10.${Math.floor(index / 250)}.${index % 250}.${10 + Number(node.slice(1))}`;
}

/** Certificates store their dates in whole seconds. */
function toTimestamp(start: number, days: number): number {
  return Math.floor((start + days * dayMs) / 1000) * 1000;
}
