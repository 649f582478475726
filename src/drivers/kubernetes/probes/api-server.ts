// Implements the `ApiServer` port with the credentials of a kubeconfig. The probes and the client load on first use.
import type { ApiServer } from "../../../engine/ports/live.ts";
import type { Dial } from "../../network/dial.ts";

/**
 * Creates the `ApiServer` client that the engine uses. Connects through `dial` if given, otherwise directly from this machine.
 */
export function openApiServer(dial?: Dial): ApiServer {
  return {
    writeFailure: async (request, signal) =>
      (await import("./write-check.ts")).checkWrite({ ...request, dial }, signal),
    listDenied: async (request, signal) =>
      (await import("./permissions.ts")).listDenied({ ...request, dial }, signal),
    nodeReports: async (request, signal) =>
      (await import("./node-reports.ts")).readNodeReports({ ...request, dial }, signal),
    availability: async (request, signal) =>
      (await import("./availability.ts")).readAvailability({ ...request, dial }, signal),
    leases: async (request, signal) =>
      (await import("./leader-leases.ts")).readLeaderLeases({ ...request, dial }, signal),
    releaseLease: async (release, signal) =>
      (await import("./leader-leases.ts")).releaseLease({ ...release, dial }, signal),
    transferLease: async (transfer) =>
      (await import("./leader-leases.ts")).transferLease({ ...transfer, dial }),
    isRejectedByKubelet: async (request, signal) =>
      (await import("./node-reports.ts")).isRejectedByKubelet({ ...request, dial }, signal),
  };
}
