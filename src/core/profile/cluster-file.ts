// Parses cluster.yaml. Validation is hand-written, because loading the schema library takes longer than the parsing.
import { isProfilePath } from "./is-profile-path.ts";
import { objectExample, tryParseObjectName } from "../model/api-object.ts";
import type { KubeconfigSelection, Cluster, ConfigProblem, ClusterNode, NodeRole } from "../model/cluster.ts";
import { tryParseDuration } from "../model/duration.ts";
import { AppError, attempt, isAppError } from "../model/errors.ts";
import { reasonWithoutLine } from "../model/error-reason.ts";
import { parseYaml } from "../kubeconfig/yaml-source.ts";
import type { YamlMap, YamlNode } from "../kubeconfig/yaml-tree.ts";
import { type ClusterReader, clusterReader, directoryOfPath } from "./cluster-reader.ts";
import { readReach, sshDefaults, type SshDefaults } from "./cluster-connection.ts";
import { readUpkeep } from "./cluster-upkeep.ts";
import { checkNodeConflicts } from "./cluster-rules.ts";

const clusterApiVersion = "perennial/v1";

const commonKeys = ["apiVersion", "kind", "name", "profile", "set", "validity", "upkeep"];
/** The allowed top-level keys for a control plane on nodes, and for one hosted in another cluster's pods. */
const topKeys = {
  nodes: [...commonKeys, "ssh", "nodes", "copies", "globalCluster"],
  api: [...commonKeys, "kubeconfig", "context"],
};
const nodeKeys = ["name", "address", "roles", "local", "root", "ssh"];
const allRoles: readonly NodeRole[] = ["control-plane", "etcd", "worker"];
const defaultRoles: readonly NodeRole[] = ["control-plane", "etcd"];

export interface KnownProfiles {
  /** The built-in profiles that a cluster file can name. */
  readonly ids: readonly string[];
  /** Returns undefined for a profile file that has not been loaded. */
  readonly isInApi: (profile: string) => boolean | undefined;
}

/**
 * Parses a cluster file. Relative paths in it are resolved against the directory of `path`; the caller expands `~/`.
 * @throws AppError `cluster-invalid` with every error and its line
 */
export function parseClusterFile(text: string, path: string, profiles: KnownProfiles): Cluster {
  const faults: ConfigProblem[] = [];
  const reader = clusterReader(text, directoryOfPath(path), faults);
  const root = readRoot(text, reader);
  const cluster = root === null ? null : readCluster(root, reader, profiles);
  if (faults.length > 0 || cluster === null)
    throw new AppError("cluster-invalid", { path, faults: faults.toSorted((a, b) => a.line - b.line) });
  return cluster;
}

/** Returns the root mapping of a configuration file. For any other content, it records an error and returns null. */
export function readRoot(text: string, reader: ClusterReader): YamlMap | null {
  // Some editors add a byte order mark.
  const documents = attempt(() => parseYaml(text.replace(/^\ufeff/, "")));
  if (isAppError(documents)) {
    const { line } = documents.params as { readonly line?: unknown };
    reader.faultAt(typeof line === "number" ? line : 1, {
      at: "",
      fault: "not-yaml",
      value: "",
      detail: reasonWithoutLine(documents),
    });
    return null;
  }
  const [root, second] = documents;
  if (second !== undefined) reader.fault(second, "", "several-documents");
  if (root === undefined) {
    reader.faultAt(1, { at: "", fault: "empty", value: "", detail: "" });
    return null;
  }
  return reader.map(root, "");
}

function readCluster(root: YamlMap, reader: ClusterReader, profiles: KnownProfiles): Cluster {
  reader.oneOf(root, "apiVersion", "", [clusterApiVersion], { required: true });
  reader.oneOf(root, "kind", "", ["Cluster"], { required: true });
  const profile = readProfile(root, reader, profiles);
  const isInApi = profile !== null && (profiles.isInApi(profile) ?? !root.entries.has("nodes"));
  reader.known(root, "", isInApi ? topKeys.api : topKeys.nodes);
  return {
    name: reader.clusterName(root, "name", "") ?? "",
    profile,
    params: readParams(root, reader),
    ...(isInApi
      ? { nodes: [], api: readApi(root, reader) }
      : {
          nodes: readNodes(root, sshDefaults(root, reader), reader),
          ...readCopies(root, reader),
          ...readGlobalCluster(root, reader),
        }),
    ...readValidity(root, reader),
    upkeep: readUpkeep(root, reader),
  };
}

