// English: the restarts of a run.
import type { KeepRunningReason, RestartReason } from "../../../core/model/cluster/live.ts";
import type { ReadyCount } from "../../../core/model/cluster/readiness.ts";
import type { NodeFailureOutcome } from "../../../core/model/faults.ts";
import { formatDate } from "../../time.ts";
import { silentEn } from "../phrases/en.ts";
import type { MessagesOf } from "../types.ts";

export const availability = {
  awaited: (nodes: string, pods: number) =>
    `waiting for ${pods === 1 ? "1 pod" : `${pods} pods`} on ${nodes} to be ready after the kubelet restart`,
  "only-endpoints": (node: string, names: string) =>
    `warning: these Services have ready endpoints only on ${node}, and may be briefly unavailable when its kubelet restarts: ${names}. To avoid this, run replicas on several nodes`,
  "budget-exceeded": (node: string, names: string) =>
    `warning: the kubelet restart on ${node} may briefly mark more pods unready than these disruption budgets allow: ${names}. The pods keep running`,
  "pods-not-ready": (node: string, names: string) =>
    `warning: continuing although these pods on ${node} are not ready endpoints after the kubelet restart: ${names}. Check them with kubectl describe pod`,
  budgetsUnknown: (reason: string) =>
    `warning: failed to read disruption budgets (${reason}); continuing, so this restart may violate one`,
  notRead: (reason: string) =>
    `warning: failed to read pods, endpoints or disruption budgets (${reason}); continuing, so kubelet restarts may briefly interrupt Services`,
};

const restartReasons: MessagesOf<RestartReason> = {
  dead: (r) => (r.state === "exited" ? "it has exited" : "it is not running"),
  unwell: (r) => `it is unhealthy: ${r.ailment}`,
  "reads-once": () => "it reads its certificates only when it starts",
  "mounts-secret": () => "its pod loaded a Secret or ConfigMap that changes, and reads it only at startup",
  "in-place": () =>
    "its containers are restarted in place, because deleting a pod could lose or damage its data",
  "stops-first": () =>
    "it is briefly down, because the old process must leave its data volume before the new one starts",
  "holds-expired": (r) => `${r.slot} has expired, so the process has failed or will fail soon`,
  "holds-authority": (r) =>
    `it verifies its peers with the old certificate of ${r.authorities.join(", ")}, loaded at startup, and will reject all of them after ${formatDate(r.notAfter)}`,
  "started-before": (r) =>
    `it started on ${formatDate(r.startedAt)}, before ${r.slot} was renewed, and still uses the old certificate`,
  "serves-other": (r) =>
    `${r.endpoint} serves serial ${r.serialHex}, which differs from the certificate on disk`,
  "settings-change": () => "its settings change",
  "key-rotation": () => "the key rotation changes the keys that it trusts or signs with",
  "stale-tokens": () =>
    "its pods may have tokens from the previous service account key, which it replaces when it starts",
  "etcd-restarts": () => "it connects only to this node's etcd, so it is stopped while etcd restarts",
  "loopback-certificate": (r) =>
    `its in-memory loopback certificate expires ${r.notAfter === undefined ? "soon" : `on ${formatDate(r.notAfter)}`}, and only a restart replaces it`,
};

const keepRunning: MessagesOf<KeepRunningReason> = {
  "nothing-changes": () => "none of its certificates change",
  reloads: (r) =>
    `version ${r.version} reloads changed files automatically (supported since ${r.since}); restarted only if it does not reload them`,
  "reloads-likely": (r) =>
    `its version is unknown, but ${r.since} and later reload changed files automatically; restarted only if it does not reload them`,
  "reloads-declared": (r) =>
    `according to its profile, it reloads changed files within ${r.seconds} s; restarted only if it does not reload them`,
  "several-members": (r) =>
    `etcd has ${r.members} members, and a single-node run never stops one: etcd 3.2 and later reloads its files at the next handshake. If the other members' certificates have expired too, this node stays unhealthy until you renew all control-plane nodes in one run`,
  "may-lose-lease": () => "it is restarted only if it exits while this node's API server restarts",
  "shares-pod": (r) =>
    `it shares a pod with ${r.with}, which is restarted anyway; restarted again only if it stays unhealthy`,
  "data-in-container": () =>
    "its data was not found on any volume, so a restart would delete the data; it loads the renewed certificate at the next handshake",
  "cannot-load": (r) => `it cannot start until ${r.slot} is repaired`,
  "manual-restart": () => "Perennial cannot restart it safely, so restart it yourself",
  "not-running": () => "it is not running, and reads its files when it starts",
  "scaled-to-zero": () => "its workload is scaled to 0; it reads the new certificates when it starts",
  "not-here": (r) => `its state could not be checked${r.through === "" ? "" : ` (${r.through})`}`,
};

