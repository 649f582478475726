// Parses static pod manifests: the containers, their flags, and the node paths of their files.
import { makeReason } from "../model/reason.ts";
import { readFlags, unwrapShell } from "./command-line.ts";
import {
  asMap,
  booleanField,
  malformed,
  mapField,
  mapsField,
  textField,
  stringListField,
} from "./yaml/fields.ts";
import { decodeYaml, parseYaml } from "./yaml/yaml-source.ts";
import { child, toInteger } from "./yaml/yaml-tree.ts";
import type { YamlMap } from "./yaml/yaml-tree.ts";

export interface StaticPod {
  readonly name: string;
  readonly namespace?: string;
  /** The label `component` that kubeadm writes. */
  readonly component?: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly containers: readonly StaticContainer[];
  readonly hostPaths: readonly HostPath[];
  /** Names in volumeMounts that are not defined in volumes. The API rejects such a pod. */
  readonly unknownVolumes: readonly string[];
  readonly hostNetwork: boolean;
}

export interface StaticContainer {
  readonly name: string;
  readonly image: string;
  /** `command` followed by `args`, with any shell wrapper removed. */
  readonly command: readonly string[];
  /** The values of each flag in order, keyed by the flag's name without dashes. A flag without a value is "true". */
  readonly flags: ReadonlyMap<string, readonly string[]>;
  readonly probes: readonly Probe[];
  /** How long the kubelet waits for the container to become healthy before it kills it. Absent if no probe limits that. */
  readonly startupSeconds?: number;
  /** The variables that have a literal value; absent if there are none. */
  readonly environment?: ReadonlyMap<string, string>;
}

/**
 * A container probe. `host` is absent if the kubelet uses the pod's address. `port` is a string if it is a port name that the
 * container does not declare.
 */
export type Probe =
  | {
      readonly kind: ProbeKind;
      readonly form: "http";
      readonly host?: string;
      readonly port: number | string;
      readonly scheme: "HTTP" | "HTTPS";
      readonly path: string;
    }
  | { readonly kind: ProbeKind; readonly form: "tcp"; readonly host?: string; readonly port: number | string }
  | { readonly kind: ProbeKind; readonly form: "exec"; readonly command: readonly string[] }
  | { readonly kind: ProbeKind; readonly form: "other" };

export type ProbeKind = "liveness" | "readiness" | "startup";

/** One mount of a hostPath volume. `hostPath` already includes the mount's `subPath`. */
export interface HostPath {
  readonly container: string;
  readonly mountPath: string;
  readonly hostPath: string;
  readonly readOnly: boolean;
}

/**
 * Reads the first Pod of a YAML or JSON file, whatever its API version.
 * @throws AppError `yaml-malformed`, `manifest-malformed`
 */
export function parseManifest(bytes: Uint8Array): StaticPod {
  const documents = parseYaml(decodeYaml(bytes)).map((node, index) => asMap(node, `document ${index + 1}`));
  const pod = documents.find((document) => textField(document, "kind", "pod") === "Pod");
  if (!pod) throw malformed(documents.length === 0 ? makeReason("empty") : makeReason("no-pod-manifest"));
  return readPod(pod);
}

/**
 * Maps a container path to its path on the node, using the longest matching mount. Returns the path unchanged if no mount
 * matches. If `container` is given, only its mounts are considered.
 */
export function resolveHostPath(pod: StaticPod, containerPath: string, container?: string): string {
  return mountedPath(pod, containerPath, container) ?? containerPath;
}

/** Maps a container path to its path on the node. Returns null if no hostPath volume provides the path. */
export function mountedPath(pod: StaticPod, containerPath: string, container?: string): string | null {
  const holding = pod.hostPaths.filter((mount) => {
    return (
      (container === undefined || mount.container === container) && isBelow(containerPath, mount.mountPath)
    );
  });
  const [longest] = holding.toSorted((a, b) => trimmed(b.mountPath).length - trimmed(a.mountPath).length);
  if (!longest) return null;
  const rest = containerPath.slice(trimmed(longest.mountPath).length);
  return trimmed(`${trimmed(longest.hostPath)}${rest}`) || "/";
}

