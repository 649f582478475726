// Finds the free disk space below which a kubelet evicts pods (kubernetes.io, "Node-pressure Eviction").
import type { EvictionThreshold } from "../../../core/model/cluster/live.ts";
import type { KubeletSettings } from "./kubelet-files.ts";

type Thresholds = Readonly<Record<string, string | undefined>>;

const defaults: Thresholds = { "nodefs.available": "10%", "imagefs.available": "15%" };
/** Where containerd, Docker and CRI-O store images by default. */
const imageDirectories = ["/var/lib/containerd", "/var/lib/docker", "/var/lib/containers"];

export function listEvictionThresholds({
  config,
  flags,
}: Pick<KubeletSettings, "config" | "flags">): readonly EvictionThreshold[] {
  // Setting any hard threshold disables the defaults of all others.
  const usesDefaults = config.evictionHard === undefined || config.mergeDefaultEvictionSettings === true;
  const hard = parseFlag(flags.get("eviction-hard")) ?? {
    ...(usesDefaults && defaults),
    ...config.evictionHard,
  };
  const soft = parseFlag(flags.get("eviction-soft")) ?? config.evictionSoft ?? {};
  const signals = {
    "nodefs.available": [flags.get("root-dir") ?? "/var/lib/kubelet"],
    "imagefs.available": imageDirectories,
  };
  return Object.entries(signals).flatMap(([signal, directories]) =>
    [hard[signal], soft[signal]].flatMap((value) => (value === undefined ? [] : { directories, value })),
  );
}

/** Parses `memory.available<100Mi,nodefs.available<10%`. */
function parseFlag(text: string | undefined): Thresholds | undefined {
  if (text === undefined) return undefined;
  return Object.fromEntries(
    [...text.matchAll(/([\w.]+)\s*<\s*([^,\s]+)/g)].map(([, signal = "", value]) => [signal, value]),
  );
}
