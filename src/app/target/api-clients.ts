// Reads a node's client certificates, for health checks of servers that reject anonymous requests.
import { parseKubeconfig } from "../../core/formats/kubeconfig.ts";
import type { Address } from "../../core/model/address.ts";
import type { LiveInventory } from "../../core/model/cluster/live.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { Holder } from "../../core/model/pki/inventory.ts";
import type { ClientPair, ClientPairs } from "../../drivers/network/probes.ts";
import type { Store, FileReader } from "../../engine/ports/store.ts";

/**
 * Returns a generator of the node's client certificates and keys for the API server.
 * If `source` opens a store, each call reads the files again, because a renewal replaces them.
 */
export function readApiClients(
  { node, apiClients = [] }: LiveInventory,
  source: FileReader | ((node: string) => Store & { close(): void }),
): ClientPairs {
  return async function* () {
    const store = typeof source === "function" ? source(node) : { ...source, close: () => {} };
    try {
      for (const holder of apiClients) {
        const pair = await readPair(store, holder);
        if (pair !== null) yield pair;
      }
    } finally {
      store.close();
    }
  };
}

/** Returns null for a missing or malformed pair. `check` reports those, and the next pair may work. */
async function readPair(store: FileReader, holder: Holder): Promise<ClientPair | null> {
  const read = async (address: Address | null): Promise<Uint8Array | null> => {
    const found = address && (await store.read(address));
    return found?.state === "present" ? found.bytes : null;
  };
  try {
    if (holder.form === "pem") {
      const [certificatePem, keyPem] = await Promise.all([read(holder.certificate), read(holder.key)]);
      return certificatePem && keyPem && { certificatePem, keyPem };
    }
    const bytes = await read(holder.file);
    const user = bytes && parseKubeconfig(bytes).users.find(({ name }) => name === holder.user);
    if (user?.certificate?.form !== "embedded" || user.key?.form !== "embedded") return null;
    return { certificatePem: user.certificate.pem, keyPem: user.key.pem };
  } catch (error) {
    if (isAppError(error)) return null;
    throw error;
  }
}
