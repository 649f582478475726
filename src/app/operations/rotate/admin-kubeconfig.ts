// Reads the admin kubeconfig of a control-plane node, for `--kubeconfig-out`.
import { AppError } from "../../../core/model/errors.ts";
import { findLeafFault } from "../../../core/policy/damaged-files.ts";
import { readStoredFacts } from "../../snapshot/stored-facts.ts";
import type { Session } from "../../target/target.ts";

/**
 * Returns the current `admin.conf` of the first reachable control-plane node that has a usable one. It contains a private key.
 * @throws AppError `no-admin-kubeconfig`
 */
export async function readAdminKubeconfig(session: Session, at: number): Promise<Uint8Array> {
  const { read, unread } = await readStoredFacts(session, at);
  for (const { place, name, facts } of read) {
    const admin = [...facts.slots.values()].find(({ slot }) => slot.name === "admin.conf");
    const holder = admin?.slot.holder;
    if (holder?.form !== "kubeconfig" || facts.inventory.nodes[0]?.isWorker === true) continue;
    if (admin && findLeafFault(facts, admin) !== null) continue;
    const store = place.openStore(name);
    try {
      const found = await store.read(holder.file);
      if (found.state !== "absent") return Uint8Array.from(found.bytes);
    } finally {
      store.close();
    }
  }
  throw new AppError("no-admin-kubeconfig", { nodes: [...read, ...unread].map(({ name }) => name) });
}
