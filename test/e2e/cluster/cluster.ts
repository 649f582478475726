// A real Kubernetes cluster for tests and benchmarks: the typed interface to ha.sh. See README.md.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { locateProgram } from "../../../scripts/programs.mjs";
import type { Site } from "../sites/generate.ts";
import { type Hosts, readSetting, startHosts } from "./hosts.ts";
import { type LoadEvent, type LoadReport, summarizeLoad } from "./load-report.ts";
import { type CommandOptions, requireSuccess } from "./process.ts";

export interface ClusterOptions {
  /** The number of control-plane nodes; the default is 3. */
  readonly masters?: number;
  /** The default is 1. */
  readonly workers?: number;
  /** The paths and names of the nodes' files; the default is kubeadm's. `systemd` is kubeasz's layout. */
  readonly layout?: "kubeadm" | "kubespray" | "systemd";
  /** Adds CoreDNS, `serverTLSBootstrap` and the production workloads. Requires two workers, or `isStandalone`. */
  readonly isProduction?: boolean;
  /** Creates a single node without `controlPlaneEndpoint`, and the spare host w1. */
  readonly isStandalone?: boolean;
  /** The properties of a company's site. */
  readonly site?: Pick<Site, "endpoint" | "network" | "access" | "host" | "api">;
  /** Names what the caller adds to the cluster, so that it is shared only with callers that add the same. */
  readonly addOn?: string;
  /** The directory of the Kubernetes binaries. The default is KUBEBUILDER_ASSETS, or else the fetched version. */
  readonly binaries?: string;
  /** A directory that the hosts see read-only as /mnt. */
  readonly share?: string;
}

export type EndpointKind = "haproxy" | "kube-vip" | "keepalived" | "nginx";

export interface Cluster extends Hosts {
  /** Returns the name of an image that the control-plane nodes already have. All nodes have `tool`. */
  image(name: "etcd" | "kube-apiserver" | "kube-controller-manager" | "kube-scheduler" | "tool"): string;
  /**
   * Builds an image from files of this machine and imports it on every node. A file is `DESTINATION=SOURCE`, or the path of a
   * program, which goes to /usr/local/bin. Shared libraries are added. The first file is the image's command.
   */
  addImage(name: string, files: readonly string[]): Promise<void>;
  /** Changes how clients reach the API. A new cluster has haproxy. */
  setEndpoint(kind: EndpointKind): Promise<void>;
  /** Runs kubectl as the administrator and returns stdout. Throws if it fails. */
  kubectl(args: readonly string[], options?: CommandOptions): Promise<string>;
  /** Runs the action while two clients write through the load balancer, and then reads their objects back. */
  underLoad(action: () => Promise<unknown>): Promise<LoadReport>;
  /** Sets the round-trip time between the workstation and the nodes. */
  setLatency(ms: number): Promise<void>;
  /** Stores Helm releases of this total size in etcd. */
  fill(mebibytes: number): Promise<void>;
  /** Cuts the power of the hosts and waits until they have booted again. */
  reboot(...hosts: readonly string[]): Promise<void>;
}

/** Creates a cluster; see `startHosts` for its lifetime. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const { masters = 3, workers = 1, binaries = locateProgram("kubernetes") ?? "", share = "" } = options;
  const { layout = "kubeadm", isProduction = false, addOn = "", site } = options;
  const hosts = await startHosts("ha.sh", {
    ADD_ON: addOn,
    HA_CONTAINERD: process.env["HA_CONTAINERD"] ?? "1",
    HA_LAYOUT: layout,
    HA_COREDNS: locateProgram("coredns") ?? "",
    ...(isProduction && { HA_PRODUCTION: "1" }),
    ...(site && {
      HA_ENDPOINT: site.endpoint,
      HA_NETWORK: site.network,
      HA_ACCESS: site.access,
      HA_HOST: site.host,
      HA_API: site.api,
    }),
    ...(options.isStandalone === true && { HA_STANDALONE: "1" }),
    MASTERS: String(masters),
    WORKERS: String(workers),
    KUBEBUILDER_ASSETS: binaries,
    HA_SHARE: share,
  });
  const { directory, version, controlPlane } = hosts;
  if (controlPlane.length !== masters)
    throw new Error(`the cluster in HA_DIR has ${controlPlane.length} control-plane nodes, not ${masters}`);
  const kubectl = [
    `${directory}/local/bin/kubectl`,
    `--kubeconfig=${directory}/kubeconfig`,
    `--cache-dir=${directory}/cache`,
  ];
  const cluster: Cluster = {
    ...hosts,
    image: (name) =>
      `rig.invalid/${name}:${name === "tool" ? "1" : name === "etcd" ? readSetting(directory, "ETCD_TAG") : version}`,
    addImage: async (name, files) => {
      await hosts.run(["image", name, ...files]);
    },
    setEndpoint: async (kind) => {
      await hosts.run(["endpoint", kind]);
    },
    kubectl: (args, commandOptions) => hosts.run(["net", ...kubectl, ...args], commandOptions),
    underLoad: (action) => underLoad(cluster, action),
    setLatency: async (ms) => {
      await hosts.run(["latency", String(ms)]);
    },
    fill: async (mebibytes) => {
      await hosts.run(["fill", String(mebibytes)]);
    },
    reboot: async (...names) => {
      await hosts.run(["reboot", ...names]);
    },
  };
  return cluster;
}

async function underLoad(cluster: Cluster, action: () => Promise<unknown>): Promise<LoadReport> {
  const events: LoadEvent[] = [];
  let onWrite: () => void;
  const started = new Promise<void>((resolve) => (onWrite = resolve));
  const load = cluster.start(["load", "3600"], {
    onLine: (line) => {
      const event = JSON.parse(line) as LoadEvent;
      events.push(event);
      if (event.type === "write") onWrite();
    },
  });
  try {
    await Promise.race([started, load.result]);
    await action();
  } finally {
    const { out } = await load.stop();
    writeFileSync(join(cluster.directory, "load.log"), out);
  }
  requireSuccess("ha.sh load", { ...(await load.result), out: "" });
  const stored = await cluster.kubectl([
    "-n",
    "shop",
    "get",
    "leases",
    "-o",
    "jsonpath={.items[*].metadata.name}",
  ]);
  // The API would delete the thousands of objects one by one.
  await cluster.run(["etcdctl", "del", "--prefix", "/registry/leases/shop/"]);
  return summarizeLoad(events, new Set(stored.split(" ")));
}
