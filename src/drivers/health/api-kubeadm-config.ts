// Reads the ClusterConfiguration that kubeadm stores in the kubeadm-config ConfigMap.
import { objectOf, textOf } from "../../core/model/foreign-json.ts";
import { apiClient } from "./api-server.ts";

const path = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config";
const timeoutMs = 3000;
/** The size limit of a ConfigMap. */
const maxCharacters = 1024 * 1024;

/**
 * Returns kubeadm's ClusterConfiguration as text, or null if it cannot be read for any reason: a renewal must not depend on the
 * API.
 */
export async function fetchClusterConfiguration(
  login: Parameters<typeof apiClient>[0],
): Promise<string | null> {
  try {
    const ask = apiClient(login, AbortSignal.timeout(timeoutMs));
    const { status, body } = await ask("GET", path, undefined, maxCharacters);
    return status === 200
      ? textOf(objectOf(objectOf(JSON.parse(body))["data"])["ClusterConfiguration"])
      : null;
  } catch {
    return null;
  }
}
