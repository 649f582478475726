// Restarts containers without deleting their pods, so that emptyDir volumes are preserved. Setting a container's `image` to another
// name of the same image makes the kubelet restart it, and needs no shell in the image.
import { findUnrestartable } from "../../../core/checks/restart/choose-restart.ts";
import type { Pod, PodContainer } from "../../../core/model/cluster/pod.ts";
import { makeReason, ReasonError } from "../../../core/model/reason.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { sleepFor } from "../../../engine/ports/poll.ts";
import { podPath, readPod } from "../resources/pods.ts";
import { isAllowedToStop, restartInTurn } from "./replace-pods.ts";
import { restartAnnotations, pollWorkload, type WorkloadRestart } from "./workload-restart.ts";

/** The kubelet syncs a pod whose annotations change, and refreshes its Secret volumes a moment later. */
const volumeRefreshMs = 3000;

/** Records a restart in the write that causes it, because the pod keeps its UID: `MARKED_AT NAME,RESTARTS,IMAGE ...`. */
const restartMark = "perennial/restarted-containers";

type Previous = Pick<PodContainer, "name" | "restarts" | "image">;

export async function restartInPlace(restart: WorkloadRestart): Promise<void> {
  const { client, timer, state, request, signal } = restart;
  // The kubelet's periodic sync can take a minute and a half.
  for (const pod of state.stale)
    await client.patch(podPath(pod), { metadata: { annotations: restartAnnotations(request) } });
  await sleepFor({ kind: "volumes" }, timer, volumeRefreshMs, signal);
  signal?.throwIfAborted();
  await restartInTurn(restart, {
    begin: async (stale) => readMark(stale, request.markedAt) !== null || isAllowedToStop(restart, stale),
    finish: async (stale) => {
      const previous = readMark(stale, request.markedAt) ?? (await changeImages(restart, stale));
      await awaitContainers(restart, stale, previous);
    },
  });
}

function readMark({ marks }: Pod, markedAt: number): readonly Previous[] | null {
  const [at, ...entries] = (marks[restartMark] ?? "").split(" ");
  if (at !== String(markedAt)) return null;
  return entries.map((entry) => {
    const [name = "", restarts, image = ""] = entry.split(",");
    return { name, restarts: Number(restarts), image };
  });
}

/** Returns the containers that will restart. One that has never started is skipped: it will read the current Secrets. */
async function changeImages(restart: WorkloadRestart, stale: Pod): Promise<readonly Previous[]> {
  const { client, state, request } = restart;
  const pod = await readPod(client, stale);
  if (pod?.uid !== stale.uid) return [];
  const unrestartable = findUnrestartable(state);
  const containers = pod.containers.filter(
    ({ name, role, imageId }) => role !== "init" && imageId !== "" && !unrestartable.has(name),
  );
  if (containers.length === 0) return [];
  const value = [
    request.markedAt,
    ...containers.map(({ name, restarts, image }) => `${name},${restarts},${image}`),
  ].join(" ");
  await client.patch(podPath(pod), [
    { op: "add", path: `/metadata/annotations/${restartMark.replace("/", "~1")}`, value },
    ...containers.flatMap((one) => setImage(one, chooseOtherName(one.image, one.imageId))),
  ]);
  return containers;
}

/** Waiting reasons that mean the container runtime cannot use the new image name. */
const imageFailure = /Image|CreateContainerError|RegistryUnavailable/;

async function awaitContainers(
  restart: WorkloadRestart,
  stale: Pod,
  previous: readonly Previous[],
): Promise<void> {
  const { client } = restart;
  const reverted = new Set<string>();
  const isRestarted = await pollWorkload(restart, async () => {
    const pod = await readPod(client, stale);
    if (pod?.uid !== stale.uid) return true;
    const pending = previous
      .map((before) => ({ before, now: pod.containers.find(({ name }) => name === before.name) }))
      .filter(({ before, now }) => (now?.restarts ?? 0) <= before.restarts);
    for (const { before, now } of pending) {
      if (now === undefined || !imageFailure.test(now.waitingReason) || reverted.has(now.name)) continue;
      // The old container has already stopped, so restoring the previous image name also starts a new container.
      await client.patch(podPath(pod), setImage(now, before.image));
      reverted.add(now.name);
    }
    // The kubelet stops all changed containers before it starts one. That of 1.29, for example, ignores the change of a sidecar.
    const keepsSidecars =
      pending.length > 0 &&
      pending.length < previous.length &&
      pending.every(({ now }) => now?.role === "sidecar" && now.isRunning);
    // The processes of a control plane run in the main containers.
    if (keepsSidecars && !restart.request.isControlPlane)
      throw new ReasonError(makeReason("sidecars-not-restarted", { pod: pod.name }));
    return pending.length === 0 || keepsSidecars;
  });
  if (!isRestarted) throw new ReasonError(makeReason("containers-not-restarted", { pod: stale.name }));
}

function setImage({ role, index, image }: PodContainer, value: string): readonly Json[] {
  const path = `/spec/${role === "main" ? "containers" : "initContainers"}/${index}/image`;
  return [
    { op: "test", path, value: image },
    { op: "replace", path, value },
  ];
}

/**
 * Returns another reference to the running image. `imageId` is `REPOSITORY@DIGEST`, or `sha256:HEX` for an image that was
 * imported without a registry. Runtimes ignore a tag in front of a digest, and resolve an abbreviated ID.
 */
function chooseOtherName(current: string, imageId: string): string {
  if (current !== imageId) return imageId;
  return imageId.includes("@") ? imageId.replace("@", ":restarted@") : imageId.slice(0, -1);
}
