// Opens a target for the cluster of a kubeconfig. It includes this machine only if that is a node of the same cluster.
import { join, resolve } from "node:path";
import type { Facts } from "../../core/checks/facts.ts";
import { compareWithNodes } from "../../core/checks/nodes/named-cluster.ts";
import { certificatesIn } from "../../core/checks/observe.ts";
import { isForbidden } from "../../core/checks/unreadable.ts";
import type { ClusterAccess } from "../../core/formats/cluster-access.ts";
import type { KubeconfigSelection } from "../../core/model/cluster/cluster.ts";
import type { SkippedNodes, NamedCluster } from "../../core/model/cluster/named-cluster.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { Certificate } from "../../core/pki/certificate.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import { kubeSource, openKubeSource } from "../../drivers/kubernetes/client/kube-source.ts";
import { readPem } from "../../drivers/kubernetes/client/kubeconfig-files.ts";
import type { FileCache } from "../snapshot/file-cache.ts";
import { identifyNode } from "../snapshot/gather.ts";
import { readSnapshot } from "../snapshot/read-snapshot.ts";
import {
  type Target,
  type TargetOptions,
  singlePlace,
  userStateDirectory,
  type KubeconfigTarget,
  type SingleNodeTarget,
  openTargetFiles,
} from "./target.ts";

export type KubeconfigTargetOptions = Pick<
  TargetOptions,
  "environment" | "session" | "stateDirectory" | "isMachineClock"
>;

interface KubeconfigCluster {
  readonly selection: KubeconfigSelection;
  readonly access: ClusterAccess;
  readonly trusted: readonly Certificate[];
}

/**
 * Opens a target without nodes for the cluster of a kubeconfig, without connecting to it.
 * @throws AppError `kubeconfig-missing`, `kubeconfig-unusable`, `input-unreadable`
 */
export async function openKubeconfigTarget(
  selection: KubeconfigSelection,
  options: KubeconfigTargetOptions,
): Promise<KubeconfigTarget> {
  const cluster = await readKubeconfigCluster(selection, options);
  return withoutNodes(cluster, { because: "not-a-node" }, options);
}

export interface SelectionOptions extends KubeconfigTargetOptions {
  readonly at: number;
  /** True if no option names the kubeconfig. A node is then still usable if there is no usable kubeconfig. */
  readonly isImplied: boolean;
  /** True for a repair and for the commands on its run. A user who cannot read the node's files cannot keep runs there either. */
  readonly isForRuns: boolean;
  /** True for a read-only command, which also reports a node of another cluster. */
  readonly isQuery: boolean;
}

/**
 * Returns `local`, the target of this machine, if the machine is a node of the kubeconfig's cluster. With an implied kubeconfig,
 * it is enough that no CA contradicts this. Otherwise, returns a target without nodes, which a read-only command on a node
 * gets as `selected` of `local`.
 * @throws AppError `kubeconfig-missing`, `kubeconfig-unusable`, `input-unreadable`
 */
export async function selectByKubeconfig(
  local: SingleNodeTarget,
  selection: KubeconfigSelection,
  options: SelectionOptions,
): Promise<Target> {
  const node = await readLocalNode(local, options.at);
  let cluster: KubeconfigCluster;
  try {
    cluster = await readKubeconfigCluster(selection, options);
  } catch (error) {
    if (options.isImplied && node !== "not-a-node" && isAppError(error)) return local;
    throw error;
  }
  if (typeof node === "string") return withoutNodes(cluster, { because: node }, options);
  const named = compareClusters(cluster, [{ name: node.inventory.nodes[0]?.node ?? "", facts: node }]);
  const isKept = named.match === "same" || (named.match === "unknown" && options.isImplied);
  const isUnreadable =
    named.match !== "different" && (options.isForRuns || !isKept) && hasForbiddenFiles(node);
  if (!isKept || isUnreadable) {
    const skipped: SkippedNodes = isUnreadable
      ? { because: "unreadable" }
      : { because: "other-cluster", named };
    const target = withoutNodes(cluster, skipped, options);
    const readsNode = options.isQuery && !(options.isForRuns && hasForbiddenFiles(node));
    return readsNode ? { ...local, named, selected: { is: "other", target } } : target;
  }
  // The clusters may differ. A check then covers only the node, and a repair only the cluster that kubectl would change.
  if (named.match === "unknown" && !options.isForRuns) return local;
  return { ...local, ...(!options.isImplied && { named }), selected: { is: "same", kubeconfig: selection } };
}

