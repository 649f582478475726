// Reads the ClusterConfiguration that kubeadm stores in the kubeadm-config ConfigMap.
import { objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { createApiClient } from "./api-server.ts";
import { timeoutSignal } from "../shared/timeout-signal.ts";

const path = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config";
const timeoutMs = 3000;
/** The size limit of a ConfigMap. */
const maxCharacters = 1024 * 1024;

/**
 * Returns kubeadm's ClusterConfiguration as text, or null if it cannot be read for any reason: a renewal must not depend on the
 * API.
 */
export async function fetchClusterConfiguration(
  login: Parameters<typeof createApiClient>[0],
): Promise<string | null> {
  try {
    const send = createApiClient(login, timeoutSignal(timeoutMs));
    const { status, body } = await send("GET", path, undefined, maxCharacters);
    return status === 200
      ? stringOrEmpty(objectOrEmpty(objectOrEmpty(JSON.parse(body))["data"])["ClusterConfiguration"])
      : null;
  } catch {
    return null;
  }
}
