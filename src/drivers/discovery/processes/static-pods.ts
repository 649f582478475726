// Reads the static pod manifests of a node, and matches them with the components of its profile.
import { posix } from "node:path";
import { type StaticPod, resolveHostPath, parseManifest } from "../../../core/formats/manifest.ts";
import { findComponentCommand } from "../../../core/formats/program.ts";
import { addressAt } from "../../../core/model/address.ts";
import { toReasonWithLine } from "../../../core/model/error-reason.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import { hasInvalidUtf8 } from "../../../core/model/file-name-encoding.ts";
import type { DiscoveryNote } from "../../../core/model/pki/inventory.ts";
import { type Reason, hasReason, makeReason } from "../../../core/model/reason.ts";
import type { Profile } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import {
  type ProcessDefinition,
  type Discovery,
  type ManifestCopy,
  expandPathTemplate,
  flagValue,
} from "../context.ts";
import { listDirectoryOrEmpty } from "../files/list-directory-or-empty.ts";
import { discoverEtcdUnit } from "./etcd-unit.ts";

export async function readPods(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<Pick<Discovery, "pods" | "others" | "copies" | "notes">> {
  const pods = new Map<string, ProcessDefinition>();
  const notes: DiscoveryNote[] = [];
  const manifests = profile.consumers.map(({ manifest }) =>
    expandPathTemplate({ profile, params }, manifest),
  );
  const directories = (profile.pods ?? []).map((directory) =>
    expandPathTemplate({ profile, params }, directory),
  );
  const { pods: others, notes: unread } = await siblingPods(view, manifests, directories);
  if (profile.processes === "units") {
    const { discoverComponentUnits } = await import("./started-units.ts");
    for (const [name, started] of await discoverComponentUnits(view)) pods.set(name, started);
  }
  for (const [index, consumer] of profile.consumers.entries()) {
    const manifest = manifests[index] ?? "";
    const address = addressAt(view, manifest);
    const reading = await view.read(manifest);
    if (reading.state === "unreadable")
      notes.push({ code: "manifest-unreadable", address, detail: reading.reason });
    if (reading.state === "absent" && reading.danglingLink !== null) {
      const detail = makeReason("link-dangling", { target: reading.danglingLink });
      notes.push({ code: "manifest-unreadable", address, detail });
    }
    // For a hosted control plane, another workload that runs this program may belong to a different control plane.
    const isSought = profile.place === undefined && !pods.has(consumer.name);
    if (reading.state === "absent" && reading.danglingLink === null && isSought) {
      const renamed = findComponentPod(others, consumer.name, manifest);
      const [started] = renamed < 0 ? [] : others.splice(renamed, 1);
      if (started !== undefined) pods.set(consumer.name, started);
      else if (consumer.unit !== undefined) {
        const found = await discoverEtcdUnit(view, expandPathTemplate({ profile, params }, consumer.unit));
        if (found.started !== null) pods.set(consumer.name, found.started);
        if (found.note !== null) notes.push(found.note);
      }
    }
    if (reading.state !== "present") continue;
    try {
      const pod = parseManifest(reading.bytes);
      const lack = findManifestDefect(pod);
      const own = ownContainers(pod, consumer.name);
      if (lack === null) {
        if (own !== null) pods.set(consumer.name, { pod: own, manifest });
      } else notes.push({ code: "manifest-broken", address, detail: lack });
    } catch (error) {
      if (!isAppError(error)) throw error;
      notes.push({ code: "manifest-broken", address, detail: toReasonWithLine(error) });
    }
  }
  // Unreadable manifests already show that their directory was not checked.
  if (profile.place === undefined && !notes.some(({ code }) => code === "manifest-unreadable"))
    notes.push(...(await noteUnlistedDirectories(view, manifests)));
  // The other workloads in the namespace of a hosted control plane are not part of it.
  if (profile.place === undefined) notes.push(...unread);
  return { pods, ...classifyOthers(others, pods, profile), notes };
}

/** Notes the manifests' directories that cannot be listed, because they may contain further pods. */
async function noteUnlistedDirectories(
  view: NodeView,
  manifests: readonly string[],
): Promise<readonly DiscoveryNote[]> {
  const notes: DiscoveryNote[] = [];
  for (const directory of new Set(manifests.map((manifest) => posix.dirname(manifest)))) {
    const names = await view.list(directory);
    if (names !== null && "unreadable" in names)
      notes.push({
        code: "manifest-unreadable",
        address: addressAt(view, directory),
        detail: names.unreadable,
      });
  }
  return notes;
}

/**
 * Separates the copies of a component's manifest from additional pods. The kubelet identifies a static pod by its name and
 * namespace.
 */
function classifyOthers(
  found: readonly ProcessDefinition[],
  pods: Discovery["pods"],
  { consumers }: Profile,
): Pick<Discovery, "others" | "copies"> {
  const identify = ({ name, namespace = "default" }: StaticPod): string => `${name}.${namespace}`;
  const originals = [...pods.values()].filter(({ unit }) => unit === undefined);
  const others: ProcessDefinition[] = [];
  const copies: ManifestCopy[] = [];
  for (const started of found) {
    const { pod, manifest } = started;
    const original = originals.find((one) => identify(one.pod) === identify(pod));
    const isAdditional = consumers.some(({ name }) => name !== pod.name && isPodOf(pod, name));
    if (original !== undefined) copies.push({ path: manifest, original: original.manifest });
    else if (originals.some((one) => one.pod.name === pod.name))
      others.push({ ...started, unlistedName: identify(pod) });
    else others.push(isAdditional ? { ...started, unlistedName: pod.name } : started);
  }
  return { others, copies };
}

/** Returns the index of the pod that is the component although its manifest is not at `manifest`, or -1. */
function findComponentPod(found: readonly ProcessDefinition[], component: string, manifest: string): number {
  const named = found.findIndex(({ pod }) => pod.name === component && isPodOf(pod, component));
  return named >= 0 ? named : found.findIndex(({ pod }) => isComponentPod(pod, component, manifest));
}

/** Flags with which a second scheduler or controller-manager gets a separate identity. */
const identityFlags = ["config", "scheduler-name", "leader-elect-resource-name"];

/**
 * Checks whether a static pod may be the given control-plane component. `manifest` is the component's default manifest path. A pod
 * with an unusual name matches only if it has the component's label or refers to the control plane's directory, and has no flag
 * that marks it as a second instance (such as `--scheduler-name`).
 */
export function isComponentPod(pod: StaticPod, component: string, manifest: string): boolean {
  if (!isPodOf(pod, component)) return false;
  if ([component, component.replace(/^kube-/, ""), `${component}-server`].includes(pod.name)) return true;
  if (identityFlags.some((flag) => flagValue(pod, flag) !== undefined)) return false;
  const directory = `${posix.dirname(posix.dirname(manifest))}/`;
  const values = pod.containers.flatMap(({ flags }) => [...flags.values()].flat());
  return (
    pod.component === component || values.some((value) => resolveHostPath(pod, value).startsWith(directory))
  );
}

interface StaticPods {
  readonly pods: ProcessDefinition[];
  /** The files that may be manifests and could not be read. */
  readonly notes: readonly DiscoveryNote[];
}

function siblingPods(
  view: NodeView,
  manifests: readonly string[],
  more: readonly string[],
): Promise<StaticPods> {
  const directories = [...new Set([...manifests.map((manifest) => posix.dirname(manifest)), ...more])];
  return readStaticPodsIn(view, directories, (path) => !manifests.includes(path) && !hasInvalidUtf8(path));
}

/**
 * Reads the static pod manifests in the directories. Like the kubelet, reads every file whose name does not start with a dot,
 * regardless of the extension (pkg/kubelet/config/file.go).
 */
export async function readStaticPodsIn(
  view: NodeView,
  directories: readonly string[],
  isWanted: (path: string) => boolean = () => true,
): Promise<StaticPods> {
  const found: ProcessDefinition[] = [];
  const notes: DiscoveryNote[] = [];
  for (const directory of directories) {
    const names = await listDirectoryOrEmpty(view, directory);
    const paths = names.filter((name) => !name.startsWith(".")).map((name) => `${directory}/${name}`);
    for (const manifest of paths.filter(isWanted)) {
      const reading = await view.read(manifest);
      if (reading.state === "unreadable" && mayHideManifest(reading.reason))
        notes.push({ code: "manifest-unreadable", address: reading.address, detail: reading.reason });
      if (reading.state !== "present") continue;
      // The kubelet skips files that are not pods.
      const pod = attempt(() => parseManifest(reading.bytes));
      if (!isAppError(pod)) found.push({ pod, manifest });
    }
  }
  return { pods: found, notes };
}

/** Returns false for a subdirectory or a large archive, which are usually backups, and for a file that `collect` omits. */
function mayHideManifest(reason: Reason): boolean {
  const harmless = ["not-regular-file", "size-limit-exceeded", "not-collected"] as const;
  return !harmless.some((code) => hasReason(reason, code));
}

/**
 * Narrows a pod to the component's containers, so that flags and probes of another process are not mixed in. Returns null if the
 * pod runs only other Kubernetes components.
 */
function ownContainers(pod: StaticPod, component: string): StaticPod | null {
  const programs = pod.containers.map(({ command }) => findComponentCommand(command)?.component);
  const own = pod.containers.filter((_, index) => programs[index] === component);
  if (own.length > 0) return { ...pod, containers: own };
  const isKnown = findComponentCommand([component]) !== null;
  return isKnown && programs.some((program) => program !== undefined) ? null : pod;
}

/** Returns true if a pod has the component's label or runs its program. */
function isPodOf(pod: StaticPod, component: string): boolean {
  return (
    pod.component === component ||
    pod.containers.some(({ command }) => findComponentCommand(command)?.component === component)
  );
}

/**
 * Returns what an incomplete manifest lacks, or null. A truncated manifest can be valid YAML with unreliable flags; kubeadm
 * writes the image and name last.
 */
function findManifestDefect(pod: StaticPod): Reason | null {
  for (const [index, { command, image, name }] of pod.containers.entries()) {
    const at = `spec.containers[${index}]`;
    if (command.length === 0) return makeReason("command-missing", { field: at });
    if (image === "") return makeReason("image-missing", { field: at });
    if (name === "") return makeReason("name-missing", { field: at });
  }
  const unknown = pod.unknownVolumes[0];
  return unknown === undefined ? null : makeReason("volume-unknown", { name: unknown });
}
