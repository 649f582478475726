// Discovers a cluster from the files of one node: its name, the node's address, the etcd members and the API server URLs.
import { parseKubeconfig } from "../../core/formats/kubeconfig.ts";
import type { SourcedValue } from "../../core/model/cluster/cluster-draft.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { Profile } from "../../core/profile/profile.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { type Discovery, flagValue, expandPathTemplate, findFlagOrigin } from "./context.ts";
import { sansFromUrl } from "./files/expected-names.ts";
import { type EtcdDatabase, etcdDatabase } from "./processes/etcd-membership.ts";
import { missingManifests, withRestoredManifests } from "./processes/missing-manifests.ts";
import { readPods } from "./processes/static-pods.ts";

export interface ClusterHints {
  /** The cluster's name in the kubeconfigs. */
  readonly cluster: SourcedValue | null;
  readonly node: string;
  readonly address: SourcedValue | null;
  readonly hasApiServer: boolean;
  readonly hasEtcd: boolean;
  /** True for a systemd etcd next to an API server. Its members need not be control-plane nodes, or have their names. */
  readonly isEtcdSeparate: boolean;
  /** The database of the node's etcd member; null if there is none. */
  readonly database: EtcdDatabase | null;
  /** The etcd members in this node's manifest, including its own. */
  readonly members: readonly { readonly name: string; readonly address: SourcedValue }[];
  /** The API server URLs in the kubeconfigs, except those that point to this node. */
  readonly servers: readonly SourcedValue[];
}

export async function discoverClusterHints(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<ClusterHints> {
  const discovery = await withMoved({ view, profile, params, ...(await readPods(view, profile, params)) });
  const address = flagSign(discovery, "kube-apiserver", "advertise-address") ?? peerSign(discovery);
  const hasApiServer = discovery.pods.has("kube-apiserver");
  const etcd = discovery.pods.get("etcd");
  const hasEtcd = etcd !== undefined;
  const isEtcdSeparate = etcd?.unit !== undefined && hasApiServer;
  const kubeconfigs = await clustersOf(discovery);
  const hosts = new Set([address?.value, "127.0.0.1", "localhost", "::1"]);
  return {
    cluster: kubeconfigs.map(({ name }) => name).find(({ value }) => value !== "") ?? null,
    node: view.node,
    address,
    hasApiServer,
    hasEtcd,
    isEtcdSeparate,
    database: etcd === undefined ? null : etcdDatabase(view, etcd.pod),
    members: hasEtcd ? membersOf(discovery) : [],
    servers: unique(kubeconfigs.flatMap(({ server }) => (server === null ? [] : [server]))).filter(
      ({ value }) => !hosts.has(parseUrlHost(value) ?? ""),
    ),
  };
}

/** Adds the pods whose manifests were moved away, reading them from their current location. */
async function withMoved(discovery: Discovery): Promise<Discovery> {
  const missing = await missingManifests(discovery, []);
  return withRestoredManifests(
    discovery,
    missing.map((one) => ({ ...one, manifest: one.found ?? one.manifest })),
  );
}

function flagSign(discovery: Discovery, component: string, flag: string): SourcedValue | null {
  const entry = discovery.pods.get(component);
  const value = entry && flagValue(entry.pod, flag);
  if (!entry || value === undefined || value === "") return null;
  const { source, field } = findFlagOrigin(entry, flag);
  return { value, source: { kind: "file", path: source, field } };
}

function peerSign(discovery: Discovery): SourcedValue | null {
  const sign = flagSign(discovery, "etcd", "initial-advertise-peer-urls");
  const host = sign && parseUrlHost(sign.value.split(",")[0] ?? "");
  return sign && host !== null ? { ...sign, value: host } : null;
}

/**
 * Parses `--initial-cluster` (`m1=https://192.0.2.11:2380,m2=...`). kubeadm lists the members that existed when the node joined.
 */
function membersOf(discovery: Discovery): ClusterHints["members"] {
  const sign = flagSign(discovery, "etcd", "initial-cluster");
  return (sign?.value ?? "").split(",").flatMap((pair) => {
    const cut = pair.indexOf("=");
    const host = parseUrlHost(pair.slice(cut + 1));
    if (sign === null || cut < 1 || host === null) return [];
    return [{ name: pair.slice(0, cut), address: { ...sign, value: host } }];
  });
}

interface KubeconfigSign {
  readonly name: SourcedValue;
  readonly server: SourcedValue | null;
}

async function clustersOf(discovery: Discovery): Promise<readonly KubeconfigSign[]> {
  const found: KubeconfigSign[] = [];
  for (const { path: template } of discovery.profile.kubeconfigs) {
    const path = expandPathTemplate(discovery, template);
    const reading = await discovery.view.read(path);
    if (reading.state !== "present") continue;
    for (const { name, server } of clustersIn(reading.bytes)) {
      const source = { kind: "file", path, field: "server" } as const;
      found.push({
        name: { value: name, source: { kind: "file", path, field: "clusters" } },
        server: server === undefined ? null : { value: server, source },
      });
    }
  }
  return found;
}

/** Returns the clusters of a kubeconfig, or none if it is malformed. `check` reports that separately. */
function clustersIn(bytes: Uint8Array): readonly { readonly name: string; readonly server?: string }[] {
  try {
    return parseKubeconfig(bytes).clusters;
  } catch (error) {
    if (isAppError(error)) return [];
    throw error;
  }
}

/** Returns the host of a URL with any scheme, or null if it has none. */
export function parseUrlHost(url: string): string | null {
  return sansFromUrl(url.replace(/^[a-z]+:/i, "https:"), "")[0]?.value ?? null;
}

function unique(signs: readonly SourcedValue[]): readonly SourcedValue[] {
  return [...new Map(signs.toReversed().map((sign) => [sign.value, sign])).values()].toReversed();
}
