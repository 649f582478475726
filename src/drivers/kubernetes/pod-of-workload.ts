// Converts a workload to a pod manifest, so that the code for static pods can read it. Secret and ConfigMap volumes become
// hostPath volumes whose paths identify those objects.
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { readGeneratedConfiguration } from "./etcd-containers.ts";
import { type DataObjectKind, type ObjectPath, formatHostedPath } from "./paths.ts";

/** Returns the keys of a Secret or ConfigMap; empty if it is absent or unreadable. */
export type ListObjectKeys = (object: {
  readonly kind: DataObjectKind;
  readonly name: string;
}) => Promise<readonly string[]>;

/** One file of a volume: its path in the volume, and the object path that it comes from. */
interface Mounted {
  /** Empty for the volume as a whole. */
  readonly file: string;
  readonly path: string;
}

/**
 * Builds a Pod manifest from a workload's pod template. `path` identifies the workload in the Kubernetes API, and determines the
 * name and namespace of the Pod.
 */
export async function buildWorkloadPod(
  workload: Json,
  path: ObjectPath,
  keysOf: ListObjectKeys,
): Promise<Json> {
  const template = objectOrEmpty(objectOrEmpty(workload["spec"])["template"]);
  const spec = objectOrEmpty(template["spec"]);
  const claims = readClaimNames(workload).map((name) => ({
    name,
    persistentVolumeClaim: { claimName: name },
  }));
  const volumes: readonly Json[] = [...arrayOrEmpty(spec["volumes"]).map(objectOrEmpty), ...claims];
  const mounted = new Map<string, readonly Mounted[]>();
  for (const volume of volumes) {
    const files = await filesOf(volume, path.namespace, keysOf);
    if (files !== null) mounted.set(stringOrEmpty(volume["name"]), files);
  }
  const shown = [...new Set([...mounted.values()].flat().map((one) => one.path))];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: path.name,
      namespace: path.namespace,
      labels: objectOrEmpty(objectOrEmpty(template["metadata"])["labels"]),
    },
    spec: {
      hostNetwork: spec["hostNetwork"] === true,
      containers: arrayOrEmpty(spec["containers"]).map((container) =>
        withMounts(withGeneratedFlags(objectOrEmpty(container), spec), mounted),
      ),
      volumes: [
        ...volumes.filter((volume) => !mounted.has(stringOrEmpty(volume["name"]))),
        ...shown.map((one) => ({ name: one, hostPath: { path: one } })),
      ],
    },
  };
}

/**
 * Returns the names of a StatefulSet's volumeClaimTemplates. The pod template mounts these claims without listing them under
 * `volumes`.
 */
export function readClaimNames({ spec }: Json): readonly string[] {
  const claims = arrayOrEmpty(objectOrEmpty(spec)["volumeClaimTemplates"]).map(objectOrEmpty);
  return claims.map(({ metadata }) => stringOrEmpty(objectOrEmpty(metadata)["name"]));
}

/** Replaces etcd's `--config-file` flag with the file's settings as flags, if that file exists only inside the pod. */
function withGeneratedFlags(container: Json, podSpec: Json): Json {
  const flags = [...readGeneratedConfiguration(container, podSpec)].map(
    ([name, value]) => `--${name}=${value}`,
  );
  return flags.length === 0 ? container : { ...container, command: ["etcd"], args: flags };
}

function withMounts(container: Json, mounted: ReadonlyMap<string, readonly Mounted[]>): Json {
  const volumeMounts = arrayOrEmpty(container["volumeMounts"])
    .map(objectOrEmpty)
    .flatMap((mount): readonly Json[] => {
      const files = mounted.get(stringOrEmpty(mount["name"]));
      if (files === undefined) return [mount];
      const [at, only] = [stringOrEmpty(mount["mountPath"]), stringOrEmpty(mount["subPath"])];
      if (only !== "")
        return files.flatMap(({ file, path }) => (file === only ? [{ name: path, mountPath: at }] : []));
      return files.map(({ file, path }) => ({
        name: path,
        mountPath: file === "" ? at : `${at.replace(/\/$/, "")}/${file}`,
      }));
    });
  return { ...container, volumeMounts };
}

/** Returns the files of a volume; null if it is not backed by a Secret or ConfigMap. */
async function filesOf(
  volume: Json,
  namespace: string,
  keysOf: ListObjectKeys,
): Promise<readonly Mounted[] | null> {
  const sources =
    "projected" in volume ? arrayOrEmpty(objectOrEmpty(volume["projected"])["sources"]) : [volume];
  const objects = sources.map(objectOrEmpty).flatMap((source) => {
    const [secret, configMap] = [objectOrEmpty(source["secret"]), objectOrEmpty(source["configMap"])];
    return [
      {
        kind: "secrets" as const,
        name: stringOrEmpty(secret["secretName"]) || stringOrEmpty(secret["name"]),
        said: secret,
      },
      { kind: "configmaps" as const, name: stringOrEmpty(configMap["name"]), said: configMap },
    ].filter(({ name }) => name !== "");
  });
  if (objects.length === 0) return null;
  const files = await Promise.all(
    objects.map(async ({ kind, name, said }): Promise<readonly Mounted[]> => {
      const object = { namespace, kind, name };
      const items = arrayOrEmpty(said["items"]).map(objectOrEmpty);
      if (items.length > 0)
        return items.map((item) => ({
          file: stringOrEmpty(item["path"]),
          path: formatHostedPath(object, stringOrEmpty(item["key"])),
        }));
      const keys = await keysOf(object);
      // Mount the whole object too, because a flag may refer to a key that does not exist.
      return [
        { file: "", path: formatHostedPath(object) },
        ...keys.map((key) => ({ file: key, path: formatHostedPath(object, key) })),
      ];
    }),
  );
  return files.flat();
}
