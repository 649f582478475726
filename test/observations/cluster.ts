// Three kubeadm nodes whose files are real and whose processes are simulated. Each read goes through `Reads`.
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, rmSync } from "node:fs";
import type { RequestListener } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { parseCluster } from "../../src/app/target/cluster-files.ts";
import type { Place } from "../../src/app/target/place.ts";
import { openCluster, type Target } from "../../src/app/target/target.ts";
import { formatAddress } from "../../src/core/model/address.ts";
import {
  type Endpoint,
  type LiveFacts,
  type ServedFacts,
  hostPort,
} from "../../src/core/model/cluster/live.ts";
import type { MemberStatus } from "../../src/core/model/cluster/quorum.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { bad } from "../../src/core/model/observation.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import { openEtcdMember } from "../../src/drivers/etcd/etcd-member.ts";
import { openApiServer } from "../../src/drivers/kubernetes/probes/api-server.ts";
import type { Dial } from "../../src/drivers/network/dial.ts";
import { openProbes } from "../../src/drivers/network/probes.ts";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import type { NodeAddresses } from "../../src/engine/ports/endpoints.ts";
import type { LiveNodePorts, NodeNetwork } from "../../src/engine/ports/live.ts";
import type { NodeProcesses } from "../../src/engine/ports/node-processes.ts";
import { type LabAuthorities, makeControlPlane, makeWorker } from "../../src/lab/control-plane.ts";
import { kubeadmDefaultPorts } from "../../src/lab/lab-node.ts";
import { choice, day, issuedAt } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { makeNode } from "../support/kubelet-csrs.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { https } from "../support/tls-server.ts";
import { serveObjects } from "./fake-api.ts";
import { cause, type Fault, type Reads, toFailingDial, toHostError } from "./reads.ts";

export const members = [1, 2, 3].map((n) => ({ node: `m${n}`, address: `192.0.2.1${n}`, peerPort: 2380 }));
const workerNode = { node: "w1", address: "192.0.2.14" };
export const targetOptions = { environment: {}, allowLinksTo: [], choice, isMachineClock: false };
export const loadBalancer = "new.example.internal";
const refused = bad(foreignText("ECONNREFUSED"));

export interface ClusterState {
  readonly ageDays?: number;
  /** The nodes on which etcd is stopped. */
  readonly stopped?: readonly string[];
  /** The nodes on which the kubelet is stopped. */
  readonly withoutKubelet?: readonly string[];
  /** The files below /etc/kubernetes/pki that no node has. */
  readonly without?: readonly string[];
  /** Registers a worker, which the cluster file lists or omits. */
  readonly worker?: "listed" | "omitted";
  /** Makes the nodes remote machines, whose clocks are ahead by this much. */
  readonly clockOffsetMs?: number;
  /** m1 has left its address, and the API endpoint leads to a ready server with the certificate of m2. */
  readonly isCopy?: boolean;
  /** Changes the files before the processes load them. */
  readonly prepare?: (roots: readonly string[]) => Promise<void>;
}

interface Surroundings {
  readonly reads: Reads;
  readonly authorities: LabAuthorities;
  readonly objects: ReadonlyMap<string, Json>;
}

