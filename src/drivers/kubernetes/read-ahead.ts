// Sends the small requests that every plan makes in parallel. That also opens one connection for each list that follows.
import { certificateResources } from "../../core/model/cluster/api-object.ts";
import { distinct } from "../../core/model/distinct.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { KubeClient } from "./client/client.ts";
import { kubeadmConfigPath } from "./probes/kubeadm-config.ts";

const paths = distinct([
  kubeadmConfigPath,
  "/api/v1/namespaces/kube-public/configmaps/cluster-info",
  ...certificateResources.flatMap(({ group }) => (group === "" ? [] : `/apis/${group}`)),
]);

/**
 * Returns a client that already has the responses to those requests, and repeats the ones that failed. It is closed only by `signal`.
 * @throws the client's errors if the server is not ready
 */
export async function readAhead(client: KubeClient, signal: AbortSignal): Promise<KubeClient> {
  signal.throwIfAborted();
  signal.addEventListener("abort", () => client.close(), { once: true });
  const early = { signal, deadlineMs: getDeadlineMs("apiReady") };
  const [, results] = await Promise.all([
    client.text("/readyz", early),
    Promise.allSettled(paths.map((path) => client.get(path, early))),
  ]);
  return {
    ...client,
    async get(path, options) {
      const result = results[paths.indexOf(path)];
      return result?.status === "fulfilled" ? result.value : client.get(path, options);
    },
    close: () => {},
  };
}
