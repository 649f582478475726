// Controls a consumer that runs as a static pod. Finds, stops and removes its containers through the container runtime, and
// restarts it by moving its manifest (manifest-restart.ts).
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError } from "../../core/model/errors.ts";
import { type Reason, makeReason, noReason } from "../../core/model/reason.ts";
import type { ProcessInstance, StopOptions } from "../../engine/ports/node-processes.ts";
import { poll } from "../../engine/ports/poll.ts";
import { systemTimer } from "../system/system-timer.ts";
import { newestFirst, type ConsumerDriver } from "./consumer-driver.ts";
import { restartByMovingManifest, type ManifestRestartOptions } from "./manifest-restart.ts";
import { formatProcessId, findRunningProcesses, type ProcLocation } from "./plain-process.ts";
import type { PodContainer, PodListing, PodRuntime } from "./pod-runtime.ts";
import type { RuntimeChoice } from "./runtime-choice.ts";

export interface StaticPodOptions {
  readonly consumer: string;
  /** The container's name, usually the same as the consumer's. */
  readonly container: string;
  /** Whether the pod was created through the API. If so, only the newest matching pod is used. */
  readonly isFromApi?: boolean;
  /** The pod's name, such as `etcd-m1`, if known. Other pods with the same container name are then ignored. */
  readonly pod: string | null;
  readonly runtimes: RuntimeChoice;
  readonly pollMs: number;
  /** The options for moving the manifest away and back. */
  readonly manifestRestart: Omit<
    ManifestRestartOptions,
    "runtime" | "pod" | "marks" | "timeoutSeconds" | "signal"
  >;
  readonly procLocation: ProcLocation;
  /** The restart method to use if moving the manifest is unsafe; otherwise null. */
  readonly alternativeRestart: ((options: { readonly timeoutSeconds: number }) => Promise<void>) | null;
}

/** How long stopped containers may take to disappear from the listing. */
const goneSeconds = 30;
/**
 * The number of polls after a failed stop before it is retried. If a container exits while being stopped, the runtime reports an
 * error and briefly still lists it as running (containerd: "ttrpc: closed").
 */
const pollsBeforeRetry = 20;
/**
 * The number of polls after which exited containers are left in place. They can only delay the successor, and containerd never
 * removes some containers whose start a kubelet restart has canceled (containerd/containerd#11037).
 */
const pollsForRemoval = 6;

export function createStaticPodDriver(options: StaticPodOptions): ConsumerDriver {
  const { consumer, runtimes, pollMs } = options;

  const selectContainers = (listing: PodListing): readonly PodContainer[] =>
    options.isFromApi === true ? ofNewestPod(listing, options.container) : ofStaticPod(listing);

  const ofStaticPod = ({ containers, sandboxes }: PodListing): readonly PodContainer[] => {
    const fromApi = new Set(sandboxes.filter(({ source }) => source === "api").map(({ podUid }) => podUid));
    return containers.filter(
      ({ name, pod, podUid }) =>
        name === options.container && !fromApi.has(podUid) && (options.pod === null || pod === options.pod),
    );
  };

  const find = (signal?: AbortSignal) =>
    runtimes.choose(consumer, (listing) => selectContainers(listing).length > 0, signal);

  async function stop({ graceSeconds, signal }: StopOptions): Promise<readonly string[]> {
    const { runtime, listing } = await find(signal);
    const found = selectContainers(listing);
    const { through } = runtime;
    if (found.length === 0) throw new AppError("process-not-found", { consumer, through });
    const pods = [...new Set(found.map(({ pod }) => pod))].sort();
    if (pods.length > 1) throw new AppError("process-ambiguous", { consumer, through, pods });
    const uids = new Set(found.map(({ podUid }) => podUid));
    await stopPods({ runtime, listing, uids, consumer, graceSeconds, pollMs, signal });
    return found.map(({ id }) => id);
  }

  return {
    async observe({ signal } = {}) {
      const { runtime, listing } = await find(signal);
      const { through } = runtime;
      const instances = newestFirst(
        selectContainers(listing).map((container) => ({
          ...instanceOf(container),
          podUid: container.podUid,
        })),
      );
      return {
        through,
        instances,
        container: { through, name: options.container, id: instances[0]?.id ?? null },
      };
    },
    stop,
    // The kubelet starts the pod, and the manifest exists because the pod was discovered from it.
    startability: () => Promise.resolve({ state: "can" }),
    async revive({ timeoutSeconds, signal }) {
      const { runtime, listing } = await find(signal);
      if (options.alternativeRestart) {
        if (selectContainers(listing).length > 0) {
          await stop({ graceSeconds: options.manifestRestart.graceSeconds, ...(signal && { signal }) });
        }
        await options.alternativeRestart({ timeoutSeconds });
        return;
      }
      const found = selectContainers(listing);
      const pod = found[0]?.pod ?? options.pod ?? "";
      const marks = await marksOf(found, listing, options.procLocation);
      await restartByMovingManifest({
        ...options.manifestRestart,
        runtime,
        pod,
        selectsByPod: options.pod !== null,
        marks,
        timeoutSeconds,
        ...(signal && { signal }),
      });
    },
  };
}

/** Returns the matching containers of the newest non-static pod. The kubelet cleans up older pods. */
function ofNewestPod({ containers, sandboxes }: PodListing, container: string): readonly PodContainer[] {
  const ofFiles = new Set(sandboxes.filter(({ source }) => source === "file").map(({ podUid }) => podUid));
  const found = containers.filter(({ name, podUid }) => name === container && !ofFiles.has(podUid));
  const [newest] = found.toSorted((one, other) => (other.startedAt ?? 0) - (one.startedAt ?? 0));
  return found.filter(({ podUid }) => podUid === newest?.podUid);
}

