// `lab status` for a multi-host lab: queries each host and summarises the cluster.
import { type Lab, type LabHost, type LabNetwork, hostRootDirectory } from "./lab-file.ts";
import { readHostStatusWithNodes, requestHostStatus, type HostStatusWithNodes } from "./namespace-status.ts";
import type { LabComponentStatus } from "./status.ts";

export interface HostView {
  readonly name: string;
  readonly role: "control-plane" | "worker";
  readonly address: string;
  readonly root: string;
  /** The status of the host's components. Empty if the host does not respond. */
  readonly parts: readonly LabComponentStatus[];
  /** The Ready condition of its Node; null if no API server reports it. */
  readonly ready: string | null;
}

export interface HostsStatus {
  readonly kind: LabNetwork["kind"];
  readonly endpoint: string;
  /** A member counts as `healthy` if it reports a successful quorum read. */
  readonly etcd: { readonly members: number; readonly healthy: number; readonly hasQuorum: boolean };
  readonly apiServers: { readonly count: number; readonly healthy: number };
  /** `ready` is null when no API server answers. */
  readonly workers: { readonly count: number; readonly ready: number | null };
  readonly hosts: readonly HostView[];
}

export async function hostsStatus(lab: Lab, network: LabNetwork): Promise<HostsStatus> {
  const seen = await Promise.all(lab.hosts.map((host) => queryHostStatus(lab, host)));
  const nodes = seen.find((one) => one !== null && one.nodes !== null)?.nodes ?? null;
  const hosts = lab.hosts.map((host, index): HostView => ({
    name: host.name,
    role: host.role ?? "control-plane",
    address: host.address ?? "",
    root: hostRootDirectory(lab, host),
    parts: seen[index]?.parts ?? [],
    ready: nodes?.find(({ name }) => name === host.name)?.ready ?? null,
  }));
  const controlPlaneNodes = hosts.filter(({ role }) => role === "control-plane");
  const workers = hosts.filter(({ role }) => role === "worker");
  const etcd = controlPlaneNodes.filter((host) => isComponentHealthy(host, "etcd")).length;
  return {
    kind: network.kind,
    endpoint: network.endpoint,
    // A healthy member has just completed a quorum read.
    etcd: { members: controlPlaneNodes.length, healthy: etcd, hasQuorum: etcd > 0 },
    apiServers: {
      count: controlPlaneNodes.length,
      healthy: controlPlaneNodes.filter((host) => isComponentHealthy(host, "kube-apiserver")).length,
    },
    workers: {
      count: workers.length,
      ready: nodes === null ? null : workers.filter(({ ready }) => ready === "True").length,
    },
    hosts,
  };
}

function queryHostStatus(lab: Lab, host: LabHost): Promise<HostStatusWithNodes | null> {
  switch (lab.network?.kind) {
    case "rooms":
      return requestHostStatus(lab, host);
    case "files":
      // Do not connect: from this machine, these addresses lead to the real nodes.
      return Promise.resolve(null);
    case "loopback":
    case undefined:
      return readHostStatusWithNodes(lab, host);
  }
}

function isComponentHealthy({ parts }: HostView, name: string): boolean {
  return parts.some((part) => part.name === name && part.ailment === null);
}

/** Checks whether all components are healthy and every node is Ready. */
export function areAllHostsHealthy({ hosts }: HostsStatus): boolean {
  return hosts.every(
    ({ parts, ready }) =>
      ready === "True" && parts.length > 0 && parts.every(({ ailment }) => ailment === null),
  );
}
