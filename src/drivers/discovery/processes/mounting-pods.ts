// Finds the certificates that non-static pods use through hostPath mounts, and records those pods as the certificates' consumers.
import { posix } from "node:path";
import { unwrapShell } from "../../../core/formats/command-line.ts";
import type { NamedFile, ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import type { CertificateSlot, Consumer } from "../../../core/model/pki/inventory.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { resolvePath } from "../files/adopt.ts";
import { isCredential } from "../files/cluster-clients.ts";
import { mapThroughVolumes, type FoundCommand } from "./commands.ts";
import { qualifiedConsumer, type PodContainer, podContainers } from "./pod-containers.ts";
import { resolveProcessFiles } from "./processes.ts";
import { findNamedSlots } from "./readers.ts";

export interface MountingPod extends PodContainer {
  /**
   * The kubeconfigs and leaf certificates on the node that the container refers to in its arguments, environment variables or
   * single-file mounts.
   */
  readonly files: readonly NamedFile[];
}

/** Secrets, ConfigMaps and other volumes that the kubelet or the runtime manages, and the kernel's file systems. */
const managedPaths =
  /^(?!\/)|\/pods\/[0-9a-f-]{32,36}\/|\/sandboxes\/|^\/(?:proc|sys|dev|var\/lib\/docker)(?:\/|$)/;

/**
 * Lists the containers of non-static pods, each with the cluster's certificates and kubeconfigs that it uses. `processes` lists
 * the node's other processes, and is used to identify the cluster's CAs.
 */
export async function findMountingPods(
  view: NodeView,
  processes: readonly ConfiguredProcess[],
  kubeletSocket: string | undefined,
): Promise<readonly MountingPod[]> {
  const componentFiles = processes.flatMap(({ component, files }) => (component === null ? [] : files));
  return Promise.all(
    (await podContainers(view, kubeletSocket)).map(async (container) => {
      const [process] = await resolveProcessFiles(view, [commandOf(container)]);
      const named = process?.files ?? [];
      const isKept = await Promise.all(named.map((file) => isCredential(view, file, componentFiles)));
      return { ...container, files: named.filter((_, index) => isKept[index]) };
    }),
  );
}

/** Reads the files that the containers refer to, so that {@link findMountingPods} finds them in the view's cache. */
export async function prefetchMountedFiles(view: NodeView): Promise<void> {
  const containers = await podContainers(view, undefined);
  await Promise.all(containers.map((container) => resolveProcessFiles(view, [commandOf(container)])));
}

function commandOf({
  container,
  source,
  command,
  variables,
  workingDirectory,
  volumes,
}: PodContainer): FoundCommand {
  return {
    name: container,
    component: null,
    runBy: "container",
    source,
    words: unwrapShell(command).slice(1),
    environment: new Map(
      variables.map((pair) => [pair.replace(/=.*/s, ""), pair.slice(pair.indexOf("=") + 1)]),
    ),
    sources: new Map(),
    mounted: volumes.map(([, path]) => path).filter((path) => !managedPaths.test(path)),
    onNode: (inside) => {
      const path = mapThroughVolumes(volumes, posix.resolve("/", workingDirectory, inside));
      return path === null || managedPaths.test(path) ? null : path;
    },
  };
}

interface Candidates {
  /** Slots that a container reads only if it names the file. */
  readonly named: readonly CertificateSlot[];
  /** Slots that no configuration names. Mounting the file or its directory counts as reading them. */
  readonly mounted: readonly CertificateSlot[];
}

/**
 * Finds the containers that refer to or mount one of the candidate certificates, and describes each container as a consumer (a
 * program that loads certificates).
 */
export async function podConsumers(
  view: NodeView,
  pods: readonly MountingPod[],
  { named, mounted }: Candidates,
): Promise<readonly Consumer[]> {
  if (pods.length === 0) return [];
  const places = await Promise.all(
    mounted.map(async ({ id, holder }) => {
      const { path } = holder.form === "pem" ? holder.certificate : holder.file;
      const paths = [path, await resolvePath(view, path)];
      return { id, mounts: paths.flatMap((one) => [one, posix.dirname(one)]) };
    }),
  );
  const consumers: Consumer[] = [];
  for (const one of pods) {
    const { socket, namespace, pod, container, files, volumes } = one;
    const read = [
      ...(await findNamedSlots(view, files, named)),
      ...places.filter(({ mounts }) => volumes.some(([, path]) => mounts.includes(path))),
    ];
    if (read.length === 0) continue;
    const consumer: Consumer = {
      node: view.node,
      name: container,
      manifest: null,
      version: null,
      slots: [...new Set(read.map(({ id }) => id))],
      isOther: true,
      container,
      ...(pod === "" ? {} : { apiPod: { socket, namespace, pod, container } }),
    };
    // A container name alone identifies a consumer only in kube-system.
    const isAmbiguous = pods.some(
      (other) => other !== one && other.namespace === namespace && other.container === container,
    );
    consumers.push(namespace === "kube-system" && !isAmbiguous ? consumer : qualifiedConsumer(consumer));
  }
  return consumers;
}
