// Reads the FACTS of `lab up --like`: one `perennial collect` output per node, or directories of them.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { gather } from "../../app/snapshot/gather.ts";
import { collectedNode, readFacts, unpackedFacts } from "../../app/target/collected-node.ts";
import type { CollectedNodeData } from "../../core/checks/collected/collected.ts";
import { type Kubeconfig, parseKubeconfig } from "../../core/formats/kubeconfig.ts";
import {
  type KubeletConfig,
  parseKubeletConfig,
  parseKubeletFlags,
} from "../../core/formats/kubelet-config.ts";
import { type StaticPod, parseManifest } from "../../core/formats/manifest.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";

export interface CollectedHost {
  readonly name: string;
  readonly profile: string;
  readonly collected: CollectedNodeData;
  /** The static pods in the kubelet's manifest directory, by path. */
  readonly pods: ReadonlyMap<string, StaticPod>;
  readonly kubeconfigs: ReadonlyMap<string, Kubeconfig>;
  readonly kubelet: { readonly config: KubeletConfig | null; readonly flags: ReadonlyMap<string, string> };
}

/** A valid node name. It is used as a directory name, a host name and a certificate name. */
const nodeName = /^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/;
/** Names that the lab uses in its own directory. */
const taken: ReadonlySet<string> = new Set(["bin", "ssh", "lb", "lab.json", "cluster.yaml", "balancer.log"]);

/**
 * Reads the files that `collect` wrote, and returns their nodes sorted by name.
 * @throws AppError `input-unreadable`, `facts-damaged`, `not-a-node`, `value-invalid`
 */
export async function readCollectedHosts(
  paths: readonly string[],
  at: number,
): Promise<readonly CollectedHost[]> {
  const hosts: CollectedHost[] = [];
  for (const path of paths.flatMap(filesIn)) hosts.push(await readHost(path, at));
  const names = hosts.map(({ name }) => name);
  const refused = names.find(
    (name, index) => !nodeName.test(name) || taken.has(name) || names.indexOf(name) !== index,
  );
  if (refused !== undefined) {
    const expected = makeReason("expect-facts-per-node");
    throw new AppError("value-invalid", { what: foreignText("--like"), value: refused, expected });
  }
  return hosts.toSorted((a, b) => a.name.localeCompare(b.name));
}

function filesIn(path: string): readonly string[] {
  if (!isFolder(path)) return [path];
  const files = readdirSync(path, { withFileTypes: true }).filter((entry) => entry.isFile());
  const names = files.map(({ name }) => name).filter((name) => !name.startsWith("."));
  if (names.length === 0)
    throw new AppError("input-unreadable", { path, reason: makeReason("no-such-file") });
  return names.sort().map((name) => join(path, name));
}

function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (cause) {
    // For example, `facts.txt/` is a file with a trailing slash.
    const reason = cause instanceof Error && "code" in cause ? String(cause.code) : "unreadable";
    throw new AppError("input-unreadable", { path, reason: foreignText(reason) }, { cause });
  }
}

async function readHost(path: string, at: number): Promise<CollectedHost> {
  const node = collectedNode(await unpackedFacts(await readFacts(path), path), path);
  const { inventory } = await gather(node, { id: null, params: {} }, at);
  const [found] = inventory.nodes;
  if (!found) throw new TypeError("a node was read and is not in the inventory");
  const { collected } = node;
  const kubelet = kubeletOf(collected);
  const directory = kubelet.config?.staticPodPath ?? kubelet.flags.get("pod-manifest-path") ?? manifests;
  return {
    name: found.node,
    profile: inventory.profile.id,
    collected,
    pods: readable(collected, (one) => one.startsWith(`${directory.replace(/\/$/, "")}/`), parseManifest),
    kubeconfigs: readable(collected, (one) => /\.conf$|\/config$/.test(one), parseKubeconfig),
    kubelet,
  };
}

const manifests = "/etc/kubernetes/manifests";
/** In the order in which systemd reads them. */
const flagFiles = [
  "/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf",
  "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf",
  "/var/lib/kubelet/kubeadm-flags.env",
  "/etc/default/kubelet",
  "/etc/sysconfig/kubelet",
] as const;

function kubeletOf(collected: CollectedNodeData): CollectedHost["kubelet"] {
  const [config = null] = readable(
    collected,
    (path) => path === "/var/lib/kubelet/config.yaml",
    parseKubeletConfig,
  ).values();
  const texts = flagFiles.map((path) => collected.files.get(path));
  const flags = texts.flatMap((file) =>
    file?.state === "found" ? [...parseKubeletFlags(Buffer.from(file.bytes).toString("utf8"))] : [],
  );
  return { config, flags: new Map(flags) };
}

/** Parses the matching files. Invalid ones are skipped here, because `check` reports them. */
function readable<T>(
  { files }: CollectedNodeData,
  matches: (path: string) => boolean,
  parse: (bytes: Uint8Array) => T,
): ReadonlyMap<string, T> {
  const found = [...files.values()].flatMap((file): readonly (readonly [string, T])[] => {
    if (file.state !== "found" || !matches(file.path)) return [];
    try {
      return [[file.path, parse(file.bytes)]];
    } catch (error) {
      if (isAppError(error)) return [];
      throw error;
    }
  });
  return new Map(found);
}
