// Discovers the processes of a hosted control plane, which runs in the pods of another cluster: their listeners and their restart
// order.
import { posix } from "node:path";
import { resolveHostPath } from "../../../core/formats/manifest.ts";
import type { Endpoint, EtcdSlot, LiveInventory, ProcessSlot } from "../../../core/model/cluster/live.ts";
import type { CertificateSlot, NodeInventory } from "../../../core/model/pki/inventory.ts";
import type { Profile } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type Discovery, flagValue } from "../context.ts";
import { etcdSlot, describeComponentProcess } from "./live.ts";
import { readPods } from "./static-pods.ts";

/**
 * Describes the processes, endpoints and health checks of a control plane that runs as workloads in another cluster. The host
 * name of each endpoint is the name of the workload, and connections to it are forwarded to one of the workload's pods.
 */
export async function discoverPods(
  view: NodeView,
  { profile, params }: { readonly profile: Profile; readonly params: Readonly<Record<string, string>> },
  stored: NodeInventory,
): Promise<LiveInventory> {
  const discovery: Discovery = { view, profile, params, ...(await readPods(view, profile, params)) };
  const inventory = { ...stored, certificates: [...stored.certificates, ...findRoles(discovery, stored)] };
  return {
    node: view.node,
    processes: inventory.consumers.map(({ name, manifest, slots }): ProcessSlot => {
      const path = manifest?.path ?? "";
      const [known] = describeComponentProcess(discovery, name, inventory);
      if (known) return toPodProcess(known, posix.basename(path));
      return {
        node: view.node,
        consumer: name,
        manifest: path,
        isInPod: true,
        version: null,
        reads: slots,
        endpoints: [],
        health: { form: "supervisor" },
        graceSeconds: 30,
      };
    }),
    etcd: findEtcdMember(discovery, inventory),
    runtimeEndpoint: null,
  };
}

/** The certificate names that process discovery (live.ts) expects, each with the component and flag that specify the file. */
const roles = [
  { name: "apiserver", of: "kube-apiserver", flag: "tls-cert-file" },
  { name: "apiserver-etcd-client", of: "kube-apiserver", flag: "etcd-certfile" },
  { name: "etcd-server", of: "etcd", flag: "cert-file" },
];

/** Returns a copy of a slot under the name of each role that it fills. Karmada's Helm chart uses one pair for all of them. */
function findRoles({ pods }: Discovery, { certificates }: NodeInventory): readonly CertificateSlot[] {
  return roles.flatMap(({ name, of, flag }) => {
    const pod = pods.get(of)?.pod;
    const path = pod && resolveHostPath(pod, flagValue(pod, flag) ?? "");
    const slot = certificates.find(({ holder }) => holder.form === "pem" && holder.certificate.path === path);
    return slot === undefined ? [] : [{ ...slot, name }];
  });
}

/** Checks whether a port-forward can reach an endpoint. It connects to the pod's loopback address, not the pod IP. */
function isForwarded({ host }: Endpoint): boolean {
  return host === "localhost" || host === "127.0.0.1" || host === "::1";
}

function toPodProcess(process: ProcessSlot, host: string): ProcessSlot {
  const forwarded = process.endpoints.filter(({ endpoint }) => isForwarded(endpoint));
  const hiddenPorts = process.endpoints
    .map(({ endpoint }) => endpoint.port)
    .filter((port) => !forwarded.some(({ endpoint }) => endpoint.port === port));
  return {
    ...process,
    isInPod: true,
    endpoints: forwarded.map((each) => ({
      ...each,
      id: each.id.replace(`/${each.endpoint.host}:`, `/${host}:`),
      endpoint: { ...each.endpoint, host },
    })),
    ...(hiddenPorts.length > 0 && { unreachablePorts: [...new Set(hiddenPorts)] }),
    health: { form: "supervisor" },
  };
}

/**
 * Returns the etcd member with its reachable listeners, or null if it has none. karmadactl's etcd serves TLS on the pod IP, so
 * its health is read over plain HTTP on loopback.
 */
function findEtcdMember(discovery: Discovery, inventory: NodeInventory): EtcdSlot | null {
  const [etcd, started] = [etcdSlot(discovery, inventory), discovery.pods.get("etcd")];
  if (etcd === null || started === undefined) return null;
  const urls = flagValue(started.pod, "listen-client-urls") ?? "";
  const plain = [...urls.matchAll(/http:\/\/(?:localhost|127\.0\.0\.1|0\.0\.0\.0):(\d+)/g)].map(
    ([, port]): Endpoint => ({ scheme: "http", host: "", port: Number(port), serverName: null }),
  );
  const secure = etcd.clients.filter(isForwarded);
  const host = posix.basename(started.manifest);
  const clients = (secure.length > 0 ? secure : plain).map((endpoint) => ({ ...endpoint, host }));
  return clients.length === 0 ? null : { ...etcd, clients, dataDirectory: null };
}
