// Connects to the node's API server and, if it is unhealthy, to the processes that it depends on.
import type { Facts } from "../../../core/checks/facts.ts";
import {
  describeOutage,
  isBadOrSilent,
  findOwnedApiEndpoint,
  presentsExpired,
} from "../../../core/checks/nodes/api-outage.ts";
import type { ApiOutage } from "../../../core/model/checks/outage.ts";
import { discoverLive } from "../../../drivers/discovery/processes/live.ts";
import { componentStarts } from "../../../drivers/discovery/processes/local-processes.ts";
import { openProbes } from "../../../drivers/network/probes.ts";
import { readApiClients } from "../../target/api-clients.ts";
import type { NodeSnapshot } from "../snapshot.ts";

/** Probes a node's API server and describes its outage. Returns null if the API server is healthy or the node has none. */
export async function probeApiServer({
  facts,
  live,
  discovery,
  files,
}: NodeSnapshot): Promise<ApiOutage | null> {
  const [node] = facts.inventory.nodes;
  if (node?.owner !== undefined) return probeReadOnlyDistribution(facts);
  if (node?.consumers.some(({ name }) => name === "kube-apiserver") !== true) return null;
  const inventory = live?.facts.inventory ?? (await discovery.readProcesses(discoverLive, facts));
  const find = (name: string) => inventory.processes.find(({ consumer }) => consumer === name);
  const [api, kubelet] = [find("kube-apiserver"), find("kubelet")?.health];
  if (api?.health.form !== "http") return null;
  const { endpoint, path } = api.health;
  const probes = openProbes({ clients: readApiClients(inventory, files) });
  // Use the results of the snapshot, so that a hanging server is not waited for twice.
  const known = live?.facts.processes.get("kube-apiserver");
  const [listener] = api.endpoints;
  const [health, served] = await Promise.all([
    known?.state === "running" ? known.healthFailure : probes.checkHealth(endpoint, path),
    live?.facts.served.get(listener?.id ?? "") ?? probes.served(listener?.endpoint ?? endpoint),
  ]);
  if (!isBadOrSilent(health) && !presentsExpired(served, facts)) return null;
  const member = inventory.etcd?.clients.find(({ scheme }) => scheme === "https");
  const [etcd, isKubeletDown] = await Promise.all([
    member === undefined ? null : probes.served(member),
    api.manifest !== null &&
      kubelet?.form === "http" &&
      probes.checkHealth(kubelet.endpoint, kubelet.path).then((failure) => failure?.state === "bad"),
  ]);
  const startedAt = componentStarts().get("kube-apiserver") ?? null;
  return describeOutage(facts, { endpoint, served, health, etcd, isKubeletDown, startedAt });
}

/**
 * Probes the API server of a distribution that renews its own certificates. Only the TLS handshake is tried, because these
 * distributions reject anonymous health checks.
 */
async function probeReadOnlyDistribution(facts: Facts): Promise<ApiOutage | null> {
  const endpoint = findOwnedApiEndpoint(facts);
  if (endpoint === null) return null;
  const served = await openProbes().served(endpoint);
  if (!isBadOrSilent(served) && !presentsExpired(served, facts)) return null;
  return describeOutage(facts, {
    endpoint,
    served,
    health: null,
    etcd: null,
    isKubeletDown: false,
    startedAt: null,
  });
}
