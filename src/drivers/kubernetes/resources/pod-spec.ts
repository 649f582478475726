// The schema of a pod spec, which pods and the templates of workloads share.
import * as s from "./schema.ts";

const reference = s.objectOrNull({ name: s.text, optional: s.flag });
const items = s.list(s.object({ key: s.text, path: s.text }));
const projection = s.objectOrNull({ name: s.text, optional: s.flag, items });
const probe = s.objectOrNull({
  initialDelaySeconds: s.count,
  periodSeconds: s.numberOr(10),
  successThreshold: s.numberOr(1),
  failureThreshold: s.numberOr(3),
});

const container = s.object({
  name: s.text,
  image: s.text,
  command: s.texts,
  args: s.texts,
  workingDir: s.text,
  restartPolicy: s.text,
  env: s.list(
    s.object({
      name: s.text,
      value: s.text,
      valueFrom: s.object({ secretKeyRef: reference, configMapKeyRef: reference }),
    }),
  ),
  envFrom: s.list(s.object({ secretRef: reference, configMapRef: reference })),
  ports: s.list(s.object({ name: s.text, containerPort: s.count, hostPort: s.count })),
  volumeMounts: s.list(
    s.object({
      name: s.text,
      mountPath: s.text,
      subPath: s.text,
      readOnly: s.flag,
      mountPropagation: s.text,
    }),
  ),
  startupProbe: probe,
  readinessProbe: probe,
  livenessProbe: probe,
});

/** Volume sources that are known to outlive a pod. */
const persistentSources = {
  persistentVolumeClaim: s.objectOrNull({ readOnly: s.flag }),
  nfs: s.present,
  iscsi: s.present,
  fc: s.present,
  rbd: s.present,
  cephfs: s.present,
  glusterfs: s.present,
  cinder: s.present,
  awsElasticBlockStore: s.present,
  azureDisk: s.present,
  azureFile: s.present,
  portworxVolume: s.present,
  gcePersistentDisk: s.present,
  vsphereVolume: s.present,
};

const volume = s.object({
  name: s.text,
  emptyDir: s.present,
  ephemeral: s.present,
  hostPath: s.objectOrNull({ path: s.text, type: s.text }),
  secret: s.objectOrNull({ secretName: s.text, optional: s.flag, items }),
  configMap: projection,
  projected: s.object({
    sources: s.list(
      s.object({
        secret: projection,
        configMap: projection,
        serviceAccountToken: s.objectOrNull({ expirationSeconds: s.numberOr(3600) }),
      }),
    ),
  }),
  ...persistentSources,
});

export const podSpec = s.object({
  nodeName: s.text,
  nodeSelector: s.textMap,
  hostNetwork: s.flag,
  restartPolicy: s.textOr("Always"),
  terminationGracePeriodSeconds: s.numberOr(30),
  affinity: s.object({
    podAntiAffinity: s.object({ requiredDuringSchedulingIgnoredDuringExecution: s.list(s.present) }),
  }),
  initContainers: s.list(container),
  containers: s.list(container),
  volumes: s.list(volume),
});

export const podTemplate = s.object({ metadata: s.metadata, spec: podSpec });

export type PodSpec = s.Parsed<typeof podSpec>;
export type ContainerSpec = s.Parsed<typeof container>;
export type Volume = s.Parsed<typeof volume>;

export function allContainers({ initContainers, containers }: PodSpec): readonly ContainerSpec[] {
  return [...initContainers, ...containers];
}

/** Returns the main containers and the sidecars. */
export function longRunningContainers({ initContainers, containers }: PodSpec): readonly ContainerSpec[] {
  return [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === "Always")];
}

/** A probe first runs within one period, and that run is skipped if the container does not count as started yet. */
export function longestProbeSeconds(spec: PodSpec): number {
  const seconds = (one: s.Parsed<typeof probe>): number =>
    one === null ? 0 : one.periodSeconds * (one.successThreshold + 1);
  return Math.max(
    0,
    ...longRunningContainers(spec).map((one) => seconds(one.startupProbe) + seconds(one.readinessProbe)),
  );
}

export function isPersistent(one: Volume): boolean {
  return (Object.keys(persistentSources) as (keyof typeof persistentSources)[]).some((source) => one[source]);
}

/** Returns the Secrets and ConfigMaps that a volume contains. */
export function listVolumeObjects({ secret, configMap, projected }: Volume) {
  return [
    ...withKinds(
      secret && { name: secret.secretName, optional: secret.optional, items: secret.items },
      configMap,
    ),
    ...projected.sources.flatMap((source) => withKinds(source.secret, source.configMap)),
  ];
}

/** Returns the Secrets and ConfigMaps in the environment of a container. */
export function listEnvironmentObjects({ env, envFrom }: ContainerSpec) {
  return [
    ...envFrom.flatMap(({ secretRef, configMapRef }) => withKinds(secretRef, configMapRef)),
    ...env
      .filter(({ valueFrom }) => valueFrom.secretKeyRef !== null || valueFrom.configMapKeyRef !== null)
      .flatMap(({ valueFrom }) => withKinds(valueFrom.secretKeyRef, valueFrom.configMapKeyRef)),
  ];
}

function withKinds<T extends { readonly name: string }>(
  secret: T | null,
  configMap: T | null,
): readonly (T & { readonly kind: "secrets" | "configmaps" })[] {
  return [
    ...(secret?.name ? [{ kind: "secrets" as const, ...secret }] : []),
    ...(configMap?.name ? [{ kind: "configmaps" as const, ...configMap }] : []),
  ];
}
