// Defines the target of a command, and where its runs are stored. `openTarget` selects and opens one.
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import type { NodeName } from "../../core/model/address.ts";
import type { Cluster, ClusterNode, KubeconfigSelection } from "../../core/model/cluster/cluster.ts";
import type { NamedCluster, SkippedNodes } from "../../core/model/cluster/named-cluster.ts";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import {
  clusterStateDirectory,
  clusterStateSubdirectory,
  nodeStateDirectory,
} from "../../core/model/run/state-paths.ts";
import { openStateDirectory } from "../../drivers/files/state-directory.ts";
import { failpointsFromEnvironment } from "../../drivers/system/system-ports.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { type FileCache, openFileCache } from "../snapshot/file-cache.ts";
import type { KubeSession } from "./kube-session.ts";
import { openLocalPlace } from "./local-place.ts";
import type { LiveChoice, Place, PlaceOptions, ReadableNode } from "./place.ts";
import type { ProfileChoice } from "./profile-registry.ts";

export type Target = SingleNodeTarget | ClusterTarget | HostedTarget | KubeconfigTarget;

interface BaseTarget {
  /** The nodes, in the order of the cluster file. A single node or a hosted control plane is a list of one. */
  readonly places: readonly Place[];
  /** The profile selection for the nodes. */
  readonly choice: ProfileChoice;
  /** The absolute path of the directory that stores the target's plans and journals. */
  readonly stateDirectory: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** What the Kubernetes clients of the command share. */
  readonly session?: KubeSession | undefined;
  /** False if the time is simulated. The machine's files and other clocks are then not compared with it. */
  readonly isMachineClock: boolean;
  /** The comparison of the nodes with the cluster that the operator's kubeconfig selects. */
  readonly named?: NamedCluster;
  /** The files that were read to select the cluster or the operation. The next snapshot takes them over and zeroes them. */
  readonly files?: Map<ReadableNode, FileCache>;
}

/** This machine or a directory, without a cluster file. */
export interface SingleNodeTarget extends BaseTarget {
  readonly kind: "node";
  readonly cluster?: never;
  /** The cluster that the operator's kubeconfig selects. Only a read-only command can select another one than the node's. */
  readonly selected?:
    | { readonly is: "same"; readonly kubeconfig: KubeconfigSelection }
    | { readonly is: "other"; readonly target: KubeconfigTarget };
}

/** The nodes of a cluster file. */
export interface ClusterTarget extends BaseTarget {
  readonly kind: "cluster";
  readonly cluster: Cluster;
  /** The absolute path of the cluster file, if `openTarget` has read one. */
  readonly path?: string;
}

/** A control plane that runs in the pods of another cluster, and stores its runs there. */
export interface HostedTarget extends BaseTarget {
  readonly kind: "hosted";
  readonly cluster?: never;
}

/** A cluster that is reached only through its API. It has no places. */
export interface KubeconfigTarget extends BaseTarget {
  readonly kind: "kubeconfig";
  readonly cluster?: never;
  readonly kubeconfig: KubeconfigSelection;
  /** The cluster file that names the kubeconfig. */
  readonly file?: Pick<Cluster, "name" | "scope" | "acceptsUncheckedBackends">;
  /** Why this machine is not part of the target. */
  readonly skippedNodes: SkippedNodes;
}

export interface TargetOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** What the Kubernetes clients of the command share. */
  readonly session?: KubeSession | undefined;
  readonly allowLinksTo: readonly string[];
  /** The options for finding processes. Null selects files-only mode. */
  readonly live: LiveChoice | null;
  readonly choice: ProfileChoice;
  /** `--state-dir`; null for the default. */
  readonly stateDirectory: string | null;
  readonly isMachineClock: boolean;
}

export interface ClusterOptions extends TargetOptions {
  /** True with `--probe`, which also contacts the processes of nodes that are given as local directories. */
  readonly isProbed: boolean;
  /** The passwords that the operator entered, once for all nodes. */
  readonly passwords?: Passwords;
}

export interface Passwords {
  readonly sshPassword?: () => Promise<string>;
  readonly sudoPassword?: () => Promise<string>;
}

/**
 * Opens a target for the node whose root directory is `root`, without reading anything.
 * By default, runs are stored in `var/lib/perennial` below `root`.
 */
export function openNode(root: string, options: TargetOptions): SingleNodeTarget {
  const { environment, session, choice, isMachineClock } = options;
  const stateDirectory = resolve(options.stateDirectory ?? join(root, nodeStateDirectory));
  const place = openLocalPlace({ ...options, root, node: null, stateDirectory });
  return { kind: "node", places: [place], choice, stateDirectory, environment, session, isMachineClock };
}

/** Returns the target for a place that stores its own runs, such as a hosted control plane. */
export function openPlace(place: Place, options: Omit<TargetOptions, "live">): HostedTarget {
  const { environment, session, choice, isMachineClock } = options;
  const stateDirectory = place.state("").path;
  return { kind: "hosted", places: [place], choice, stateDirectory, environment, session, isMachineClock };
}

