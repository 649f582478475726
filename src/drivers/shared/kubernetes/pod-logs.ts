// The newest log lines of the containers that workloads run; of one that was started again also what its last life said.
import { isAppError } from "../../../core/model/errors.ts";
import { type Json, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import type { KubeClient } from "./client.ts";
import { objectAt } from "./paths.ts";
import { containersOf, podsOf } from "./pods.ts";

export interface PodLog {
  /** `pods/NAME CONTAINER`. */
  readonly source: string;
  /** The process, by the container's name. */
  readonly component: string;
  readonly text: string;
}

const tailLines = 500;
const limitBytes = 256 * 1024;

/** `paths`: those of workloads. A log that the API refuses is one that is not there yet, or that the caller may not read. */
export async function* podLogs(client: KubeClient, paths: readonly string[]): AsyncGenerator<PodLog> {
  for (const workload of [...new Set(paths)].flatMap((path) => objectAt(path) ?? []))
    for (const pod of await podsOf(client, workload)) yield* logsOf(client, workload.namespace, pod);
}

async function* logsOf(
  client: KubeClient,
  namespace: string,
  { metadata, status }: Json,
): AsyncGenerator<PodLog> {
  const pod = textOf(objectOf(metadata)["name"]);
  for (const { name, restartCount } of containersOf(status)) {
    const container = textOf(name);
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?container=${container}&tailLines=${tailLines}`;
    const lives = Number(restartCount) > 0 ? [`${path}&previous=true`, path] : [path];
    const texts = await Promise.all(lives.map((life) => orNothing(client.text(life, { limitBytes }))));
    const component = container.endsWith("apiserver") ? "kube-apiserver" : container;
    const text = texts.join("");
    if (text !== "") yield { source: `pods/${pod} ${container}`, component, text };
  }
}

async function orNothing(answer: Promise<string>): Promise<string> {
  try {
    return await answer;
  } catch (error) {
    if (isAppError(error, "api-refused")) return "";
    throw error;
  }
}
