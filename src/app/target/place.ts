// Defines `Place`, the interface to a node's files, state directory and processes, whether the node is local or remote.
import type { NodeName } from "../../core/model/address.ts";
import type { Capabilities } from "../../core/model/cluster/capabilities.ts";
import type { ClusterNode } from "../../core/model/cluster/cluster.ts";
import type { CommandsByProcess, LiveInventory } from "../../core/model/cluster/live.ts";
import type { NetworkFacts } from "../../core/model/cluster/moved-node.ts";
import type { RunningCommand } from "../../core/model/cluster/processes.ts";
import type { PodLog } from "../../drivers/kubernetes/pod-logs.ts";
import type { Dial } from "../../drivers/network/dial.ts";
import { type RuntimeName, runtimeNames } from "../../drivers/runtime/pod-runtime.ts";
import type { SshLogin } from "../../drivers/ssh/open-ssh-host.ts";
import type { LivenessCheck } from "../../drivers/system/processes.ts";
import type { LiveNodePorts } from "../../engine/ports/live.ts";
import type { Processes, StateDirectory } from "../../engine/ports/state.ts";
import type { ListingStore, PreflightStore, WritableStore, FileReader } from "../../engine/ports/store.ts";
import type { CollectRequest } from "./collect.ts";

export { runtimeNames };

/** A node whose files can be read from this machine, from another machine, or from the output of `collect`. */
export interface ReadableNode extends Pick<Capabilities, "storesObjects"> {
  /** The directory that contains the node's files. It is `/` for a live node. */
  readonly root: string;
  /** Opens the node's store under the given node name. The caller closes it. */
  openStore(node: NodeName): ListingStore & { close(): void };
  /** Lists the control-plane programs that run outside containers. Undefined for a `--root` directory. */
  readonly running?: () => Promise<readonly RunningCommand[]>;
  /** Streams the logs of the processes with these manifests. Defined only if the logs are not among the node's files. */
  readonly logs?: (manifests: readonly string[]) => AsyncIterable<PodLog>;
  /** For a hosted control plane, the hosting cluster's name in the kubeconfig. */
  readonly cluster?: string;
  /** The fallback name if the node's files contain none. Defaults to this machine's host name if `root` is `/`. */
  readonly hostName?: string;
  /** The node's name in the cluster file. If its files report another name, reading fails with `node-is-another`. */
  readonly nodeName?: NodeName;
  /** True if every request costs a network round trip, so that files should be prefetched together. */
  readonly isRemote?: true;
  /** True if the node's files are on this machine, below `root`. */
  readonly isLocal?: true;
}

export type PlaceStore = WritableStore & PreflightStore & ListingStore & { close(): void };

export interface Place extends ReadableNode {
  /** The node's entry in the cluster file. Null without a cluster file. */
  readonly node: ClusterNode | null;
  /** Defined for a node that is reached over SSH. */
  readonly login?: SshLogin;
  /** False in files-only mode, in which no process or listener is contacted. */
  readonly canConnect: boolean;
  /** Opens connections to the node's listeners. If undefined, they are opened directly from this machine. */
  readonly dial: Dial | undefined;
  /** `allowLinksTo` adds to the link targets that the command allows. */
  openStore(node: NodeName, allowLinksTo?: readonly string[]): PlaceStore;
  /** Opens a subdirectory of the node's own `var/lib/perennial`, or that directory itself if `path` is empty. */
  state(path: string): StateDirectory;
  /** True if the runs are always stored in this target's own state directory, and never on the operator's machine. */
  readonly keepsRuns?: true;
  /** False if the state directory cannot hold a file as large as an etcd snapshot. */
  readonly canKeepSnapshot?: false;
  /** Identifies this process and other lock holders. Defaults to this machine's process table. */
  readonly processes?: Processes;
  /** Checks whether a lock's holder is still running. Defaults to a check on this machine. */
  readonly checkLiveness?: LivenessCheck;
  /**
   * Opens the drivers for the node's processes with the operator's custom commands, without connecting. Null in files-only mode.
   * Probes take their client certificates from `files`, or else read them again each time.
   */
  live(
    inventory: LiveInventory,
    commands: CommandsByProcess,
    files?: FileReader,
  ): Promise<LiveNodePorts | null>;
  /** Returns the node's addresses, or null if they are unknown. Defined only for a running machine. */
  readonly network?: () => Promise<NetworkFacts | null>;
  /** Measures the offset of the node's clock from this machine's. Returns null if it has no separate clock. */
  clock(): Promise<{ readonly offsetMs: number; readonly uncertaintyMs: number } | null>;
  /** Returns the output of `perennial collect` for the node. Undefined for a hosted control plane. */
  readonly collect?: (request: Omit<CollectRequest, "root">) => Promise<string>;
  /** Closes the connection. A closed SSH connection is not reopened. */
  close(): Promise<void>;
}

/** The command-line options that control how a node's running processes are found. */
export interface LiveChoice {
  /** The value of `--runtime`. Null selects the runtime that lists the pods. */
  readonly runtime: RuntimeName | null;
}

export interface PlaceOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The values of `--allow-links-to`, as paths on the node. */
  readonly allowLinksTo: readonly string[];
  /** The options for finding processes. Null selects files-only mode. */
  readonly live: LiveChoice | null;
  /** The subdirectory of a node's `var/lib/perennial` that holds its data for the target's runs. */
  readonly runsIn?: string;
}

/** Checks whether the node is the machine that this program runs on. */
export function isThisMachine({ isLocal, root }: ReadableNode): boolean {
  return isLocal === true && root === "/";
}
