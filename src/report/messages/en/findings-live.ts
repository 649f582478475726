// English: findings about running processes and the live cluster.
import type { StaleProcessReason } from "../../../core/model/live.ts";
import { formatDate } from "../../time.ts";
import type { FindingMessages } from "../types.ts";
import { isExpired } from "../../../core/model/validity.ts";

type Codes =
  | "served-differs"
  | "served-expired"
  | "endpoint-unreachable"
  | "process-down"
  | "process-unseen"
  | "process-holds-old"
  | "etcd-unwell"
  | "api-not-writable"
  | "node-not-ready"
  | "pod-crashing"
  | "api-backend-old"
  | "log-unauthorized"
  | "sweep-incomplete";

const held: Readonly<Record<StaleProcessReason, (what: string) => string>> = {
  "started-before": (what) => `${what} is newer on disk than this process, which reads it only at its start`,
  "serves-other": (what) => `${what} presents another certificate than the one on disk`,
  "loopback-certificate": () => "the certificate it made for itself at its start has ended, or is about to",
};

export const findingsLive = {
  "served-differs": ({ params: p }) =>
    `${p.endpoint} presents serial ${p.serialHex} (until ${formatDate(p.notAfter)}), ${p.path} holds serial ${p.storedSerialHex}: what is on disk is not what is used${(p.storedNotAfter ?? p.notAfter) < p.notAfter ? `, and ends earlier (${formatDate(p.storedNotAfter ?? 0)}), as after a rollback` : ""}`,
  "served-expired": ({ params: p, at }) =>
    `${p.endpoint} presents a certificate (serial ${p.serialHex}) that ended ${formatDate(p.notAfter)}${p.storedNotAfter !== null && !isExpired({ notAfter: p.storedNotAfter }, at) ? "; the one on disk is valid: renewed on disk, still old in memory" : ""}`,
  "endpoint-unreachable": ({ params: p }) =>
    `${p.endpoint}, where ${p.consumer} should listen, cannot be reached: ${p.reason}`,
  "process-down": ({ params: p }) =>
    p.state === "unwell"
      ? `${p.consumer} is running but unhealthy: ${p.detail}`
      : `${p.consumer} ${p.state === "exited" ? "has exited and was not started again yet" : "does not run"}`,
  "process-unseen": ({ params: p }) =>
    `whether ${p.consumer} runs, and since when, could not be found out${p.through === "" ? "" : ` (${p.through})`}`,
  "process-holds-old": ({ params: p }) =>
    `${p.isNewer === true ? "newer in memory, older on disk" : "renewed on disk, still old in memory"}: ${p.consumer}${p.startedAt === null ? "" : ` runs since ${formatDate(p.startedAt)}`}; ${held[p.because](p.what)}`,
  "etcd-unwell": ({ params: p }) =>
    ({
      "no-read": `etcd answers, and a read that needs the quorum fails: ${p.detail}`,
      alarm: `etcd has raised an alarm (kind and member: ${p.detail}): it takes no writes until it is cleared`,
      "no-leader": "the etcd member knows no leader: there is no quorum",
      errors: `the etcd member reports: ${p.detail}`,
      "no-status": `the etcd member cannot be asked: ${p.detail}`,
    })[p.problem],
  "api-not-writable": ({ params }) =>
    `an object could not be created and deleted through the API: ${params.reason}`,
  "node-not-ready": ({ params: p }) =>
    `the node is not ready${p.reason === "" ? "" : ` (${p.reason})`}${p.since === null ? "" : `, since ${formatDate(p.since)}`}`,
  "pod-crashing": ({ params: p }) =>
    `container ${p.container} of pod ${p.pod} is in CrashLoopBackOff, ${p.restarts} restarts`,
  "api-backend-old": ({ params: p }) =>
    `pod ${p.pod} answers for ${p.apiServices.join(", ")} and runs since ${formatDate(p.runsSince)}: a certificate that it made for itself lives a year, and it knows the front-proxy CA of then`,
  "log-unauthorized": ({ params: p }) =>
    `container ${p.container} of pod ${p.pod} was turned away, ${p.count} ${p.count === 1 ? "line" : "lines"} among its newest: ${p.line}`,
  "sweep-incomplete": ({ params: p }) =>
    `${{ nodes: "the nodes of the cluster", pods: "the pods of the cluster", logs: "the newest lines of the pods", apiservices: "the pods behind APIServices", "ca-copies": "the copies of certificates in the API" }[p.what]}${p.resource === undefined ? "" : ` (${p.resource})`} could not be checked: ${p.reason}`,
} satisfies FindingMessages<Codes>;
