// Gives access to a hosted control plane as if it were a node. Its files are keys of Secrets, its processes are workloads, and
// its runs are stored in Secrets of the same namespace.
import { hostname } from "node:os";
import { splitObjectPath } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import { type Profile, resolveParams, substitute } from "../../core/profile/profile.ts";
import { openEtcdMember } from "../../drivers/etcd/etcd-member.ts";
import type { KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { type KubeClientOptions, openKubeClient } from "../../drivers/kubernetes/client/open-kube-client.ts";
import { dialPods } from "../../drivers/kubernetes/dial-pods.ts";
import { collectionPath } from "../../drivers/kubernetes/objects.ts";
import { podLogs } from "../../drivers/kubernetes/pod-logs.ts";
import { openApiServer } from "../../drivers/kubernetes/probes/api-server.ts";
import { parseDataObject } from "../../drivers/kubernetes/resources/data-objects.ts";
import { readPod } from "../../drivers/kubernetes/resources/pods.ts";
import { readAll } from "../../drivers/kubernetes/resources/read-all.ts";
import { openWorkloads } from "../../drivers/kubernetes/restart/workloads.ts";
import { openKubeStateDirectory, stateSecrets } from "../../drivers/kubernetes/state-directory.ts";
import { openClusterStore } from "../../drivers/kubernetes/store.ts";
import { openProbes } from "../../drivers/network/probes.ts";
import { getDeadlineMs } from "../../drivers/system/deadlines.ts";
import { systemProcesses } from "../../drivers/system/processes.ts";
import { systemClock } from "../../drivers/system/system-ports.ts";
import { systemTimer } from "../../drivers/system/system-timer.ts";
import type { Processes } from "../../engine/ports/state.ts";
import type { Place, PlaceOptions } from "./place.ts";
import { openPlace, type Target, type TargetOptions } from "./target.ts";

export interface ApiPlaceOptions extends Pick<PlaceOptions, "live"> {
  readonly client: KubeClient;
  readonly namespace: string;
  /** The control plane's name, from which the names of the tool's own Secrets are derived. */
  readonly name: string;
}

/** Returns the name, or name prefix, of the Kubernetes objects that Perennial creates for the hosted control plane `name`. */
export function toolObjectName(name: string): string {
  return `perennial-${name}`;
}

function stagedIn(name: string): string {
  return `${toolObjectName(name)}-staged`;
}

/**
 * Returns the names of the Secrets in which Perennial stores its plans, journals and staged certificates for the hosted control
 * plane `name`.
 */
export function toolSecretNames(name: string): readonly string[] {
  return [...stateSecrets(toolObjectName(name)), stagedIn(name)];
}

export function openApiPlace({ client, namespace, name, live }: ApiPlaceOptions): Place {
  const dial = dialPods(client, namespace);
  const staging = { namespace, kind: "secrets", name: stagedIn(name) } as const;
  return {
    root: "/",
    node: null,
    nodeName: name,
    cluster: client.context || client.server,
    isRemote: true,
    canConnect: live !== null,
    dial,
    openStore: (node) => openClusterStore({ client, node, staging }),
    state: (folder) => openKubeStateDirectory({ client, namespace, name: toolObjectName(name), folder }),
    storesObjects: true,
    keepsRuns: true,
    canKeepSnapshot: false,
    processes: processesOf(client, namespace),
    live: async ({ processes }) => {
      if (live === null) return null;
      const consumers = processes.map(({ consumer, manifest }) => ({
        name: consumer,
        manifest: manifest ?? "",
      }));
      return {
        processes: openWorkloads({ client, consumers, timer: systemTimer, now: () => systemClock.now() }),
        probes: openProbes({ dial }),
        shortTimeoutProbes: openProbes({ dial, deadlineMs: getDeadlineMs("remoteExpiredProbe") }),
        etcd: openEtcdMember("/", { dial }),
        api: openApiServer(dial),
        timer: systemTimer,
      };
    },
    logs: (manifests) => podLogs(client, manifests),
    clock: async () => null,
    close: async () => client.close(),
  };
}

/**
 * Identifies lock holders. A process in a pod is identified by the pod's name, and is dead once that pod has ended or is gone.
 */
function processesOf(client: KubeClient, namespace: string): Processes {
  const system = systemProcesses();
  const isInPod = client.context === null;
  return {
    self: () => (isInPod ? { ...system.self(), host: `pod/${hostname()}` } : system.self()),
    isAlive: async (actor) => {
      const [, pod] = /^pod\/(.+)$/.exec(actor.host) ?? [];
      if (pod === undefined) return system.isAlive(actor);
      // The holder may be an earlier container of this same pod.
      if (isInPod && pod === hostname()) return system.isAlive({ ...actor, host: hostname() });
      const found = await readPod(client, { namespace, name: pod });
      return found === null || found.phase === "Succeeded" || found.phase === "Failed" ? "dead" : "alive";
    },
  };
}

export interface ApiOptions extends TargetOptions, Pick<KubeClientOptions, "kubeconfig" | "context"> {}

export interface HostedConnection {
  /** Closing the target also closes `client`. */
  readonly target: Target;
  readonly client: KubeClient;
  readonly chosen: HostedControlPlane;
}

/**
 * Connects to the hosted control plane that the profile's parameters select. The caller must close the returned target.
 * @throws AppError `place-unknown`, and the errors of the API client
 */
export async function connectHostedTarget(profile: Profile, options: ApiOptions): Promise<HostedConnection> {
  const { environment, session, kubeconfig, context, choice, live } = options;
  const client = await openKubeClient({ environment, session, kubeconfig, context });
  try {
    const chosen = await choosePlace(client, profile, choice);
    const { params, ...named } = chosen;
    const place = openApiPlace({ client, live, ...named });
    return { client, chosen, target: openPlace(place, { ...options, choice: { ...choice, params } }) };
  } catch (error) {
    client.close();
    throw error;
  }
}

export interface HostedControlPlane {
  readonly namespace: string;
  readonly name: string;
  /** The profile's parameters, including the control plane's name. */
  readonly params: Readonly<Record<string, string>>;
}

/**
 * Selects the control plane that a parameter names, or the only one in the namespace.
 * @throws AppError `place-unknown` with the existing ones; an empty list suggests the wrong cluster
 */
async function choosePlace(
  client: KubeClient,
  profile: Profile,
  { id, params: givenParams }: TargetOptions["choice"],
): Promise<HostedControlPlane> {
  const { place } = profile;
  if (place === undefined) throw new TypeError(`${profile.id} is not a profile for a hosted control plane`);
  const paramsWith = (name: string): Record<string, string> =>
    resolveParams(profile, { ...givenParams, [place.name]: name });
  const requestedName = givenParams[place.name] ?? null;
  const namespace = substitute(place.namespace, paramsWith("*"), profile.id);
  const pattern = splitObjectPath(substitute(place.found, paramsWith("*"), profile.id));
  const { resource = "", name: object = "", field: key } = pattern ?? {};
  const [before = "", after = ""] = object.split("*");
  const path = collectionPath({ group: "", version: "v1", namespace, resource });
  const exists = async (name: string): Promise<boolean> =>
    (await client.get(`${path}/${before}${name}${after}`)) !== null;
  if (requestedName !== null && (await exists(requestedName)))
    return { namespace, name: requestedName, params: givenParams };
  const known = (await readAll(client, path, parseDataObject)).flatMap(({ metadata: { name }, data }) => {
    const own = name.slice(before.length, name.length - after.length);
    const hasKey = key === undefined || key in data;
    return hasKey && own !== "" && name === `${before}${own}${after}` ? [own] : [];
  });
  const [only] = known;
  if (requestedName === null && only !== undefined && known.length === 1)
    return { namespace, name: only, params: { ...givenParams, [place.name]: only } };
  throw new AppError("place-unknown", {
    profile: id ?? profile.id,
    title: profile.title,
    param: place.name,
    name: requestedName,
    namespace,
    server: client.server,
    context: client.context,
    known,
  });
}
