// Connects to the node's API server and, if it is unhealthy, to the processes that it depends on.
import type { ApiOutage } from "../../../core/model/outage.ts";
import { describeOutage, findOwnedApiEndpoint, presentsExpired } from "../../../core/policy/api-outage.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import { discoverLive } from "../../../drivers/discovery/live.ts";
import { componentStarts } from "../../../drivers/discovery/local-processes.ts";
import { openProbes } from "../../../drivers/health/probes.ts";
import { readApiClients } from "../../target/api-clients.ts";
import { type ProfileChoice, gatherLiveInventory } from "../gather.ts";
import type { Place } from "../../target/place.ts";

/** Probes a node's API server and describes its outage. Returns null if the API server is healthy or the node has none. */
export async function probeApiServer(
  { place, facts }: { readonly place: Place; readonly facts: Facts },
  choice: ProfileChoice,
): Promise<ApiOutage | null> {
  const [node] = facts.inventory.nodes;
  if (node?.owner !== undefined) return probeReadOnlyDistribution(facts);
  if (node?.consumers.some(({ name }) => name === "kube-apiserver") !== true) return null;
  const inventory = await gatherLiveInventory(place, choice, discoverLive);
  const find = (name: string) => inventory.processes.find(({ consumer }) => consumer === name);
  const [api, kubelet] = [find("kube-apiserver"), find("kubelet")?.health];
  if (api?.health.form !== "http") return null;
  const { endpoint, path } = api.health;
  const probes = openProbes({ clients: readApiClients(inventory, (name) => place.openStore(name)) });
  const [healthError, served] = await Promise.all([
    probes.checkHealth(endpoint, path),
    probes.served(api.endpoints[0]?.endpoint ?? endpoint),
  ]);
  if (healthError === null && !presentsExpired(served, facts)) return null;
  const member = inventory.etcd?.clients.find(({ scheme }) => scheme === "https");
  const [etcd, isKubeletDown] = await Promise.all([
    member === undefined ? null : probes.served(member),
    api.manifest !== null &&
      kubelet?.form === "http" &&
      probes.checkHealth(kubelet.endpoint, kubelet.path).then((problem) => problem !== null),
  ]);
  const startedAt = componentStarts().get("kube-apiserver") ?? null;
  return describeOutage(facts, { endpoint, served, etcd, isKubeletDown, startedAt });
}

/**
 * Probes the API server of a distribution that renews its own certificates. Only the TLS handshake is tried, because these
 * distributions reject anonymous health checks.
 */
async function probeReadOnlyDistribution(facts: Facts): Promise<ApiOutage | null> {
  const endpoint = findOwnedApiEndpoint(facts);
  if (endpoint === null) return null;
  const served = await openProbes().served(endpoint);
  if (served.state === "served" && !presentsExpired(served, facts)) return null;
  return describeOutage(facts, { endpoint, served, etcd: null, isKubeletDown: false, startedAt: null });
}