function readProfile(root: YamlMap, reader: ClusterReader, { ids }: KnownProfiles): string | null {
  const node = root.entries.get("profile");
  return node?.kind === "scalar" && isProfilePath(node.text)
    ? reader.path(root, "profile", "")
    : reader.oneOf(root, "profile", "", ids);
}

function readValidity(root: YamlMap, reader: ClusterReader): Pick<Cluster, "validitySeconds"> {
  const value = reader.text(root, "validity", "");
  if (value === null) return {};
  const seconds = tryParseDuration(value);
  if (seconds !== null && seconds > 0) return { validitySeconds: seconds };
  const node = root.entries.get("validity") ?? root;
  reader.fault(node, "validity", "not-of-form", { value, detail: "730d, 17520h, 2y" });
  return {};
}

function readApi(root: YamlMap, reader: ClusterReader): KubeconfigSelection {
  return { kubeconfig: reader.path(root, "kubeconfig", ""), context: reader.text(root, "context", "") };
}

function readCopies(root: YamlMap, reader: ClusterReader): Pick<Cluster, "copies"> {
  const copies = reader.list(root, "copies", "").flatMap((item, index) => {
    const at = `copies[${index}]`;
    const value = reader.scalar(item, at);
    const object = value === null ? null : tryParseObjectName(value);
    if (value !== null && object === null)
      reader.fault(item, at, "not-of-form", { value, detail: objectExample });
    return object ?? [];
  });
  return copies.length === 0 ? {} : { copies };
}

function readGlobalCluster(root: YamlMap, reader: ClusterReader): Pick<Cluster, "globalCluster"> {
  const at = "globalCluster";
  const map = reader.mapAt(root, at, "");
  if (map === null) return {};
  reader.known(map, at, ["kubeconfig", "context"]);
  if (reader.text(map, "kubeconfig", at, { required: true }) === null) return {};
  return {
    globalCluster: {
      kubeconfig: reader.path(map, "kubeconfig", at),
      context: reader.text(map, "context", at),
    },
  };
}

function readParams(root: YamlMap, reader: ClusterReader): Readonly<Record<string, string>> {
  const set = reader.mapAt(root, "set", "");
  if (set === null) return {};
  const pairs = [...set.entries.keys()].flatMap((key) => {
    const value = reader.text(set, key, "set", { required: true });
    return value === null ? [] : [[key, value] as const];
  });
  return Object.fromEntries(pairs);
}

function readNodes(root: YamlMap, defaults: SshDefaults, reader: ClusterReader): readonly ClusterNode[] {
  const items = reader.list(root, "nodes", "", { required: true });
  const nodes = items.flatMap((item, index) => {
    const at = `nodes[${index}]`;
    const map = reader.map(item, at);
    return map === null ? [] : [{ item, at, node: readNode(map, { at, defaults }, reader) }];
  });
  checkNodeConflicts(nodes, reader);
  return nodes.map(({ node }) => node);
}

function readNode(
  map: YamlMap,
  { at, defaults }: { readonly at: string; readonly defaults: SshDefaults },
  reader: ClusterReader,
): ClusterNode {
  reader.known(map, at, nodeKeys);
  const name = reader.name(map, "name", at) ?? "";
  const address = reader.host(map, "address", at);
  return {
    name,
    address,
    roles: readRoles(map, at, reader),
    reach: readReach(map, { at, defaults, host: address ?? name }, reader),
  };
}

function readRoles(map: YamlMap, at: string, reader: ClusterReader): readonly NodeRole[] {
  const items = reader.list(map, "roles", at);
  if (items.length === 0) return defaultRoles;
  const roles = items.flatMap((item, index) => roleOf(item, `${at}.roles[${index}]`, reader));
  return [...new Set(roles)];
}

function roleOf(item: YamlNode, at: string, reader: ClusterReader): readonly NodeRole[] {
  const text = reader.scalar(item, at);
  if (text === null) return [];
  const role = allRoles.find((known) => known === text);
  if (role === undefined) reader.fault(item, at, "not-one-of", { value: text, detail: allRoles.join(", ") });
  return role === undefined ? [] : [role];
}
