// Recognizes from a pod spec what a restart can break: data in an emptyDir, and the mounts of other pods.
import type { PodTemplate } from "../../../core/model/cluster/pod.ts";
import type { Workload, WorkloadName } from "../../../core/model/cluster/workload.ts";
import {
  allContainers,
  type ContainerSpec,
  longRunningContainers,
  type PodSpec,
  type Volume,
} from "./pod-spec.ts";

export function findRestartRisks(spec: PodSpec, { etcd }: PodTemplate): Omit<Workload, keyof WorkloadName> {
  const emptyDirs = spec.volumes.filter(({ emptyDir }) => emptyDir);
  const isScratchOnly =
    emptyDirs.length > 0 &&
    emptyDirs.every((one) => isScratch(one, spec)) &&
    !etcd.some(({ lifetime }) => lifetime === "pod");
  return {
    hasEmptyDir: emptyDirs.length > 0,
    ...(isScratchOnly && { isScratchOnly }),
    ...(spec.hostNetwork && { usesHostNetwork: true }),
    ...(spec.volumes.some((one) => servesMounts(one, spec)) && { isStoragePlugin: true }),
  };
}

/** Directories for temporary files, sockets and caches. A volume below /tmp is excluded: Kafka keeps its data there by default. */
const scratchPath = /^(?:(?:\/var)?\/tmp\/?$|(?:\/run|\/var\/run|\/var\/cache|\/dev\/shm)(?:\/|$))/;

/** The other scratch volumes of Istio's sidecar and of CloudNativePG, as `NAME:PATH`. */
const scratchMounts = new Set([
  "istio-envoy:/etc/istio/proxy",
  "istio-data:/var/lib/istio/data",
  "scratch-data:/controller",
]);

/**
 * Checks whether the running containers write to an emptyDir only as scratch space. Init containers write their part again in a new
 * pod. The medium is no evidence, because databases run on tmpfs too, and the purpose of a volume without a mount is unknown.
 */
function isScratch(volume: Volume, spec: PodSpec): boolean {
  return (
    findMounts(volume, allContainers(spec)).length > 0 &&
    findMounts(volume, longRunningContainers(spec)).every(
      ({ name, mountPath, readOnly }) =>
        readOnly || scratchPath.test(mountPath) || scratchMounts.has(`${name}:${mountPath}`),
    )
  );
}

/** Recognizes CSI node plugins and FUSE daemons. Network plugins propagate mounts too, but only below /sys and /run. */
function servesMounts(volume: Volume, spec: PodSpec): boolean {
  const path = volume.hostPath?.path;
  if (path === undefined) return false;
  if (/^\/dev\/fuse$|\/plugins_registry\/?$/.test(path)) return true;
  return (
    !/^\/(?:sys|run|var\/run)(?:\/|$)/.test(path) &&
    findMounts(volume, longRunningContainers(spec)).some((one) => one.mountPropagation === "Bidirectional")
  );
}

function findMounts(volume: Volume, containers: readonly ContainerSpec[]): ContainerSpec["volumeMounts"] {
  return containers.flatMap(({ volumeMounts }) => volumeMounts.filter(({ name }) => name === volume.name));
}
