// A node as the use cases need it, whatever the way to it: its files, what it keeps for runs, what runs there.
import { join, resolve } from "node:path";
import type { Capabilities } from "../../core/model/capabilities.ts";
import type { NodeName } from "../../core/model/address.ts";
import type { ClusterNode } from "../../core/model/cluster.ts";
import type { CommandsByProcess, LiveInventory } from "../../core/model/live.ts";
import type { RunningCommand } from "../../core/model/processes.ts";
import { stateOnNode } from "../../core/model/state-places.ts";
import { type RuntimeName, runtimeNames } from "../../drivers/process/pod-runtime.ts";
import { runningCommands } from "../../drivers/process/running-commands.ts";
import type { Dial } from "../../drivers/shared/network/dial.ts";
import { localFileRanges } from "../../drivers/shared/files/file-range.ts";
import type { LifeOf } from "../../drivers/shared/processes.ts";
import type { PodLog } from "../../drivers/shared/kubernetes/pod-logs.ts";
import { openStateDirectory } from "../../drivers/shared/files/state-directory.ts";
import { failpointsFromEnvironment } from "../../drivers/shared/world.ts";
import { openFileStore } from "../../drivers/store/files.ts";
import type { Live } from "../../engine/ports/live.ts";
import type { Processes, StateDirectory } from "../../engine/ports/state.ts";
import type { ListingStore, PreflightStore, WritableStore } from "../../engine/ports/store.ts";

import type { CollectRequest } from "../read/collect.ts";
import { withDatabases } from "./with-databases.ts";

export { runtimeNames };

/** A node whose files can be read: on this machine, on another one, or collected there. */
export interface ReadableNode extends Pick<Capabilities, "storesObjects"> {
  /** `/` is the live node. */
  readonly root: string;
  /** Opens the files under the node's name; the caller closes it. */
  openStore(node: NodeName): ListingStore & { close(): void };
  /** Programs of a control plane that run there outside of containers; undefined for a tree of files. */
  readonly running?: () => Promise<readonly RunningCommand[]>;
  /** Logs of the processes whose manifests these are, where they do not lie in its files. */
  readonly logs?: (manifests: readonly string[]) => AsyncIterable<PodLog>;
  /** What holds it, where that is a cluster: as its kubeconfig calls it. */
  readonly cluster?: string;
  /** For a node whose files do not say it; default is this machine's, below `/`. */
  readonly hostName?: string;
  /** What a cluster file calls it; files that say otherwise are `node-is-another`. */
  readonly nodeName?: NodeName;
  /** Each question is a way there and back, and many at once are one: what will be asked for is asked for together. */
  readonly isFar?: true;
  /** Its files are on this machine, below `root`. */
  readonly isHere?: true;
}

export type PlaceStore = WritableStore & PreflightStore & ListingStore & { close(): void };

export interface Place extends ReadableNode {
  /** As the cluster file has it; null for a lone node, which no file describes. */
  readonly node: ClusterNode | null;
  /** False for a tree of files: nothing of it is dialled. */
  readonly isDialled: boolean;
  /** The way to its listeners; undefined: from this machine. */
  readonly dial: Dial | undefined;
  openStore(node: NodeName): PlaceStore;
  /** A folder of the node's own `var/lib/perennial`; the empty path is that itself. */
  state(path: string): StateDirectory;
  /** Runs over it alone are kept in its own state directory, wherever the operator is. */
  readonly keepsRuns?: true;
  /** False if its state directory cannot hold a file as large as a snapshot of etcd. */
  readonly canKeepSnapshot?: false;
  /** Who we are there, and who still runs; default: as this machine knows it. */
  readonly processes?: Processes;
  /** Whether the holder of a lock still runs; default: as far as this machine knows. */
  readonly lifeOf?: LifeOf;
  /** What runs there, with the operator's own commands for it; null when only its files are worked on. Nothing is dialled yet. */
  live(inventory: LiveInventory, commands: CommandsByProcess): Promise<Live | null>;
  /** Its clock against this machine's; null when they are the same clock. */
  clock(): Promise<{ readonly offsetMs: number; readonly uncertaintyMs: number } | null>;
  /** What `perennial collect` says of it; absent where there is no machine to ask. */
  readonly collect?: (request: Omit<CollectRequest, "root">) => Promise<string>;
  /** Ends the way there; the next question begins it anew. */
  close(): Promise<void>;
}

/** What the operator says of the processes. */
export interface LiveChoice {
  /** `--runtime`; null takes the one that lists the pods. */
  readonly runtime: RuntimeName | null;
}

export interface PlaceOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** `--allow-links-to`, paths as seen on the node. */
  readonly allowLinksTo: readonly string[];
  /** How running nodes are reached; null works on files only. */
  readonly live: LiveChoice | null;
  /** Where a node keeps what belongs to the session's runs, below its `var/lib/perennial`. */
  readonly runsIn?: string;
}

export interface PlaceHere extends PlaceOptions {
  /** `/` is this machine. */
  readonly root: string;
  readonly node: ClusterNode | null;
  /** Where its runs are kept when that is not its own `var/lib/perennial`. */
  readonly stateDirectory?: string | null;
}

/** This machine, or a tree of files on it. */
export function placeHere(options: PlaceHere): Place {
  const { allowLinksTo, live, node } = options;
  const root = resolve(options.root);
  const own = join(root, stateOnNode);
  const failpoints = failpointsFromEnvironment(options.environment);
  const openStore = (name: NodeName): PlaceStore => ({
    ...withDatabases(openFileStore({ root, node: name, allowLinksTo, failpoints }), {
      node: name,
      environment: options.environment,
      dial: undefined,
      isDialled: live !== null,
      isOneOfMany: node !== null,
    }),
    readRange: localFileRanges(root),
  });
  return {
    root,
    node,
    ...(node === null ? {} : { nodeName: node.name }),
    isHere: true,
    isDialled: live !== null,
    dial: undefined,
    openStore,
    ...(root === "/" ? { running: async () => Promise.resolve(runningCommands("/proc")) } : {}),
    state: (path) => openStateDirectory(join(own, path), { failpoints }),
    live: async (inventory, commands) => {
      if (live === null) return null;
      const { openLive } = await import("./live.ts");
      const { readApiClients } = await import("./api-clients.ts");
      const stateDirectory = options.stateDirectory ?? own;
      const clients = readApiClients(inventory, openStore);
      return openLive({ root, stateDirectory, ...live, commands, clients }, inventory);
    },
    clock: async () => Promise.resolve(null),
    collect: async (request) => (await import("../read/collect.ts")).collectFacts({ ...request, root }),
    close: async () => {},
  };
}
