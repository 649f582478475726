// Finds the etcd containers of a pod spec, their settings, and the kind of storage that holds their data.
import { posix } from "node:path";
import { etcdConfiguration } from "../../core/kubeconfig/etcd-settings.ts";
import { baseName, findComponentCommand } from "../../core/kubeconfig/program.ts";
import { readFlags, unwrapShell } from "../../core/kubeconfig/command-line.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";

/**
 * How long etcd's data lives, shortest first:
 * - `container`: it is lost when the container restarts. A data directory that cannot be determined is treated the same way.
 * - `pod`: it is lost with the pod (emptyDir and ephemeral volumes).
 * - `node`: a hostPath volume, which a new pod finds only on the same node.
 * - `persistent`: it follows the pod.
 */
const lifetimes = ["container", "pod", "node", "persistent"] as const;
export type DataLifetime = (typeof lifetimes)[number];

export interface EtcdContainer {
  readonly name: string;
  readonly lifetime: DataLifetime;
}

/**
 * Returns the etcd containers of a pod spec, with the lifetime of their data. `claims` are the names of a StatefulSet's
 * volumeClaimTemplates, which its pod template mounts without listing them as volumes.
 */
export function findEtcdContainers(podSpec: Json, claims: readonly string[] = []): readonly EtcdContainer[] {
  const sidecars = listed(podSpec, "initContainers").filter(
    ({ restartPolicy }) => restartPolicy === "Always",
  );
  return [...listed(podSpec, "containers"), ...sidecars].filter(runsEtcd).map((container) => {
    const settings = readSettings(container, podSpec);
    const directories = [settings.get("data-dir") ?? "default.etcd", settings.get("wal-dir") ?? ""];
    const found = new Set(
      directories
        .filter((directory) => directory !== "")
        .map((directory) => findLifetime(directory, container, { podSpec, claims })),
    );
    const lifetime = lifetimes.find((each) => found.has(each)) ?? "container";
    return { name: stringOrEmpty(container["name"]), lifetime };
  });
}

/**
 * Returns the settings of an etcd container whose `--config-file` is written by an init container from a shell here-document, as
 * in karmadactl up to 1.15. Returns no settings for any other container.
 */
export function readGeneratedConfiguration(container: Json, podSpec: Json): ReadonlyMap<string, string> {
  const file = runsEtcd(container) ? readFlags(commandLine(container)).get("config-file")?.at(-1) : undefined;
  if (file === undefined) return new Map();
  const script = listed(podSpec, "initContainers")
    .flatMap(containerArguments)
    .find((word) => word.includes(file) && word.includes("<<"));
  const [, , document = ""] =
    /<<-?\s*['"]?(\w+)[^\n]*\n([\s\S]*?)(?:\n\1\s*(?:\n|$)|$)/.exec(script ?? "") ?? [];
  const settings = attempt(() => etcdConfiguration(Buffer.from(document)));
  return new Map(isAppError(settings) ? [] : [...settings].map(([name, { value }]) => [name, value]));
}

function listed(object: Json, field: string): readonly Json[] {
  return arrayOrEmpty(object[field]).map(objectOrEmpty);
}

function containerArguments({ command, args }: Json): readonly string[] {
  return [...arrayOrEmpty(command), ...arrayOrEmpty(args)].map(stringOrEmpty);
}

function commandLine(container: Json): readonly string[] {
  return unwrapShell(containerArguments(container));
}

/**
 * Checks whether a container runs etcd. The names of the container and its image also count, because an entry point or script can
 * hide the program.
 */
function runsEtcd(container: Json): boolean {
  const component = findComponentCommand(commandLine(container))?.component;
  if (component !== undefined) return component === "etcd";
  const image = baseName(stringOrEmpty(container["image"])).replace(/[:@].*/, "");
  return container["name"] === "etcd" || /^etcd(?:-(?:amd64|arm64))?$/.test(image);
}

/**
 * Reads the settings of an etcd container. Flags override environment variables, and etcd ignores both if it has a configuration
 * file.
 */
function readSettings(container: Json, podSpec: Json): ReadonlyMap<string, string> {
  const environment = new Map(
    listed(container, "env").map(({ name, value }) => [stringOrEmpty(name), stringOrEmpty(value)]),
  );
  const expand = (text: string): string =>
    text.replace(/\$[({]?(\w+)[)}]?/g, (whole, name: string) => environment.get(name) || whole);
  const settings = new Map<string, string>();
  for (const [name, value] of environment)
    if (name.startsWith("ETCD_"))
      settings.set(name.slice(5).toLowerCase().replaceAll("_", "-"), expand(value));
  for (const [name, values] of readFlags(commandLine(container)))
    settings.set(name, expand(values.at(-1) ?? ""));
  return settings.has("config-file") ? readGeneratedConfiguration(container, podSpec) : settings;
}

function findLifetime(
  directory: string,
  container: Json,
  { podSpec, claims }: { readonly podSpec: Json; readonly claims: readonly string[] },
): DataLifetime {
  const workingDirectory = stringOrEmpty(container["workingDir"]);
  if (directory.startsWith("$") || !(directory.startsWith("/") || workingDirectory.startsWith("/")))
    return "container";
  const path = `${posix.resolve(workingDirectory, directory)}/`;
  const [mount] = listed(container, "volumeMounts")
    .map(({ name, mountPath }) => ({
      name: stringOrEmpty(name),
      at: posix.join("/", stringOrEmpty(mountPath), "/"),
    }))
    .filter(({ at }) => path.startsWith(at))
    .toSorted((a, b) => b.at.length - a.at.length);
  if (mount === undefined) return "container";
  if (claims.includes(mount.name)) return "persistent";
  const volume = listed(podSpec, "volumes").find(({ name }) => name === mount.name) ?? {};
  if ("hostPath" in volume) return "node";
  return persistentSources.some((source) => source in volume) ? "persistent" : "pod";
}

/** Volume sources that are known to outlive a pod. An unknown source counts as one that does not. */
const persistentSources = [
  "persistentVolumeClaim",
  "nfs",
  "iscsi",
  "fc",
  "rbd",
  "cephfs",
  "glusterfs",
  "cinder",
  "awsElasticBlockStore",
  "azureDisk",
  "gcePersistentDisk",
  "vsphereVolume",
];
