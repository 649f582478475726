// Parses the output of crictl, docker, nerdctl and ctr into pod listings. Ignores unknown fields; invalid JSON is
// `command-failed`.
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { type Json, arrayOrEmpty, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import {
  isSandbox,
  podLabels,
  podIdentityFromLabels,
  sandboxPodOf,
  type Labels,
  type PodListing,
} from "./pod-runtime.ts";

/** Parses `crictl ps -a -o json` and `crictl pods -o json`, which print CRI messages in protobuf's JSON format. */
export function parseCrictl(ps: string, pods: string): PodListing {
  const containers = objects(parseJson("crictl ps", ps)["containers"]).map((item) => {
    const labels = labelsOf(item["labels"]);
    return {
      ...podIdentityFromLabels(labels),
      id: stringOrEmpty(item["id"]),
      name: labels[podLabels.container] ?? "",
      sandboxId: textOrNull(item["podSandboxId"]),
      state: item["state"] === "CONTAINER_RUNNING" ? ("running" as const) : ("exited" as const),
      startedAt: nanosecondsToMs(item["createdAt"]),
      image: textOrNull(objectOrEmpty(item["image"])["image"]),
      pid: null,
    };
  });
  const sandboxes = objects(parseJson("crictl pods", pods)["items"]).map((item) => ({
    ...sandboxPodOf(labelsOf(item["labels"])),
    id: stringOrEmpty(item["id"]),
    isReady: item["state"] === "SANDBOX_READY",
    source: labelsOf(item["annotations"])[podLabels.source] ?? null,
  }));
  return { containers, sandboxes };
}

/** Parses `docker inspect ID...`. nerdctl prints the same format with containerd's labels. */
export function parseInspect(output: string): PodListing {
  const items = objects(parseJsonValue("inspect", output)).map((item) => ({
    item,
    state: objectOrEmpty(item["State"]),
    labels: labelsOf(objectOrEmpty(item["Config"])["Labels"]),
  }));
  const isRunning = (state: Json): boolean => state["Running"] === true || state["Status"] === "running";
  const containers = items.filter(({ labels }) => isContainer(labels));
  const sandboxes = items.filter(({ labels }) => isSandbox(labels));
  return {
    containers: containers.map(({ item, state, labels }) => ({
      ...podIdentityFromLabels(labels),
      id: stringOrEmpty(item["Id"]),
      name: labels[podLabels.container] ?? "",
      sandboxId: labels[podLabels.dockerSandbox] ?? null,
      state: isRunning(state) ? "running" : "exited",
      startedAt: dateToMs(state["StartedAt"]) ?? dateToMs(item["Created"]),
      image: textOrNull(objectOrEmpty(item["Config"])["Image"]) ?? textOrNull(item["Image"]),
      pid: isRunning(state) ? pidOf(state["Pid"]) : null,
    })),
    sandboxes: sandboxes.map(({ item, state, labels }) => ({
      ...sandboxPodOf(labels),
      id: stringOrEmpty(item["Id"]),
      isReady: isRunning(state),
      // dockershim keeps annotations as labels with a prefix
      source: labels[`annotation.${podLabels.source}`] ?? null,
    })),
  };
}

/** Parses `ctr containers info ID` (one output per container) and `ctr tasks ls`. */
export function parseCtr(infos: readonly string[], tasks: string): PodListing {
  const running = new Map(parseTasks(tasks).map((task) => [task.id, task.pid]));
  const items = infos.map((info) => parseJson("ctr containers info", info));
  const containers = items.filter((item) => isContainer(labelsOf(item["Labels"])));
  const sandboxes = items.filter((item) => isSandbox(labelsOf(item["Labels"])));
  return {
    containers: containers.map((item) => {
      const [id, labels] = [stringOrEmpty(item["ID"]), labelsOf(item["Labels"])];
      const annotations = labelsOf(objectOrEmpty(item["Spec"])["annotations"]);
      return {
        ...podIdentityFromLabels(labels),
        id,
        name: labels[podLabels.container] ?? "",
        sandboxId: annotations["io.kubernetes.cri.sandbox-id"] ?? null,
        state: running.has(id) ? "running" : "exited",
        startedAt: dateToMs(item["CreatedAt"]),
        image: textOrNull(item["Image"]),
        pid: running.get(id) ?? null,
      };
    }),
    sandboxes: sandboxes.map((item) => ({
      ...sandboxPodOf(labelsOf(item["Labels"])),
      id: stringOrEmpty(item["ID"]),
      isReady: running.has(stringOrEmpty(item["ID"])),
      source: null,
    })),
  };
}

/** Returns the live tasks in `ctr tasks ls` (`TASK PID STATUS`). A paused task counts, because it holds its files and ports. */
export function parseTasks(output: string): readonly { readonly id: string; readonly pid: number }[] {
  return output.split("\n").flatMap((line) => {
    const [id = "", pid = "", status = ""] = line.trim().split(/\s+/);
    return /^(RUNNING|PAUSED|PAUSING|CREATED)$/.test(status) ? [{ id, pid: Number(pid) }] : [];
  });
}

function isContainer(labels: Labels): boolean {
  return !isSandbox(labels) && labels[podLabels.container] !== undefined;
}

function parseJsonValue(command: string, output: string): unknown {
  try {
    return JSON.parse(output) as unknown;
  } catch (error) {
    throw new AppError(
      "command-failed",
      { command, reason: makeReason("output-not-json") },
      { cause: error },
    );
  }
}

function parseJson(command: string, output: string): Json {
  return objectOrEmpty(parseJsonValue(command, output));
}

function objects(value: unknown): readonly Json[] {
  return arrayOrEmpty(value).map(objectOrEmpty);
}

function textOrNull(value: unknown): string | null {
  return typeof value === "string" && value !== "" ? value : null;
}

function labelsOf(value: unknown): Labels {
  return Object.fromEntries(
    Object.entries(objectOrEmpty(value)).filter(
      (entry): entry is [string, string] => typeof entry[1] === "string",
    ),
  );
}

function pidOf(value: unknown): number | null {
  return typeof value === "number" && value > 0 ? value : null;
}

/** Converts nanoseconds to milliseconds. Protobuf's JSON format writes an int64 as a string. */
function nanosecondsToMs(value: unknown): number | null {
  const nanoseconds = typeof value === "string" && /^\d+$/.test(value) ? BigInt(value) : null;
  return nanoseconds === null || nanoseconds === 0n ? null : Number(nanoseconds / 1_000_000n);
}

/** Parses a timestamp. Returns null for Go's zero time, which is printed as year 1. */
function dateToMs(value: unknown): number | null {
  const ms = typeof value === "string" ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) || ms <= 0 ? null : ms;
}
