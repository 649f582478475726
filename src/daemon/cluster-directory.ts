// Reads the cluster files of a directory. A file is parsed again only if it has changed.
import { createHash } from "node:crypto";
import type { Stats } from "node:fs";
import { lstat } from "node:fs/promises";
import { basename, resolve } from "node:path";
import {
  clusterFileArguments,
  isProfileFile,
  listClusterFiles,
  readClusterFile,
  requireRegularFile,
} from "../app/target/cluster-files.ts";
import { defaultRenewalPolicy } from "../core/model/cluster/renewal-policy.ts";
import { AppError } from "../core/model/errors.ts";
import type { ClusterFile, ClusterSource } from "./model/cluster-file.ts";
import { localizeError } from "./model/localized-text.ts";

interface CachedFile {
  /** Changes whenever the file's content or permissions change. */
  readonly version: string;
  /** Null for a profile file. */
  readonly file: ClusterFile | null;
}

/** `except` are files in the directory that describe no cluster, such as the web configuration. */
export function openClusterDirectory(directory: string, except: readonly string[]): ClusterSource {
  let cache = new Map<string, CachedFile>();
  const excluded = new Set(except.map((path) => resolve(path)));
  return {
    directory,
    list: async () => {
      const paths = (await listClusterFiles(directory)).map((path) => resolve(path));
      const next = new Map<string, CachedFile>();
      const files = new Map<string, ClusterFile>();
      for (const path of paths.filter((one) => !excluded.has(one))) {
        const stem = basename(path).replace(/\.ya?ml(?:\.txt)?$/i, "");
        // a.yaml and a.yml are two clusters.
        const id = files.has(stem) ? basename(path) : stem;
        const entry = await readIfChanged({ id, path }, cache.get(path));
        if (entry === null) continue;
        next.set(path, entry);
        if (entry.file !== null) files.set(id, entry.file);
      }
      cache = next;
      return [...files.values()];
    },
  };
}

type FileName = Pick<ClusterFile, "id" | "path">;

/** Returns null if the file was removed after the directory was listed. Any other problem makes the file invalid. */
async function readIfChanged(name: FileName, cached: CachedFile | undefined): Promise<CachedFile | null> {
  const { id, path } = name;
  let stats: Stats;
  try {
    stats = await requireRegularFile(path);
  } catch (error) {
    // A symbolic link whose target is missing still exists.
    return lstat(path).then(
      () => ({ version: "", file: toInvalidFile(name, error) }),
      () => null,
    );
  }
  const version = [id, stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs].join(" ");
  // An invalid file may become valid without changing, for example when the profile file that it names appears.
  if (cached?.version === version && !cached.file?.error) return cached;
  return { version, file: await parseFile(name).catch((error: unknown) => toInvalidFile(name, error)) };
}

async function parseFile({ id, path }: FileName): Promise<ClusterFile | null> {
  if (await isProfileFile(path)) return null;
  const cluster = await readClusterFile(path);
  const { name, profile, params, nodes, api, scope, labels = {}, upkeep, unsafeSettings: faults } = cluster;
  const target = createHash("sha256")
    .update(
      JSON.stringify([
        name,
        profile,
        params,
        nodes,
        api,
        cluster.copies,
        cluster.globalCluster,
        cluster.validitySeconds,
        // Appended only if set, so that the hash of other files, and with it their approvals, stays the same.
        ...(scope === undefined ? [] : [scope]),
        ...(cluster.acceptsUncheckedBackends ? ["acceptUncheckedBackends"] : []),
      ]),
    )
    .digest("hex");
  const isLive = api !== undefined || nodes.some(({ reach }) => reach.kind !== "root");
  return {
    id,
    path,
    targetArgs: clusterFileArguments(cluster, path),
    labels,
    // The windows and the automatic renewal of a refused file must not be shown as if they applied.
    policy: faults === undefined ? upkeep : { ...defaultRenewalPolicy, before: upkeep.before },
    ...(cluster.requiredApprovals !== undefined && { requiredApprovals: cluster.requiredApprovals }),
    target,
    isLive,
    ...(scope && { isScanOnly: true }),
    error:
      faults === undefined ? null : localizeError(new AppError("cluster-invalid", { path, faults }), path),
  };
}

function toInvalidFile({ id, path }: FileName, error: unknown): ClusterFile {
  return {
    id,
    path,
    targetArgs: ["-f", path],
    labels: {},
    policy: defaultRenewalPolicy,
    target: null,
    isLive: false,
    error: localizeError(error, path),
  };
}
