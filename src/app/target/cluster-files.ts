// Finds and reads cluster files on this machine: a single file, or every *.yaml in a directory.
import type { Stats } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import type { Cluster, NodeConnection } from "../../core/model/cluster/cluster.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { parseClusterFile } from "../../core/profile/cluster-file.ts";
import { isProfilePath } from "../../core/profile/is-profile-path.ts";
import { listAuthorityNames, type ProfileNames } from "../../core/profile/profile-names.ts";
import { findUserSession } from "../../drivers/system/user-session.ts";
import { orUnreadable, peekConfigFile, readConfigFile } from "./config-file.ts";
import {
  apiProfileIds,
  isReadOnly,
  loadProfile,
  type RegisteredProfile,
  recognisableProfiles,
  renewableIds,
  renewableProfile,
} from "./profile-registry.ts";

export { readSecretSetting } from "../../drivers/files/secret-file.ts";

export interface ClusterFiles {
  /** The paths as the operator gave them: the file itself, or the directory's files sorted by name. */
  readonly paths: readonly string[];
  readonly isFolder: boolean;
}

/**
 * Returns the cluster files that the `-f` path names, skipping profile files.
 * @throws AppError `input-unreadable` if the path cannot be read or is a directory without cluster files
 */
export async function findClusterFiles(path: string): Promise<ClusterFiles> {
  const isFolder = await orUnreadable(path, async () => (await stat(path)).isDirectory());
  if (!isFolder) return { paths: [path], isFolder };
  const listed = await listClusterFiles(path);
  const areProfiles = await Promise.all(
    listed.map((file) =>
      requireRegularFile(file).then(
        () => isProfileFile(file),
        () => false,
      ),
    ),
  );
  const paths = listed.filter((_, index) => areProfiles[index] !== true);
  if (paths.length === 0)
    throw new AppError("input-unreadable", { path, reason: makeReason("no-yaml-files") });
  return { paths, isFolder };
}

/**
 * Rejects a directory entry that is not a regular file, because reading a FIFO or a device could block forever.
 * @throws AppError `input-unreadable`
 */
export async function requireRegularFile(path: string): Promise<Stats> {
  const stats = await orUnreadable(path, () => stat(path));
  if (stats.isFile()) return stats;
  const reason = makeReason("not-regular-file", {
    type: stats.isDirectory() ? makeReason("directory") : makeReason("special-file"),
  });
  throw new AppError("input-unreadable", { path, reason });
}

/** Lists the candidate cluster files in a directory, sorted by name. The list may be empty. */
export async function listClusterFiles(path: string): Promise<readonly string[]> {
  const names = await orUnreadable(path, () => readdir(path));
  const matches = await Promise.all(names.map((name) => isClusterFile(join(path, name), name)));
  return names
    .filter((_, index) => matches[index] === true)
    .sort()
    .map((name) => join(path, name));
}

/** Accepts every `*.yaml`. Variants such as `.yml` or `.yaml.txt` are accepted only if they have a Perennial `apiVersion`. */
async function isClusterFile(path: string, name: string): Promise<boolean> {
  // macOS creates these metadata files on other file systems.
  if (name.startsWith("._")) return false;
  if (name.endsWith(".yaml")) return true;
  if (!/\.ya?ml(?:\.txt)?$/i.test(name)) return false;
  try {
    return stringOrEmpty((await peekConfigFile(path))("apiVersion")).startsWith("perennial/");
  } catch {
    // It may be a cluster file. Reading it reports the error for this file alone.
    return true;
  }
}

/**
 * Checks whether a file is a profile, which may be stored next to the cluster files that name it. Returns false for an unreadable
 * file, which is reported later as a cluster file.
 */
export async function isProfileFile(path: string): Promise<boolean> {
  const lookUp = await peekConfigFile(path).catch(() => null);
  const has = (key: string): boolean => lookUp?.(key) !== undefined;
  return has("id") && !["apiVersion", "kind", "nodes"].some(has);
}

/**
 * Parses a cluster file, without loading the profile file that it may refer to. Without `profileFile`, the names that refer to
 * such a profile are not checked, and a cluster file without `nodes` is assumed to describe a hosted control plane.
 * @throws AppError `cluster-invalid`
 */