export async function makeCluster(
  { reads, authorities, objects }: Surroundings,
  {
    ageDays = 0,
    stopped = [],
    withoutKubelet = [],
    without = [],
    worker,
    clockOffsetMs,
    isCopy = false,
    prepare,
  }: ClusterState,
): Promise<Target> {
  const folder = freshFolder();
  const machines = worker === "listed" ? [...members, workerNode] : members;
  const nodes = machines.map(({ node }) => ({
    name: node,
    root: join(folder, node),
    ...(node === workerNode.node && { roles: ["worker"] }),
  }));
  const served = new Map(objects);
  if (worker) served.set("/api/v1/nodes/w1", toNodeObject(workerNode));
  const file = JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "prod", nodes });
  const target = await openCluster(parseCluster(file, join(folder, "prod.yaml")), {
    ...targetOptions,
    live: null,
    isProbed: false,
    stateDirectory: join(folder, "state"),
  });
  await Promise.all(
    machines.map(({ node, address }) =>
      (node === workerNode.node ? makeWorker : makeControlPlane)({
        directory: join(folder, node),
        node,
        address,
        members,
        authorities,
        issuedAt: issuedAt - ageDays * day,
        keySpec: "ECDSA-P256",
        kubernetesVersion: "1.31.0",
        ports: kubeadmDefaultPorts,
      }),
    ),
  );
  await prepare?.(nodes.map(({ root }) => root));
  const scans = new Map<string, LiveFacts>();
  const places = target.places.map(async (place, index): Promise<Place> => {
    const { node, address } = machines[index]!;
    const isWorker = node === workerNode.node;
    const pki = (name: string): string => join(place.root, "etc/kubernetes/pki", name);
    const dial = isWorker ? toFailingDial(node, "denied") : await serveApi(pki, serveObjects(served, reads));
    const { live } = await fakeLiveScan(place.root, Date.now(), node);
    scans.set(node, live);
    for (const name of without) rmSync(pki(name));
    const ports = simulateProcesses(reads, live, {
      dial,
      getBackend: () => scans.get(isWorker ? "m1" : node)!,
      isStopped: stopped.includes(node),
      hasKubelet: !withoutKubelet.includes(node),
      original: isCopy ? join(folder, "m2/etc/kubernetes/pki/apiserver.crt") : null,
    });
    const { isLocal: _, ...recorded } = withRecordedFiles(reads, place, node);
    return {
      ...recorded,
      canConnect: true,
      // A local node would query the clocks of the real addresses in its kubeconfigs.
      ...(clockOffsetMs === undefined && { isLocal: true }),
      async clock() {
        failIf(node, reads.begin(node, "clock", "time"));
        return { offsetMs: clockOffsetMs ?? 0, uncertaintyMs: 0 };
      },
      dial,
      live: async () => ports,
      async network() {
        failIf(node, reads.begin(node, "network", "addresses"));
        return {
          held: [...(isCopy && node === "m1" ? [] : [address]), `192.0.2.11${index + 1}`],
          interfaces: [],
          defaultInterfaces: [],
          hasKubelet: true,
        };
      },
    };
  });
  return { ...target, isMachineClock: clockOffsetMs !== undefined, places: await Promise.all(places) };
}

export function toNodeObject({ node: name, address }: typeof workerNode): Json {
  return { metadata: { name }, status: { addresses: makeNode(name, address).addresses } };
}

async function serveApi(pki: (name: string) => string, listener: RequestListener): Promise<Dial> {
  const { host, port } = await https(null, listener, {
    cert: readFileSync(pki("apiserver.crt")),
    key: readFileSync(pki("apiserver.key")),
  });
  return async () => {
    const socket = connect({ host, port, noDelay: true });
    await once(socket, "connect");
    return socket;
  };
}

function failIf(node: string, fault: Fault | null): void {
  if (fault !== null) throw toHostError(node, fault);
}

function withRecordedFiles(reads: Reads, place: Place, node: string): Place {
  return {
    ...place,
    openStore(name) {
      const store = place.openStore(name);
      const begin = (address: Parameters<typeof formatAddress>[0]): void => {
        const fault = existsSync(join(place.root, address.path))
          ? reads.begin(node, "file", address.path)
          : null;
        if (fault === "denied")
          throw new AppError("store-unreadable", {
            address: formatAddress(address),
            reason: foreignText("EACCES"),
            cause: foreignText("EACCES"),
          });
        failIf(node, fault);
      };
      return {
        ...store,
        async read(address) {
          begin(address);
          return store.read(address);
        },
        async list(address) {
          begin(address);
          return store.list(address);
        },
      };
    },
  };
}

interface Simulation {
  readonly dial: Dial;
  /** Returns the node to which the load balancer leads. */
  readonly getBackend: () => LiveFacts;
  readonly isStopped: boolean;
  readonly hasKubelet: boolean;
  /** The path of the certificate that the original of a copied cluster presents. */
  readonly original: string | null;
}

