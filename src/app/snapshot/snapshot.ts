// Defines the snapshot of a target and what a command can request in it (ADR 0035), and combines the results of the nodes.
import type { IssuedUser } from "../../core/checks/certificates/issued-users.ts";
import type { Facts, SuppliedAuthorityKey } from "../../core/checks/facts.ts";
import { mergeFacts } from "../../core/checks/merge-facts.ts";
import type { NodeName } from "../../core/model/address.ts";
import type { ApiEndpoint } from "../../core/model/cluster/api-endpoint.ts";
import type { Availability } from "../../core/model/cluster/availability.ts";
import type { LiveFacts, CommandsByProcess } from "../../core/model/cluster/live.ts";
import type { MemberReading, OutsideMember } from "../../core/model/cluster/quorum.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { ConfiguredValidity } from "../../core/model/plan/lifetime.ts";
import type { ApiAccess } from "../../core/model/plan/live-step.ts";
import type { SignedInput } from "../../core/plan/external-ca/match-signed-certificates.ts";
import type { KubeClient } from "../../drivers/kubernetes/client/client.ts";
import type { ReadableState } from "../../engine/journal/runs.ts";
import type { LiveNodePorts } from "../../engine/ports/live.ts";
import type { FileReader } from "../../engine/ports/store.ts";
import type { RecentReads } from "../target/engine-ports.ts";
import type { Place } from "../target/place.ts";
import type { Target } from "../target/target.ts";
import type { GatherOptions, NodeDiscovery } from "./gather.ts";
import type { TemporaryOfRun } from "./leftover-files.ts";
import type { NodeRunRecords } from "./run-records.ts";
import type { RunGroupState } from "./run-states.ts";

/** What to read in addition to the certificate files. */
export interface Needs extends GatherOptions {
  /** Treats a node whose distribution renews its own certificates as unreadable, with the error `not-kubeadm`. */
  readonly requiresRenewable?: boolean;
  /** The SANs that the operator wants to add. The `not-kubeadm` error includes them in its procedures. */
  readonly addedNames?: readonly string[];
  /** Sets `facts` to null if the nodes have different profiles, instead of throwing. */
  readonly allowsMixedProfiles?: boolean;
  /** Lists a single node that cannot be read in `unread`, like a node of a cluster file, instead of throwing. */
  readonly allowsUnreadNode?: boolean;
  /**
   * What happens after a node is read. By default, its files are zeroed when the snapshot ends.
   * - `close` zeroes the files of a cluster file's node immediately, unless it is this machine.
   * - `disconnect` also closes the node's connection.
   * - `keep` leaves the files in `Target.files` for a snapshot that follows immediately, which zeroes them.
   */
  readonly afterRead?: "close" | "disconnect" | "keep";
  /** Journals, locks and the temporary files of runs. */
  readonly runs?: boolean;
  /** The disk space that the etcd backups of old runs use. Requires `runs`. */
  readonly oldBackups?: boolean;
  /** The user certificates that `kubeconfig issue` and `refresh` have signed. */
  readonly issuedUsers?: boolean;
  /** Adds to the facts of a single node with an expired certificate any evidence that its clock jumped forward. */
  readonly clockGaps?: boolean;
  readonly live?: LiveNeeds;
  /** Called with the facts of each node as soon as its files are read. */
  readonly onFiles?: ((facts: Facts) => void) | undefined;
}

/** What was read from one node. `runs` is also null if they were not needed. */
export interface NodeSnapshot extends NodeRunRecords {
  readonly facts: Facts;
  /** The processes, and the interfaces that query them. Null if not needed, in files-only mode and for a read-only distribution. */
  readonly live: { readonly facts: LiveFacts; readonly port: LiveNodePorts } | null;
  readonly issuedUsers: readonly IssuedUser[];
  readonly temporaries: readonly TemporaryOfRun[];
  readonly files: FileReader;
  readonly discovery: NodeDiscovery;
}

/** The etcd backups in one directory that `runs prune` can delete. */
export interface OldBackups {
  /** Empty for the operator's machine. */
  readonly node: NodeName;
  readonly path: string;
  readonly bytes: number;
  readonly freeBytes: number;
  /** The value of `--keep` that retains the newest successful run with an etcd backup, and all later runs. */
  readonly keep: number;
}

export interface UnreadNode {
  readonly place: Place;
  readonly name: NodeName;
  readonly error: AppError;
}

/** The state of a target. `store`, and the `files` and `discovery` of its nodes, can be used only within `withSnapshot`. */
export interface Snapshot extends LiveState {
  readonly target: Target;
  readonly at: number;
  /** The nodes that were read, in the order of the cluster file. */
  readonly nodes: readonly NodeSnapshot[];
  readonly unread: readonly UnreadNode[];
  /** The merged facts of `nodes`. Null if there are none. */
  readonly facts: Facts | null;
  readonly runs: readonly RunGroupState[];
  readonly oldBackups?: readonly OldBackups[];
  /** The files of all nodes. */
  readonly store: FileReader;
  /** The state directory with the target's plans and journals. It also reads each file once. */
  readonly state: ReadableState;
}