/** Opens a target for the nodes of a cluster file, without connecting to them. The caller closes it. */
export async function openCluster(cluster: Cluster, options: ClusterOptions): Promise<ClusterTarget> {
  const { environment, session, choice, isMachineClock } = options;
  const runsIn = clusterStateSubdirectory(cluster.name);
  return {
    kind: "cluster",
    cluster,
    places: await Promise.all(cluster.nodes.map((node) => openNodePlace(node, { ...options, runsIn }))),
    choice,
    stateDirectory: resolve(options.stateDirectory ?? defaultStateDirectory(cluster.name, environment)),
    environment,
    session,
    isMachineClock,
  };
}

/** Creates the place for a node. This is the only function that chooses a node's transport. */
async function openNodePlace(node: ClusterNode, options: ClusterOptions & PlaceOptions): Promise<Place> {
  const { reach } = node;
  if (reach.kind === "ssh") {
    const { openSshPlace } = await import("./ssh-place.ts");
    return openSshPlace(node, { ...options, ssh: options.passwords ?? {} });
  }
  const isTree = reach.kind === "root";
  const live = isTree && !options.isProbed ? null : options.live;
  const { environment, allowLinksTo } = options;
  return openLocalPlace({ environment, allowLinksTo, live, root: isTree ? reach.root : "/", node });
}

export async function closeTarget(target: Target): Promise<void> {
  discardFiles(target);
  await inParallel(target.places, maxConcurrentNodes, (place) => place.close());
}

/** Zeroes the files that no snapshot has taken over. */
export function discardFiles({ files }: Target): void {
  for (const read of files?.values() ?? []) read.close();
  files?.clear();
}

/** Returns a cluster's default state directory: below /var/lib/perennial for root, otherwise below the XDG state directory. */
function defaultStateDirectory(name: string, environment: TargetOptions["environment"]): string {
  if (process.getuid?.() === 0) return clusterStateDirectory(name);
  return join(userStateDirectory(environment), name);
}

/** Returns Perennial's directory below the user's XDG state directory. */
export function userStateDirectory(environment: TargetOptions["environment"]): string {
  const base = environment["XDG_STATE_HOME"];
  const home = environment["HOME"] ?? homedir();
  return join(base === undefined || base === "" ? join(home, ".local/state") : base, "perennial");
}

/** Returns the operator's kubeconfig for the target's cluster, or null if its API is reached through the nodes. */
export function selectedKubeconfig(target: Target): KubeconfigSelection | null {
  if (target.kind === "kubeconfig") return target.kubeconfig;
  return target.kind === "node" && target.selected?.is === "same" ? target.selected.kubeconfig : null;
}

/** Returns the cluster that the operator's kubeconfig selects, if the target is a node of another one. */
export function findOtherCluster(target: Target): KubeconfigTarget | null {
  return target.kind === "node" && target.selected?.is === "other" ? target.selected.target : null;
}

/** Returns the names of the nodes that the cluster file lists as workers only. */
export function listWorkers({ cluster }: Target): readonly NodeName[] {
  return (cluster?.nodes ?? [])
    .filter(({ roles }) => roles.every((role) => role === "worker"))
    .map(({ name }) => name);
}

/**
 * Rejects a target that has only a kubeconfig.
 * @throws AppError `cluster-mismatch` on a node of another cluster, otherwise `needs-nodes`
 */
export function requireNodes(target: Target): void {
  if (target.kind !== "kubeconfig") return;
  const { skippedNodes } = target;
  if (skippedNodes.because === "other-cluster") throw new AppError("cluster-mismatch", skippedNodes.named);
  throw new AppError("needs-nodes", { isUnreadable: skippedNodes.because === "unreadable" });
}

/** Opens the state directory that holds the target's lock, plans and journals. */
export function mainState({ kind, places, stateDirectory, environment }: Target): StateDirectory {
  const [place] = places;
  if (kind === "hosted" && place?.keepsRuns) return place.state("");
  return openStateDirectory(stateDirectory, { failpoints: failpointsFromEnvironment(environment) });
}

/** Returns the only node of a single-node target. @throws the errors of {@link requireNodes} */
export function singlePlace(target: Target): Place {
  requireNodes(target);
  const [place] = target.places;
  if (place) return place;
  throw new TypeError("a target without a place");
}

/**
 * Returns the target's node that has the name `node`.
 * @throws AppError `plan-invalid` if the cluster has no such node
 */
export function placeOfNode(target: Target, node: NodeName): Place {
  // A single node takes its name from its own files, so any name matches.
  if (target.kind !== "cluster") return singlePlace(target);
  const place = target.places.find(({ nodeName }) => nodeName === node);
  if (place) return place;
  throw new AppError("plan-invalid", {
    path: node,
    reason: makeReason("node-unknown", { node }),
  });
}

/**
 * Returns the state directories that store private keys waiting for an external CA: the target's directory for a single node, or
 * one directory on each node for a cluster.
 */
export function pendingStates(
  target: Target,
  nodes: readonly { readonly place: Place }[] = target.places.map((place) => ({ place })),
): readonly StateDirectory[] {
  return target.kind !== "cluster" ? [mainState(target)] : nodes.map(({ place }) => place.state(""));
}

/**
 * Takes over the files of a node that an earlier reader has left in the target, or opens them. With `keepsFiles`, `close` leaves
 * them there for the next reader, if the target allows that.
 */
export function openTargetFiles({ files }: Target, node: ReadableNode, { keepsFiles = false }): FileCache {
  const cache = files?.get(node) ?? openFileCache(node);
  files?.delete(node);
  return keepsFiles && files ? { ...cache, close: () => void files.set(node, cache) } : cache;
}
