// Waits until kubelets have seen a change of a ConfigMap. A kubelet fills the volumes of new pods from its cache, and after an API
// outage it waits before it watches again. A pod that is replaced in that time starts with the old content.
import { type MountingPod, configMapFilePath } from "../../../core/model/cluster/pod.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import type { ClusterApi } from "../../ports/cluster-api.ts";
import { poll } from "../../ports/poll.ts";
import { mapInParallel } from "../../run/batches.ts";

/** A kubelet backs off for up to a minute before it watches, and again before it lists. */
const cacheDelayMs = 120_000;
/** This also covers the periodic sync of a pod that cannot be annotated. */
const timeoutMs = 240_000;
const intervalMs = 2000;

export interface VolumePorts {
  readonly api: Pick<ClusterApi, "refreshVolumes" | "timer">;
  /** Returns null if the file cannot be read. */
  readonly readText: (node: string, path: string) => Promise<string | null>;
  readonly signal: AbortSignal | undefined;
}

export interface ConfigVolume {
  readonly name: string;
  /** The expected content, by file name. */
  readonly files: ReadonlyMap<string, string>;
}

/**
 * Returns null when the volumes of all pods have the content, and otherwise the reason. If a volume cannot be read, for example
 * because the kubelet has another root directory, this waits as long as a cache can lag.
 */
export async function awaitVolumes(
  { api, readText, signal }: VolumePorts,
  pods: readonly MountingPod[],
  volume: ConfigVolume,
): Promise<Reason | null> {
  let waiting = pods;
  const { last } = await poll(
    async ({ waitedMs }) => {
      const states = await mapInParallel(waiting, (pod) => readState(readText, pod, volume));
      const stale = waiting.filter((_, index) => states[index] === "stale");
      waiting = waitedMs < cacheDelayMs ? waiting.filter((_, index) => states[index] !== "current") : stale;
      if (waiting.length > 0) await api.refreshVolumes(stale);
      return waiting[0];
    },
    {
      waitingFor: { kind: "volumes" },
      timer: api.timer,
      signal,
      timeoutMs,
      intervalMs,
      until: (pod) => pod === undefined,
    },
  );
  return last === undefined ? null : makeReason("volume-stale", { node: last.node, name: volume.name });
}

async function readState(
  readText: VolumePorts["readText"],
  pod: MountingPod,
  { name, files }: ConfigVolume,
): Promise<"current" | "stale" | "unknown"> {
  for (const [file, expected] of files) {
    const text = await readText(pod.node, configMapFilePath(pod, name, file));
    if (text !== expected) return text === null ? "unknown" : "stale";
  }
  return "current";
}