function isBelow(path: string, directory: string): boolean {
  return path === directory || `${path}/`.startsWith(`${trimmed(directory)}/`);
}

/** Removes trailing slashes. The root directory becomes the empty string. */
function trimmed(path: string): string {
  let end = path.length;
  while (end > 0 && path[end - 1] === "/") end -= 1;
  return path.slice(0, end);
}

function readPod(pod: YamlMap): StaticPod {
  const metadata = mapField(pod, "metadata", "pod");
  const spec = mapField(pod, "spec", "pod");
  const name = textField(metadata, "name", "metadata");
  if (name === undefined) throw malformed(makeReason("pod-name-missing"));
  const namespace = textField(metadata, "namespace", "metadata");
  const labels = readLabels(metadata);
  const component = labels.get("component");
  const containers = mapsField(spec, "containers", "spec");
  if (containers.length === 0) throw malformed(makeReason("containers-empty"));
  const volumes = mapsField(spec, "volumes", "spec");
  return {
    name,
    ...(namespace === undefined ? {} : { namespace }),
    ...(component === undefined ? {} : { component }),
    labels,
    containers: containers.map((container, index) => readContainer(container, `spec.containers[${index}]`)),
    hostPaths: readHostPaths(containers, volumes),
    unknownVolumes: mountedNames(containers).filter((mounted) => !volumeNames(volumes).has(mounted)),
    hostNetwork: booleanField(spec, "hostNetwork", "spec") ?? false,
  };
}

function readLabels(metadata: YamlMap | undefined): ReadonlyMap<string, string> {
  const labels = mapField(metadata, "labels", "metadata");
  return new Map(
    [...(labels?.entries.keys() ?? [])].map((key) => [key, textField(labels, key, "metadata.labels") ?? ""]),
  );
}

function readContainer(container: YamlMap, at: string): StaticContainer {
  const command = unwrapShell([
    ...stringListField(container, "command", at),
    ...stringListField(container, "args", at),
  ]);
  const environment = readEnvironment(container);
  const firstProbe = mapField(container, "startupProbe", at) ?? mapField(container, "livenessProbe", at);
  return {
    ...(firstProbe && { startupSeconds: readAllowedSeconds(firstProbe) }),
    ...(environment.size === 0 ? {} : { environment }),
    name: textField(container, "name", at) ?? "",
    image: textField(container, "image", at) ?? "",
    command,
    flags: readFlags(command),
    probes: (["liveness", "readiness", "startup"] as const).flatMap((kind) => {
      const probe = mapField(container, `${kind}Probe`, at);
      return probe ? [readProbe(container, probe, { kind, at: `${at}.${kind}Probe` })] : [];
    }),
  };
}

/** Returns how long a probe may fail after the start. As in Kubernetes, a field that is absent or 0 has its default value. */
function readAllowedSeconds(probe: YamlMap): number {
  const read = (field: string, fallback: number): number => {
    const node = child(probe, field);
    const value = (node && toInteger(node)) ?? 0;
    return value > 0 ? value : fallback;
  };
  return read("initialDelaySeconds", 0) + read("periodSeconds", 10) * read("failureThreshold", 3);
}

/** Skips malformed entries, so that they do not hide the flags of a component. */
function readEnvironment(container: YamlMap): ReadonlyMap<string, string> {
  const list = child(container, "env");
  return new Map(
    (list?.kind === "list" ? list.items : []).flatMap((item): (readonly [string, string])[] => {
      const [name, value] = item.kind === "map" ? [child(item, "name"), child(item, "value")] : [];
      return name?.kind === "scalar" && value?.kind === "scalar" ? [[name.text, value.text]] : [];
    }),
  );
}

