// Collects command lines from static pods, systemd units, snap argument files, docker containers and running processes.
// processes.ts extracts the files that they reference.
import { posix } from "node:path";
import { splitWords, unwrapShell } from "../../../core/formats/command-line.ts";
import { configurationPaths } from "../../../core/formats/configuration-text.ts";
import { mountedPath, type StaticPod } from "../../../core/formats/manifest.ts";
import { baseName, findComponentCommand } from "../../../core/formats/program.ts";
import { mayBeScript, scriptsIn, withAssignments } from "../../../core/formats/script-text.ts";
import type { Environment } from "../../../core/formats/service-unit.ts";
import type { Component, RunBy, RunningCommand } from "../../../core/model/cluster/processes.ts";
import { toReasonWithLine } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { Reason } from "../../../core/model/reason.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { listDirectoryOrEmpty } from "../files/list-directory-or-empty.ts";
import type { Reference } from "../files/referenced-texts.ts";
import { readUnit, unitDirectories, unitPath } from "./unit-files.ts";

export interface FoundCommand {
  readonly name: string;
  readonly component: Component | null;
  readonly runBy: RunBy;
  /** The file that contains the command line. */
  readonly source: string;
  /** The user that a unit runs as, unless that is root. */
  readonly user?: string | undefined;
  /** The arguments, without the program. */
  readonly words: readonly string[];
  /** The files that the command runs and that may be scripts. */
  readonly scripts?: readonly Reference[];
  /**
   * The systemd unit whose control group contains the running process. For a process started from a login session, this can be the
   * SSH server.
   */
  readonly unit?: string | null;
  readonly environment: Environment;
  /** The file that sets each variable, if it is not `source`. */
  readonly sources: ReadonlyMap<string, string>;
  /**
   * The host paths mounted into a container that is not a Kubernetes component. The container may read these paths even if no flag
   * refers to them.
   */
  readonly mounted?: readonly string[];
  /** Maps a path as the process sees it to the path on the node. Returns null if it exists only in the container. */
  readonly onNode: (path: string) => string | null;
}

/** A process whose command line could not be determined from its configuration files. */
export interface UnresolvedCommand {
  readonly name: string;
  readonly component: Component;
  readonly path: string;
  readonly reason: Reason;
}

export interface FoundCommands {
  readonly found: readonly FoundCommand[];
  readonly unclear: readonly UnresolvedCommand[];
}

const nothingSet: Environment = new Map();

/**
 * Returns the command line of each container of a static pod. Pass `unlistedName` for a pod that is not a control-plane component,
 * such as a second scheduler: its commands are then reported under that name.
 */
export function listPodCommands(
  pod: StaticPod,
  manifest: string,
  unlistedName?: string,
): readonly FoundCommand[] {
  return pod.containers.map(({ name, command, environment = nothingSet }): FoundCommand => {
    const program = unlistedName === undefined ? findComponentCommand(command) : null;
    // With `args` alone, the program is the image's entry point.
    const args = program?.args ?? command.slice(command[0]?.startsWith("-") === true ? 0 : 1);
    return {
      name: unlistedName ?? pod.name,
      component: program?.component ?? null,
      runBy: "static-pod",
      source: manifest,
      words: args.map((word) =>
        word.replaceAll(/\$\((\w+)\)/g, (whole, variable: string) => environment.get(variable) ?? whole),
      ),
      environment,
      sources: new Map(),
      onNode: (path) => mountedPath(pod, path, name),
      ...(program === null
        ? { mounted: pod.hostPaths.flatMap((one) => (one.container === name ? [one.hostPath] : [])) }
        : {}),
    };
  });
}

/**
 * Matches the names of units that may be relevant. Units that an administrator wrote or enabled are read regardless of their
 * name.
 */
const relevantUnitName = /kube|k8s|etcd|api-?server|controller-manager|scheduler|flannel|calico|cilium/;
const written = new Set(["/etc/systemd/system", "/run/systemd/system"]);
/** The systemd directory that has a symlink for each service that starts at boot. */
export const enabledUnits = "/etc/systemd/system/multi-user.target.wants";
/** Matches text that occurs in the unit file of a Kubernetes component, regardless of the unit's name. */
const componentUnitText = /kube|k8s|etcd|-cert|certfile/;
/** Matches arguments and environment variables that may refer to a certificate. */
const mayNameCertificate = /kube|cert|\.crt|\.pem|-config/i;

export async function unitsToRead(view: NodeView): Promise<readonly string[]> {
  const [enabled = [], ...listed] = await Promise.all(
    [enabledUnits, ...unitDirectories].map((directory) => listDirectoryOrEmpty(view, directory)),
  );
  const names = listed.flatMap((entries, index) => {
    const isWritten = written.has(unitDirectories[index] ?? "");
    const isOurs = (name: string): boolean =>
      isWritten || relevantUnitName.test(name) || enabled.includes(name);
    // Skip template units: only their instances are services.
    return entries.filter((name) => /[^@]\.service$/.test(name) && isOurs(name));
  });
  return [...new Set(names)];
}

