// Command lines of a control plane's processes, wherever they are written down: static pods, units of systemd, files of arguments as snaps have
// them, containers of docker, and what runs without any of these. Nothing is judged here; which files they name is told by processes.ts.
import { posix } from "node:path";
import { isAppError } from "../../core/model/errors.ts";
import { arrayOf, type Json, objectOf, textOf } from "../../core/model/foreign-json.ts";
import type { Component, RunBy, RunningCommand } from "../../core/model/processes.ts";
import { reasonOf } from "../../core/model/error-reason.ts";
import type { ReasonOrText } from "../../core/model/reason.ts";
import { configurationPaths } from "../../core/kubeconfig/configuration-text.ts";
import { mountedPath, type StaticPod } from "../../core/kubeconfig/manifest.ts";
import { baseName, programIn } from "../../core/kubeconfig/program.ts";
import type { Environment } from "../../core/kubeconfig/service-unit.ts";
import { splitWords, unwrapShell } from "../../core/kubeconfig/words.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { readUnit, unitFolders, unitPath } from "./unit-files.ts";
import { namesIn } from "./names-in.ts";

export interface FoundCommand {
  readonly name: string;
  readonly component: Component | null;
  readonly runBy: RunBy;
  /** The file that has the command line. */
  readonly source: string;
  /** Of a unit that does not run as root. */
  readonly user?: string | undefined;
  /** Without the program. */
  readonly words: readonly string[];
  readonly environment: Environment;
  /** The file that sets a variable, where it is another one. */
  readonly sources: ReadonlyMap<string, string>;
  /** Paths on the node that a pod which is none of Kubernetes' own has in its container: it may read them without a flag. */
  readonly mounted?: readonly string[];
  /** Where a path of the process is on the node; null for what only its container has. */
  readonly onNode: (path: string) => string | null;
}

/** A process whose configuration is there and does not say how it is started. */
export interface UnclearCommand {
  readonly name: string;
  readonly component: Component;
  readonly path: string;
  readonly reason: ReasonOrText;
}

export interface FoundCommands {
  readonly found: readonly FoundCommand[];
  readonly unclear: readonly UnclearCommand[];
}

const nothingSet: Environment = new Map();

