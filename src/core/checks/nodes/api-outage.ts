// Uses probes of a running node to decide whether its API server is down for a reason other than the stored certificates.
import type { AnyFinding, FindingParams } from "../../model/checks/finding.ts";
import type { ApiOutage } from "../../model/checks/outage.ts";
import { type Endpoint, type ServedFacts, hostPort } from "../../model/cluster/live.ts";
import { dayMs } from "../../model/duration.ts";
import type { Failure } from "../../model/observation.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { Facts } from "../facts.ts";

export interface ApiProbes {
  readonly endpoint: Endpoint;
  readonly served: ServedFacts;
  /** The failure of the health check, or null if it passed or was not tried. */
  readonly health: Failure | null;
  /** The result of probing etcd, or null if the node runs no member. */
  readonly etcd: ServedFacts | null;
  /** True if the API server is a static pod and no kubelet runs to start it. */
  readonly isKubeletDown: boolean;
  /** When the API server's process started, in ms; null if none runs. */
  readonly startedAt: number | null;
}

/** The lifetime of the loopback certificate that an API server generates at startup, before Kubernetes 1.33. */
const loopbackMs = 365 * dayMs;

/**
 * Returns true if any finding could explain an API server outage. A finding about an administrator's kubeconfig cannot, because
 * no cluster component reads that file.
 */
export function mayExplainOutage(findings: readonly AnyFinding[]): boolean {
  return findings.some(
    ({ code, severity, name }) =>
      code === "run-unfinished" ||
      code === "run-locked" ||
      (severity === "critical" && !/^(?:super-)?admin\.conf$|(?:^|\/)\.kube\//.test(name)),
  );
}

/** Checks whether etcd has raised its NOSPACE alarm for a full database. */
export function isEtcdFull({ detail }: FindingParams["etcd-unwell"]): boolean {
  return String(detail).startsWith("NOSPACE");
}

/** Checks whether a listener on this machine fails or does not respond in time. A denied or interrupted probe shows neither. */
export function isBadOrSilent(result: ServedFacts | null): boolean {
  return result?.state === "bad" || (result?.state === "unknown" && result.isSilent === true);
}

export function presentsExpired(served: ServedFacts | null, { at }: Facts): boolean {
  return served?.state === "served" && isExpired(served, at);
}

/** Describes an API server that has not passed its health check or presents an expired certificate. */
export function describeOutage(facts: Facts, probes: ApiProbes): ApiOutage {
  const { endpoint, served, etcd } = probes;
  return {
    node: facts.inventory.nodes[0]?.node ?? "",
    endpoint: hostPort(endpoint),
    state: findState(facts, probes),
    failing: findFailing(facts, probes),
    mayUseOldCertificate:
      [served, etcd].some((one) => presentsExpired(one, facts)) ||
      isOlderThanCertificates(facts, probes.startedAt),
  };
}

function findState(facts: Facts, { served, health, etcd }: ApiProbes): ApiOutage["state"] {
  if (served.state === "bad") return "down";
  if (presentsExpired(served, facts)) return "expired";
  if (health?.state === "bad") return "unready";
  // Only a failure of etcd shows that a timeout is more than a slow node.
  if (etcd?.state !== "bad" && !presentsExpired(etcd, facts)) return "unknown";
  return served.state === "served" ? "unready" : "down";
}

function findFailing({ inventory }: Facts, { served, etcd, isKubeletDown }: ApiProbes): string {
  if (isKubeletDown && served.state !== "served") return "kubelet";
  if (isBadOrSilent(etcd)) return "etcd";
  const { owner, processes = [] } = inventory.nodes[0] ?? {};
  const hasOwnProcess = processes.some(({ component }) => component === "kube-apiserver");
  return hasOwnProcess ? "kube-apiserver" : (owner?.unit ?? "kube-apiserver");
}

function isOlderThanCertificates({ at, inventory, slots }: Facts, startedAt: number | null): boolean {
  if (startedAt === null) return false;
  const consumer = inventory.nodes[0]?.consumers.find(({ name }) => name === "kube-apiserver");
  const objects = (consumer?.slots ?? []).flatMap((id) => slots.get(id)?.objects ?? []);
  return at - startedAt > loopbackMs || objects.some(({ mtimeMs = 0 }) => mtimeMs > startedAt);
}

/**
 * Returns the local API server endpoint of a distribution that runs as one systemd unit, such as k3s. The endpoint is read from
 * the kubeconfigs that the distribution writes. Returns null for other nodes.
 */
export function findOwnedApiEndpoint({ inventory, slots }: Facts): Endpoint | null {
  const [node] = inventory.nodes;
  if (node?.owner?.unit === undefined || node.isWorker === true) return null;
  const [port] = [...slots.values()].flatMap(
    ({ cluster }) => /^https:\/\/(?:127\.0\.0\.1|localhost):(\d+)\/?$/.exec(cluster?.server ?? "")?.[1] ?? [],
  );
  return port === undefined
    ? null
    : { scheme: "https", host: "127.0.0.1", port: Number(port), serverName: null };
}
