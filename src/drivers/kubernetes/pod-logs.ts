// Reads the latest log lines of workloads' containers, including the previous instance of a restarted container.
import { isAppError } from "../../core/model/errors.ts";
import { type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { KubeClient } from "./client/client.ts";
import { parseHostedPath } from "./paths.ts";
import { readContainerStatuses, listWorkloadPods } from "./pods.ts";

export interface PodLog {
  /** The log's origin, as `pods/NAME CONTAINER`. */
  readonly source: string;
  /** The component, derived from the container's name. */
  readonly component: string;
  readonly text: string;
}

const tailLines = 500;
const limitBytes = 256 * 1024;

/** Yields the container logs of the given workloads. Skips logs that do not exist yet or that the client is not authorized to read. */
export async function* podLogs(client: KubeClient, paths: readonly string[]): AsyncGenerator<PodLog> {
  for (const workload of [...new Set(paths)].flatMap((path) => parseHostedPath(path) ?? []))
    for (const pod of await listWorkloadPods(client, workload))
      yield* logsOf(client, workload.namespace, pod);
}

async function* logsOf(
  client: KubeClient,
  namespace: string,
  { metadata, status }: Json,
): AsyncGenerator<PodLog> {
  const pod = stringOrEmpty(objectOrEmpty(metadata)["name"]);
  for (const { name, restartCount } of readContainerStatuses(status)) {
    const container = stringOrEmpty(name);
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?container=${container}&tailLines=${tailLines}`;
    const logPaths = Number(restartCount) > 0 ? [`${path}&previous=true`, path] : [path];
    const texts = await Promise.all(
      logPaths.map((logPath) => orNothing(client.text(logPath, { limitBytes }))),
    );
    const component = container.endsWith("apiserver") ? "kube-apiserver" : container;
    const text = texts.join("");
    if (text !== "") yield { source: `pods/${pod} ${container}`, component, text };
  }
}

async function orNothing(response: Promise<string>): Promise<string> {
  try {
    return await response;
  } catch (error) {
    if (isAppError(error, "api-refused")) return "";
    throw error;
  }
}
