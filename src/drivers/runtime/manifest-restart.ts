// Restarts a static pod by moving its manifest away and back. A script on the node does this, so it finishes even if Perennial
// dies. The script and its status file are in the node's work directory; the manifest is kept in a holding directory meanwhile.
import { AppError } from "../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { common, containers, manifestRestart, manifestPlace } from "../../core/shell/shell.gen.ts";
import { poll } from "../../engine/ports/poll.ts";
import type { Host } from "../system/host.ts";
import { assign, minifyShell } from "../system/quote.ts";
import { systemTimer } from "../system/system-timer.ts";
import type { PodRuntime } from "./pod-runtime.ts";

export interface ManifestLocation {
  readonly host: Host;
  readonly consumer: string;
  /** The absolute path of the manifest on the node. `workDirectory` is absolute too. */
  readonly manifest: string;
  readonly workDirectory: string;
}

export interface ManifestRestartOptions extends ManifestLocation {
  readonly container: string;
  readonly pod: string;
  /** Selects containers by the name of the pod, because another pod may have a container of the same name. */
  readonly selectsByPod?: boolean;
  readonly runtime: PodRuntime;
  /** The markers that identify the pod's processes in /proc if no runtime client is available. See `RestartScriptValues`. */
  readonly marks: readonly string[];
  /** How long to wait for the kubelet: its fileCheckFrequency (20 s by default) plus a margin. */
  readonly kubeletTimeoutSeconds: number;
  readonly graceSeconds: number;
  readonly timeoutSeconds: number;
  readonly pollMs: number;
  /** Returns the path of a program on the node, or null if it is not installed. */
  readonly find: (name: string) => string | null;
  readonly signal?: AbortSignal;
}

/** The state of the manifest and of the restart script. */
interface ManifestState {
  readonly held: string;
  readonly hasDirectory: boolean;
  readonly isThere: boolean;
  /** The status that the script last wrote; empty if it never ran. */
  readonly status: string;
  readonly isAlive: boolean;
}

const scriptTimeoutMs = 30_000;

/**
 * Moves a static pod manifest back to the manifest directory if a restart moved it away. Returns whether a manifest was moved
 * back.
 * @throws AppError `process-not-revived` if the move fails or a different manifest exists at the original path
 */
export async function restoreManifest(place: ManifestLocation): Promise<boolean> {
  const response = (await runScript(place, "restore")).trim();
  if (response === "restored") return true;
  if (response === "nothing") return false;
  const fault = /^conflict (.*)$/s.exec(response)?.[1];
  throw notRevived(
    place.consumer,
    "manifest",
    fault === undefined
      ? makeReason("manifest-not-restored", { manifest: place.manifest })
      : makeReason("manifest-differs", { manifest: place.manifest, backup: fault }),
  );
}

/**
 * Restarts a static pod by moving its manifest out of the manifest directory and back. If such a restart is already in progress,
 * waits for it instead.
 */
export async function restartByMovingManifest(options: ManifestRestartOptions): Promise<void> {
  const { consumer, manifest, runtime, signal, pollMs } = options;
  signal?.throwIfAborted();
  const fail = (reason: Reason): AppError => notRevived(consumer, runtime.through, reason);
  let seen = await readManifestState(options);
  if (!seen.hasDirectory) throw fail(makeReason("path-missing", { path: manifest.replace(/\/[^/]*$/, "") }));
  let pid = "";
  if (!seen.isAlive) {
    const isRestored = await restoreManifest(options);
    if (!seen.isThere && !isRestored) throw fail(makeReason("path-missing", { path: manifest }));
    pid = await launch(options, seen.held);
  }
  const awaitState = (holds: (now: ManifestState) => boolean, seconds: number): Promise<unknown> =>
    poll(async () => (seen = await readManifestState(options, { started: pid, held: seen.held })), {
      timer: systemTimer,
      signal,
      timeoutMs: seconds * 1000,
      intervalMs: pollMs,
      until: (now) => isLast(now.status) || holds(now),
    });
  // The script has its own timeout and exits first. The margin is for slow machines.
  await awaitState(({ isAlive }) => !isAlive, options.timeoutSeconds + 15);
  // If the script was killed, its guard process notices within a second, restores the manifest and updates the status.
  if (!isLast(seen.status)) await awaitState(() => false, 3);
  if (!isLast(seen.status)) await restoreManifest(options);
  const reason = explain(seen.status, { manifest, held: seen.held, status: statusOf(options) });
  if (reason !== null) throw fail(reason);
}

async function launch(options: ManifestRestartOptions, held: string): Promise<string> {
  const { manifest, container, pod, graceSeconds: grace, kubeletTimeoutSeconds: patience } = options;
  const marks = options.marks.join(" ");
  const values = {
    manifest,
    held,
    status: statusOf(options),
    container,
    pod,
    marks,
    patience,
    grace,
    ...(options.selectsByPod === true && { selector: `@${pod}` }),
  };
  const runtimeClient = commandLineOf(options.runtime, options.find);
  const text = buildManifestRestartScript({ ...values, ...runtimeClient, limit: options.timeoutSeconds });
  const response = await runScript(options, `${assign({ held })}\nlaunch`, Buffer.from(text));
  const [, pid] = /^pid (\d+)$/m.exec(response) ?? [];
  if (pid !== undefined) return pid;
  throw notRevived(options.consumer, options.runtime.through, makeReason("restart-script-not-started"));
}