export async function readUnitCommands(view: NodeView): Promise<FoundCommands> {
  const units = await Promise.all((await unitsToRead(view)).map((unit) => commandOfUnit(view, unit)));
  return {
    found: units.flatMap((unit) => (unit !== null && "words" in unit ? [unit] : [])),
    unclear: units.flatMap((unit) => (unit !== null && "reason" in unit ? [unit] : [])),
  };
}

async function commandOfUnit(view: NodeView, unit: string): Promise<FoundCommand | UnresolvedCommand | null> {
  const path = await unitPath(view, unit);
  const reading = path === null ? null : await view.read(path);
  if (path === null || reading?.state !== "present") return null;
  const mayBeComponent =
    componentUnitText.test(Buffer.from(reading.bytes).toString("latin1")) || relevantUnitName.test(unit);
  try {
    const { manifest, command, environment, sources, workingDirectory, user } = await readUnit(view, {
      unit,
      path,
    });
    const scripts = scriptsOf(command);
    const isRelevant =
      mayBeComponent ||
      scripts.length > 0 ||
      configurationPaths(command).length > 0 ||
      mayNameCertificate.test([command, ...environment].join(" "));
    if (!isRelevant) return null;
    const args = await insideScript(view, command);
    const program = mayBeComponent ? findComponentCommand(args) : null;
    const volumes = volumesOf(args);
    return {
      name: unit,
      component: program?.component ?? null,
      runBy: "unit",
      user,
      source: manifest,
      words: program?.args ?? args.slice(1),
      scripts,
      environment,
      sources,
      onNode: (inside) => {
        const absolute = posix.resolve(workingDirectory, inside);
        return volumes.length === 0 ? absolute : mapThroughVolumes(volumes, absolute);
      },
    };
  } catch (error) {
    if (!isAppError(error)) throw error;
    const component = findComponentCommand([unit.replace(/\.service$/, "")])?.component;
    return component === undefined ? null : { name: unit, component, path, reason: toReasonWithLine(error) };
  }
}

/** Returns the files of a command that may be scripts: the program itself, and the arguments of an interpreter. */
function scriptsOf(command: readonly string[]): readonly Reference[] {
  const [program = "", ...args] = command;
  const isInterpreter = /(?:^|\/)(?:env|flock|(?:ba|da|z)?sh|python[\d.]*)$/.test(program);
  if (!isInterpreter) return mayBeScript(program) ? [{ kind: "program", path: program }] : [];
  return scriptsIn(args.join(" "), "crontab").map((path) => ({ kind: "script", path }));
}

/**
 * Returns the command that a unit's wrapper script runs. Returns the command unchanged if its program is not a script, such as a
 * binary that exceeds the read limit.
 */
async function insideScript(view: NodeView, command: readonly string[]): Promise<readonly string[]> {
  const script = command.find(
    (word) => word.startsWith("/") && !/^\/(?:usr\/)?bin\/(?:env|\w*sh)$/.test(word),
  );
  if (script === undefined) return command;
  const reading = await view.read(script);
  if (reading.state !== "present" || reading.bytes[0] !== 0x23 || reading.bytes[1] !== 0x21) return command;
  const inner = unwrapShell(["sh", "-c", withAssignments(Buffer.from(reading.bytes).toString("utf8"))]);
  return inner[0] === "sh" ? command : [...inner, ...command.slice(command.indexOf(script) + 1)];
}

export type Volume = readonly [inside: string, onNode: string];

/** Parses the volumes of a docker, podman or nerdctl command, such as `docker run -v /etc/ssl/etcd:/ssl:ro`. */
function volumesOf(args: readonly string[]): readonly Volume[] {
  if (!/^(?:docker|podman|nerdctl)$/.test(baseName(args[0] ?? ""))) return [];
  return args.flatMap((word, index): readonly Volume[] => {
    const [, inlineValue] = /^(?:--volume=|-v=?)(.*)$/.exec(word) ?? [];
    const value = inlineValue === "" || word === "--volume" ? args[index + 1] : inlineValue;
    const [onNode, inside] = (value ?? "").split(":");
    return onNode?.startsWith("/") === true && inside !== undefined ? [[inside, onNode]] : [];
  });
}

/**
 * Converts a path in a container to the path on the node, using the longest matching mount. Returns null if no mount contains the
 * path.
 */
export function mapThroughVolumes(volumes: readonly Volume[], path: string): string | null {
  const [longest] = volumes
    .filter(([inside]) => path === inside || path.startsWith(inside.endsWith("/") ? inside : `${inside}/`))
    .toSorted(([a], [b]) => b.length - a.length);
  return longest === undefined ? null : posix.join(longest[1], path.slice(longest[0].length));
}

/**
 * Reads the command lines of a snap's processes from its argument files. Each file is named after a process and has one flag per
 * line. Flags may refer to the snap's environment variables.
 */
