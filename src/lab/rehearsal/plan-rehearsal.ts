// Plans a lab that uses the host names, addresses and ports of a real cluster, as recorded by `collect`.
import { createHash, randomUUID } from "node:crypto";
import { isIP } from "node:net";
import { imageVersion } from "../../core/formats/manifest.ts";
import { labAddresses } from "../hosts-plan.ts";
import type { Lab, BalancerAddress, LabHost } from "../lab-file.ts";
import { runtimeSockets, kubeadmDefaultPorts } from "../lab-node.ts";
import { findNodeAddresses, findProgramContainer, findLoadBalancers, findNodePorts } from "./addresses.ts";
import type { CollectedHost } from "./read-facts.ts";

export interface RehearsalPlanOptions {
  /** The absolute path of the lab's directory. */
  readonly directory: string;
  readonly pace: number;
}

/** The host parts of addresses in the lab's network. */
const gatewayNumber = 1;
const endpointNumber = 10;
const firstHost = 11;
const programs = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;
/** Kubelets before 1.24 use Docker through dockershim by default. */
const firstWithoutDockershim = 24;
const usualSocket = "/run/containerd/containerd.sock";

export function planRehearsal(
  { directory, pace }: RehearsalPlanOptions,
  hosts: readonly CollectedHost[],
): Lab {
  const digest = createHash("sha256").update(directory).digest();
  const at = labAddresses({ kind: "rooms", family: "ipv4" }, digest);
  const endpoint = at(endpointNumber);
  const isOld = hosts.some(isBefore124);
  const fronts = findLoadBalancers(hosts).map(({ host, port }): BalancerAddress =>
    isIP(host) > 0 ? { address: host, port, name: null } : { address: endpoint, port, name: host },
  );
  return {
    directory,
    id: randomUUID(),
    pace,
    runtime: "cri",
    assets: null,
    hosts: hosts.map((host, index) => labHost(host, at(firstHost + index), isOld)),
    network: {
      kind: "rooms",
      family: "ipv4",
      link: `pl${digest.toString("hex").slice(0, 8)}`,
      gateway: at(gatewayNumber),
      prefixLength: 24,
      endpoint,
      port: kubeadmDefaultPorts.apiServer,
      fronts,
    },
  };
}

function labHost(host: CollectedHost, way: string, isOld: boolean): LabHost {
  const { config, flags } = host.kubelet;
  const configuredEndpoint = flags.get("container-runtime-endpoint") ?? config?.containerRuntimeEndpoint;
  const socket =
    configuredEndpoint?.replace(/^unix:(\/\/)?/, "") ?? (isOld ? runtimeSockets.docker : usualSocket);
  const present = programs.filter((name) => findProgramContainer(host, name) !== null);
  const addresses = findNodeAddresses(host);
  return {
    name: host.name,
    role: present.some((name) => name === "etcd" || name === "kube-apiserver") ? "control-plane" : "worker",
    address: addresses[0] ?? way,
    ports: findNodePorts(host),
    rehearsed: { way, addresses, socket, programs: present },
  };
}

function isBefore124(host: CollectedHost): boolean {
  const image = findProgramContainer(host, "kube-apiserver")?.image;
  const version = image === undefined ? undefined : imageVersion(image);
  return version !== undefined && version.major === 1 && version.minor < firstWithoutDockershim;
}