export function parseCluster(text: string | null, path: string, profileFile?: RegisteredProfile): Cluster {
  const isFileInApi = profileFile && !isReadOnly(profileFile) && profileFile.profile.place !== undefined;
  return parseClusterFile(text, path, {
    ids: renewableIds(),
    isInApi: (name) => (isProfilePath(name) ? isFileInApi : apiProfileIds().includes(name)),
    listNames: (name) => listProfileNames(name, profileFile),
  });
}

function listProfileNames(name: string | null, profileFile: RegisteredProfile | undefined): ProfileNames {
  // The parameters may be those of a profile that `--profile` names.
  if (name === null)
    return {
      authorities: listAuthorityNames([...recognisableProfiles()].map(({ profile }) => profile)),
      params: null,
    };
  const found = isProfilePath(name) ? profileFile : renewableProfile(name);
  if (found === undefined || isReadOnly(found)) return { authorities: null, params: null };
  return { authorities: listAuthorityNames([found.profile]), params: Object.keys(found.profile.params) };
}

/**
 * Returns undefined if the profile file cannot be loaded. That error is reported later if the command needs the profile, which a
 * rollback does not.
 */
async function tryLoadProfile(path: string): Promise<RegisteredProfile | undefined> {
  try {
    return await loadProfile(path);
  } catch (error) {
    if (isAppError(error)) return undefined;
    throw error;
  }
}

/** Reads and validates a cluster file, and expands `~` in its paths. @throws AppError `input-unreadable`, `cluster-invalid` */
export async function readClusterFile(path: string): Promise<Cluster> {
  const text = await readConfigFile(path);
  const first = parseCluster(text, resolve(path));
  const file = first.profile !== null && isProfilePath(first.profile) ? expandHome(first.profile) : null;
  const cluster =
    file === null
      ? first
      : { ...parseCluster(text, resolve(path), await tryLoadProfile(file)), profile: file };
  const { api, nodes, globalCluster } = cluster;
  return {
    ...cluster,
    nodes: nodes.map((node) => ({ ...node, reach: expandHomeInConnection(node.reach) })),
    ...(globalCluster?.kubeconfig && {
      globalCluster: { ...globalCluster, kubeconfig: expandHome(globalCluster.kubeconfig) },
    }),
    ...(api?.kubeconfig ? { api: { ...api, kubeconfig: expandHome(api.kubeconfig) } } : {}),
  };
}

/** Converts the cluster file of a hosted control plane into the equivalent command-line options, keyed by flag name. */
export function clusterFileOptions({ profile, params, api }: Cluster) {
  return {
    ...(profile === null ? {} : { profile }),
    set: Object.entries(params).map(([name, value]) => `${name}=${value}`),
    ...(api?.kubeconfig ? { kubeconfig: api.kubeconfig } : {}),
    ...(api?.context ? { context: api.context } : {}),
  };
}

/**
 * Returns the command-line arguments that select the cluster in a cluster file: `-f FILE`, or the equivalent options for a hosted
 * control plane.
 */
export function clusterFileArguments(cluster: Cluster, path: string): readonly string[] {
  if (cluster.api === undefined || cluster.profile === null) return ["-f", path];
  return Object.entries(clusterFileOptions(cluster)).flatMap(([name, values]) =>
    [values].flat().flatMap((value) => [`--${name}`, value]),
  );
}

function expandHomeInConnection(reach: NodeConnection): NodeConnection {
  switch (reach.kind) {
    case "local":
      return reach;
    case "root":
      return { ...reach, root: expandHome(reach.root) };
    case "ssh": {
      const home = reach.asInvokingUser === true ? findUserSession()?.home : undefined;
      return {
        ...reach,
        identityFile: reach.identityFile === null ? null : expandHome(reach.identityFile, home),
        sshConfig: reach.sshConfig === null ? null : expandHome(reach.sshConfig, home),
        ...(reach.sudoPasswordFile === undefined
          ? {}
          : { sudoPasswordFile: expandHome(reach.sudoPasswordFile, home) }),
      };
    }
  }
}

function expandHome(path: string, home?: string): string {
  return path === "~" || path.startsWith("~/") ? join(home ?? homedir(), path.slice(1)) : path;
}
