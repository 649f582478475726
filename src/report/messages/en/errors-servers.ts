// English: errors from querying processes and servers.
import { faultReasons } from "../../../core/model/reasons.ts";
import type { ErrorMessages } from "../types.ts";

export const errorsServers = {
  "process-unknowable": (p) => `failed to query the state of ${p.consumer}: ${p.tried.join("; ")}`,
  "process-not-found": (p) =>
    `no process of ${p.consumer} was found (asked: ${p.through}); nothing was stopped`,
  "process-ambiguous": (p) =>
    `${p.consumer} runs in several pods (${p.pods.join(", ")}; asked: ${p.through}); none was stopped`,
  "process-not-stopped": (p) =>
    `${p.consumer} did not go away (${p.ids.join(", ")} by ${p.through}): ${p.reason}`,
  "process-not-revived": (p) => `${p.consumer} could not be made to start (${p.through}): ${p.reason}`,
  "command-failed": (p) => `${p.command} failed: ${p.reason}`,
  "endpoint-unreachable": (p) => `${p.endpoint} could not be asked: ${faultReasons[p.reason]} (${p.detail})`,
  "rpc-failed": (p) => `${p.endpoint} answered ${p.method} with gRPC status ${p.status}: ${p.message}`,
  "api-refused": (p) => {
    const status = p.reason === "" ? String(p.status) : `${p.status} ${p.reason}`;
    return `${p.server} answered ${p.verb} ${p.path} with ${status}${p.message === "" ? "" : `: ${p.message}`}`;
  },
  "job-not-started": (p) => {
    const why = p.detail === "" ? p.reason : `${p.reason}: ${p.detail}`;
    if (p.reason === "NotFound") return `Job ${p.job} is not in namespace ${p.namespace} any more`;
    if (p.reason === "NoPod") return `Job ${p.job} in namespace ${p.namespace} has no pod after a minute`;
    if (p.image === "") return `no node takes the pod of Job ${p.job} (${why})`;
    return `Job ${p.job} cannot start on node ${p.node}: image ${p.image} (${why})`;
  },
  "api-answer-too-large": (p) =>
    `the answer of ${p.server} to ${p.path} is larger than ${p.limitBytes} bytes`,
  "protobuf-malformed": (p) => `not a valid protocol buffer at byte ${p.offset}: ${p.reason}`,
  "etcd-not-supported": (p) => `${p.endpoint} is too old for ${p.what}, which etcd has from ${p.since}`,
  "snapshot-damaged": (p) =>
    `the snapshot ${p.source} cannot be used: ${faultReasons[p.reason]} (${p.detail})`,
} satisfies Partial<ErrorMessages>;
