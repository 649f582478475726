// Connects the steps of a repair to the cluster's API server, with a kubeconfig or through a node.
import { parseAddress } from "../../core/model/address.ts";
import type { ApiPlace } from "../../core/model/stage.ts";
import { openRepairObjects } from "../../drivers/kubernetes/in-cluster/repair-objects.ts";
import { sendTestCall } from "../../drivers/kubernetes/in-cluster/test-call.ts";
import { reinstateBackend, restartBackend } from "../../drivers/kubernetes/restart/restart-backend.ts";
import type { KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../drivers/kubernetes/client/open-kube-client.ts";
import { withAdmissionRetry } from "../../drivers/kubernetes/client/retry-admission.ts";
import type { EnginePorts } from "../../engine/ports/engine-ports.ts";
import type { Timer } from "../../engine/ports/live.ts";
import type { RepairApi } from "../../engine/ports/repair-api.ts";
import { connectToPlace } from "./cluster-apis.ts";
import { systemTimer } from "./live.ts";
import { selectedKubeconfig, type Session } from "./session.ts";

type Ports = Pick<EnginePorts, "store" | "clock" | "failpoints">;

/**
 * Runs `action` with a connection to the API that a repair changes. The kubeconfig of this command takes precedence over the
 * plan's, so that a saved plan can be applied on another machine. The plan's UIDs tie it to its cluster.
 */
export async function withRepairApi<T>(
  session: Session,
  { place, ports }: { readonly place: ApiPlace; readonly ports: Ports },
  action: (api: RepairApi) => Promise<T>,
): Promise<T> {
  const selection = selectedKubeconfig(session) ?? (place.id === "global" ? place : null);
  const client = await (selection === null
    ? connectToPlace(session, ports.store, { place, path: "/readyz" })
    : openKubeClient({ ...selection, environment: session.environment }));
  const [server] = place.id === "cluster" ? place.servers : [];
  const path = selection === null && server ? parseAddress(server.kubeconfig).path : selection?.kubeconfig;
  const kubectl = [
    ...(path ? ["--kubeconfig", path] : []),
    ...(selection?.context ? ["--context", selection.context] : []),
  ];
  try {
    return await action(toRepairApi(client, { ...ports, timer: systemTimer, kubectl }));
  } finally {
    client.close();
  }
}

export function toRepairApi(
  plainClient: KubeClient,
  options: Omit<Ports, "store"> & { readonly timer: Timer; readonly kubectl: readonly string[] },
): RepairApi {
  const { timer } = options;
  const client = withAdmissionRetry(plainClient, timer);
  return {
    ...openRepairObjects({ ...options, client }),
    timer,
    restart: (request) => restartBackend({ ...options, client }, request),
    reinstate: (request) => reinstateBackend(client, request),
    call: (caller) => sendTestCall(plainClient, caller),
  };
}
