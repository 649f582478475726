// Defines a session: the target of one command (a single node, the nodes of a cluster file, or only the API of a cluster) and its
// state directory.
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import type { NodeName } from "../../core/model/address.ts";
import type { Cluster, ClusterNode, KubeconfigSelection } from "../../core/model/cluster.ts";
import { AppError } from "../../core/model/errors.ts";
import type { NamedCluster, SkippedNodes } from "../../core/model/named-cluster.ts";
import {
  clusterStateDirectory,
  clusterStateSubdirectory,
  nodeStateDirectory,
} from "../../core/model/state-paths.ts";
import { makeReason } from "../../core/model/reason.ts";
import { openStateDirectory } from "../../drivers/shared/files/state-directory.ts";
import { failpointsFromEnvironment } from "../../drivers/shared/system-ports.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import type { ProfileChoice } from "../snapshot/gather.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { type LiveChoice, type Place, type PlaceOptions, openLocalPlace } from "./place.ts";

export interface Session {
  /** The cluster file, or null for a single node. */
  readonly cluster: Cluster | null;
  /** The nodes, in the order of the cluster file. Without a cluster file, there is one, or none with `kubeconfigOnly`. */
  readonly places: readonly Place[];
  /** The profile selection for the nodes. */
  readonly choice: ProfileChoice;
  /** The absolute path of the directory that stores the session's plans and journals. */
  readonly stateDirectory: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** False if the time is simulated. The machine's files and other clocks are then not compared with it. */
  readonly isMachineClock: boolean;
  /** Set if the session has no nodes, and reaches its cluster only with this kubeconfig. */
  readonly kubeconfigOnly?: KubeconfigSelection;
  /** With `kubeconfigOnly`, the cluster file that names the kubeconfig. `cluster` is null, because the file has no nodes. */
  readonly kubeconfigFile?: Pick<Cluster, "name" | "scope">;
  /** With `kubeconfigOnly`, why the local machine is not part of the session. */
  readonly skippedNodes?: SkippedNodes;
  /** Set if the operator selected a kubeconfig, and the local machine is a node of its cluster or, for a run, might be. */
  readonly sameCluster?: { readonly selection: KubeconfigSelection; readonly named: NamedCluster };
  /** Set for a read-only command on a node that is not confirmed to belong to the selected cluster. `session` has no nodes. */
  readonly otherCluster?: { readonly session: Session; readonly named: NamedCluster };
}

export interface SessionOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly allowLinksTo: readonly string[];
  /** The options for finding processes. Null selects files-only mode. */
  readonly live: LiveChoice | null;
  readonly choice: ProfileChoice;
  /** `--state-dir`; null for the default. */
  readonly stateDirectory: string | null;
  readonly isMachineClock: boolean;
}

export interface ClusterOptions extends SessionOptions {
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
 * Opens a session for the node whose root directory is `root`, without reading anything.
 * By default, runs are stored in `var/lib/perennial` below `root`.
 */
export function openNode(root: string, options: SessionOptions): Session {
  const { environment, choice, isMachineClock } = options;
  const stateDirectory = resolve(options.stateDirectory ?? join(root, nodeStateDirectory));
  const place = openLocalPlace({ ...options, root, node: null, stateDirectory });
  return { cluster: null, places: [place], choice, stateDirectory, environment, isMachineClock };
}

/** Opens a session for a single target that stores its own runs, such as a hosted control plane. */
export function openPlace(place: Place, options: Omit<SessionOptions, "live">): Session {
  const { environment, choice, isMachineClock } = options;
  const stateDirectory = place.state("").path;
  return { cluster: null, places: [place], choice, stateDirectory, environment, isMachineClock };
}

/** Opens a session for the nodes of a cluster file, without connecting to them. The caller closes it. */
export async function openCluster(cluster: Cluster, options: ClusterOptions): Promise<Session> {
  const { environment, choice, isMachineClock } = options;
  const runsIn = clusterStateSubdirectory(cluster.name);
  return {
    cluster,
    places: await Promise.all(cluster.nodes.map((node) => openNodePlace(node, { ...options, runsIn }))),
    choice,
    stateDirectory: resolve(options.stateDirectory ?? defaultStateDirectory(cluster.name, environment)),
    environment,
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

export async function closeSession({ places }: Session): Promise<void> {
  await inParallel(places, maxConcurrentNodes, (place) => place.close());
}

/** Returns a cluster's default state directory: below /var/lib/perennial for root, otherwise below the XDG state directory. */
function defaultStateDirectory(name: string, environment: SessionOptions["environment"]): string {
  if (process.getuid?.() === 0) return clusterStateDirectory(name);
  return join(userStateDirectory(environment), name);
}

/** Returns Perennial's directory below the user's XDG state directory. */
export function userStateDirectory(environment: SessionOptions["environment"]): string {
  const base = environment["XDG_STATE_HOME"];
  const home = environment["HOME"] ?? homedir();
  return join(base === undefined || base === "" ? join(home, ".local/state") : base, "perennial");
}

/** Returns the operator's kubeconfig for the session's cluster, or null if its API is reached through the nodes. */
export function selectedKubeconfig({ kubeconfigOnly, sameCluster }: Session): KubeconfigSelection | null {
  return kubeconfigOnly ?? sameCluster?.selection ?? null;
}

/**
 * Rejects a session that has only a kubeconfig.
 * @throws AppError `cluster-mismatch` on a node of another cluster, otherwise `needs-nodes`
 */
export function requireNodes({
  kubeconfigOnly,
  skippedNodes,
}: Pick<Session, "kubeconfigOnly" | "skippedNodes">): void {
  if (kubeconfigOnly === undefined) return;
  if (skippedNodes?.because === "other-cluster") throw new AppError("cluster-mismatch", skippedNodes.named);
  throw new AppError("needs-nodes", { isUnreadable: skippedNodes?.because === "unreadable" });
}

/** Opens the state directory that holds the session's lock, plans and journals. */
export function mainState({ cluster, places, stateDirectory, environment }: Session): StateDirectory {
  const [place] = places;
  if (cluster === null && place?.keepsRuns) return place.state("");
  return openStateDirectory(stateDirectory, { failpoints: failpointsFromEnvironment(environment) });
}

/** Returns the only node of a single-node session. @throws the errors of {@link requireNodes} */
export function singlePlace(session: Pick<Session, "places" | "kubeconfigOnly" | "skippedNodes">): Place {
  requireNodes(session);
  const [place] = session.places;
  if (place) return place;
  throw new TypeError("a session without a place");
}

/**
 * Returns the session's node that has the name `node`.
 * @throws AppError `plan-invalid` if the cluster has no such node
 */
export function placeOfNode(session: Session, node: NodeName): Place {
  // A single node takes its name from its own files, so any name matches.
  if (session.cluster === null) return singlePlace(session);
  const place = session.places.find(({ nodeName }) => nodeName === node);
  if (place) return place;
  throw new AppError("plan-invalid", {
    path: node,
    reason: makeReason("there is no node {} in the cluster", node),
  });
}

/**
 * Returns the state directories that store private keys waiting for an external CA: the session's directory for a single node, or
 * one directory on each node for a cluster.
 */
export function pendingStates(
  session: Session,
  nodes: readonly { readonly place: Place }[] = session.places.map((place) => ({ place })),
): readonly StateDirectory[] {
  return session.cluster === null ? [mainState(session)] : nodes.map(({ place }) => place.state(""));
}
