// Discovers the processes on a node: which certificates they load, where they listen and how to check their health.
import { findConsumerKind, restartOrder, isKubeletSlot } from "../../../core/checks/nodes/consumers.ts";
import { isLoopbackAddress } from "../../../core/formats/hosts.ts";
import { type Probe, type StaticPod, resolveHostPath } from "../../../core/formats/manifest.ts";
import type {
  Endpoint,
  EtcdSlot,
  HealthCheck,
  LiveInventory,
  ProcessSlot,
  ServingEndpoint,
} from "../../../core/model/cluster/live.ts";
import { tryParseDurationMs } from "../../../core/model/duration.ts";
import {
  type CertificateSlot,
  type Consumer,
  type Holder,
  isAdoptable,
  type NodeInventory,
  type SlotId,
} from "../../../core/model/pki/inventory.ts";
import type { Profile } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type Discovery, type ProcessDefinition, flagValue } from "../context.ts";
import { listEvictionThresholds } from "../files/kubelet-eviction.ts";
import {
  type KubeletSettings,
  applyKubeletDirectories,
  readKubelet,
  runtimeEndpointOf,
  defaultKubeletUnit,
} from "../files/kubelet-files.ts";
import { findDependentContainers } from "./dependents.ts";
import { withRestoredManifests } from "./missing-manifests.ts";
import { readPods } from "./static-pods.ts";
import { listVipPods } from "./vip-pods.ts";

/**
 * Describes the node's processes: the certificates that they load, their endpoints and their health checks. Derives this
 * information from the static pod manifests and the kubelet configuration, without connecting to any process.
 */
export async function discoverLive(
  view: NodeView,
  { profile, params }: { readonly profile: Profile; readonly params: Readonly<Record<string, string>> },
  inventory: NodeInventory,
): Promise<LiveInventory> {
  const kubelet = await readKubelet(view, profile, params);
  const own = applyKubeletDirectories(profile, params, kubelet);
  const pods = await readPods(view, profile, own);
  const discovery = await withRestoredManifests<Discovery>(
    { view, profile, params: own, ...pods },
    inventory.missingManifests,
  );
  const processes = [
    ...(hasKubelet(discovery, inventory) ? [kubeletProcess(kubelet, inventory)] : []),
    ...restartOrder.flatMap((name) => describeComponentProcess(discovery, name, inventory)),
    ...otherProcesses(inventory),
    ...(profile.dependents === "pods" ? await podsReading(discovery, inventory) : []),
  ];
  const vipPods = listVipPods(view.node, discovery.others);
  return {
    node: view.node,
    processes,
    etcd: etcdSlot(discovery, inventory),
    ...(vipPods.length > 0 && { vipPods }),
    apiClients: listApiClients(inventory),
    runtimeEndpoint: runtimeEndpointOf(kubelet),
    ...(hasKubelet(discovery, inventory) && { evictionThresholds: listEvictionThresholds(kubelet) }),
  };
}

/** Returns the static pods and units that the profile does not list, and that read a certificate which a run can replace. */
function otherProcesses({ node, consumers, certificates }: NodeInventory): readonly ProcessSlot[] {
  return consumers.flatMap((consumer): readonly ProcessSlot[] => {
    const { name, isOther, manifest, slots } = consumer;
    const reads = certificates
      .filter((slot) => (slot.management !== "observe" || isAdoptable(slot)) && slots.includes(slot.id))
      .map(({ id }) => id);
    const runBy = runByOf(consumer);
    if (isOther !== true || runBy === null || reads.length === 0) return [];
    return [
      {
        node,
        consumer: name,
        manifest: manifest?.path ?? null,
        ...runBy,
        isOther,
        version: null,
        reads,
        endpoints: [],
        health: { form: "none" },
        graceSeconds: 30,
      },
    ];
  });
}

/** Returns the fields by which the process drivers find a consumer, or null if they cannot. */
function runByOf({
  node,
  name,
  manifest,
  container,
  unit,
  apiPod,
  manual,
}: Consumer): Partial<ProcessSlot> | null {
  if (manual !== undefined) return { ...manual, isManual: true };
  if (container !== undefined)
    return manifest === null ? { isFromApi: true } : { container, pod: `${name}-${node}`.toLowerCase() };
  if (apiPod !== undefined)
    return { isFromApi: true, namespace: apiPod.namespace, pod: apiPod.pod, container: apiPod.container };
  return unit === undefined ? null : { unit };
}