const taken: Readonly<Record<NodeFailureOutcome, string>> = {
  untouched: "it was not changed",
  "rolled-back": "only this node's files were restored",
  left: "not rolled back, because its old certificates have expired",
  kept: "not rolled back, because it needs the replacement of a lost key",
  stuck: "its rollback also failed",
};

export const live = {
  restartReasons,
  keepRunning,
  heading: "Processes:",
  bounce: (consumer: string, why: string) => `${consumer}: restart, ${why}`,
  await: (consumer: string, why: string) => `${consumer}: left running, ${why}`,
  keep: (consumer: string, why: string) => `${consumer}: no restart, ${why}`,
  commands: {
    stop: (line: string) => `stopped with: ${line}`,
    start: (line: string) => `started with: ${line}`,
    status: (line: string) => `checked with: ${line}`,
  },
  events: {
    snapshot: (file: string, bytes: number, form: "snapshot" | "cold-copy") =>
      form === "snapshot"
        ? `etcd snapshot saved and verified: ${file}, ${bytes} bytes`
        : `etcd is not responding; its data was copied to ${file}, ${bytes} bytes`,
    node: {
      "node-started": (node: string) => `${node} started`,
      "node-done": (node: string) => `${node} is renewed and verified`,
      "node-updated": (node: string) => `${node} is updated and verified`,
    },
    gate: (demand: "stable" | "quorum", members: number) =>
      demand === "stable"
        ? `etcd: all ${members} members are healthy and have the same leader`
        : `etcd: quorum is available, ${members} members checked`,
    ready: ({ ready, of, needed: least, silent }: ReadyCount) =>
      `${ready} of ${of} nodes are Ready${least === null ? "" : `, ${least} required`}${silent.length === 0 ? "" : `; not Ready: ${silentEn(silent)}`}`,
    stillSilent: (nodes: readonly string[]) =>
      `${nodes.join(", ")} did not report Ready: if a kubelet's certificate has also expired, add its node to the cluster file with roles: [worker], and renew again with that file`,
    availability,
    workerFailed: (node: string, reason: string, outcome: NodeFailureOutcome) =>
      `${node} failed (${reason}); ${taken[outcome]}`,
    leaderMoved: (from: string, to: string) => `etcd's leadership moved from ${from} to ${to}`,
    adopted: (run: string, from: string, host: string) =>
      `resuming run ${run}, which was started on ${host}, from the copy of its journal on ${from}; steps that the copy does not record are checked on the nodes`,
    snapshotElsewhere: (host: string) =>
      `the etcd snapshot of this run stays in the run's directory on ${host}`,
    copiesMissed: (nodes: string) =>
      `failed to copy the run's journal to ${nodes}; the journal on this machine is complete`,
    v2Saved: (file: string) => `saved the etcd v2 keys, which a snapshot does not include: ${file}`,
    v2Data: "found etcd v2 data, which a v3 snapshot does not include; back up the data directory",
    process: {
      reloading: (consumer: string) => `${consumer}: waiting for it to reload its files`,
      reloaded: (consumer: string) => `${consumer} serves the new certificate, no restart needed`,
      stopping: (consumer: string) => `${consumer}: stopping`,
      down: (consumer: string) => `${consumer} is not running: starting it`,
      lost: (consumer: string) => `${consumer} failed to start again after its old files were restored`,
      unblocked: (consumer: string) =>
        `${consumer} is in CrashLoopBackOff: its exited container was removed so that it restarts immediately`,
      returned: (consumer: string) => `${consumer}: a new process has started`,
      unverified: (consumer: string) => `${consumer} was started; its health was not checked`,
      well: (consumer: string) => `${consumer} is healthy and uses the expected certificates`,
    },
    proved: (served: number, wrote: boolean, node: string | null) =>
      `${node === null ? "" : `${node}: `}${served === 1 ? "1 listener serves the expected certificate" : `${served} listeners serve the expected certificates`}${wrote ? ", the API accepts writes" : ""}`,
    leading: (consumers: readonly string[]) => `leader election has completed for ${consumers.join(" and ")}`,
  },
};
