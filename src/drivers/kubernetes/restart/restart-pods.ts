// Restarts the pods of a workload one at a time, either by deleting them or by restarting their containers in place.
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import { makeReason } from "../../../core/model/reason.ts";
import {
  readContainerStatuses,
  isActive,
  isReady,
  podName,
  podPath,
  listWorkloadPods,
  podUid,
} from "../pods.ts";
import { findUnrestartable } from "./restart-method.ts";
import { waitUntil, type WorkloadRestart } from "./workload-restart.ts";

/** The kubelet syncs a pod whose annotations change, and refreshes its Secret volumes a moment later. */
const volumeRefreshMs = 3000;

export async function deletePods(restart: WorkloadRestart): Promise<void> {
  const { client, state } = restart;
  await restartInTurn(restart, async (pod) => {
    await client.remove(podPath(state.path, pod));
    const isGone = await waitUntil(restart, async () => {
      const current = await client.get(podPath(state.path, pod));
      return current === null || podUid(current) !== podUid(pod);
    });
    if (!isGone) throw restart.failure(makeReason("pod {} did not terminate", podName(pod)));
  });
}

/**
 * Restarts containers without deleting their pods, so that emptyDir volumes are preserved. Sets each container's `image` field to
 * another name of the same image, which makes the kubelet restart the container. This method needs no shell in the image.
 */
export async function restartContainers(restart: WorkloadRestart): Promise<void> {
  await refreshVolumes(restart);
  await restartInTurn(restart, (pod) => restartContainersOfPod(restart, pod));
}

/** Restarts the containers of a pod that has no controller, in the same way as {@link restartContainers}. */
export async function restartUnmanagedPod(restart: WorkloadRestart, pod: Json): Promise<void> {
  await refreshVolumes(restart);
  await restartContainersOfPod(restart, pod);
}

/** Makes the kubelet copy changed Secrets into the pods now. Its periodic sync can take a minute and a half. */
async function refreshVolumes({ client, timer, state, annotations, signal }: WorkloadRestart): Promise<void> {
  for (const pod of state.pods.filter(isActive))
    await client.patch(podPath(state.path, pod), { metadata: { annotations } });
  await timer.sleep(volumeRefreshMs, signal);
  signal?.throwIfAborted();
}

/**
 * Restarts each pod of a workload by calling `restartPod`. Pods that are not Ready are restarted first and in parallel, because
 * they serve no traffic. A Ready pod is restarted only while all other pods are Ready.
 */
export async function restartInTurn(
  restart: WorkloadRestart,
  restartPod: (pod: Json) => Promise<void>,
): Promise<void> {
  const { client, state, signal } = restart;
  const pods = state.pods.filter(isActive);
  const results = await Promise.allSettled(pods.filter((pod) => !isReady(pod)).map(restartPod));
  for (const result of results) if (result.status === "rejected") throw result.reason;
  // An earlier attempt can have deleted a pod that has no replacement yet.
  const { replicas = objectOrEmpty(state.object["status"])["desiredNumberScheduled"] } = objectOrEmpty(
    state.object["spec"],
  );
  const wanted = Number(replicas ?? pods.length);
  for (const pod of pods.filter(isReady)) {
    const areAllReady = await waitUntil(restart, async () => {
      const current = await listWorkloadPods(client, state.path);
      return current.filter((each) => isActive(each) && isReady(each)).length >= wanted;
    });
    if (!areAllReady)
      throw restart.failure(
        makeReason("pod {} was left running because another pod is not Ready", podName(pod)),
      );
    signal?.throwIfAborted();
    await restartPod(pod);
  }
}

interface ImageChange {
  readonly index: number;
  readonly name: string;
  readonly from: string;
  readonly to: string;
  readonly restartCount: number;
}

/** Waiting reasons that mean the container runtime cannot use the new image name. */
const imageFailure = /Image|CreateContainerError|RegistryUnavailable/;

async function restartContainersOfPod(restart: WorkloadRestart, { metadata }: Json): Promise<void> {
  const { client, state } = restart;
  const path = podPath(state.path, { metadata });
  const changes = planImageChanges(restart, (await client.get(path)) ?? {});
  if (changes.length === 0) return;
  await client.patch(path, changes.flatMap(toPatch));
  const reverted = new Set<string>();
  const isRestarted = await waitUntil(restart, async () => {
    const statuses = readContainerStatuses((await client.get(path))?.["status"]);
    const pending = changes
      .map((change) => ({ change, status: statuses.find(({ name }) => name === change.name) ?? {} }))
      .filter(({ change, status }) => Number(status["restartCount"] ?? 0) <= change.restartCount);
    for (const { change, status } of pending) {
      const reason = stringOrEmpty(objectOrEmpty(objectOrEmpty(status["state"])["waiting"])["reason"]);
      if (!imageFailure.test(reason) || reverted.has(change.name)) continue;
      // The old container has already stopped, so restoring the previous image name also starts a new container.
      reverted.add(change.name);
      await client.patch(path, toPatch({ ...change, from: change.to, to: change.from }));
    }
    return pending.length === 0;
  });
  if (!isRestarted)
    throw restart.failure(makeReason("the containers of pod {} did not restart", podName({ metadata })));
}

function toPatch({ index, from, to }: ImageChange): readonly Json[] {
  const path = `/spec/containers/${index}/image`;
  return [
    { op: "test", path, value: from },
    { op: "replace", path, value: to },
  ];
}

/**
 * Returns the image changes that restart a pod's containers. Skips containers that never started: they will read the current
 * Secrets.
 */
function planImageChanges({ state }: WorkloadRestart, pod: Json): readonly ImageChange[] {
  const unrestartable = findUnrestartable(state);
  const statuses = readContainerStatuses(pod["status"]);
  return arrayOrEmpty(objectOrEmpty(pod["spec"])["containers"])
    .map(objectOrEmpty)
    .flatMap((container, index): readonly ImageChange[] => {
      const [name, from] = [stringOrEmpty(container["name"]), stringOrEmpty(container["image"])];
      const status = statuses.find((each) => each["name"] === name) ?? {};
      // dockershim puts docker-pullable:// or docker:// in front.
      const imageId = stringOrEmpty(status["imageID"]).replace(/^[\w-]+:\/\//, "");
      if (unrestartable.has(name) || imageId === "") return [];
      const to = chooseOtherName(from, imageId);
      return [{ index, name, from, to, restartCount: Number(status["restartCount"] ?? 0) }];
    });
}

/**
 * Returns another reference to the running image. `imageId` is `REPOSITORY@DIGEST`, or `sha256:HEX` for an image that was
 * imported without a registry. Runtimes ignore a tag in front of a digest, and resolve an abbreviated ID.
 */
function chooseOtherName(current: string, imageId: string): string {
  if (current !== imageId) return imageId;
  return imageId.includes("@") ? imageId.replace("@", ":restarted@") : imageId.slice(0, -1);
}
