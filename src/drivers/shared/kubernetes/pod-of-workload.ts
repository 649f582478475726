// Converts a workload to a pod manifest whose Secret and ConfigMap volumes are hostPath volumes into the cluster's object tree.
// The code that reads static pod manifests can then read it too.
import { arrayOf, type Json, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import { readGeneratedConfiguration } from "./etcd-containers.ts";
import { type HolderKind, type ObjectPath, pathOf } from "./paths.ts";

/** Returns the keys of a Secret or ConfigMap; empty if it is absent or unreadable. */
export type KeysOf = (object: {
  readonly kind: HolderKind;
  readonly name: string;
}) => Promise<readonly string[]>;

/** One file of a volume: its path in the volume, and the object path that it comes from. */
interface Mounted {
  /** Empty for the volume as a whole. */
  readonly file: string;
  readonly path: string;
}

/** Builds the pod manifest of a workload. `path` is the workload's, and gives the pod its name and namespace. */
export async function podOfWorkload(workload: Json, path: ObjectPath, keysOf: KeysOf): Promise<Json> {
  const template = objectOf(objectOf(workload["spec"])["template"]);
  const spec = objectOf(template["spec"]);
  const claims = readClaimNames(workload).map((name) => ({
    name,
    persistentVolumeClaim: { claimName: name },
  }));
  const volumes: readonly Json[] = [...arrayOf(spec["volumes"]).map(objectOf), ...claims];
  const mounted = new Map<string, readonly Mounted[]>();
  for (const volume of volumes) {
    const files = await filesOf(volume, path.namespace, keysOf);
    if (files !== null) mounted.set(textOf(volume["name"]), files);
  }
  const shown = [...new Set([...mounted.values()].flat().map((one) => one.path))];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: path.name,
      namespace: path.namespace,
      labels: objectOf(objectOf(template["metadata"])["labels"]),
    },
    spec: {
      hostNetwork: spec["hostNetwork"] === true,
      containers: arrayOf(spec["containers"]).map((container) =>
        withMounts(withGeneratedFlags(objectOf(container), spec), mounted),
      ),
      volumes: [
        ...volumes.filter((volume) => !mounted.has(textOf(volume["name"]))),
        ...shown.map((one) => ({ name: one, hostPath: { path: one } })),
      ],
    },
  };
}

/** Returns the names of a StatefulSet's volumeClaimTemplates. Its pod template mounts them without listing them as volumes. */
export function readClaimNames({ spec }: Json): readonly string[] {
  const claims = arrayOf(objectOf(spec)["volumeClaimTemplates"]).map(objectOf);
  return claims.map(({ metadata }) => textOf(objectOf(metadata)["name"]));
}

/** Replaces etcd's `--config-file` flag with the file's settings as flags, if that file exists only inside the pod. */
function withGeneratedFlags(container: Json, podSpec: Json): Json {
  const flags = [...readGeneratedConfiguration(container, podSpec)].map(
    ([name, value]) => `--${name}=${value}`,
  );
  return flags.length === 0 ? container : { ...container, command: ["etcd"], args: flags };
}

function withMounts(container: Json, mounted: ReadonlyMap<string, readonly Mounted[]>): Json {
  const volumeMounts = arrayOf(container["volumeMounts"])
    .map(objectOf)
    .flatMap((mount): readonly Json[] => {
      const files = mounted.get(textOf(mount["name"]));
      if (files === undefined) return [mount];
      const [at, only] = [textOf(mount["mountPath"]), textOf(mount["subPath"])];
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
async function filesOf(volume: Json, namespace: string, keysOf: KeysOf): Promise<readonly Mounted[] | null> {
  const sources = "projected" in volume ? arrayOf(objectOf(volume["projected"])["sources"]) : [volume];
  const objects = sources.map(objectOf).flatMap((source) => {
    const [secret, configMap] = [objectOf(source["secret"]), objectOf(source["configMap"])];
    return [
      {
        kind: "secrets" as const,
        name: textOf(secret["secretName"]) || textOf(secret["name"]),
        said: secret,
      },
      { kind: "configmaps" as const, name: textOf(configMap["name"]), said: configMap },
    ].filter(({ name }) => name !== "");
  });
  if (objects.length === 0) return null;
  const files = await Promise.all(
    objects.map(async ({ kind, name, said }): Promise<readonly Mounted[]> => {
      const object = { namespace, kind, name };
      const items = arrayOf(said["items"]).map(objectOf);
      if (items.length > 0)
        return items.map((item) => ({
          file: textOf(item["path"]),
          path: pathOf(object, textOf(item["key"])),
        }));
      const keys = await keysOf(object);
      // Mount the whole object too, because a flag may refer to a key that does not exist.
      return [
        { file: "", path: pathOf(object) },
        ...keys.map((key) => ({ file: key, path: pathOf(object, key) })),
      ];
    }),
  );
  return files.flat();
}