/** A snapshot in which at least one node was read. */
export type SnapshotWithFacts = Snapshot & { readonly facts: Facts };

/** Runs `read`. With a cluster file, an error is the result of that node and does not affect the others. */
export async function orUnread<T>(
  { kind }: Target,
  { allowsUnreadNode }: Pick<Needs, "allowsUnreadNode">,
  place: Place,
  read: () => Promise<T>,
): Promise<T | UnreadNode> {
  try {
    return await read();
  } catch (error) {
    if ((kind !== "cluster" && allowsUnreadNode !== true) || !isAppError(error)) throw error;
    return { place, name: place.nodeName ?? "", error };
  }
}

/** Separates the nodes that were read from the others, and merges their facts. @throws AppError `profiles-differ` */
export function mergeNodes(
  target: Target,
  { allowsMixedProfiles }: Needs,
  results: readonly (NodeSnapshot | UnreadNode)[],
): Pick<Snapshot, "nodes" | "unread" | "facts"> {
  const nodes = results.filter((result) => "facts" in result);
  const unread = results.filter((result) => "error" in result);
  const parts = nodes.map(({ facts }) => facts);
  if (parts.length === 0 || target.kind !== "cluster") return { nodes, unread, facts: parts[0] ?? null };
  const mixed = findMixedProfiles(target.cluster.name, parts);
  if (mixed && allowsMixedProfiles !== true) throw mixed;
  return { nodes, unread, facts: mixed ? null : mergeFacts(target.cluster.name, parts) };
}

/**
 * Returns the error for nodes with different profiles, which can occur because each is detected separately unless the cluster file names one.
 */
function findMixedProfiles(cluster: string, parts: readonly Facts[]): AppError | null {
  const ids = [...new Set(parts.map(({ inventory }) => inventory.profile.id))];
  if (ids.length < 2) return null;
  const profiles = ids.map((id) => {
    const own = parts.filter(({ inventory }) => inventory.profile.id === id);
    return `${id} (${own.flatMap(({ inventory }) => inventory.nodes.map(({ node }) => node)).join(", ")})`;
  });
  return new AppError("profiles-differ", { cluster, profiles });
}

export interface LiveNeeds {
  /** `configured` finds the processes and their listeners in the files. `probed` also queries their state. */
  readonly processes?: "configured" | "probed";
  /** Gives the normal timeout to processes whose certificates have all expired. A plan restarts them whatever they respond. */
  readonly waitsForExpired?: boolean;
  /** The operator's custom process commands, for all nodes. */
  readonly commands?: CommandsByProcess | undefined;
  /** The state of the etcd member on each node. */
  readonly members?: boolean;
  /** The availability of the etcd members on other nodes, if those on the target's nodes have no quorum. */
  readonly outsideMembers?: boolean;
  /** How clients reach the API servers. Requires probed processes. */
  readonly endpoints?: boolean;
  readonly clocks?: boolean;
  /** Connections to the API for a preview that follows in the same snapshot. */
  readonly earlyApi?: { readonly expectsKubeletRestarts: boolean } | undefined;
  /** The certificate lifetime from the cluster file or from kubeadm's configuration. */
  readonly validity?: boolean;
  /** The address of a CA key that the operator supplies. */
  readonly authorityKey?: string | undefined;
  /** A directory of certificates that an external CA has signed. */
  readonly signed?: string | undefined;
  /** Called with the name of a process that has not responded for a second. */
  readonly onWait?: ((process: string) => void) | undefined;
}

export interface EarlyApi {
  readonly server: ApiAccess;
  /** Null if the server was not ready. Await it only after the server was found healthy, so that an outage does not wait for it. */
  readonly client: Promise<KubeClient | null>;
  /** The pods and their groups on all nodes of the snapshot. Null if they were not requested, or could not be read. */
  readonly availability: Promise<Availability | null>;
}

/** The results for {@link LiveNeeds}. Whatever was not needed is empty or absent. */
export interface LiveState {
  readonly live: readonly LiveFacts[];
  readonly members: readonly MemberReading[];
  readonly outsideMembers: readonly OutsideMember[];
  readonly endpoints?: readonly ApiEndpoint[];
  readonly clock?: Facts["clock"];
  readonly validity?: ConfiguredValidity | null;
  readonly authorityKey?: SuppliedAuthorityKey | undefined;
  readonly signed?: SignedInput | undefined;
  readonly recent?: RecentReads;
  readonly earlyApi?: EarlyApi | undefined;
}
