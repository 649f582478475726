// The node's files, and beside them what a plan only reads: pending keys in the state directory, answers wherever the operator has them.
import { posix } from "node:path";
import { fileAddress, type NodeName, type StoredAddress } from "../../core/model/address.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { Observation, ReadOptions, WritableStore } from "../../engine/ports/store.ts";
import { openFileStore } from "../../drivers/store/files.ts";
import { stateOnNode } from "../../core/model/state-places.ts";

type Read = WritableStore["read"];

/** How addresses of other stores than files are read. */
export interface Readers {
  readonly answer: Read;
  readonly pending: Read;
}

/** `answer` addresses are absolute paths of this machine, whatever root the node has; `pending` ones are below the state directory. */
export function readersHere(stateDirectory: string): Readers {
  return { answer: readAnswerFile, pending: async (...asked) => readBelow(stateDirectory, ...asked) };
}

/** The same for several nodes: the operator has the answers, and each node its own pending keys. */
export function readersOfNodes(stores: ReadonlyMap<NodeName, Pick<WritableStore, "read">>): Readers {
  return {
    answer: readAnswerFile,
    pending: async (address, options) => {
      const store = stores.get(address.node);
      if (!store) throw new TypeError(`no node ${address.node}`);
      const file = fileAddress(address.node, posix.join("/", stateOnNode, address.path));
      return { ...(await store.read(file, options)), address };
    },
  };
}

export const readAnswerFile: Read = async (...asked) => readBelow("/", ...asked);

/** Addresses of the named stores are read by their readers, everything else is the main store's. Nothing is written there. */
export function routedStore(main: WritableStore, readers: Readers): WritableStore {
  return {
    ...main,
    read: (address, options) => {
      const { store } = address;
      const isElsewhere = store === "answer" || store === "pending";
      return isElsewhere ? readers[store](address, options) : main.read(address, options);
    },
  };
}

/** One read, nothing kept open: these are few. */
async function readBelow(root: string, address: StoredAddress, options?: ReadOptions): Promise<Observation> {
  try {
    const store = openFileStore({ root, node: address.node });
    try {
      return { ...(await store.read(fileAddress(address.node, address.path), options)), address };
    } finally {
      store.close();
    }
  } catch (error) {
    if (isAppError(error, "not-a-node")) return { state: "absent", address, danglingLink: null };
    throw error;
  }
}