interface ProbePlace {
  readonly kind: ProbeKind;
  readonly at: string;
}

function readProbe(container: YamlMap, probe: YamlMap, { kind, at }: ProbePlace): Probe {
  const exec = mapField(probe, "exec", at);
  if (exec)
    return { kind, form: "exec", command: unwrapShell(stringListField(exec, "command", `${at}.exec`)) };
  const http = mapField(probe, "httpGet", at);
  const target = http ?? mapField(probe, "tcpSocket", at);
  if (!target) return { kind, form: "other" };
  const host = textField(target, "host", at);
  const place = { kind, ...(host === undefined ? {} : { host }), port: readPort(container, target, at) };
  if (!http) return { ...place, form: "tcp" };
  const scheme = textField(http, "scheme", at)?.toUpperCase() === "HTTPS" ? "HTTPS" : "HTTP";
  return { ...place, form: "http", scheme, path: textField(http, "path", at) ?? "/" };
}

function readPort(container: YamlMap, target: YamlMap, at: string): number | string {
  const node = child(target, "port");
  if (node?.kind !== "scalar") throw malformed(makeReason("port-missing", { field: at }));
  const port = toInteger(node);
  if (port !== undefined) return port;
  const declared = mapsField(container, "ports", at).find(
    (entry) => textField(entry, "name", at) === node.text,
  );
  const value = declared && child(declared, "containerPort");
  return (value && toInteger(value)) ?? node.text;
}

function mountedNames(containers: readonly YamlMap[]): readonly string[] {
  return containers.flatMap((container, index) => {
    const at = `spec.containers[${index}]`;
    return mapsField(container, "volumeMounts", at).flatMap((mount) => textField(mount, "name", at) ?? []);
  });
}

function volumeNames(volumes: readonly YamlMap[]): ReadonlySet<string> {
  return new Set(
    volumes.flatMap((volume, index) => textField(volume, "name", `spec.volumes[${index}]`) ?? []),
  );
}

function readHostPaths(containers: readonly YamlMap[], volumes: readonly YamlMap[]): readonly HostPath[] {
  const paths = new Map<string, string>();
  for (const [index, volume] of volumes.entries()) {
    const at = `spec.volumes[${index}]`;
    const path = textField(mapField(volume, "hostPath", at), "path", `${at}.hostPath`);
    const name = textField(volume, "name", at);
    if (path !== undefined && name !== undefined) paths.set(name, path);
  }
  return containers.flatMap((container, index) => {
    const at = `spec.containers[${index}]`;
    return mapsField(container, "volumeMounts", at).flatMap((mount) => {
      const hostPath = paths.get(textField(mount, "name", at) ?? "");
      const mountPath = textField(mount, "mountPath", at);
      if (hostPath === undefined || mountPath === undefined) return [];
      const subPath = textField(mount, "subPath", at);
      return {
        container: textField(container, "name", at) ?? "",
        mountPath,
        hostPath: subPath === undefined ? hostPath : `${trimmed(hostPath)}/${subPath}`,
        readOnly: booleanField(mount, "readOnly", at) ?? false,
      };
    });
  });
}

export interface ImageVersion {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
}

/**
 * Returns the version in an image's tag, or undefined if there is no tag or it does not start with three numbers. For example,
 * `registry:5000/kube-apiserver:v1.20.2@sha256:...` gives 1.20.2, and `etcd:3.4.13-0` gives 3.4.13.
 */
export function imageVersion(image: string): ImageVersion | undefined {
  const [reference = ""] = image.split("@");
  const last = reference.slice(reference.lastIndexOf("/") + 1);
  const [, major, minor, patch] = /:v?(\d{1,9})\.(\d{1,9})\.(\d{1,9})(?:[-+._][\w.+-]*)?$/.exec(last) ?? [];
  if (major === undefined || minor === undefined || patch === undefined) return undefined;
  return { major: Number(major), minor: Number(minor), patch: Number(patch) };
}