function simulateProcesses(
  reads: Reads,
  live: LiveFacts,
  { dial, getBackend, isStopped, hasKubelet, original }: Simulation,
): LiveNodePorts {
  const { node } = live.inventory;
  const startedAt = Date.now() + 1000;
  const failing = (fault: Fault) =>
    openProbes({ dial: toFailingDial(node, fault), ...(fault === "slow" && { deadlineMs: 1 }) });
  const processes: Partial<NodeProcesses> = {
    async observe(consumer) {
      failIf(node, reads.begin(node, "process", consumer));
      const hasExited = consumer === "kubelet" ? !hasKubelet : isStopped && consumer === "etcd";
      const state = hasExited ? "exited" : "running";
      return { consumer, through: "cri", instances: [{ id: "1", state, startedAt, image: null, pid: null }] };
    },
    startability: async () => ({ state: "can" }),
  };
  const network: Partial<NodeNetwork> = {
    async probe(endpoint) {
      if (original === null) return { state: "unknown", reason: foreignText(cause) };
      failIf(node, reads.begin(node, "address", hostPort(endpoint)));
      if (endpoint.host === members[0]!.address) return { state: "absent" };
      return { state: "served", der: new X509Certificate(readFileSync(original)).raw };
    },
    checkRedirects: async () => null,
    async losesBothAddresses() {
      failIf(node, reads.begin(node, "network", "secondaries"));
      return false;
    },
  };
  const addresses: Partial<NodeAddresses> = {
    async readFacts() {
      failIf(node, reads.begin(node, "network", "endpoint"));
      const held = members.flatMap((member) => (member.node === node ? member.address : []));
      return { hostName: node, held, resolved: new Map(), vrrp: [] };
    },
  };
  return {
    processes: processes as NodeProcesses,
    network: network as NodeNetwork,
    addresses: addresses as NodeAddresses,
    probes: {
      async served(endpoint) {
        const fault = reads.begin(node, "served", `${hostPort(endpoint)} ${endpoint.serverName ?? ""}`);
        return fault
          ? failing(fault).served(endpoint)
          : findServed(endpoint.port === 6443 ? getBackend() : live, endpoint, isStopped);
      },
      async checkHealth(endpoint, path) {
        const fault = reads.begin(node, "health", hostPort(endpoint));
        if (fault) return failing(fault).checkHealth(endpoint, path);
        if (endpoint.host === loadBalancer) return null;
        return isStopped && endpoint.port === 6443 ? bad(foreignText("[-]etcd failed")) : null;
      },
    },
    etcd: {
      ...openEtcdMember("/", { dial }),
      async readStatus(target) {
        const fault = reads.begin(node, "member", "status");
        if (fault) return openEtcdMember("/", { dial: toFailingDial(node, fault) }).readStatus(target);
        return isStopped ? { unreachable: refused } : toStatus(node);
      },
    },
    api: openApiServer(dial),
    timer: systemTimer,
  };
}

/** Every host name leads to the node itself, like a load balancer. */
function findServed(
  { inventory, served }: LiveFacts,
  { port, serverName }: Endpoint,
  isStopped: boolean,
): ServedFacts {
  const onPort = inventory.processes
    .flatMap(({ endpoints }) => endpoints)
    .filter(({ endpoint }) => endpoint.port === port);
  const listener = onPort.find(({ endpoint }) => endpoint.serverName === serverName) ?? onPort[0];
  return !listener || (isStopped && listener.consumer === "etcd") ? refused : served.get(listener.id)!;
}

function toStatus(node: string): MemberStatus {
  return {
    clusterId: "1",
    memberId: node.slice(1),
    version: "3.5.16",
    leaderId: "1",
    raftTerm: "2",
    raftIndex: "10",
    appliedIndex: "10",
    errors: [],
    members: members.map(({ node: name }) => ({ id: name.slice(1), name, isLearner: false })),
    alarms: [],
    readFailure: null,
  };
}
