// Finds the etcd containers of a pod spec, their settings, and the kind of storage that holds their data.
import { posix } from "node:path";
import { readFlags, unwrapShell } from "../../../core/formats/command-line.ts";
import { etcdConfiguration } from "../../../core/formats/etcd-settings.ts";
import { baseName, findComponentCommand } from "../../../core/formats/program.ts";
import { type DataLifetime, dataLifetimes, type EtcdContainer } from "../../../core/model/cluster/pod.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import { type ContainerSpec, isPersistent, longRunningContainers, type PodSpec } from "./pod-spec.ts";

/**
 * Returns the etcd containers of a pod spec, with the lifetime of their data. `claims` are the names of a StatefulSet's
 * volumeClaimTemplates, which its pod template mounts without listing them as volumes.
 */
export function findEtcdContainers(
  podSpec: PodSpec,
  claims: readonly string[] = [],
): readonly EtcdContainer[] {
  return longRunningContainers(podSpec)
    .filter(runsEtcd)
    .map((container) => {
      const settings = readSettings(container, podSpec);
      const directories = [settings.get("data-dir") ?? "default.etcd", settings.get("wal-dir") ?? ""];
      const found = new Set(
        directories
          .filter((directory) => directory !== "")
          .map((directory) => findLifetime(directory, container, { podSpec, claims })),
      );
      const lifetime = dataLifetimes.find((each) => found.has(each)) ?? "container";
      return { name: container.name, lifetime };
    });
}

/**
 * Returns the settings of an etcd container whose `--config-file` is written by an init container from a shell here-document, as
 * in karmadactl up to 1.15. Returns no settings for any other container.
 */
export function readGeneratedConfiguration(
  container: ContainerSpec,
  podSpec: PodSpec,
): ReadonlyMap<string, string> {
  const file = runsEtcd(container) ? readFlags(commandLine(container)).get("config-file")?.at(-1) : undefined;
  if (file === undefined) return new Map();
  const script = podSpec.initContainers
    .flatMap(containerArguments)
    .find((word) => word.includes(file) && word.includes("<<"));
  const [, , document = ""] =
    /<<-?\s*['"]?(\w+)[^\n]*\n([\s\S]*?)(?:\n\1\s*(?:\n|$)|$)/.exec(script ?? "") ?? [];
  const settings = attempt(() => etcdConfiguration(Buffer.from(document)));
  return new Map(isAppError(settings) ? [] : [...settings].map(([name, { value }]) => [name, value]));
}

function containerArguments({ command, args }: ContainerSpec): readonly string[] {
  return [...command, ...args];
}

function commandLine(container: ContainerSpec): readonly string[] {
  return unwrapShell(containerArguments(container));
}

/**
 * Checks whether a container runs etcd. The names of the container and its image also count, because an entry point or script can
 * hide the program. The image also contains the clients, so a container that only runs those is no server.
 */
function runsEtcd(container: ContainerSpec): boolean {
  const words = containerArguments(container);
  if (![container.name, container.image, ...words].some((word) => word.includes("etcd"))) return false;
  if (runsOnlyClient(words)) return false;
  const component = findComponentCommand(commandLine(container))?.component;
  if (component !== undefined) return component === "etcd";
  const image = baseName(container.image).replace(/[:@].*/, "");
  return container.name === "etcd" || /^etcd(?:-(?:amd64|arm64))?$/.test(image);
}

/** A script can run `etcdctl member add` first, and then start the server directly, with `exec` or through another script. */
function runsOnlyClient(words: readonly string[]): boolean {
  const isClient = (word: string): boolean => /^etcd[cu]tl\b/.test(baseName(word));
  if (isClient(words[0] ?? "")) return true;
  const script = words.flatMap((word) => word.split(/[\s;&|()"'`]+/));
  const mayStartServer = (word: string, index: number): boolean =>
    /^etcd(?:-v?\d[\w.]*)?$|\.sh$/.test(baseName(word)) || (script[index - 1] === "exec" && !isClient(word));
  return script.some(isClient) && !script.some(mayStartServer);
}

/**
 * Reads the settings of an etcd container. Flags override environment variables, and etcd ignores both if it has a configuration
 * file.
 */
function readSettings(container: ContainerSpec, podSpec: PodSpec): ReadonlyMap<string, string> {
  const environment = new Map(container.env.map(({ name, value }) => [name, value]));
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
  container: ContainerSpec,
  { podSpec, claims }: { readonly podSpec: PodSpec; readonly claims: readonly string[] },
): DataLifetime {
  const workingDirectory = container.workingDir;
  if (directory.startsWith("$") || !(directory.startsWith("/") || workingDirectory.startsWith("/")))
    return "container";
  const path = `${posix.resolve(workingDirectory, directory)}/`;
  const [mount] = container.volumeMounts
    .map(({ name, mountPath }) => ({
      name,
      at: posix.join("/", mountPath, "/"),
    }))
    .filter(({ at }) => path.startsWith(at))
    .toSorted((a, b) => b.at.length - a.at.length);
  if (mount === undefined) return "container";
  if (claims.includes(mount.name)) return "persistent";
  const volume = podSpec.volumes.find(({ name }) => name === mount.name);
  if (volume?.hostPath) return "node";
  return volume !== undefined && isPersistent(volume) ? "persistent" : "pod";
}