/**
 * Lists the client certificates for health checks. Kubeconfigs come first, because they are meant for the API server. Any
 * authenticated user may read `/readyz`.
 */
function listApiClients({ certificates }: NodeInventory): readonly Holder[] {
  const kubeconfigs = certificates.filter(({ holder }) => holder.form === "kubeconfig");
  const pairs = certificates.filter(
    ({ holder, expected }) => holder.form === "pem" && expected.usages.includes("clientAuth"),
  );
  return [...kubeconfigs, ...pairs].map(({ holder }) => holder);
}

async function podsReading(
  { view, pods, others }: Discovery,
  { certificates }: NodeInventory,
): Promise<readonly ProcessSlot[]> {
  const own = [...pods.values(), ...others].flatMap(({ pod }) => pod.containers.map(({ name }) => name));
  const renewed = certificates.filter(({ management }) => management === "renew");
  return findDependentContainers(view, renewed, new Set(own));
}

/**
 * Checks whether a kubelet is expected. It is not on a host with only a systemd etcd, on a node that distributes certificates to
 * others, or with a profile that lists no Kubernetes component.
 */
function hasKubelet({ pods, profile }: Discovery, { certificates, handsOut }: NodeInventory): boolean {
  const started = [...pods.values()];
  return (
    (started.length === 0 && handsOut !== true && profile.consumers.length > 0) ||
    started.some(({ unit }) => unit === undefined) ||
    certificates.some(isKubeletSlot)
  );
}

function kubeletProcess(
  { config, flags, source, unit }: KubeletSettings,
  { node, certificates, consumers }: NodeInventory,
): ProcessSlot {
  const at = (host: string | undefined, port: string | undefined, fallback: number): [string, number] => [
    toConnectAddress(host ?? ""),
    Number(port ?? fallback),
  ];
  const [host, port] = at(flags.get("address") ?? config.address, flags.get("port") ?? config.port, 10250);
  const [healthHost, healthPort] = at(
    flags.get("healthz-bind-address") ?? config.healthzBindAddress ?? "127.0.0.1",
    flags.get("healthz-port") ?? config.healthzPort,
    10248,
  );
  const serving = certificates.find((slot) => slot.name === "kubelet-server");
  const named = consumers.find(({ name }) => name === "kubelet")?.slots ?? [];
  return {
    node,
    consumer: "kubelet",
    manifest: null,
    ...(unit === null || unit === defaultKubeletUnit ? {} : { unit }),
    version: null,
    reads: certificates
      .filter((slot) => isKubeletSlot(slot) || (isAdoptable(slot) && named.includes(slot.id)))
      .map(({ id }) => id),
    flags: ownFlags(source, certificates),
    endpoints: [serve(node, "kubelet", https(host, port, null), serving?.id ?? null)],
    health:
      healthPort === 0
        ? { form: "none" }
        : { form: "http", endpoint: http(healthHost, healthPort), path: "/healthz" },
    graceSeconds: 30,
  };
}

function ownFlags(
  source: string,
  certificates: readonly CertificateSlot[],
): NonNullable<ProcessSlot["flags"]> {
  const kubeconfig = certificates.flatMap(({ name, holder }) =>
    name === "kubelet.conf" && holder.form === "kubeconfig" ? [holder.file.path] : [],
  );
  return [{ name: "config", path: source }, ...kubeconfig.map((path) => ({ name: "kubeconfig", path }))];
}

export function describeComponentProcess(
  discovery: Discovery,
  name: string,
  inventory: NodeInventory,
): readonly ProcessSlot[] {
  const entry = discovery.pods.get(name);
  const defaults = findConsumerKind(name);
  if (!entry || !defaults || name === "kubelet") return [];
  const consumer = inventory.consumers.find((each) => each.name === name);
  const startupSeconds = readStartupSeconds(entry.pod);
  return [
    {
      node: inventory.node,
      consumer: name,
      ...(entry.unit === undefined
        ? { manifest: entry.manifest, ...containerOf(name, entry.pod), ...selectPod(discovery, entry.pod) }
        : { manifest: null, unit: entry.unit, flags: fileFlags(entry) }),
      version: consumer?.version ?? null,
      reads: consumer?.slots ?? [],
      endpoints: endpointsOf(discovery, name, inventory),
      health: healthOf(name, entry.pod),
      graceSeconds: defaults.graceSeconds + shutdownDelaySeconds(entry.pod),
      ...(name === "etcd" && startupSeconds > defaults.timeoutSeconds && { startupSeconds }),
      ...(flagValue(entry.pod, "etcd-servers")?.includes(",") === false && { hasOneEtcdEndpoint: true }),
    },
  ];
}

