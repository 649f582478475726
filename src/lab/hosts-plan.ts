// Derives the names and addresses of a multi-host lab from its directory, so that several labs can run at once.
import { createHash, randomUUID } from "node:crypto";
import { networkInterfaces } from "node:os";
import { freePorts } from "./free-ports.ts";
import type { Lab, LabHost, LabNetwork } from "./lab-file.ts";
import { kubeadmDefaultPorts } from "./lab-node.ts";

export interface HostsPlanOptions {
  /** The absolute path of the lab's directory. */
  readonly directory: string;
  readonly pace: number;
  readonly hosts: number;
  readonly workers: number;
  readonly kind: LabNetwork["kind"];
  readonly family: LabNetwork["family"];
}

/** The host parts of addresses in the lab's network. */
const gatewayNumber = 1;
const endpointNumber = 10;
const firstMaster = 11;
const firstWorker = 101;

export async function planHosts(options: HostsPlanOptions): Promise<Lab> {
  const digest = createHash("sha256").update(options.directory).digest();
  const at = labAddresses(options, digest);
  const usesNamespaces = options.kind === "rooms";
  // The balancer and all API servers use the same port. Without namespaces, listeners on 127.0.0.1 need separate ports per host.
  const shared = usesNamespaces ? kubeadmDefaultPorts : await freePorts();
  const host = async (name: string, number: number, role: "control-plane" | "worker"): Promise<LabHost> => ({
    name,
    role,
    address: at(number),
    ports: usesNamespaces ? kubeadmDefaultPorts : { ...(await freePorts()), apiServer: shared.apiServer },
  });
  const controlPlaneNodes = Array.from({ length: options.hosts }, (_, index) =>
    host(`m${index + 1}`, firstMaster + index, "control-plane"),
  );
  const workers = Array.from({ length: options.workers }, (_, index) =>
    host(`w${index + 1}`, firstWorker + index, "worker"),
  );
  return {
    directory: options.directory,
    id: randomUUID(),
    pace: options.pace,
    // Use simulated components, because the real ones cannot be sped up and are too slow for this many hosts.
    runtime: "cri",
    assets: null,
    hosts: await Promise.all([...controlPlaneNodes, ...workers]),
    network: {
      kind: options.kind,
      family: options.family,
      link: usesNamespaces ? `pl${digest.toString("hex").slice(0, 8)}` : null,
      gateway: at(gatewayNumber),
      prefixLength: options.family === "ipv6" ? 64 : 24,
      endpoint: at(endpointNumber),
      port: shared.apiServer,
    },
  };
}

/**
 * Returns a function that maps a host number to an IP address in the lab. If the lab uses Linux namespaces, the addresses are in
 * a subnet of 198.18.0.0/15 (benchmarking, RFC 2544) or fd00::/8 (unique local, RFC 4193) that this machine does not use.
 */
export function labAddresses(
  { kind, family }: Pick<HostsPlanOptions, "kind" | "family">,
  digest: Buffer,
): (number: number) => string {
  const [first = 0, second = 0] = digest;
  if (kind === "loopback") return (number) => `127.${1 + (first % 254)}.${second}.${number}`;
  const taken = Object.values(networkInterfaces()).flatMap((all) =>
    (all ?? []).map(({ address }) => address),
  );
  const isTaken = (prefix: string): boolean => taken.some((address) => address.startsWith(prefix));
  for (let step = 0; ; step += 1) {
    const index = (first * 256 + second + step) % 512;
    const prefix =
      family === "ipv6"
        ? `fd${digest.toString("hex", 2, 3)}:${digest.readUInt16BE(3).toString(16)}:${(0x1000 + index).toString(16)}::`
        : `198.${18 + (index >> 8)}.${index & 255}.`;
    if (!isTaken(prefix) || step === 512) return (number) => `${prefix}${number}`;
  }
}
