// Implements `Place` for this machine, and for a node's files in a local directory.
import { join, resolve } from "node:path";
import type { NodeName } from "../../core/model/address.ts";
import type { ClusterNode } from "../../core/model/cluster/cluster.ts";
import { nodeStateDirectory } from "../../core/model/run/state-paths.ts";
import { localFileRanges } from "../../drivers/files/file-range.ts";
import { openStateDirectory } from "../../drivers/files/state-directory.ts";
import { openFileStore } from "../../drivers/files/store.ts";
import { readLocalNetwork } from "../../drivers/network/network-facts.ts";
import { listRunningCommands } from "../../drivers/runtime/running-commands.ts";
import { failpointsFromEnvironment } from "../../drivers/system/system-ports.ts";
import type { PlaceStore, Place, PlaceOptions } from "./place.ts";
import { withDatabases } from "./with-databases.ts";

export interface LocalPlaceOptions extends PlaceOptions {
  /** The directory that contains the node's files. `/` means that the node is this machine. */
  readonly root: string;
  readonly node: ClusterNode | null;
  /** The directory for the node's runs, if it is not its own `var/lib/perennial`. */
  readonly stateDirectory?: string | null;
}

/** Creates the {@link Place} that gives access to this machine, or to a node's files in a local directory. */
export function openLocalPlace(options: LocalPlaceOptions): Place {
  const { allowLinksTo, live, node } = options;
  const root = resolve(options.root);
  const own = join(root, nodeStateDirectory);
  const failpoints = failpointsFromEnvironment(options.environment);
  const openStore = (name: NodeName, planned: readonly string[] = []): PlaceStore => ({
    ...withDatabases(
      openFileStore({ root, node: name, allowLinksTo: [...allowLinksTo, ...planned], failpoints }),
      {
        node: name,
        environment: options.environment,
        dial: undefined,
        canConnect: live !== null,
        isOneOfMany: node !== null,
      },
    ),
    readRange: localFileRanges(root),
  });
  return {
    root,
    node,
    ...(node === null ? {} : { nodeName: node.name }),
    isLocal: true,
    canConnect: live !== null,
    dial: undefined,
    openStore,
    ...(root === "/" ? { running: async () => Promise.resolve(listRunningCommands("/proc")) } : {}),
    ...(root === "/" && { network: async () => readLocalNetwork() }),
    state: (path) => openStateDirectory(join(own, path), { failpoints }),
    live: async (inventory, commands, files) => {
      if (live === null) return null;
      const { openLive } = await import("./live.ts");
      const { readApiClients } = await import("./api-clients.ts");
      const stateDirectory = options.stateDirectory ?? own;
      const clients = readApiClients(inventory, files ?? openStore);
      return openLive({ root, stateDirectory, ...live, commands, clients }, inventory);
    },
    clock: async () => Promise.resolve(null),
    collect: async (request) => (await import("./collect.ts")).collectFacts({ ...request, root }),
    close: async () => {},
  };
}