/** A probe with a huge threshold is meant to be disabled, and its time would overflow a timer. */
const maxStartupSeconds = 24 * 3600;

function readStartupSeconds({ containers }: StaticPod): number {
  return Math.min(maxStartupSeconds, Math.max(0, ...containers.map((one) => one.startupSeconds ?? 0)));
}

/** Returns how long an API server keeps serving after SIGTERM, so that load balancers can remove it first. */
function shutdownDelaySeconds(pod: StaticPod): number {
  return Math.ceil((tryParseDurationMs(flagValue(pod, "shutdown-delay-duration") ?? "") ?? 0) / 1000);
}

/**
 * Returns the container's name if it differs from the consumer's. In a pod with several containers, the consumer's name is used.
 */
function containerOf(name: string, { containers }: StaticPod): Pick<ProcessSlot, "container"> {
  const [own, ...others] = containers;
  return own === undefined || others.length > 0 || own.name === name ? {} : { container: own.name };
}

/**
 * Returns the name of the pod if another static pod has a container of the same name. The runtime is otherwise queried by
 * container name.
 */
function selectPod({ others, view }: Discovery, pod: StaticPod): Pick<ProcessSlot, "container" | "pod"> {
  const taken = new Set(others.flatMap((other) => other.pod.containers.map(({ name }) => name)));
  const shared = pod.containers.find(({ name }) => taken.has(name));
  return shared === undefined
    ? {}
    : { container: shared.name, pod: `${pod.name}-${view.node}`.toLowerCase() };
}

/** Returns the file flags that identify the process if systemd is unavailable. */
function fileFlags({ pod }: ProcessDefinition): NonNullable<ProcessSlot["flags"]> {
  return ["data-dir", "cert-file"].flatMap((name) => {
    const path = flagValue(pod, name);
    return path === undefined ? [] : [{ name, path }];
  });
}

function endpointsOf(
  discovery: Discovery,
  name: string,
  { node, certificates }: NodeInventory,
): readonly ServingEndpoint[] {
  const pod = discovery.pods.get(name)?.pod;
  if (!pod) return [];
  const slot = (id: string): SlotId | null => certificates.find((each) => each.name === id)?.id ?? null;
  if (name === "etcd") {
    const clients = urls(flagValue(pod, "listen-client-urls"), "https://127.0.0.1:2379");
    const peers = urls(flagValue(pod, "listen-peer-urls"), "");
    return [
      ...clients.map((each) => serve(node, name, each, slot("etcd-server"))),
      ...peers.map((each) => serve(node, name, each, slot("etcd-peer"))),
    ];
  }
  const own = ownEndpoint(name, pod);
  if (own === null || own.scheme === "http") return [];
  if (name !== "kube-apiserver") {
    const file = flagValue(pod, "tls-cert-file");
    const named = certificates.find(
      ({ holder }) => holder.form === "pem" && holder.certificate.path === resolveHostPath(pod, file ?? ""),
    );
    return file !== undefined && named === undefined ? [] : [serve(node, name, own, named?.id ?? null)];
  }
  // The API server serves a separate self-generated certificate for this server name (kubernetes/kubernetes#86552).
  const loopback = { ...own, serverName: "apiserver-loopback-client" };
  return [serve(node, name, own, slot("apiserver")), serve(node, name, loopback, null)];
}

/** Returns the endpoint on which a process listens according to its flags, or null if it does not listen. */
function ownEndpoint(name: string, pod: StaticPod): Endpoint | null {
  if (findConsumerKind(name)?.scheme === "http") {
    const [, host = "", portText] =
      /^(.*?):?(\d+)?$/.exec(flagValue(pod, "healthz-bind-address") ?? "") ?? [];
    const port = Number(portText ?? findConsumerKind(name)?.port ?? 0);
    return port === 0 ? null : http(toConnectAddress(host.replace(/^\[|\]$/g, "")), port);
  }
  const port = Number(flagValue(pod, "secure-port") ?? findConsumerKind(name)?.port ?? 0);
  return port === 0 ? null : https(toConnectAddress(flagValue(pod, "bind-address") ?? ""), port, null);
}

