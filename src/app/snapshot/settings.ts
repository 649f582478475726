// Reads what a reconfiguration needs in addition to the snapshot of a renewal.
import type { CsrFacts } from "../../core/checks/in-cluster/facts.ts";
import { tryParseEndpoint } from "../../core/formats/hosts.ts";
import type { NodeName } from "../../core/model/address.ts";
import { hasHealthyApiServer } from "../../core/model/cluster/live.ts";
import type { RegisteredNode } from "../../core/model/cluster/registered-node.ts";
import { distinct } from "../../core/model/distinct.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import { findReadinessApis } from "../../core/plan/common/readiness.ts";
import { type ReconfigurationInput, refuseReconfiguration } from "../../core/plan/reconfigure/input.ts";
import { discoverClusterHints } from "../../drivers/discovery/cluster-hints.ts";
import { discoverSettings } from "../../drivers/discovery/files/settings.ts";
import { readStoredNodes } from "../../drivers/etcd/stored-nodes.ts";
import { readClusterNames } from "../../drivers/kubernetes/in-cluster/read-csrs.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { tryServers } from "../target/cluster-apis.ts";
import type { SnapshotWithFacts, Snapshot } from "./snapshot.ts";

/** @throws AppError `reconfiguration-refused` unless the nodes are running machines */
export async function readSettings(
  snapshot: SnapshotWithFacts,
): Promise<Pick<ReconfigurationInput, "nodes" | "names" | "otherNodes">> {
  const nodes = await inParallel(
    snapshot.nodes,
    maxConcurrentNodes,
    async ({ name, place, live, discovery }) => {
      const network = await place.network?.();
      if (!live || !network)
        throw refuseReconfiguration(live && !live.port.network ? "not-kubeadm" : "files-only", name);
      return {
        ...(await discovery.readHints(discoverSettings)),
        heldAddresses: network.held,
        live: live.facts,
      };
    },
  );
  const names = await readNames(snapshot);
  const known = [...(names?.nodes ?? (await readNodesFromEtcd(snapshot))), ...snapshot.unread].map(
    ({ name }) => name,
  );
  return {
    nodes,
    names,
    otherNodes: distinct(known).filter((name) => nodes.every(({ node }) => node !== name)),
  };
}

async function readNames({ target, facts, live, store }: SnapshotWithFacts): Promise<CsrFacts | null> {
  const servers = findReadinessApis(facts, live.filter(hasHealthyApiServer), new Set()).apis;
  if (servers.length === 0) return null;
  const request = { place: { id: "cluster", servers }, path: "/readyz" } as const;
  const names = await orError(
    tryServers(target, store, request, (client) => readClusterNames(client).finally(() => client.close())),
  );
  return isAppError(names) ? null : names;
}

async function readNodesFromEtcd({ nodes }: Snapshot): Promise<readonly RegisteredNode[]> {
  const member = nodes.find(({ live }) => live?.facts.inventory.etcd != null);
  const database = (await member?.discovery.readHints(discoverClusterHints))?.database;
  return (database && (await readStoredNodes(database.read))) ?? [];
}

/** Returns the nodes from which `HOST:PORT` does not lead to one of the cluster's API servers. */
export async function listNodesWithoutAccess(
  { nodes, live: all }: Snapshot,
  address: string,
): Promise<readonly NodeName[]> {
  const endpoint = tryParseEndpoint(address);
  const known = new Set(
    all.flatMap(({ inventory, served }) =>
      inventory.processes
        .filter(({ consumer }) => consumer === "kube-apiserver")
        .flatMap(({ endpoints }) => endpoints)
        .map(({ id }) => served.get(id))
        .flatMap((found) => (found?.state === "served" ? found.certificateSha256 : [])),
    ),
  );
  const failed = await inParallel(nodes, maxConcurrentNodes, async ({ name, live }) => {
    const found = endpoint && (await live?.port.probes.served(endpoint));
    return found?.state === "served" && known.has(found.certificateSha256) ? [] : [name];
  });
  return failed.flat();
}
