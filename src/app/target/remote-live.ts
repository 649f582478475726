// Probes the listeners and restarts the processes of a remote node through its SSH connection.
import { posix } from "node:path";
import type { CommandsByProcess, LiveInventory } from "../../core/model/cluster/live.ts";
import { openEtcdMember } from "../../drivers/etcd/etcd-member.ts";
import { createNodeSnapshotter } from "../../drivers/etcd/node-snapshot.ts";
import { remoteColdCopy, remoteCopyReader, remoteSize } from "../../drivers/etcd/remote-cold-copy.ts";
import { createDiskReader } from "../../drivers/files/node-disk.ts";
import { openApiServer } from "../../drivers/kubernetes/probes/api-server.ts";
import { dialThrough, isTunnelRefused } from "../../drivers/network/dial.ts";
import { openNodeAddresses } from "../../drivers/network/node-addresses.ts";
import { openNodeNetwork } from "../../drivers/network/node-network.ts";
import { type ClientPairs, openProbes } from "../../drivers/network/probes.ts";
import { openProcesses } from "../../drivers/runtime/open-processes.ts";
import { getDeadlineMs } from "../../drivers/system/deadlines.ts";
import type { Host } from "../../drivers/system/host.ts";
import { systemTimer } from "../../drivers/system/system-timer.ts";
import type { LiveNodePorts } from "../../engine/ports/live.ts";
import { toDriverConsumer, isMoveUnsafe } from "./live.ts";
import type { LiveChoice } from "./place.ts";

export interface RemoteLiveOptions {
  /** The absolute path of the node's own state directory, `/var/lib/perennial`. */
  readonly stateDirectory: string;
  /** The directory on the node that contains `runs`. */
  readonly runs: string;
  readonly clients?: ClientPairs;
}

/**
 * Creates the interfaces that probe and restart a remote node's processes through the SSH connection `host`, which the caller
 * must close. No connection is made yet. TLS is terminated on this machine, and etcd snapshots are stored here. During an outage,
 * etcd's data is instead saved in the run's directory on the node.
 */
export function openRemoteLive(
  host: Host,
  { runtime, commands }: LiveChoice & { readonly commands: CommandsByProcess },
  inventory: LiveInventory,
  { stateDirectory, runs, clients }: RemoteLiveOptions,
): LiveNodePorts {
  const { processes, runtimeEndpoint } = inventory;
  const dial = dialThrough(host);
  const copies = { host, stateDirectory: runs };
  return {
    processes: openProcesses({
      host,
      consumers: processes.map(toDriverConsumer),
      runtimeEndpoint,
      workDirectory: posix.join(stateDirectory, "processes"),
      commands,
      ...(runtime === null ? {} : { runtime }),
      avoidManifestMove: isMoveUnsafe(processes),
      pollMs: 200,
    }),
    probes: openProbes({ dial, clients }),
    shortTimeoutProbes: openProbes({ dial, clients, deadlineMs: getDeadlineMs("remoteExpiredProbe") }),
    etcd: openEtcdMember("/", {
      dial,
      coldCopy: remoteColdCopy(copies),
      copied: remoteCopyReader(copies),
      saveOnNode: createNodeSnapshotter(copies),
      size: remoteSize(host),
    }),
    readDisk: createDiskReader(host, inventory.evictionThresholds),
    api: openApiServer(dial),
    network: openNodeNetwork(host),
    addresses: openNodeAddresses(host),
    timer: systemTimer,
    refusesTunnel: (endpoint, signal) =>
      isTunnelRefused(dial, { kind: "tcp", host: endpoint.host, port: endpoint.port }, signal),
  };
}