async function readManifestState(
  place: ManifestLocation,
  known: { readonly started?: string; readonly held?: string } = {},
): Promise<ManifestState> {
  const response = await runScript(place, `${assign(known)}\nlook`);
  const value = (name: string): string => new RegExp(`^${name} (.*)$`, "m").exec(response)?.[1] ?? "";
  return {
    held: value("held"),
    hasDirectory: value("folder") === "yes",
    isThere: value("there") === "yes",
    status: value("word"),
    isAlive: value("alive") === "yes",
  };
}

async function runScript(place: ManifestLocation, call: string, input?: Uint8Array): Promise<string> {
  const status = statusOf(place);
  const script = status.replace(/\.status$/, ".sh");
  const values = assign({ manifest: place.manifest, status, script, started: "", held: "" });
  const { code, stdout, stderr } = await place.host.sh(
    `${values}\n${minifyShell(common, manifestPlace)}${call}\n`,
    {
      label: "move-manifest",
      timeoutMs: scriptTimeoutMs,
      ...(input && { input }),
    },
  );
  const response = Buffer.from(stdout).toString("utf8");
  if (code === 0 && response !== "") return response;
  const reason = stderr.split("\n")[0] ?? "";
  throw new AppError("command-failed", {
    command: "sh",
    reason: reason === "" ? makeReason("exit-code", { code: String(code) }) : foreignText(reason),
  });
}

function statusOf({ workDirectory, consumer }: ManifestLocation): string {
  return `${workDirectory}/bounce-${consumer}.status`;
}

function notRevived(consumer: string, through: string, reason: Reason): AppError {
  return new AppError("process-not-revived", { consumer, through, reason });
}

const finalStatuses: ReadonlySet<string> = new Set(["done", "stuck", "back", "failed", "conflict"]);

function isLast(word: string): boolean {
  return finalStatuses.has(word);
}

function explain(
  word: string,
  { manifest, held, status }: { readonly manifest: string; readonly held: string; readonly status: string },
): Reason | null {
  switch (word) {
    case "done":
      return null;
    case "stuck":
      return makeReason("manifest-containers-remain", { manifest });
    case "back":
      return makeReason("manifest-restart-timed-out", { manifest });
    case "failed":
      return makeReason("manifest-not-moved", { manifest, backup: held });
    case "conflict":
      return makeReason("manifest-recreated", { manifest, backup: held });
    default:
      return makeReason("restart-script-exited", { state: word, path: status });
  }
}

/** Chooses the runtime client for the script, which cannot use gRPC. Without a client, the script only watches /proc. */
function commandLineOf(
  runtime: PodRuntime,
  find: (name: string) => string | null,
): { readonly runtime: string; readonly program: string; readonly socket: string } {
  const { name, socket } = runtime;
  const names = name === "cri" ? ["crictl", ...(/containerd/.test(socket) ? ["ctr"] : [])] : [name];
  for (const candidate of names) {
    const program = find(candidate);
    if (program !== null) return { runtime: candidate, program, socket };
  }
  return { runtime: "proc", program: "", socket: "" };
}

export interface RestartScriptValues {
  readonly manifest: string;
  /** The temporary path of the manifest, on the same file system. Its name or its directory's name starts with a dot. */
  readonly held: string;
  readonly status: string;
  /** The runtime client: `crictl`, `docker`, `nerdctl` or `ctr`. With `proc`, processes are only watched, by name and `marks`. */
  readonly runtime: string;
  /** The absolute path of the runtime client; empty for `proc`. */
  readonly program: string;
  readonly socket: string;
  readonly container: string;
  /** The pod's name. If it is empty, sandboxes are not checked. */
  readonly pod: string;
  /** `@POD`, to select containers by their pod. */
  readonly selector?: string;
  /**
   * Space-separated markers that identify the pod's processes for `proc`. Each is `pid=PID@START` or a part of a cgroup path (the
   * pod's UID or a container ID). Empty if the pod had no containers.
   */
  readonly marks: string;
  /** The seconds to wait for the kubelet to notice the change and stop the containers itself. */
  readonly patience: number;
  readonly grace: number;
  /** The seconds after which the manifest is restored unconditionally. */
  readonly limit: number;
}

/**
 * Returns the shell script that restarts a static pod by moving its manifest. The script starts with `values` as quoted variable
 * assignments.
 */
export function buildManifestRestartScript(values: RestartScriptValues): string {
  return `#!/bin/sh\n# Takes the manifest of a static pod out and puts it back.\n${assign({ ...values })}\n\n${[common, containers, manifestRestart].join("\n\n")}\n`;
}
