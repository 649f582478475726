// Reads the admin kubeconfig of a control-plane node, for `--kubeconfig-out`.
import { findLeafFault } from "../../../core/checks/certificates/damaged-files.ts";
import { AppError } from "../../../core/model/errors.ts";
import { withSnapshot } from "../../snapshot/read-snapshot.ts";
import type { Target } from "../../target/target.ts";

/**
 * Returns the current `admin.conf` of the first reachable control-plane node that has a usable one. It contains a private key.
 * @throws AppError `no-admin-kubeconfig`
 */
export function readAdminKubeconfig(target: Target, at: number): Promise<Uint8Array> {
  return withSnapshot(target, { at, allowsMixedProfiles: true }, async ({ nodes, unread }) => {
    for (const { files, facts } of nodes) {
      const admin = [...facts.slots.values()].find(({ slot }) => slot.name === "admin.conf");
      const holder = admin?.slot.holder;
      if (holder?.form !== "kubeconfig" || facts.inventory.nodes[0]?.isWorker === true) continue;
      if (admin && findLeafFault(facts, admin) !== null) continue;
      const found = await files.read(holder.file);
      if (found.state === "present") return found.bytes;
    }
    throw new AppError("no-admin-kubeconfig", { nodes: [...nodes, ...unread].map(({ name }) => name) });
  });
}
