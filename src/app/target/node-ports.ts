// Combines the stores and state directories of several nodes. Each address is routed to its node, where its backup also stays.
import type { NodeName } from "../../core/model/address.ts";
import { groupBy } from "../../core/model/group-by.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import type { StagedFile } from "../../core/model/run/run.ts";
import type { StateDirectory } from "../../engine/ports/state.ts";
import type { WritableStore } from "../../engine/ports/store.ts";
import { mapInParallel } from "../../engine/run/batches.ts";
import { commitGroups } from "../../engine/steps/files/commit-groups.ts";
import { encodeFileName } from "../../engine/steps/files/pending-keys.ts";

/**
 * Combines the stores of several nodes into one store that forwards each call to the node named in the address.
 * If there is more than one store, an address on an unknown node throws a TypeError.
 */
export function storeOfNodes(stores: ReadonlyMap<NodeName, WritableStore>): WritableStore {
  const [only, ...others] = stores.values();
  if (only && others.length === 0) return only;
  const on = (node: NodeName): WritableStore => {
    const store = stores.get(node);
    if (!store) throw new TypeError(`no node ${node}`);
    return store;
  };
  const of = (object: string): WritableStore => on(parseAddress(object).node);
  return {
    id: "nodes",
    read: (address, options) => on(address.node).read(address, options),
    stage: (address, bytes, options) => on(address.node).stage(address, bytes, options),
    commit: (staged, options) => of(staged.object).commit(staged, options),
    adopt: (staged, token) => of(staged.object).adopt(staged, token),
    discard: (staged) => of(staged.object).discard(staged),
    link: async (address, options) => on(address.node).link?.(address, options),
    remove: (address, options) => on(address.node).remove(address, options),
    // Nodes are processed in parallel, even those whose own store works sequentially.
    together: Math.max(...[...stores.values()].map(({ together = 1 }) => together), 1),
    commitAll: async (groups, options) => {
      const byNode = new Map<WritableStore, (readonly StagedFile[])[]>();
      for (const group of groups) {
        const [first] = group;
        if (!first) continue;
        const store = of(first.object);
        byNode.set(store, [...(byNode.get(store) ?? []), group]);
      }
      const reports = await Promise.all([...byNode].map(([store, own]) => commitGroups(store, own, options)));
      const failure = reports.find((report) => report.failure !== null)?.failure ?? null;
      return { committed: reports.flatMap(({ committed }) => committed), failure };
    },
    sweep: async (addresses, token) => {
      const byNode = groupBy(addresses, ({ node }) => node);
      const swept = await Promise.all([...byNode].map(([node, own]) => on(node).sweep(own, token)));
      return swept.flat();
    },
  };
}

/** Matches `runs/RUN/before/NODE/...` and `runs/RUN/issued/NODE/...`, which include private keys and never leave that node. */
const beforeImage = /^runs\/[^/]+\/(?:before|issued)\/([^/]+)\//;

/** Matches `pending/NODE/...`: pending keys, stored on the node that will use them so that its own commands find them too. */
const pendingKey = /^pending\/([^/]+)\//;

export interface NodeStates {
  /** Each node's directory for the runs of this cluster. */
  readonly runs: ReadonlyMap<NodeName, StateDirectory>;
  /** Each node's own state directory. */
  readonly own: ReadonlyMap<NodeName, StateDirectory>;
}

/**
 * Wraps the operator's state directory so that backups, and keys that are waiting for an external CA, are read and written on the
 * nodes that they belong to.
 */
export function stateOfNodes(main: StateDirectory, { runs: nodes, own }: NodeStates): StateDirectory {
  const owners = new Map([...own].map(([node, state]) => [encodeFileName(node), state]));
  const ownerOf = (file: string): StateDirectory | undefined => {
    const [, name] = pendingKey.exec(file) ?? [];
    return name === undefined ? undefined : owners.get(name);
  };
  const of = (file: string): StateDirectory => {
    const [, node] = beforeImage.exec(file) ?? [];
    return ownerOf(file) ?? (node === undefined ? undefined : nodes.get(node)) ?? main;
  };
  return {
    ...main,
    read: (file) => of(file).read(file),
    create: (file, bytes) => of(file).create(file, bytes),
    append: (file, bytes) => of(file).append(file, bytes),
    replace: (file, bytes) => of(file).replace(file, bytes),
    keep: (file, bytes, attributes) => of(file).keep(file, bytes, attributes),
    together: Math.max(...[...nodes.values()].map(({ together = 1 }) => together), 1),
    // Remove a run from every node, and from the operator's directory last, so that any remainder can still be found.
    remove: async (file) => {
      const owner = ownerOf(file);
      if (owner) return owner.remove(file);
      await mapInParallel([...nodes.values()], (state) => state.remove(file));
      await main.remove(file);
    },
  };
}
