// Finds the other nodes of a cluster from one node: from the running etcd and API server, or from etcd's database when they are
// down.
import type { ObservationResult } from "../../core/model/checks/verification.ts";
import type { ClusterDraft, SourcedValue, ClusterSource } from "../../core/model/cluster/cluster-draft.ts";
import type { RegisteredNode } from "../../core/model/cluster/registered-node.ts";
import { isFailure } from "../../core/model/observation.ts";
import { parseAddress } from "../../core/model/parse-address.ts";
import { etcdAccess } from "../../core/plan/common/etcd-access.ts";
import { findReadinessApis } from "../../core/plan/common/readiness.ts";
import {
  type ClusterHints,
  parseUrlHost,
  discoverClusterHints,
} from "../../drivers/discovery/cluster-hints.ts";
import { type ListedMember, listEtcdMembers } from "../../drivers/etcd/etcd-members.ts";
import { readStoredMembers } from "../../drivers/etcd/stored-members.ts";
import { readStoredNodes } from "../../drivers/etcd/stored-nodes.ts";
import { listRegisteredNodes } from "../../drivers/kubernetes/probes/node-reports.ts";
import { withEtcdTarget } from "../../engine/steps/processes/etcd-target.ts";
import { systemPorts } from "../target/engine-ports.ts";
import type { NodeSnapshot } from "./snapshot.ts";

export interface ClusterNodes extends Pick<ClusterDraft, "noMemberList"> {
  readonly hints: ClusterHints;
  /** The etcd members, including the one on this node. */
  readonly members: readonly { readonly name: string; readonly address: SourcedValue | null }[];
  /** The cluster's Node objects; null if none could be read. */
  readonly registered: { readonly nodes: readonly RegisteredNode[]; readonly source: ClusterSource } | null;
}

interface LiveResults {
  readonly members: ObservationResult<readonly ListedMember[]>;
  readonly nodes: readonly RegisteredNode[] | null;
}

const notQueried: LiveResults = { members: { state: "skipped" }, nodes: null };

export async function findClusterNodes(node: NodeSnapshot, signal: AbortSignal): Promise<ClusterNodes> {
  const hints = await node.discovery.readHints(discoverClusterHints);
  const live = hints.hasEtcd || hints.hasApiServer ? await askServers(node, hints, signal) : notQueried;
  return withMovedMembers({
    hints,
    ...(await findMembers(hints, live)),
    registered: await findRegistered(hints, live),
  });
}

/** Prefers the Node objects of a stacked control plane to the member list in etcd's file, which may have former addresses. */
function withMovedMembers(found: ClusterNodes): ClusterNodes {
  const { hints, members, registered } = found;
  if (registered === null || !hints.hasApiServer || hints.isEtcdSeparate) return found;
  const servers = registered.nodes.filter(({ isControlPlane }) => isControlPlane);
  const hasMoved = members.some(
    ({ address }) =>
      address?.source.kind === "etcd-data" && servers.every((node) => node.address !== address.value),
  );
  if (!hasMoved || servers.length !== members.length) return found;
  return {
    ...found,
    members: servers.map(({ name, address }) => ({
      name,
      address: { value: address ?? name, source: registered.source },
    })),
  };
}

async function findMembers(
  { hasEtcd, database, members: inManifest }: ClusterHints,
  { members: listed }: LiveResults,
): Promise<Omit<ClusterNodes, "registered" | "hints">> {
  if (!hasEtcd) return { members: [], noMemberList: "no-etcd" };
  if (listed.state === "seen") {
    // A member without a name was added and has never started.
    const members = listed.value.flatMap(({ name, peerUrls: [peerUrl = ""] }) =>
      name === "" ? [] : [{ name, peerUrl }],
    );
    return { members: withAddresses(members, { kind: "member-list" }), noMemberList: null };
  }
  const stored = database && (await readStoredMembers(database.read));
  if (database && stored) {
    const members = withAddresses(stored, { kind: "etcd-data", path: database.path }).map(
      ({ name, address }) => {
        const named = inManifest.find((member) => member.address.value === address?.value);
        return { name: name === "" ? (named?.name ?? address?.value ?? "") : name, address };
      },
    );
    return { members, noMemberList: null };
  }
  const noMemberList = isFailure(listed) ? { reason: listed.reason } : "files-only";
  return { members: inManifest, noMemberList };
}

function withAddresses(
  members: readonly { readonly name: string; readonly peerUrl: string }[],
  source: ClusterSource,
): ClusterNodes["members"] {
  return members.map(({ name, peerUrl }) => {
    const value = parseUrlHost(peerUrl);
    return { name, address: value === null ? null : { value, source } };
  });
}

async function findRegistered(
  { database }: ClusterHints,
  live: LiveResults,
): Promise<ClusterNodes["registered"]> {
  if (live.nodes !== null) return { nodes: live.nodes, source: { kind: "api" } };
  if (database === null) return null;
  const nodes = await readStoredNodes(database.read);
  // An empty list means that the Node objects are encrypted at rest or stored elsewhere.
  return nodes === null || nodes.length === 0
    ? null
    : { nodes, source: { kind: "etcd-data", path: database.path } };
}

async function askServers(
  node: NodeSnapshot,
  { hasEtcd }: ClusterHints,
  signal: AbortSignal,
): Promise<LiveResults> {
  if (!node.live) return notQueried;
  const etcd = hasEtcd ? etcdAccess(node.facts, node.live.facts) : null;
  const [api] = findReadinessApis(node.facts, [node.live.facts], new Set()).apis;
  const store = node.files;
  const listNodes = async (): Promise<LiveResults["nodes"]> => {
    const found = api && (await store.read(parseAddress(api.kubeconfig)));
    if (!api || found?.state !== "present") return null;
    try {
      return await listRegisteredNodes({ ...api, kubeconfig: found.bytes }, signal);
    } finally {
      found.bytes.fill(0);
    }
  };
  const [members, nodes] = await Promise.all([
    etcd === null
      ? notQueried.members
      : withEtcdTarget({ ...systemPorts(), store }, etcd, (target) => listEtcdMembers(target, signal)),
    listNodes(),
  ]);
  return { members, nodes };
}
