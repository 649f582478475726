// Recognizes from a pod spec what a restart can break: data in its volumes, and the mounts of other pods.
import type { PodTemplate } from "../../../core/model/cluster/pod.ts";
import type { Workload, WorkloadName } from "../../../core/model/cluster/workload.ts";
import {
  allContainers,
  type ContainerSpec,
  isPersistent,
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
    ...(spec.volumes.some((one) => one.ephemeral && !isScratch(one, spec)) && { hasEphemeralData: true }),
    ...(spec.hostNetwork && { usesHostNetwork: true }),
    ...(spec.volumes.some((one) => servesMounts(one, spec)) && { isStoragePlugin: true }),
  };
}

/** Returns where a pod can write data that its replacement would open too. */
export function findDataVolume(spec: PodSpec): PodTemplate["dataVolume"] {
  const writable = spec.volumes.filter((one) => isWritable(one, spec));
  // Each network plugin has its own state directory, and is made to be restarted by its controller.
  const isNetworkPlugin = spec.volumes.some(({ hostPath }) => /\/cni(?:\/|$)/.test(hostPath?.path ?? ""));
  if (!isNetworkPlugin && writable.some(isHostData)) return "node";
  return writable.some(isPersistent) ? "persistent" : null;
}

/** A claim without a mount may be a raw block device. */
function isWritable(volume: Volume, spec: PodSpec): boolean {
  if (volume.persistentVolumeClaim?.readOnly) return false;
  const mounts = findMounts(volume, allContainers(spec));
  return mounts.length === 0
    ? volume.persistentVolumeClaim !== null
    : mounts.some(({ readOnly }) => !readOnly);
}

/** Host paths for logs, sockets, devices, programs and configuration. Manifests often mount them without `readOnly`. */
const systemPaths = [
  /^\/(?:tmp\/?)?$/,
  /^\/(?:boot|dev|etc|lib|lib64|proc|run|sys|srv\/kubernetes|var\/(?:log|run))(?:\/|$)/,
  /^\/usr\/(?:local\/)?(?:s?bin|lib|lib64|libexec|src|share\/(?:zoneinfo|ca-certificates))(?:\/|$)/,
  /^\/var\/lib\/(?:kubelet|containerd|docker\/containers)(?:\/|$)/,
];

function isHostData({ hostPath }: Volume): boolean {
  if (hostPath === null || hostPath.type === "Socket") return false;
  return hostPath.type === "BlockDevice" || !systemPaths.some((one) => one.test(hostPath.path));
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
 * Checks whether the running containers write to a volume only as scratch space. Init containers write their part again in a new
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