/**
 * Derives a health check from the manifest's probes, preferring readiness to liveness. etcd is checked with a read that needs
 * quorum.
 */
function healthOf(name: string, pod: StaticPod): HealthCheck {
  if (name === "etcd") return { form: "etcd" };
  const probes = pod.containers.flatMap((container) => container.probes);
  const probe = probes.find(isHttp);
  const endpoint = probe ? probedEndpoint(probe) : ownEndpoint(name, pod);
  if (endpoint === null) return { form: "none" };
  const path = name === "kube-apiserver" ? readyPath(probes) : (probe?.path ?? "/healthz");
  return { form: "http", endpoint, path };
}

function probedEndpoint({ host, port, scheme }: HttpProbe): Endpoint {
  const at = toConnectAddress(host ?? "");
  return scheme === "HTTP" ? http(at, Number(port)) : https(at, Number(port), null);
}

/** Chooses the API server's health path. `/readyz` exists since 1.16, and kubeadm's manifests use it since 1.19. */
function readyPath(probes: readonly Probe[]): string {
  const paths = probes.flatMap((probe) => (isHttp(probe) ? [probe.path] : []));
  return paths.find((path) => path.startsWith("/readyz")) ?? paths[0] ?? "/readyz";
}

type HttpProbe = Extract<Probe, { readonly form: "http" }>;

function isHttp(probe: Probe): probe is HttpProbe {
  return probe.form === "http" && typeof probe.port === "number";
}

export function etcdSlot(
  discovery: Discovery,
  { certificates, authorities, consumers }: NodeInventory,
): EtcdSlot | null {
  const { pod, unit } = discovery.pods.get("etcd") ?? {};
  const server = certificates.find((slot) => slot.name === "etcd-server");
  const authority = authorities.find(({ name }) => name === server?.authority);
  if (!pod || !server || !authority) return null;
  const directory = flagValue(pod, "data-dir");
  const wal = flagValue(pod, "wal-dir");
  const httpUrls = flagValue(pod, "listen-client-http-urls");
  const client =
    certificates.find((slot) => slot.name === "etcd-healthcheck-client") ??
    certificates.find((slot) => slot.name === "apiserver-etcd-client") ??
    // A member also uses its server pair as a client certificate.
    (unit === undefined ? undefined : server);
  return {
    clients: loopbackFirst(urls(flagValue(pod, "listen-client-urls"), "https://127.0.0.1:2379")),
    ...(httpUrls ? { httpClients: loopbackFirst(urls(httpUrls, "")) } : {}),
    dataDirectory: directory === undefined ? null : resolveHostPath(pod, directory),
    ...(wal && { walDirectory: resolveHostPath(pod, wal) }),
    members: consumers.find(({ name }) => name === "etcd")?.members ?? 1,
    authority: authority.id,
    server: server.id,
    client: client?.id ?? null,
  };
}

function loopbackFirst(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  return endpoints.toSorted((a, b) => Number(isLoopbackAddress(b.host)) - Number(isLoopbackAddress(a.host)));
}

function urls(value: string | undefined, fallback: string): readonly Endpoint[] {
  return (value ?? fallback).split(",").flatMap((text) => {
    const url = URL.canParse(text) ? new URL(text) : null;
    if (url?.protocol !== "https:") return [];
    return [https(toConnectAddress(url.hostname.replace(/^\[|\]$/g, "")), Number(url.port || 2379), null)];
  });
}

/** Returns the address to connect to for a listen address. Wildcard addresses are reached through loopback. */
function toConnectAddress(host: string): string {
  if (host === "" || host === "0.0.0.0") return "127.0.0.1";
  return host === "::" ? "::1" : host;
}

function https(host: string, port: number, serverName: string | null): Endpoint {
  return { scheme: "https", host, port, serverName };
}

function http(host: string, port: number): Endpoint {
  return { scheme: "http", host, port, serverName: null };
}

function serve(node: string, consumer: string, endpoint: Endpoint, slot: SlotId | null): ServingEndpoint {
  const { host, port, serverName } = endpoint;
  const name = serverName === null ? "" : `@${serverName}`;
  return { id: `${node}/${consumer}/${host}:${port}${name}`, consumer, endpoint, slot };
}
