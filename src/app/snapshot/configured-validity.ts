// Decides the lifetime of new certificates if `--validity` is not given: the cluster file, then kubeadm's configuration, then the
// default.
import { readValidityPeriod } from "../../core/kubeconfig/kubeadm-config.ts";
import type { ConfiguredValidity, RenewRequest } from "../../core/model/plan.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { isAtLeast } from "../../core/policy/reloads.ts";
import type { Store } from "../../engine/ports/store.ts";
import type { RunningPlace } from "./live.ts";
import type { Session } from "../target/target.ts";
import { openAdminAccess } from "./api/admin-access.ts";

interface Nodes {
  readonly facts: Facts;
  readonly places: readonly RunningPlace[];
  readonly store: Pick<Store, "read">;
}

/**
 * Adds the certificate lifetime from the cluster file or from kubeadm's configuration to `request`, unless `--validity` was
 * given. A configured lifetime that exceeds the CA's expiry date is shortened instead of being refused.
 */
export async function withConfiguredValidity(
  request: RenewRequest,
  { cluster }: Pick<Session, "cluster">,
  nodes: Nodes,
): Promise<RenewRequest> {
  if (request.validityIsExplicit) return request;
  const configured: ConfiguredValidity | null =
    cluster?.validitySeconds === undefined
      ? await findKubeadmValidity(nodes)
      : { seconds: cluster.validitySeconds, source: { kind: "cluster-file" } };
  if (configured === null) return request;
  return { ...request, validitySeconds: configured.seconds, validitySource: configured.source };
}

async function findKubeadmValidity(nodes: Nodes): Promise<ConfiguredValidity | null> {
  const kubeadm = nodes.facts.recreationSources?.kubeadm;
  if (kubeadm === undefined) return null;
  const seconds = readValidityPeriod((await readConfigMap(nodes)) ?? "");
  return seconds === null ? kubeadm.validity : { seconds, source: { kind: "kubeadm-config-map" } };
}

async function readConfigMap({ facts, places, store }: Nodes): Promise<string | null> {
  const { live, place } = places.find(hasSuitableApiServer) ?? {};
  const api =
    live && place && (await openAdminAccess({ facts, live: live.facts }, { store, dial: place.dial }));
  if (!api) return null;
  try {
    const { fetchClusterConfiguration } = await import("../../drivers/kubernetes/probes/kubeadm-config.ts");
    return await fetchClusterConfiguration({ ...api.proof, dial: api.dial });
  } finally {
    api.forget();
  }
}

/**
 * Checks whether kubeadm's certificate lifetime can be read from this node's API server. The setting exists since 1.31. An
 * unhealthy API server is not queried, so that it cannot delay a recovery.
 */
function hasSuitableApiServer({ live }: RunningPlace): boolean {
  const server = live?.facts.inventory.processes.find(({ consumer }) => consumer === "kube-apiserver");
  const running = live?.facts.processes.get("kube-apiserver");
  return (
    isAtLeast(server?.version ?? null, 1, 31) && running?.state === "running" && running.ailment === null
  );
}
