// Derives from a pod spec what the pod loads, and how long it may take to stop and to start.
import type { PodTemplate } from "../../../core/model/cluster/pod.ts";
import { findEtcdContainers } from "./etcd-containers.ts";
import {
  allContainers,
  type ContainerSpec,
  listEnvironmentObjects,
  listVolumeObjects,
  longRunningContainers,
  type PodSpec,
  type podTemplate,
} from "./pod-spec.ts";
import { findDataVolume } from "./restart-risks.ts";
import { type Parsed, parseTime } from "./schema.ts";

export const restartedAtAnnotation = "kubectl.kubernetes.io/restartedAt";

/** `claims` are the names of a StatefulSet's volumeClaimTemplates. */
export function toPodTemplate(
  { metadata, spec }: Parsed<typeof podTemplate>,
  namespace: string,
  claims: readonly string[] = [],
): PodTemplate {
  const containers = allContainers(spec);
  const lifetimes = spec.volumes
    .filter(({ name }) =>
      containers.some(({ volumeMounts }) => volumeMounts.some((one) => one.name === name)),
    )
    .flatMap(({ projected }) => projected.sources)
    .flatMap(({ serviceAccountToken }) => serviceAccountToken?.expirationSeconds ?? []);
  return {
    labels: metadata.labels,
    node: spec.nodeName,
    ...findObjects(spec, namespace),
    hostPaths: spec.volumes.flatMap(({ hostPath }) => hostPath?.path ?? []),
    dataVolume: findDataVolume(spec),
    projectedSeconds: lifetimes.length === 0 ? null : Math.max(...lifetimes),
    graceSeconds: spec.terminationGracePeriodSeconds,
    startupSeconds: longRunningContainers(spec).reduce((sum, one) => sum + startupSeconds(one), 0),
    etcd: findEtcdContainers(spec, claims),
    restartedAt: parseTime(metadata.annotations[restartedAtAnnotation] ?? ""),
  };
}

/** Returns the Secrets and ConfigMaps that a pod spec refers to. */
export function findObjects(
  spec: PodSpec,
  namespace: string,
): Pick<PodTemplate, "objects" | "optionalObjects" | "watchedObjects"> {
  const references = [
    ...spec.volumes.flatMap(listVolumeObjects),
    ...allContainers(spec).flatMap(listEnvironmentObjects),
  ]
    .toSorted((a, b) => Number(b.kind === "secrets") - Number(a.kind === "secrets"))
    .map(({ kind, name, optional }) => ({ object: `${kind}/${namespace}/${name}`, optional }));
  const objects = [...new Set(references.map(({ object }) => object))];
  const required = new Set(references.filter(({ optional }) => !optional).map(({ object }) => object));
  return {
    objects,
    optionalObjects: objects.filter((one) => !required.has(one)),
    watchedObjects: findDefaultCertificates(spec, namespace),
  };
}

/** Returns the annotations that Perennial has set. */
export function findMarks(annotations: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(annotations).filter(([name]) => name.startsWith("perennial/")));
}

function startupSeconds({ startupProbe, readinessProbe, livenessProbe }: ContainerSpec): number {
  const allowed = (probe: typeof startupProbe): number =>
    probe === null ? 0 : probe.initialDelaySeconds + probe.periodSeconds * probe.failureThreshold;
  return allowed(startupProbe) + Math.max(allowed(readinessProbe), allowed(livenessProbe));
}

function findDefaultCertificates({ containers }: PodSpec, ownNamespace: string): readonly string[] {
  return containers.flatMap(({ command, args }) => {
    const [, namespace, name] =
      /--default-ssl-certificate[= ]([^\s/]+)\/(\S+)/.exec([...command, ...args].join(" ")) ?? [];
    if (namespace === undefined) return [];
    return `secrets/${namespace === "$(POD_NAMESPACE)" ? ownNamespace : namespace}/${name}`;
  });
}
