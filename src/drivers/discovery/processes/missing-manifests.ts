// Detects required static pods whose manifest is missing, and searches other directories for the manifest, which has most likely
// been moved.
import { posix } from "node:path";
import { parseManifest, resolveHostPath } from "../../../core/formats/manifest.ts";
import type { ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { MissingManifest } from "../../../core/model/pki/inventory.ts";
import type { Permissions } from "../../../core/model/run/file-record.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type Discovery, flagValue, expandPathTemplate, type ProcessDefinition } from "../context.ts";
import { sansFromUrl } from "../files/expected-names.ts";
import { listDirectoryOrEmpty } from "../files/list-directory-or-empty.ts";
import { isComponentPod } from "./static-pods.ts";

/**
 * For each control-plane component, returns the manifest of another component that shows that this node needs it. The API server
 * comes first, because its moved manifest is the evidence for the others.
 */
const dependents: Readonly<
  Record<string, (discovery: Discovery, component: string, manifest: string) => Promise<string | null>>
> = {
  "kube-apiserver": findApiServerDependent,
  etcd: findEtcdDependent,
  "kube-controller-manager": findControllerDependent,
  "kube-scheduler": findControllerDependent,
};

/** Describes the static pod manifests of the control plane that are missing from a node that needs them. */
export async function missingManifests(
  discovery: Discovery,
  processes: readonly ConfiguredProcess[],
): Promise<readonly MissingManifest[]> {
  const missing: MissingManifest[] = [];
  for (const [component, findDependent] of Object.entries(dependents)) {
    const description = discovery.profile.consumers.find(({ name }) => name === component);
    const running = processes.filter((one) => one.component === component);
    const runs = discovery.pods.has(component) || running.some(({ runBy }) => runBy !== "process");
    if (description === undefined || runs) continue;
    const manifest = expandPathTemplate(discovery, description.manifest);
    const reading = await discovery.view.read(manifest);
    if (reading.state !== "absent" || reading.danglingLink !== null) continue;
    const { movedManifest } = description;
    const left =
      movedManifest === undefined
        ? null
        : await manifestAt(discovery.view, expandPathTemplate(discovery, movedManifest));
    const neededBy =
      left === null
        ? await findDependent(await withRestoredManifests(discovery, missing), component, manifest)
        : discovery.profile.title;
    if (neededBy === null) continue;
    const found = left ?? (await searchForManifest(discovery, component, manifest));
    if (running.length > 0 && !(await isStillRunning(discovery.view, found))) continue;
    const lacksDirectory = (await discovery.view.list(posix.dirname(manifest))) === null;
    missing.push({
      component,
      manifest,
      neededBy,
      found: found?.manifest ?? null,
      ...(lacksDirectory && { lacksDirectory }),
    });
  }
  return missing.toSorted((a, b) => a.component.localeCompare(b.component));
}

/**
 * Checks whether a process has the same arguments as the moved manifest. It is then that pod, which runs until the kubelet
 * notices, and was not started manually.
 */
async function isStillRunning(view: NodeView, found: ProcessDefinition | null): Promise<boolean> {
  const argumentsOf = (args: readonly string[]): string => args.slice(1).join("\0");
  const own = new Set(found?.pod.containers.map(({ command }) => argumentsOf(command)));
  return (await view.running()).some(({ words }) => own.has(argumentsOf(words)));
}

/**
 * Adds the static pods whose manifests were found outside the manifest directory to the discovery results, as if the manifests had
 * been moved back. A renewal then covers these pods like any other control-plane component.
 */
export async function withRestoredManifests<T extends Pick<Discovery, "view" | "pods">>(
  discovery: T,
  missing: readonly MissingManifest[] = [],
): Promise<T> {
  const returned = missing.map(
    async ({ component, manifest, found }): Promise<[string, ProcessDefinition][]> => {
      const one = found === null ? null : await manifestAt(discovery.view, found);
      return one === null ? [] : [[component, { pod: one.pod, manifest }]];
    },
  );
  const pods = (await Promise.all(returned)).flat();
  return pods.length === 0 ? discovery : { ...discovery, pods: new Map([...discovery.pods, ...pods]) };
}

/** The data directory of an etcd member that kubeadm created. */
export const etcdData = "/var/lib/etcd/member";

/** Returns the API server's manifest if it points to an etcd on this node and a member's data exists here. Otherwise null. */
async function findEtcdDependent(
  discovery: Discovery,
  component: string,
  manifest: string,
): Promise<string | null> {
  const { pods, view } = discovery;
  const apiserver = pods.get("kube-apiserver");
  if (apiserver === undefined) return null;
  const own = new Set(["127.0.0.1", "localhost", "::1", flagValue(apiserver.pod, "advertise-address")]);
  const servers = (flagValue(apiserver.pod, "etcd-servers") ?? "").split(",");
  if (!servers.some((url) => sansFromUrl(url, "").some(({ value }) => own.has(value)))) return null;
  if ((await view.list(etcdData)) !== null) return apiserver.manifest;
  const moved = await searchForManifest(discovery, component, manifest);
  const directory = moved && flagValue(moved.pod, "data-dir");
  if (!moved || !directory) return null;
  const data = await view.list(posix.join(resolveHostPath(moved.pod, directory), "member"));
  return data === null ? null : apiserver.manifest;
}

/**
 * Returns the controller manager's or scheduler's manifest if the API server's certificate or token key also exists here. If those
 * manifests are gone too, returns the profile's title for a node that has run a control plane. Otherwise null.
 */
async function findApiServerDependent(
  discovery: Discovery,
  component: string,
  manifest: string,
): Promise<string | null> {
  const { profile, pods, view } = discovery;
  // A manual renewal removes the certificate, but keeps the token key.
  const files = await Promise.all(
    ["apiserver.crt", "sa.key"].map((name) => view.read(expandPathTemplate(discovery, `{pkiDir}/${name}`))),
  );
  if (files.every(({ state }) => state === "absent")) return null;
  const [first] = controllers.flatMap((name) => pods.get(name)?.manifest ?? []);
  if (first !== undefined) return first;
  if (profile.processes === "units") return null;
  // One sign alone may be a backup, or a node that has not been initialized yet. A manual renewal may have removed any one of them.
  const logins = await Promise.all(controllers.map((name) => hasKubeconfig(discovery, name)));
  const signs = [logins.includes(true), (await view.list(etcdData)) !== null].filter(Boolean).length;
  const hasRun =
    signs === 2 || (signs === 1 && (await searchForManifest(discovery, component, manifest)) !== null);
  return hasRun ? profile.title : null;
}

const controllers = ["kube-controller-manager", "kube-scheduler"];

async function hasKubeconfig(discovery: Discovery, component: string): Promise<boolean> {
  const kubeconfig = discovery.profile.kubeconfigs.find(({ flags }) => flags?.of === component);
  if (kubeconfig === undefined) return false;
  return (await discovery.view.read(expandPathTemplate(discovery, kubeconfig.path))).state !== "absent";
}

/**
 * Returns the API server's manifest if it is a static pod, and the kubeconfig of the controller manager or scheduler also exists
 * here, or its manifest was moved away like the API server's. Otherwise null.
 */
async function findControllerDependent(
  discovery: Discovery,
  component: string,
  manifest: string,
): Promise<string | null> {
  const apiServer = discovery.pods.get("kube-apiserver");
  if (apiServer === undefined || apiServer.unit !== undefined) return null;
  const isNeeded =
    (await hasKubeconfig(discovery, component)) ||
    ((await discovery.view.read(apiServer.manifest)).state === "absent" &&
      (await searchForManifest(discovery, component, manifest)) !== null);
  return isNeeded ? apiServer.manifest : null;
}

/** The directories in which operators or an interrupted restart may leave a manifest. Their subdirectories are searched too. */
const usual = [
  "/root",
  "/tmp",
  "/var/tmp",
  "/opt",
  "/home",
  "/srv",
  "/data",
  "/mnt",
  "/backup",
  "/var/backups",
];
const maxDirectories = 200;
const maxFiles = 200;
/** Matches manifest extensions, and the suffixes that operators use to disable a manifest. */
const manifestSuffix = /ya?ml|json|bak|old|orig|save|off|disabled/;

async function searchForManifest(
  discovery: Discovery,
  component: string,
  manifest: string,
): Promise<ProcessDefinition | null> {
  const { view } = discovery;
  const own = posix.dirname(manifest);
  const tops = [own, posix.dirname(own), ...usual];
  const listed = await Promise.all(tops.map(async (top) => listDirectoryOrEmpty(view, top)));
  const below = tops.flatMap((top, index) =>
    (listed[index] ?? [])
      .filter((name) => !/\.\w+$/.test(name) || name.startsWith(".") || name.startsWith(posix.basename(own)))
      .map((name) => `${top}/${name}`),
  );
  const directories = [...new Set([...tops, ...below])].slice(0, maxDirectories);
  const files = await Promise.all(
    directories.map(async (directory) =>
      (await listDirectoryOrEmpty(view, directory))
        .filter((name) => name.includes(component.replace(/^kube-/, "")) && manifestSuffix.test(name))
        .map((name) => `${directory}/${name}`),
    ),
  );
  const found = await Promise.all(
    files
      .flat()
      .slice(0, maxFiles)
      .map(async (path) => ((await isTrusted(discovery, path)) ? manifestAt(view, path) : null)),
  );
  const [newest] = found
    .flatMap((one) => (one !== null && isComponentPod(one.pod, component, manifest) ? [one] : []))
    .toSorted((a, b) => b.changedAt - a.changedAt);
  return newest ?? null;
}

/** Checks that only root or the owner of the node's CA can have written a file. Anyone can create one in `/tmp`. */
async function isTrusted(discovery: Discovery, path: string): Promise<boolean> {
  const permissionsOf = async (file: string): Promise<Permissions | undefined> => {
    const reading = await discovery.view.read(file);
    return reading.state === "present" ? reading.facts.permissions : undefined;
  };
  const own = await permissionsOf(path);
  if (own === undefined) return false;
  const [authority] = discovery.profile.authorities;
  const owner = authority && (await permissionsOf(expandPathTemplate(discovery, authority.certificate)));
  const isGroupTrusted = own.gid === 0 || own.gid === owner?.gid;
  return (own.uid === 0 || own.uid === owner?.uid) && (own.mode & (isGroupTrusted ? 0o002 : 0o022)) === 0;
}

async function manifestAt(
  view: NodeView,
  manifest: string,
): Promise<(ProcessDefinition & { readonly changedAt: number }) | null> {
  const reading = await view.read(manifest);
  if (reading.state !== "present") return null;
  const pod = attempt(() => parseManifest(reading.bytes));
  return isAppError(pod) ? null : { manifest, pod, changedAt: reading.facts.mtimeMs ?? 0 };
}