/**
 * Returns markers that distinguish the pod's processes from another control plane on the machine: the current PIDs and, for later
 * processes, the IDs in their cgroup paths. The systemd cgroup driver replaces dashes with underscores.
 */
async function marksOf(
  found: readonly PodContainer[],
  { sandboxes }: PodListing,
  procLocation: ProcLocation,
): Promise<readonly string[]> {
  const uids = new Set(found.map(({ podUid }) => podUid));
  const instances = await findRunningProcesses(
    procLocation,
    found.flatMap(({ pid }) => (pid === null ? [] : [pid])),
  );
  const groups = [
    ...[...uids].flatMap((uid) => [uid, uid.replaceAll("-", "_")]),
    ...found.map(({ id }) => id),
    ...sandboxes.filter(({ podUid }) => uids.has(podUid)).map(({ id }) => id),
  ];
  // Drop IDs that are short enough to match anything, or that are not a single shell word.
  return [
    ...instances.map((instance) => `pid=${formatProcessId(instance)}`),
    ...new Set(groups.filter((mark) => /^[\w-]{12,}$/.test(mark))),
  ];
}

export function instanceOf({ id, state, startedAt, image, pid }: PodContainer): ProcessInstance {
  return { id, state, startedAt, image, pid };
}

interface StopPods {
  readonly runtime: PodRuntime;
  readonly listing: PodListing;
  readonly uids: ReadonlySet<string>;
  readonly consumer: string;
  readonly graceSeconds: number;
  readonly pollMs: number;
  readonly signal: AbortSignal | undefined;
}

/**
 * Stops the pods and waits until they are gone. Containers are stopped first, because stopping a sandbox gives no grace period.
 * The sandbox is stopped right after, before the kubelet starts a new container in it. Removing the sandbox is left to the
 * kubelet: 1.20 treats a missing one as an error and delays the pod until its next sync. A static pod's UID is a hash of its
 * manifest, so its successor has the same UID. Only listed containers and those in listed sandboxes are therefore removed.
 */
async function stopPods(target: StopPods): Promise<void> {
  const { runtime, listing, uids, signal } = target;
  const containers = listing.containers.filter(({ podUid }) => uids.has(podUid));
  const sandboxes = listing.sandboxes.filter(({ podUid }) => uids.has(podUid)).map(({ id }) => id);
  const stopErrors: Reason[] = [];
  const attempt = async (effect: () => Promise<void>): Promise<void> => {
    signal?.throwIfAborted();
    await effect().catch((error: unknown) => stopErrors.push(describeStopError(error)));
  };
  const running = containers.filter(({ state }) => state === "running").map(({ id }) => id);
  await stopContainers(target, running);
  // Run both in parallel: an exited container that the kubelet sees counts towards its back-off, 10 s or more after a recent
  // restart.
  await Promise.all([
    attempt(() => runtime.stopSandboxes(sandboxes)),
    ...(runtime.removes ? [attempt(() => runtime.remove(containers.map(({ id }) => id)))] : []),
  ]);

  const known = new Set([...containers.map(({ id }) => id), ...sandboxes]);
  let left: readonly string[] = [];
  const { last: isGone } = await poll(
    async (progress) => {
      const now = await runtime.list();
      const removesExited = runtime.removes && progress.attempt <= pollsForRemoval;
      const rest = now.containers.filter(
        ({ id, sandboxId, state }) =>
          (removesExited || state === "running") &&
          (known.has(id) || (sandboxId !== null && known.has(sandboxId))),
      );
      const restOfSandboxes = now.sandboxes
        .filter(({ id, isReady }) => isReady && known.has(id))
        .map(({ id }) => id);
      left = [...rest.map(({ id }) => id), ...restOfSandboxes];
      if (left.length === 0) return true;
      await attempt(() => runtime.remove(rest.map(({ id }) => id)));
      await attempt(() => runtime.stopSandboxes(restOfSandboxes));
      return false;
    },
    { timer: systemTimer, signal, timeoutMs: goneSeconds * 1000, intervalMs: target.pollMs, until: Boolean },
  );
  if (isGone) return;
  const reason = stopErrors.at(-1) ?? makeReason("container-still-listed", { seconds: goneSeconds });
  const { consumer } = target;
  throw new AppError("process-not-stopped", { consumer, through: runtime.through, ids: left, reason });
}

/**
 * Stops the containers. Throws if one is still running, because removing a running container would send SIGKILL without SIGTERM.
 */
export async function stopContainers(
  target: Omit<StopPods, "listing" | "uids"> & { readonly namespace?: string },
  ids: readonly string[],
): Promise<void> {
  const { runtime, consumer, graceSeconds, pollMs, signal } = target;
  let left = ids;
  const isStopped = async (): Promise<boolean> => {
    const { containers } = await runtime.list(signal, target.namespace);
    const running = new Set(containers.filter(({ state }) => state === "running").map(({ id }) => id));
    left = ids.filter((id) => running.has(id));
    return left.length === 0;
  };
  let reason: Reason = noReason;
  for (let stopAttempts = 0; stopAttempts < 2; stopAttempts += 1) {
    signal?.throwIfAborted();
    try {
      await runtime.stop(left, graceSeconds);
      return;
    } catch (error) {
      reason = describeStopError(error);
    }
    const { isTimedOut } = await poll(isStopped, {
      timer: systemTimer,
      signal,
      timeoutMs: pollsBeforeRetry * pollMs,
      intervalMs: pollMs,
      until: Boolean,
    });
    if (!isTimedOut) return;
  }
  throw new AppError("process-not-stopped", { consumer, through: runtime.through, ids: left, reason });
}

function describeStopError(error: unknown): Reason {
  if (!(error instanceof AppError)) throw error;
  return toFailureReason(error);
}
