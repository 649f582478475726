// Stores the revocation of approvals in all clusters.
import { revokeApprovals, type RoleCheck } from "../policy/revocation.ts";
import type { FleetTransaction } from "./fleet-store.ts";

export async function storeRevocations({ list, put }: FleetTransaction, hasRole: RoleCheck): Promise<void> {
  for (const record of list()) {
    const next = revokeApprovals(record, hasRole);
    if (next !== record) await put(next);
  }
}
