// Reads the latest log lines of workloads' containers, including the previous instance of a restarted container.
import { parseHostedPath } from "../../core/model/cluster/hosted-path.ts";
import type { Pod } from "../../core/model/cluster/pod.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { KubeClient } from "./client/client.ts";
import { podPath } from "./resources/pods.ts";
import { listSelectedPods, readController, toWorkloadName } from "./resources/workloads.ts";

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
    for (const pod of await listSelectedPods(client, await readController(client, toWorkloadName(workload))))
      yield* logsOf(client, pod);
}

async function* logsOf(client: KubeClient, pod: Pod): AsyncGenerator<PodLog> {
  for (const { name: container, restarts } of pod.containers.filter(({ role }) => role === "main")) {
    const path = `${podPath(pod)}/log?container=${container}&tailLines=${tailLines}`;
    const logPaths = restarts > 0 ? [`${path}&previous=true`, path] : [path];
    const texts = await Promise.all(
      logPaths.map((logPath) => orNothing(client.text(logPath, { limitBytes }))),
    );
    const component = container.endsWith("apiserver") ? "kube-apiserver" : container;
    const text = texts.join("");
    if (text !== "") yield { source: `pods/${pod.name} ${container}`, component, text };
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