/** Returns one command per container. With `unlistedName`, no container counts as a Kubernetes component, whichever program it runs. */
export function commandsOfPod(
  pod: StaticPod,
  manifest: string,
  unlistedName?: string,
): readonly FoundCommand[] {
  return pod.containers.map(({ name, command, environment = nothingSet }): FoundCommand => {
    const program = unlistedName === undefined ? programIn(command) : null;
    // With `args` alone, the program is the image's entry point.
    const words = program?.words ?? command.slice(command[0]?.startsWith("-") === true ? 0 : 1);
    return {
      name: unlistedName ?? pod.name,
      component: program?.component ?? null,
      runBy: "static-pod",
      source: manifest,
      words: words.map((word) =>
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

/** Units that say by their name that they may be ours; of what administrators wrote or enabled all are read. */
const telling = /kube|k8s|etcd|api-?server|controller-manager|scheduler|flannel|calico|cilium/;
const written = new Set(["/etc/systemd/system", "/run/systemd/system"]);
/** Links to the services that start with the machine, whichever folder they are in. */
export const enabledUnits = "/etc/systemd/system/multi-user.target.wants";
/** Text in the unit file of a Kubernetes component, whatever the unit is called. */
const mayBeOurs = /kube|k8s|etcd|-cert|certfile/;
/** Arguments and variables that can lead to a certificate. */
const mayNameCertificate = /kube|cert|\.crt|\.pem|-config/i;

export async function unitsToRead(view: NodeView): Promise<readonly string[]> {
  const [enabled = [], ...listed] = await Promise.all(
    [enabledUnits, ...unitFolders].map((folder) => namesIn(view, folder)),
  );
  const names = listed.flatMap((entries, index) => {
    const isWritten = written.has(unitFolders[index] ?? "");
    const isOurs = (name: string): boolean => isWritten || telling.test(name) || enabled.includes(name);
    // A template is no service: its instances are.
    return entries.filter((name) => /[^@]\.service$/.test(name) && isOurs(name));
  });
  return [...new Set(names)];
}

export async function commandsOfUnits(view: NodeView): Promise<FoundCommands> {
  const units = await Promise.all((await unitsToRead(view)).map((unit) => commandOfUnit(view, unit)));
  return {
    found: units.flatMap((unit) => (unit !== null && "words" in unit ? [unit] : [])),
    unclear: units.flatMap((unit) => (unit !== null && "reason" in unit ? [unit] : [])),
  };
}

async function commandOfUnit(view: NodeView, unit: string): Promise<FoundCommand | UnclearCommand | null> {
  const path = await unitPath(view, unit);
  const reading = path === null ? null : await view.read(path);
  if (path === null || reading?.state !== "present") return null;
  const mayBeComponent = mayBeOurs.test(Buffer.from(reading.bytes).toString("latin1")) || telling.test(unit);
  try {
    const { manifest, command, environment, sources, workingDirectory, user } = await readUnit(view, {
      unit,
      path,
    });
    const isRelevant =
      mayBeComponent ||
      (command[0] ?? "").endsWith(".sh") ||
      configurationPaths(command).length > 0 ||
      mayNameCertificate.test([command, ...environment].join(" "));
    if (!isRelevant) return null;
    const words = await insideScript(view, command);
    const program = mayBeComponent ? programIn(words) : null;
    const volumes = volumesOf(words);
    return {
      name: unit,
      component: program?.component ?? null,
      runBy: "unit",
      user,
      source: manifest,
      words: program?.words ?? words.slice(1),
      environment,
      sources,
      onNode: (inside) => {
        const absolute = posix.resolve(workingDirectory, inside);
        return volumes.length === 0 ? absolute : bound(volumes, absolute);
      },
    };
  } catch (error) {
    if (!isAppError(error)) throw error;
    const component = programIn([unit.replace(/\.service$/, "")])?.component;
    return component === undefined ? null : { name: unit, component, path, reason: reasonOf(error) };
  }
}

/** A unit may start a script that starts the program: its words are in there. A program itself is larger than any file that is read. */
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

/** `PKI=/srv/pki` in a line of its own fills in `$PKI/ca.crt`; what is computed stays as it is. */
function withAssignments(script: string): string {
  const lines = script.matchAll(
    /^\s*(?:export\s+|readonly\s+)?([A-Za-z_]\w*)=(["']?)([^\s"'$`;&|()]*)\2\s*(?:#.*)?$/gm,
  );
  const known = new Map([...lines].map(([, name = "", , value = ""]) => [name, value]));
  return script.replaceAll(/\$(?:\{(\w+)\}|(\w+))/g, (whole, braced?: string, bare?: string) => {
    return known.get(braced ?? bare ?? "") ?? whole;
  });
}

export type Volume = readonly [inside: string, onNode: string];

/** `docker run -v /etc/ssl/etcd:/ssl:ro`, and podman and nerdctl alike. */
function volumesOf(words: readonly string[]): readonly Volume[] {
  if (!/^(?:docker|podman|nerdctl)$/.test(baseName(words[0] ?? ""))) return [];
  return words.flatMap((word, index): readonly Volume[] => {
    const [, given] = /^(?:--volume=|-v=?)(.*)$/.exec(word) ?? [];
    const value = given === "" || word === "--volume" ? words[index + 1] : given;
    const [onNode, inside] = (value ?? "").split(":");
    return onNode?.startsWith("/") === true && inside !== undefined ? [[inside, onNode]] : [];
  });
}

/** By the longest mount that holds it; null when none does. */
export function bound(volumes: readonly Volume[], path: string): string | null {
  const [longest] = volumes
    .filter(([inside]) => path === inside || path.startsWith(inside.endsWith("/") ? inside : `${inside}/`))
    .toSorted(([a], [b]) => b.length - a.length);
  return longest === undefined ? null : posix.join(longest[1], path.slice(longest[0].length));
}

/** Snaps keep the flags of each process in a file of its name, one a line, with variables of the snap in them. */
export async function commandsOfArguments(view: NodeView, folder: string): Promise<readonly FoundCommand[]> {
  const names = await namesIn(view, folder);
  const data = posix.dirname(folder);
  const variables: Readonly<Record<string, string>> = {
    SNAP_DATA: data,
    SNAP_COMMON: data.replace(/\/[^/]+$/, "/common"),
  };
  const commands = await Promise.all(
    names.map(async (name): Promise<readonly FoundCommand[]> => {
      const component = programIn([name])?.component;
      const source = `${folder}/${name}`;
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
 * What somebody started by a script, a supervisor or by hand, with the words that it runs with. Kubernetes' programs take flags: a path in their
 * place is the script of an interpreter that goes by their name.
 */
export async function commandsOfProcesses(
  view: NodeView,
): Promise<readonly (FoundCommand & Pick<RunningCommand, "unit">)[]> {
  return (await view.running()).flatMap(({ pid, words, folder, environment, unit }) => {
    const named = words.slice(0, baseName(words[0] ?? "") === "hyperkube" ? 2 : 1);
    const component = programIn(named)?.component;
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

export const containersFolder = "/var/lib/docker/containers";

/** Containers that docker keeps, running or not, as its daemon writes them down (moby daemon/container `config.v2.json`). */
export async function commandsOfContainers(view: NodeView): Promise<readonly FoundCommand[]> {
  const ids = await namesIn(view, containersFolder);
  const commands = await Promise.all(
    ids.map(async (id) => {
      const source = `${containersFolder}/${id}/config.v2.json`;
      const reading = await view.read(source);
      return reading.state === "present" ? commandOfContainer(Buffer.from(reading.bytes), source) : [];
    }),
  );
  return commands.flat();
}

function commandOfContainer(bytes: Buffer, source: string): readonly FoundCommand[] {
  // Those of the kubelet are pods, and told by their manifests.
  if (bytes.includes('"Name":"/k8s_') || !/kube|etcd/.test(bytes.toString("latin1"))) return [];
  const container = containerIn(bytes);
  const config = objectOf(container["Config"]);
  const words = unwrapShell([textOf(container["Path"]), ...arrayOf(container["Args"]).map(textOf)]);
  const program = programIn(words);
  if (program === null) return [];
  const volumes = mountsOf(container);
  const environment = arrayOf(config["Env"]).flatMap((pair): readonly (readonly [string, string])[] => {
    const equals = textOf(pair).indexOf("=");
    return equals > 0 ? [[textOf(pair).slice(0, equals), textOf(pair).slice(equals + 1)]] : [];
  });
  return [
    {
      name: textOf(container["Name"]).replace(/^\//, ""),
      component: program.component,
      runBy: "container",
      source,
      words: program.words,
      environment: new Map(environment),
      sources: new Map(),
      onNode: (inside) => bound(volumes, posix.resolve("/", textOf(config["WorkingDir"]), inside)),
    },
  ];
}

export function mountsOf(container: Json): readonly Volume[] {
  return Object.values(objectOf(container["MountPoints"])).flatMap((mount): readonly Volume[] => {
    const [inside, onNode] = [textOf(objectOf(mount)["Destination"]), textOf(objectOf(mount)["Source"])];
    return onNode.startsWith("/") && inside !== "" ? [[inside, onNode]] : [];
  });
}

/** A file that docker is writing, or one that is damaged, says nothing of a control plane. */
export function containerIn(bytes: Buffer): Json {
  try {
    return objectOf(JSON.parse(bytes.toString("utf8")));
  } catch {
    return {};
  }
}
