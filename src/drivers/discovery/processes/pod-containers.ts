// Reads the running containers of pods created through the API, such as a DaemonSet's, from containerd's and docker's state
// files.
import type { ApiPod, Consumer } from "../../../core/model/pki/inventory.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { listDirectoryOrEmpty } from "../files/list-directory-or-empty.ts";
import { parseContainerJson, dockerContainersDirectory, parseDockerMounts, type Volume } from "./commands.ts";

/** The directory in which containerd keeps the OCI bundle of each running container. */
export const containerdTasks = "/run/containerd/io.containerd.runtime.v2.task/k8s.io";

/** A directory with one subdirectory for each container, and the name of the description in it. */
type ContainerFiles = readonly [directory: string, file: string];

const containerdFiles: ContainerFiles = [containerdTasks, "config.json"];
const dockerFiles: ContainerFiles = [dockerContainersDirectory, "config.v2.json"];

export interface PodContainer extends ApiPod {
  readonly podUid: string;
  /** The file that describes the container. */
  readonly source: string;
  readonly command: readonly string[];
  /** The environment as `NAME=VALUE` strings. */
  readonly variables: readonly string[];
  readonly workingDirectory: string;
  readonly volumes: readonly Volume[];
}

/** Lists the running containers of non-static pods. `kubeletSocket` is the runtime endpoint in the kubelet's configuration. */
export async function podContainers(
  view: NodeView,
  kubeletSocket: string | undefined,
): Promise<readonly PodContainer[]> {
  const [ofContainerd, ofDocker] = await Promise.all([
    readAll(view, containerdFiles),
    readAll(view, dockerFiles),
  ]);
  const socket =
    kubeletSocket?.includes("containerd") === true ? kubeletSocket : "/run/containerd/containerd.sock";
  // Skip static pods, whose UID is a hash. Their manifests show which files they read.
  return [...ofContainerd.map((one) => fromContainerd(one, socket)), ...ofDocker.flatMap(fromDocker)].filter(
    ({ container, podUid }) => container !== "" && !/^[0-9a-f]{32}$/.test(podUid),
  );
}

/**
 * Renames a consumer (a container that loads certificates) to NAMESPACE/POD/CONTAINER, which is unique on the node. Only
 * containers of non-static pods are renamed.
 */
export function qualifiedConsumer(original: Consumer): Consumer {
  const { container: _, ...consumer } = original;
  const { apiPod } = consumer;
  return apiPod ? { ...consumer, name: `${apiPod.namespace}/${apiPod.pod}/${apiPod.container}` } : consumer;
}

type ContainerDescription = readonly [source: string, description: Json];

/** Returns the paths that {@link podContainers} reads. */
export async function listContainerFiles(view: NodeView): Promise<readonly string[]> {
  return [...(await listPaths(view, containerdFiles)), ...(await listPaths(view, dockerFiles))];
}

async function listPaths(view: NodeView, [directory, file]: ContainerFiles): Promise<readonly string[]> {
  return (await listDirectoryOrEmpty(view, directory)).map((id) => `${directory}/${id}/${file}`);
}

async function readAll(view: NodeView, files: ContainerFiles): Promise<readonly ContainerDescription[]> {
  const all = await Promise.all(
    (await listPaths(view, files)).map(async (source): Promise<readonly ContainerDescription[]> => {
      const reading = await view.read(source);
      return reading.state === "present" ? [[source, parseContainerJson(Buffer.from(reading.bytes))]] : [];
    }),
  );
  return all.flat();
}

function fromContainerd([source, spec]: ContainerDescription, socket: string): PodContainer {
  const annotations = objectOrEmpty(spec["annotations"]);
  const process = objectOrEmpty(spec["process"]);
  const volumes = arrayOrEmpty(spec["mounts"])
    .map(objectOrEmpty)
    .map((mount): Volume => [stringOrEmpty(mount["destination"]), stringOrEmpty(mount["source"])]);
  // Older versions have no annotation for the UID, but every container mounts files from its pod's directory.
  const [podUid = ""] = volumes.flatMap(([, path]) => /\/pods\/([0-9a-f-]{32,36})\//.exec(path)?.[1] ?? []);
  return {
    socket,
    container: stringOrEmpty(annotations["io.kubernetes.cri.container-name"]),
    namespace: stringOrEmpty(annotations["io.kubernetes.cri.sandbox-namespace"]),
    pod: stringOrEmpty(annotations["io.kubernetes.cri.sandbox-name"]),
    podUid,
    source,
    command: arrayOrEmpty(process["args"]).map(stringOrEmpty),
    variables: arrayOrEmpty(process["env"]).map(stringOrEmpty),
    workingDirectory: stringOrEmpty(process["cwd"]),
    volumes,
  };
}

function fromDocker([source, container]: ContainerDescription): readonly PodContainer[] {
  if (objectOrEmpty(container["State"])["Running"] !== true) return [];
  const config = objectOrEmpty(container["Config"]);
  const labels = objectOrEmpty(config["Labels"]);
  if (labels["io.kubernetes.docker.type"] === "podsandbox") return [];
  return [
    {
      socket: "/var/run/docker.sock",
      container: stringOrEmpty(labels["io.kubernetes.container.name"]),
      namespace: stringOrEmpty(labels["io.kubernetes.pod.namespace"]),
      pod: stringOrEmpty(labels["io.kubernetes.pod.name"]),
      podUid: stringOrEmpty(labels["io.kubernetes.pod.uid"]),
      source,
      command: [stringOrEmpty(container["Path"]), ...arrayOrEmpty(container["Args"]).map(stringOrEmpty)],
      variables: arrayOrEmpty(config["Env"]).map(stringOrEmpty),
      workingDirectory: stringOrEmpty(config["WorkingDir"]),
      volumes: parseDockerMounts(container),
    },
  ];
}
