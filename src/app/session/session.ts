// The places of one command: a lone node, or the nodes of a cluster file; and where the runs over them are kept.
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import type { NodeName } from "../../core/model/address.ts";
import type { Cluster, ClusterNode } from "../../core/model/cluster.ts";
import { AppError } from "../../core/model/errors.ts";
import { nodeDirectoryOf, partOf, stateOnNode } from "../../core/model/state-places.ts";
import { makeReason } from "../../core/model/reason.ts";
import { openStateDirectory } from "../../drivers/shared/files/state-directory.ts";
import { failpointsFromEnvironment } from "../../drivers/shared/world.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import type { ProfileChoice } from "../read/gather.ts";
import { inParallel, nodesAtOnce } from "../in-parallel.ts";
import { type LiveChoice, type Place, type PlaceOptions, placeHere } from "./place.ts";

export interface Session {
  /** null for a lone node. */
  readonly cluster: Cluster | null;
  /** In the order of the file; of a lone node the only one. */
  readonly places: readonly Place[];
  /** Which distribution the nodes are of. */
  readonly choice: ProfileChoice;
  /** Absolute path on this machine: plans and journals of the runs over these places. */
  readonly stateDirectory: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** False when times are given and not this machine's own: then no file and no other clock speaks of them. */
  readonly isMachineClock: boolean;
}

export interface SessionOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly allowLinksTo: readonly string[];
  /** How processes are found; null works on files only. */
  readonly live: LiveChoice | null;
  readonly choice: ProfileChoice;
  /** `--state-dir`; null for the default. */
  readonly stateDirectory: string | null;
  readonly isMachineClock: boolean;
}

export interface ClusterOptions extends SessionOptions {
  /** True when trees of files are dialled too. */
  readonly isProbed: boolean;
  /** What the operator was asked for, once for all nodes. */
  readonly passwords?: Passwords;
}

export interface Passwords {
  readonly sshPassword?: () => Promise<string>;
  readonly sudoPassword?: () => Promise<string>;
}

/** The node at `root`, with its runs in its own `var/lib/perennial`. Nothing is read yet. */
export function openNode(root: string, options: SessionOptions): Session {
  const { environment, choice, isMachineClock } = options;
  const stateDirectory = resolve(options.stateDirectory ?? join(root, stateOnNode));
  const place = placeHere({ ...options, root, node: null, stateDirectory });
  return { cluster: null, places: [place], choice, stateDirectory, environment, isMachineClock };
}

/** A lone place whose runs lie with it. */
export function openPlace(place: Place, options: Omit<SessionOptions, "live">): Session {
  const { environment, choice, isMachineClock } = options;
  const stateDirectory = place.state("").path;
  return { cluster: null, places: [place], choice, stateDirectory, environment, isMachineClock };
}

/** Nothing is reached yet; the caller closes it. */
export async function openCluster(cluster: Cluster, options: ClusterOptions): Promise<Session> {
  const { environment, choice, isMachineClock } = options;
  const runsIn = partOf(cluster.name);
  return {
    cluster,
    places: await Promise.all(cluster.nodes.map((node) => placeOf(node, { ...options, runsIn }))),
    choice,
    stateDirectory: resolve(options.stateDirectory ?? defaultStateDirectory(cluster.name, environment)),
    environment,
    isMachineClock,
  };
}

/** The one place where a way to a node is chosen. */
async function placeOf(node: ClusterNode, options: ClusterOptions & PlaceOptions): Promise<Place> {
  const { reach } = node;
  if (reach.kind === "ssh") {
    const { openSshPlace } = await import("./ssh-place.ts");
    return openSshPlace(node, { ...options, ssh: options.passwords ?? {} });
  }
  const isTree = reach.kind === "root";
  const live = isTree && !options.isProbed ? null : options.live;
  const { environment, allowLinksTo } = options;
  return placeHere({ environment, allowLinksTo, live, root: isTree ? reach.root : "/", node });
}

export async function closeSession({ places }: Session): Promise<void> {
  await inParallel(places, nodesAtOnce, (place) => place.close());
}

/** Below the node's state directory for root, who may be on a node; else where the XDG specification puts state. */
function defaultStateDirectory(name: string, environment: SessionOptions["environment"]): string {
  if (process.getuid?.() === 0) return nodeDirectoryOf(name);
  const base = environment["XDG_STATE_HOME"];
  const home = environment["HOME"] ?? homedir();
  return join(base === undefined || base === "" ? join(home, ".local/state") : base, "perennial", name);
}

/** Lock, plans and journals of the runs over these places. */
export function mainState({ cluster, places, stateDirectory, environment }: Session): StateDirectory {
  const [place] = places;
  if (cluster === null && place?.keepsRuns) return place.state("");
  return openStateDirectory(stateDirectory, { failpoints: failpointsFromEnvironment(environment) });
}

/** Of a lone node. */
export function theOnlyPlace({ places }: Pick<Session, "places">): Place {
  const [place] = places;
  if (place) return place;
  throw new TypeError("a session without a place");
}

/** @throws AppError `plan-invalid` for a node that the cluster does not have */
export function placeOfNode(session: Session, node: NodeName): Place {
  // A lone node is whatever its own files call it.
  if (session.cluster === null) return theOnlyPlace(session);
  const place = session.places.find(({ nodeName }) => nodeName === node);
  if (place) return place;
  throw new AppError("plan-invalid", {
    path: node,
    reason: makeReason("there is no node {} in the cluster", node),
  });
}

/** Where keys wait for answers of a CA elsewhere: with a lone node's runs, else in each node's own state directory. */
export function pendingStates(
  session: Session,
  nodes: readonly { readonly place: Place }[] = session.places.map((place) => ({ place })),
): readonly StateDirectory[] {
  return session.cluster === null ? [mainState(session)] : nodes.map(({ place }) => place.state(""));
}
