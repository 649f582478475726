// A real kubeadm cluster for tests and benchmarks: the typed interface to ha.sh. See README.md.
import { locateProgram } from "../../../scripts/programs.mjs";
import { type Hosts, readSetting, startHosts } from "./hosts.ts";
import type { CommandOptions } from "./process.ts";

export interface ClusterOptions {
  /** The number of control-plane nodes; the default is 3. */
  readonly masters?: number;
  /** The default is 1. */
  readonly workers?: number;
  /** The paths and names of the nodes' files; the default is kubeadm's. */
  readonly layout?: "kubeadm" | "kubespray";
  /** Adds CoreDNS, `serverTLSBootstrap` and the production workloads. Requires two workers, or `isStandalone`. */
  readonly isProduction?: boolean;
  /** Creates a single node without `controlPlaneEndpoint`, and the spare host w1. */
  readonly isStandalone?: boolean;
  /** Names what the caller adds to the cluster, so that it is shared only with callers that add the same. */
  readonly addOn?: string;
  /** The directory of the Kubernetes binaries. The default is KUBEBUILDER_ASSETS, or else the fetched version. */
  readonly binaries?: string;
  /** A directory that the hosts see read-only as /mnt. */
  readonly share?: string;
}

export interface WriterReport {
  /** `kept-connection` or `new-connections`. */
  readonly name: string;
  readonly writes: number;
  readonly failed: number;
  readonly longestGapMs: number;
}

export interface LoadReport {
  readonly writers: readonly WriterReport[];
  /** The first errors of each writer, with their times. */
  readonly errors: string;
}

export interface Cluster extends Hosts {
  /** Returns the name of an image that the control-plane nodes already have. All nodes have `tool`. */
  image(name: "etcd" | "kube-apiserver" | "kube-controller-manager" | "kube-scheduler" | "tool"): string;
  /**
   * Builds an image from files of this machine and imports it on every node. A file is `DESTINATION=SOURCE`, or the path of a
   * program, which goes to /usr/local/bin. Shared libraries are added. The first file is the image's command.
   */
  addImage(name: string, files: readonly string[]): Promise<void>;
  /** Runs kubectl as the administrator and returns stdout. Throws if it fails. */
  kubectl(args: readonly string[], options?: CommandOptions): Promise<string>;
  /** Runs the action while two clients write through the load balancer. */
  underLoad(action: () => Promise<unknown>): Promise<LoadReport>;
  /** Cuts the power of the hosts and waits until they have booted again. */
  reboot(...hosts: readonly string[]): Promise<void>;
}

/** Creates a cluster; see `startHosts` for its lifetime. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  const { masters = 3, workers = 1, binaries = locateProgram("kubernetes") ?? "", share = "" } = options;
  const { layout = "kubeadm", isProduction = false, addOn = "" } = options;
  const hosts = await startHosts("ha.sh", {
    ADD_ON: addOn,
    HA_CONTAINERD: process.env["HA_CONTAINERD"] ?? "1",
    HA_LAYOUT: layout,
    ...(isProduction && { HA_PRODUCTION: "1", HA_COREDNS: locateProgram("coredns") ?? "" }),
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
  return {
    ...hosts,
    image: (name) =>
      `rig.invalid/${name}:${name === "tool" ? "1" : name === "etcd" ? readSetting(directory, "ETCD_TAG") : version}`,
    addImage: async (name, files) => void (await hosts.run(["image", name, ...files])),
    kubectl: (args, commandOptions) => hosts.run(["net", ...kubectl, ...args], commandOptions),
    underLoad: (action) => underLoad(hosts, action),
    reboot: async (...names) => void (await hosts.run(["reboot", ...names])),
  };
}

async function underLoad(hosts: Hosts, action: () => Promise<unknown>): Promise<LoadReport> {
  let onStart: () => void;
  const started = new Promise<void>((resolve) => (onStart = resolve));
  const load = hosts.start(["load", "3600"], { onLine: () => onStart() });
  try {
    await Promise.race([started, load.result]);
    await action();
  } finally {
    await load.stop();
  }
  const { out, err } = await load.result;
  const writers = [...out.matchAll(/^(\S+): (\d+) writes, (\d+) failed, longest gap (\S+) s$/gm)].map(
    ([, name = "", writes, failed, gap]) => ({
      name,
      writes: Number(writes),
      failed: Number(failed),
      longestGapMs: Math.round(Number(gap) * 1000),
    }),
  );
  if (writers.length !== 2) throw new Error(`ha.sh load did not report both writers\n${out}${err}`);
  return { writers, errors: err };
}
