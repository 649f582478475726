// Gives access to the files that are exchanged with an external CA: CSRs, pending keys and signed certificates.
import { posix } from "node:path";
import { fileAddress, type NodeName, type StoredAddress } from "../../core/model/address.ts";
import { isAppError } from "../../core/model/errors.ts";
import { nodeStateDirectory } from "../../core/model/run/state-paths.ts";
import { writeCsrFile } from "../../drivers/files/csr-directory.ts";
import { openFileStore } from "../../drivers/files/store.ts";
import type { Observation, ReadOptions, WritableStore } from "../../engine/ports/store.ts";
import { encodeFileName } from "../../engine/steps/files/pending-keys.ts";
import type { Target } from "./target.ts";

type Read = WritableStore["read"];

/** The functions that read certificates signed by an external CA (`answer`) and the private keys waiting for them (`pending`). */
export interface Readers {
  readonly answer: Read;
  readonly pending: Read;
}

/**
 * Returns the read functions for a single-node renewal with an external CA. `answer` reads a signed certificate by its absolute
 * path on this machine. `pending` reads a private key by its path in `stateDirectory`.
 */
export function localReaders(stateDirectory: string): Readers {
  return { answer: readSignedFile, pending: async (...args) => readBelow(stateDirectory, ...args) };
}

/**
 * Returns the functions that read externally signed certificates and their private keys for a cluster.
 * The certificates are read from this machine, and each key from the node that stores it.
 */
export function readersOfNodes(stores: ReadonlyMap<NodeName, Pick<WritableStore, "read">>): Readers {
  return {
    answer: readSignedFile,
    pending: async (address, options) => {
      const store = stores.get(address.node);
      if (!store) throw new TypeError(`no node ${address.node}`);
      const file = fileAddress(address.node, posix.join("/", nodeStateDirectory, address.path));
      return { ...(await store.read(file, options)), address };
    },
  };
}

export const readSignedFile: Read = async (...args) => readBelow("/", ...args);

/**
 * Returns a store that reads externally signed certificates (`answer` addresses) and their private keys (`pending` addresses)
 * through `readers`. All other calls are forwarded to `main`.
 */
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

/** Reads one file through a temporary store. Such reads are too rare to keep one open. */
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

export type CsrWriter = (csr: { readonly node: NodeName; readonly name: string }, pem: string) => string;

/** Returns a function that writes a CSR to `directory` as `NAME.csr`, or as `NODE.NAME.csr` for a cluster, and returns its path. */
export function openCsrDirectory({ kind }: Target, directory: string): CsrWriter {
  return ({ node, name }, pem) => {
    const parts = kind === "cluster" ? [node, name] : [name];
    return writeCsrFile(directory, `${parts.map(encodeFileName).join(".")}.csr`, Buffer.from(pem));
  };
}
