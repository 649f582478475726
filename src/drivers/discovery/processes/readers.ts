// Determines which processes read which certificates, from the paths in their configuration.
import { fileAddress } from "../../../core/model/address.ts";
import type { NamedFile, ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import {
  type CertificateSlot,
  type Consumer,
  isAdoptable,
  type SlotId,
} from "../../../core/model/pki/inventory.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { Discovery } from "../context.ts";
import { resolvePath } from "../files/adopt.ts";
import { qualifiedConsumer } from "./pod-containers.ts";

/** Selects the discovered certificates that are stored in one of `files`. Paths are compared after resolving symbolic links. */
export async function findNamedSlots(
  view: NodeView,
  files: readonly NamedFile[],
  slots: readonly CertificateSlot[],
): Promise<readonly CertificateSlot[]> {
  const paths = files
    // Skip the optional kubeconfig, which is the kubelet's bootstrap kubeconfig.
    .filter(
      ({ role, isOptional }) => role === "certificate" || (role === "kubeconfig" && isOptional !== true),
    )
    .map(({ path }) => path);
  return findSlotsAt(view, paths, slots);
}

/** Selects the discovered certificates whose certificate file or kubeconfig is at one of the given paths. */
export async function findSlotsAt(
  view: NodeView,
  files: readonly string[],
  slots: readonly CertificateSlot[],
): Promise<readonly CertificateSlot[]> {
  if (files.length === 0) return [];
  const paths = new Set(await Promise.all(files.map((path) => resolvePath(view, path))));
  const named: CertificateSlot[] = [];
  for (const slot of slots) {
    const { holder, origin } = slot;
    const file = holder.form === "pem" ? holder.certificate.path : holder.file.path;
    const kubeconfig = origin.kind === "kubeconfig" ? origin.source : undefined;
    if (
      paths.has(await resolvePath(view, file)) ||
      (kubeconfig !== undefined && paths.has(await resolvePath(view, kubeconfig)))
    )
      named.push(slot);
  }
  return named;
}

interface ReaderInputs {
  readonly processes: readonly ConfiguredProcess[];
  readonly slots: readonly CertificateSlot[];
  /** The consumers that the profile lists. */
  readonly consumers: readonly Consumer[];
  /** The non-static pods that mount a certificate. */
  readonly pods: readonly Consumer[];
  /** The container runtime's socket. */
  readonly socket: string | undefined;
}

/**
 * Lists the programs on the node that load certificates, each with the certificates that it reads. The programs that the profile
 * lists come first, followed by all other processes that read a discovered certificate.
 */
export async function withReaders(discovery: Discovery, found: ReaderInputs): Promise<readonly Consumer[]> {
  const { view } = discovery;
  const { processes, slots } = found;
  const consumers = new Map(found.consumers.map((consumer) => [consumer.name, consumer]));
  for (const process of processes) {
    // etcd's environment file also configures etcdctl, which reads its files at every call.
    const files = process.files.filter(
      ({ field }) => process.component !== "etcd" || !field.startsWith("ETCDCTL_"),
    );
    const isListed = found.consumers.some(({ name }) => name === process.component);
    const isCore = isListed || process.component === "kubelet";
    const candidates = isCore ? slots.filter(isAdoptable) : slots;
    const read = candidates.length === 0 ? [] : await findNamedSlots(view, files, candidates);
    const consumer = isCore
      ? { node: view.node, name: process.component ?? "", manifest: null, version: null, slots: [] }
      : describeOther(discovery, process, found.socket);
    if (read.length === 0 || consumer === null) continue;
    const known = consumers.get(consumer.name) ?? consumer;
    const ids = new Set<SlotId>([...known.slots, ...read.map(({ id }) => id)]);
    consumers.set(known.name, { ...known, slots: [...ids] });
  }
  for (const pod of found.pods) {
    if (!consumers.has(pod.name)) consumers.set(pod.name, pod);
    else if (pod.apiPod !== undefined) consumers.set(qualifiedConsumer(pod).name, qualifiedConsumer(pod));
  }
  return [...consumers.values()];
}

/** Restarting one of these would restart every container of the node. */
const containerRuntimes = /^(?:docker|containerd|crio|cri-docker)\.service$/;

/**
 * Describes a process that the profile does not list as a consumer. Returns null for a cron job, and for an extra instance of a control-plane
 * component, such as a leftover container.
 */
function describeOther(
  { view: { node }, others, profile }: Discovery,
  { name, component, runBy, source }: ConfiguredProcess,
  socket: string | undefined,
): Consumer | null {
  // A cron job rereads its files every time it runs, so it needs no restart.
  if (runBy === "cron") return null;
  const other = { node, name, manifest: null, version: null, slots: [], isOther: true } as const;
  const started = others.find(({ manifest }) => manifest === source);
  if (started === undefined) {
    if (profile.consumers.some((consumer) => consumer.name === component)) return null;
    if (runBy !== "unit") return other;
    return containerRuntimes.test(name) ? { ...other, manual: { unit: name } } : { ...other, unit: name };
  }
  const { namespace, containers } = started.pod;
  const container = containers[0]?.name;
  const pod = `${name}-${node}`.toLowerCase();
  return {
    ...other,
    manifest: fileAddress(node, source),
    // Only static pods in kube-system are restarted by moving their manifest.
    ...(container !== undefined &&
      (namespace === "kube-system"
        ? { container }
        : { manual: { namespace: namespace ?? "default", pod, container } })),
    ...(socket === undefined ? {} : { socket }),
  };
}
