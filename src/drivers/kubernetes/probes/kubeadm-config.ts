// Reads the ClusterConfiguration that kubeadm stores in the kubeadm-config ConfigMap.
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import type { KubeClient } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { parseDataObject } from "../resources/data-objects.ts";
import { withProbe } from "./probe.ts";

export const kubeadmConfigPath = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config";

/**
 * Returns kubeadm's ClusterConfiguration as text, or null if it cannot be read for any reason: a renewal must not depend on the
 * API.
 */
export async function fetchClusterConfiguration(source: NodeLogin | KubeClient): Promise<string | null> {
  try {
    const signal = timeoutSignal(getDeadlineMs("apiOptional"));
    const item = await ("get" in source
      ? source.get(kubeadmConfigPath, { signal, ignoresRetryAfter: true })
      : withProbe(source, [signal], ({ client, options }) => client.get(kubeadmConfigPath, options)));
    return item && (parseDataObject(item).data["ClusterConfiguration"] ?? "");
  } catch {
    return null;
  }
}