/**
 * Compares the CAs that a kubeconfig trusts with those of the target's nodes. The cluster's API is not contacted.
 * @throws AppError the errors of the kubeconfig, or the error that prevents reading a single node
 */
export async function compareNamedCluster(
  target: Target,
  selection: KubeconfigSelection,
  at: number,
): Promise<NamedCluster> {
  const cluster = await readKubeconfigCluster(selection, target);
  const { nodes } = await readSnapshot(target, { at, allowsMixedProfiles: true, afterRead: "keep" });
  return compareClusters(cluster, nodes);
}

function compareClusters(
  { access: { context, cluster }, trusted }: KubeconfigCluster,
  nodes: Parameters<typeof compareWithNodes>[1],
): NamedCluster {
  const { place, server } = cluster;
  return { context: context ?? "", kubeconfig: place.path, server, ...compareWithNodes(trusted, nodes) };
}

async function readKubeconfigCluster(
  { kubeconfig, context }: KubeconfigSelection,
  { environment, session }: KubeconfigTargetOptions,
): Promise<KubeconfigCluster> {
  const access = await openKubeSource(kubeSource({ environment, kubeconfig }), {
    environment,
    session,
    context,
  });
  const { authority, place } = access.cluster;
  const trusted = certificatesIn((await readPem(authority, place)) ?? new Uint8Array());
  return { selection: { kubeconfig, context }, access, trusted };
}

async function readLocalNode(local: Target, at: number): Promise<Facts | "not-a-node" | "unreadable"> {
  const place = singlePlace(local);
  // A running kube-apiserver alone does not make a node: test environments start one on a workstation.
  const { running: _, ...filesOnly } = place;
  let files: FileCache | undefined;
  try {
    files = openTargetFiles(local, place, { keepsFiles: true });
    const node = local.choice.id === null ? filesOnly : place;
    return await (await identifyNode(node, local.choice, files)).readFacts({ at });
  } catch (error) {
    if (isAppError(error, "not-a-node")) return "not-a-node";
    if (isAppError(error, "store-unreadable")) return "unreadable";
    throw error;
  } finally {
    files?.close();
  }
}

/** Ignores the copies in home directories, which even root may be unable to read on a network file system. */
function hasForbiddenFiles({ slots, authorities }: Facts): boolean {
  const own = [...slots.values()].filter(({ slot }) => slot.management !== "copy");
  return [
    ...own.flatMap(({ certificate, key }) => [certificate, key]),
    ...[...authorities.values()].flatMap(({ certificate, key }) => [certificate, key]),
  ].some((stored) => stored.state === "unreadable" && isForbidden(stored.reason));
}

function withoutNodes(
  cluster: KubeconfigCluster,
  skippedNodes: SkippedNodes,
  { environment, session, stateDirectory, isMachineClock }: KubeconfigTargetOptions,
): KubeconfigTarget {
  return {
    kind: "kubeconfig",
    places: [],
    choice: { id: null, params: {} },
    stateDirectory: resolve(stateDirectory ?? join(userStateDirectory(environment), stateName(cluster))),
    environment,
    session,
    isMachineClock,
    kubeconfig: cluster.selection,
    skippedNodes,
  };
}

/**
 * Names the state directory after the API server's URL and the CA's key, which a CA renewal keeps. Context names are not unique,
 * and a tunnel gives several clusters the same URL.
 */
function stateName({ access, trusted }: KubeconfigCluster): string {
  const server = access.cluster.server.replace(/\/+$/, "");
  const host = server.replace(/^https:\/\//, "").replaceAll(/[^\w.]+/g, "-");
  const identity = Buffer.concat([Buffer.from(server), trusted[0]?.spkiDer ?? new Uint8Array()]);
  return `api-${host.slice(0, 48)}-${sha256Hex(identity).slice(0, 12)}`;
}
