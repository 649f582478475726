// English: restarts and their reasons, steps on a running node, and their progress messages.
import type { NodeFailureOutcome } from "../../../core/model/faults.ts";
import type { KeepRunningReason, RestartReason } from "../../../core/model/live.ts";
import type { ReadyCount } from "../../../core/model/readiness.ts";
import { formatDate } from "../../time.ts";
import { silentEn } from "../readiness.ts";
import type { MessagesOf } from "../types.ts";

const restartReasons: MessagesOf<RestartReason> = {
  dead: (r) => (r.state === "exited" ? "it has exited" : "it does not run"),
  unwell: (r) => `it is unhealthy: ${r.ailment}`,
  "reads-once": () => "it reads its certificates only when it starts",
  "mounts-secret": () => "its pod has a copy of what changes, and reads it when it starts",
  "in-place": () => "its containers are restarted in place, because deleting a pod could lose etcd's data",
  "holds-expired": (r) => `${r.slot} had expired: it has given up, or is about to`,
  "holds-authority": (r) =>
    `it verifies its peers with the old certificate of ${r.authorities.join(", ")}, read at its start, and refuses them all from ${formatDate(r.notAfter)} on`,
  "started-before": (r) =>
    `it runs since ${formatDate(r.startedAt)}, ${r.slot} is newer: renewed on disk, still old in memory`,
  "serves-other": (r) => `${r.endpoint} presents serial ${r.serialHex}, which is not what is on disk`,
  "etcd-restarts": () => "it uses only this node's etcd, so it is stopped while that restarts",
  "loopback-certificate": (r) =>
    `its in-memory loopback certificate expires ${r.notAfter === undefined ? "soon" : `on ${formatDate(r.notAfter)}`}, and only a restart replaces it`,
};

const keepRunning: MessagesOf<KeepRunningReason> = {
  "nothing-changes": () => "nothing that it has loaded changes",
  reloads: (r) =>
    `version ${r.version} reads changed files by itself (since ${r.since}); restarted only if it does not`,
  "reloads-likely": (r) =>
    `from version ${r.since} on it reads changed files by itself, and which one this is nobody said; restarted only if it does not`,
  "reloads-declared": (r) =>
    `its profile says that it reloads changed files within ${r.seconds} s; restarted only if it does not`,
  "several-members": (r) =>
    `one of ${r.members} members, which this command never stops: from 3.2 on it reads its new files at the next handshake. If the other members have expired too, nothing here gets well before they are renewed: renew all masters in one run`,
  "shares-pod": (r) =>
    `its pod is restarted for ${r.with} already; restarted again only if it does not get well`,
  "data-in-container": () =>
    "no volume was found for its data, so a restart would delete it; it reads a renewed certificate at the next handshake",
  "cannot-load": (r) => `it cannot start until ${r.slot} is repaired`,
  "manual-restart": () => "it cannot be restarted safely by a run, so you have to restart it",
  "not-running": () => "it is not running, and reads its files when it starts",
  "scaled-to-zero": () => "its workload is scaled to 0; it reads what is new when it is started",
  "not-here": (r) => `it could not be looked at${r.through === "" ? "" : ` (${r.through})`}`,
};

const taken: Readonly<Record<NodeFailureOutcome, string>> = {
  untouched: "nothing was changed there yet",
  "rolled-back": "taken back alone",
  left: "left as it is, since its old certificates have expired",
  stuck: "it could not be taken back either",
};

export const live = {
  restartReasons,
  keepRunning,
  heading: "Processes:",
  bounce: (consumer: string, why: string) => `${consumer}: restart, ${why}`,
  await: (consumer: string, why: string) => `${consumer}: left running, ${why}`,
  keep: (consumer: string, why: string) => `${consumer}: left alone, ${why}`,
  commands: {
    stop: (line: string) => `stopped with: ${line}`,
    start: (line: string) => `started with: ${line}`,
    status: (line: string) => `looked at with: ${line}`,
  },
  events: {
    snapshot: (file: string, bytes: number, form: "snapshot" | "cold-copy") =>
      form === "snapshot"
        ? `etcd saved and read back: ${file}, ${bytes} bytes`
        : `etcd does not answer; its files are copied to ${file}, ${bytes} bytes`,
    node: {
      "node-started": (node: string) => `${node} begins`,
      "node-done": (node: string) => `${node} is done and proved`,
    },
    gate: (demand: "stable" | "quorum", members: number) =>
      demand === "stable"
        ? `etcd: all ${members} members are healthy and agree`
        : `etcd: the quorum is there (${members} members asked)`,
    ready: ({ ready, of, needed: least, silent }: ReadyCount) =>
      `${ready} of ${of} nodes report and are Ready${least === null ? "" : `, ${least} are needed`}${silent.length === 0 ? "" : `; not: ${silentEn(silent)}`}`,
    stillSilent: (nodes: readonly string[]) =>
      `${nodes.join(", ")} did not report: where a kubelet's certificate has ended as well, add its node to the cluster file with roles: [worker], and renew with that file once more`,
    workerFailed: (node: string, code: string, outcome: NodeFailureOutcome) =>
      `${node} did not come through (${code}); ${taken[outcome]}`,
    leaderMoved: (from: string, to: string) => `etcd's leadership moved from ${from} to ${to}`,
    adopted: (run: string, from: string, host: string) =>
      `run ${run}, begun on ${host}, is taken over from its copy on ${from}: what was done since is read from the nodes themselves`,
    snapshotElsewhere: (host: string) =>
      `etcd's snapshot of this run stays on ${host}, in the run's folder there`,
    copiesMissed: (nodes: string) =>
      `the journal could not be copied to ${nodes}; it is whole on this machine`,
    v2Saved: (file: string) => `keys of etcd's v2 API, which a snapshot does not hold: ${file}`,
    v2Data: "data of etcd's v2 API seen: it is not in a v3 snapshot; keep a copy of the data directory",
    process: {
      reloading: (consumer: string) => `${consumer}: waiting for it to reload its files`,
      reloaded: (consumer: string) => `${consumer} serves the new certificate, no restart needed`,
      stopping: (consumer: string) => `${consumer}: stopping`,
      down: (consumer: string) => `${consumer} is not running: starting it`,
      lost: (consumer: string) => `${consumer} did not restart with its old files`,
      unblocked: (consumer: string) =>
        `${consumer} has crashed and was held back by the kubelet: its exited container is removed, the next one starts at once`,
      returned: (consumer: string) => `${consumer}: a new process has started`,
      unverified: (consumer: string) => `${consumer} was started; its health was not checked`,
      well: (consumer: string) => `${consumer} is back, well and serving what it has to`,
    },
    proved: (served: number, wrote: boolean, node: string | null) =>
      `${node === null ? "" : `${node}: `}${served === 1 ? "1 listener serves the right certificate" : `${served} listeners serve the right certificates`}${wrote ? ", the API accepts writes" : ""}`,
    leading: (consumers: readonly string[]) => `a leader is elected again for ${consumers.join(" and ")}`,
  },
};
