// Finds the addresses that a collected node listens on or connects to. The lab provides them, so that no file has to change.
import { isIP } from "node:net";
import { posix } from "node:path";
import type { StaticContainer, StaticPod } from "../../core/formats/manifest.ts";
import { loopbackFor, kubeadmDefaultPorts, type LabPorts } from "../lab-node.ts";
import type { CollectedHost } from "./read-facts.ts";

/** Returns the static pod container that runs `program`, whatever the container's name, or null. */
export function findProgramContainer(
  { pods }: Pick<CollectedHost, "pods">,
  program: string,
): StaticContainer | null {
  return findProgramPod({ pods }, program)?.containers.find((one) => programOf(one) === program) ?? null;
}

export function findProgramPod({ pods }: Pick<CollectedHost, "pods">, program: string): StaticPod | null {
  return (
    [...pods.values()].find(({ containers }) => containers.some((one) => programOf(one) === program)) ?? null
  );
}

function programOf({ command: [program = ""] }: StaticContainer): string {
  return posix.basename(program);
}

export function flagOf(container: StaticContainer | null, name: string): string | null {
  return container?.flags.get(name)?.at(-1) ?? null;
}

const urlFlags = [
  "initial-advertise-peer-urls",
  "advertise-client-urls",
  "listen-peer-urls",
  "listen-client-urls",
] as const;

/**
 * Returns a node's own IP addresses, the primary one first. Returns an empty list if no address is configured, as on a worker.
 */
export function findNodeAddresses(host: CollectedHost): readonly string[] {
  const apiServer = findProgramContainer(host, "kube-apiserver");
  const etcd = findProgramContainer(host, "etcd");
  const { config, flags } = host.kubelet;
  const found = [
    flagOf(apiServer, "advertise-address"),
    ...urlFlags.flatMap((flag) => urlsIn(flagOf(etcd, flag)).map(hostOf)),
    ...(flags.get("node-ip") ?? "").split(","),
    config?.address ?? null,
    flagOf(apiServer, "bind-address"),
  ];
  return [...new Set(found.filter((one): one is string => one !== null && isOwn(one)))];
}

/** Checks whether an address is an IP that is neither loopback nor a wildcard. */
function isOwn(address: string): boolean {
  return isIP(address) > 0 && !/^(127\.|0\.0\.0\.0$|::1?$)/.test(address);
}

function urlsIn(list: string | null): readonly URL[] {
  return (list ?? "").split(",").flatMap(parsedUrl);
}

function parsedUrl(text: string): readonly URL[] {
  return URL.canParse(text) ? [new URL(text)] : [];
}

/** Returns the host name of a URL, without the brackets around an IPv6 address. */
function hostOf(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, "");
}

/**
 * Returns the ports of the components of a node that `collect` recorded. `etcdMetrics` is 0 if etcd has no metrics listener on
 * loopback.
 */
export function findNodePorts(host: CollectedHost): LabPorts {
  const etcd = findProgramContainer(host, "etcd");
  const port = (program: string, usual: number): number =>
    Number(flagOf(findProgramContainer(host, program), "secure-port") ?? usual);
  const first = (flag: string, usual: number): number => Number(urlsIn(flagOf(etcd, flag))[0]?.port ?? usual);
  const { config } = host.kubelet;
  const near = loopbackFor(findNodeAddresses(host)[0] ?? "127.0.0.1");
  const metrics = urlsIn(flagOf(etcd, "listen-metrics-urls")).find((url) => hostOf(url) === near);
  return {
    etcd: first("advertise-client-urls", kubeadmDefaultPorts.etcd),
    etcdPeer: first("initial-advertise-peer-urls", kubeadmDefaultPorts.etcdPeer),
    etcdMetrics: Number(metrics?.port ?? 0),
    apiServer: port("kube-apiserver", kubeadmDefaultPorts.apiServer),
    controllerManager: port("kube-controller-manager", kubeadmDefaultPorts.controllerManager),
    scheduler: port("kube-scheduler", kubeadmDefaultPorts.scheduler),
    kubelet: Number(config?.port ?? kubeadmDefaultPorts.kubelet),
    kubeletHealth: Number(config?.healthzPort ?? kubeadmDefaultPorts.kubeletHealth),
  };
}

export interface LoadBalancerEndpoint {
  /** A host name, or an IP address that belongs to no node. */
  readonly host: string;
  readonly port: number;
}

/**
 * Returns the load balancers of a cluster that `collect` recorded: the servers in its kubeconfigs that are not one of its nodes.
 */
export function findLoadBalancers(hosts: readonly CollectedHost[]): readonly LoadBalancerEndpoint[] {
  const own = new Set(hosts.flatMap((host) => [host.name, ...findNodeAddresses(host)]));
  const servers = hosts.flatMap(({ kubeconfigs }) =>
    [...kubeconfigs.values()].flatMap(({ clusters }) => clusters.map(({ server }) => server ?? "")),
  );
  const balancers = servers
    .flatMap(parsedUrl)
    .map((url) => ({ host: hostOf(url), port: Number(url.port || 443) }));
  const needed = balancers.filter(({ host }) => !own.has(host) && host !== "localhost" && isFront(host));
  return [...new Map(needed.map((balancer) => [`${balancer.host} ${balancer.port}`, balancer])).values()];
}

function isFront(host: string): boolean {
  return isIP(host) > 0 ? isOwn(host) : /^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?$/.test(host);
}