export async function readSnapCommands(view: NodeView, directory: string): Promise<readonly FoundCommand[]> {
  const names = await listDirectoryOrEmpty(view, directory);
  const data = posix.dirname(directory);
  const variables: Readonly<Record<string, string>> = {
    SNAP_DATA: data,
    SNAP_COMMON: data.replace(/\/[^/]+$/, "/common"),
  };
  const commands = await Promise.all(
    names.map(async (name): Promise<readonly FoundCommand[]> => {
      const component = findComponentCommand([name])?.component;
      const source = `${directory}/${name}`;
      const reading = component === undefined ? null : await view.read(source);
      if (component === undefined || reading?.state !== "present") return [];
      const text = Buffer.from(reading.bytes).toString("utf8");
      const filled = text.replaceAll(/\$\{?(\w+)\}?/g, (whole, key: string) => variables[key] ?? whole);
      const lines = filled.split("\n").filter((line) => !/^\s*#/.test(line));
      return [
        {
          name,
          component,
          runBy: "arguments-file",
          source,
          words: lines.flatMap((line) => splitWords(line)),
          environment: nothingSet,
          sources: new Map(),
          onNode: (path) => posix.resolve("/", path),
        },
      ];
    }),
  );
  return commands.flat();
}

/**
 * Returns the command lines of running Kubernetes components that were started by a script, by a supervisor or manually.
 * Components accept only flags, so a process whose first argument is a path is assumed to be a script interpreter and is skipped.
 */
export async function readProcessCommands(
  view: NodeView,
): Promise<readonly (FoundCommand & Pick<RunningCommand, "unit">)[]> {
  return (await view.running()).flatMap(({ pid, words, folder, environment, unit }) => {
    const named = words.slice(0, baseName(words[0] ?? "") === "hyperkube" ? 2 : 1);
    const component = findComponentCommand(named)?.component;
    const own = words.slice(named.length);
    if (component === undefined || own[0]?.startsWith("/") === true) return [];
    const source = `/proc/${pid}/cmdline`;
    return [
      {
        name: component,
        component,
        runBy: "process",
        source,
        words: own,
        environment,
        sources: new Map(),
        onNode: (path) => posix.resolve("/", folder, path),
        unit,
      },
    ];
  });
}

export const dockerContainersDirectory = "/var/lib/docker/containers";

/**
 * Returns the commands of docker containers that run a component, including stopped ones (moby daemon/container
 * `config.v2.json`).
 */
export async function readContainerCommands(view: NodeView): Promise<readonly FoundCommand[]> {
  const ids = await listDirectoryOrEmpty(view, dockerContainersDirectory);
  const commands = await Promise.all(
    ids.map(async (id) => {
      const source = `${dockerContainersDirectory}/${id}/config.v2.json`;
      const reading = await view.read(source);
      return reading.state === "present" ? commandOfContainer(Buffer.from(reading.bytes), source) : [];
    }),
  );
  return commands.flat();
}

function commandOfContainer(bytes: Buffer, source: string): readonly FoundCommand[] {
  // Skip the kubelet's containers: they belong to pods, which their manifests describe.
  if (bytes.includes('"Name":"/k8s_') || !/kube|etcd/.test(bytes.toString("latin1"))) return [];
  const container = parseContainerJson(bytes);
  const config = objectOrEmpty(container["Config"]);
  const args = unwrapShell([
    stringOrEmpty(container["Path"]),
    ...arrayOrEmpty(container["Args"]).map(stringOrEmpty),
  ]);
  const program = findComponentCommand(args);
  if (program === null) return [];
  const volumes = parseDockerMounts(container);
  const environment = arrayOrEmpty(config["Env"]).flatMap((pair): readonly (readonly [string, string])[] => {
    const equals = stringOrEmpty(pair).indexOf("=");
    return equals > 0 ? [[stringOrEmpty(pair).slice(0, equals), stringOrEmpty(pair).slice(equals + 1)]] : [];
  });
  return [
    {
      name: stringOrEmpty(container["Name"]).replace(/^\//, ""),
      component: program.component,
      runBy: "container",
      source,
      words: program.args,
      environment: new Map(environment),
      sources: new Map(),
      onNode: (inside) =>
        mapThroughVolumes(volumes, posix.resolve("/", stringOrEmpty(config["WorkingDir"]), inside)),
    },
  ];
}

export function parseDockerMounts(container: Json): readonly Volume[] {
  return Object.values(objectOrEmpty(container["MountPoints"])).flatMap((mount): readonly Volume[] => {
    const [inside, onNode] = [
      stringOrEmpty(objectOrEmpty(mount)["Destination"]),
      stringOrEmpty(objectOrEmpty(mount)["Source"]),
    ];
    return onNode.startsWith("/") && inside !== "" ? [[inside, onNode]] : [];
  });
}

/** Parses a container's JSON description. Returns an empty object if the file is damaged or still being written. */
export function parseContainerJson(bytes: Buffer): Json {
  try {
    return objectOrEmpty(JSON.parse(bytes.toString("utf8")));
  } catch {
    return {};
  }
}
