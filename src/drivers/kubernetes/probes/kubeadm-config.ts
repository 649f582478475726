// Reads the ClusterConfiguration that kubeadm stores in the kubeadm-config ConfigMap.
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { parseDataObject } from "../resources/data-objects.ts";
import { withProbe } from "./probe.ts";

const path = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config";

/**
 * Returns kubeadm's ClusterConfiguration as text, or null if it cannot be read for any reason: a renewal must not depend on the
 * API.
 */
export async function fetchClusterConfiguration(login: NodeLogin): Promise<string | null> {
  try {
    const item = await withProbe(
      login,
      [timeoutSignal(getDeadlineMs("apiOptional"))],
      ({ client, options }) => client.get(path, options),
    );
    return item && (parseDataObject(item).data["ClusterConfiguration"] ?? "");
  } catch {
    return null;
  }
}
