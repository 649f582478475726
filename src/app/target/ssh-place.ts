// Implements `Place` for a node that is reached over SSH.
import { posix } from "node:path";
import type { ClusterNode } from "../../core/model/cluster/cluster.ts";
import { nodeStateDirectory } from "../../core/model/run/state-paths.ts";
import { remoteFileRanges } from "../../drivers/files/file-range.ts";
import { dialThrough } from "../../drivers/network/dial.ts";
import { type HostState, readHostState } from "../../drivers/runtime/running-commands.ts";
import { remoteFacts } from "../../drivers/ssh/files/facts.ts";
import { openRemoteStateDirectory } from "../../drivers/ssh/files/state-directory.ts";
import { openRemoteFileStore } from "../../drivers/ssh/files/store.ts";
import { openSshHost, type OpenSshHostOptions } from "../../drivers/ssh/open-ssh-host.ts";
import { checkRemoteLiveness } from "../../drivers/ssh/process-liveness.ts";
import type { Host } from "../../drivers/system/host.ts";
import { checkHolderLocally } from "../../drivers/system/processes.ts";
import { lockDirectory } from "../../engine/lock/lock.ts";
import { readApiClients } from "./api-clients.ts";
import type { Place, PlaceOptions, PlaceStore } from "./place.ts";
import { openRemoteLive } from "./remote-live.ts";
import { withDatabases } from "./with-databases.ts";

export interface SshPlaceOptions extends PlaceOptions {
  /** The options for ssh, including the password prompts. */
  readonly ssh?: Omit<OpenSshHostOptions, "name" | "reach">;
}

/**
 * Creates the {@link Place} that gives access to a node over SSH.
 * The connection is opened on first use, which can throw the errors of open-ssh-host.ts.
 * @throws TypeError if the node is not reached over SSH
 */
export function openSshPlace(node: ClusterNode, options: SshPlaceOptions): Place {
  const { name, reach } = node;
  if (reach.kind !== "ssh") throw new TypeError(`${name} is not reached through SSH`);
  const { sshConfig } = reach;
  const config = sshConfig === null ? {} : { sshConfig };
  const host = openSshHost({ ...config, ...options.ssh, name, reach });
  return { ...openHostPlace(host, node, options), login: host };
}

/**
 * Creates the {@link Place} that gives access to a node over the existing connection `host`. Closing the result closes `host`.
 */
export function openHostPlace(
  host: Host,
  node: ClusterNode,
  { allowLinksTo, environment, live, runsIn = "" }: PlaceOptions,
): Place {
  const stateDirectory = posix.join("/", nodeStateDirectory);
  const dial = dialThrough(host);
  const lock = posix.join(stateDirectory, lockDirectory);
  const openStore = (name: string, planned: readonly string[] = []): PlaceStore => {
    // The store has nothing to close. The SSH connection is closed when the `Place` is closed.
    const files = {
      ...openRemoteFileStore({ host, node: name, allowLinksTo: [...allowLinksTo, ...planned], lock }),
      close: () => {},
    };
    const store = withDatabases(files, {
      node: name,
      environment,
      dial,
      canConnect: live !== null,
      isOneOfMany: true,
    });
    // Each range read costs a round trip, so offer it only to commands that work on the running node.
    return live === null ? store : { ...store, readRange: remoteFileRanges(host) };
  };
  let latest: Promise<HostState> | undefined;
  return {
    root: "/",
    node,
    nodeName: node.name,
    isRemote: true,
    canConnect: live !== null,
    dial,
    openStore,
    running: async () => (await (latest = readHostState(host))).commands,
    // Every snapshot lists the processes first, so this costs no round trip.
    network: async () => (await (latest ?? readHostState(host))).network,
    state: (path) => openRemoteStateDirectory({ host, path: posix.join(stateDirectory, path) }),
    checkLiveness: async (actor) => {
      const holderState = await checkHolderLocally(actor);
      return holderState === "unknown" ? checkRemoteLiveness(host, actor) : holderState;
    },
    live: async (inventory, commands, files) =>
      Promise.resolve(
        live === null
          ? null
          : openRemoteLive(host, { ...live, commands }, inventory, {
              stateDirectory,
              runs: posix.join(stateDirectory, runsIn),
              clients: readApiClients(inventory, files ?? openStore),
            }),
      ),
    collect: async (request) => (await import("./collect.ts")).collectOn(host, { ...request, root: "/" }),
    clock: async () => {
      const { clock } = await remoteFacts(host);
      const offsetMs = Math.round((clock.aheadAtLeastMs + clock.aheadAtMostMs) / 2);
      return { offsetMs, uncertaintyMs: Math.ceil((clock.aheadAtMostMs - clock.aheadAtLeastMs) / 2) };
    },
    close: () => host.close(),
  };
}
