// English: findings about running processes and their health.
import type { StaleProcessReason } from "../../../core/model/cluster/live.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import { formatDate } from "../../time.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

const staleReasons: Readonly<Record<StaleProcessReason, (what: string) => string>> = {
  "started-before": (what) => `${what} changed after the process started, and is loaded only at startup`,
  "serves-other": (what) => `${what} serves a different certificate than the one on disk`,
  "loopback-certificate": () =>
    "the loopback certificate that the process generated at startup has expired or expires soon",
};

export const processesWords = {
  findings: {
    "served-differs": {
      meaning: "An endpoint presents a different certificate than the stored one.",
      message: ({ params: p }) =>
        `${p.endpoint} serves serial ${p.serialHex} (expiry date ${formatDate(p.notAfter)}), but ${p.path} has serial ${p.storedSerialHex}: the certificate on disk is not in use${(p.storedNotAfter ?? p.notAfter) < p.notAfter ? ` and expires earlier (${formatDate(p.storedNotAfter ?? 0)}), possibly because of a rollback` : ""}`,
      actions: {
        "compare-served": "compare the stored certificate with the served certificate",
      },
    },
    "served-expired": {
      meaning: "An endpoint presents an expired certificate.",
      message: ({ params: p, at }) =>
        `${p.endpoint} serves a certificate (serial ${p.serialHex}) that expired on ${formatDate(p.notAfter)}${p.storedNotAfter !== null && !isExpired({ notAfter: p.storedNotAfter }, at) ? "; the certificate was renewed on disk but not reloaded" : ""}`,
    },
    "endpoint-unreachable": {
      meaning: "The connection to a component's endpoint failed.",
      message: ({ params: p }) => `failed to connect to ${p.consumer} at ${p.endpoint}: ${p.reason}`,
    },
    "process-down": {
      meaning: "A component is not running or is unhealthy.",
      message: ({ params: p }) =>
        p.state === "unwell"
          ? `${p.consumer} is running but unhealthy: ${p.detail}`
          : `${p.consumer} ${p.state === "exited" ? "has exited and has not been restarted yet" : "is not running"}`,
    },
    "health-unknown": {
      meaning:
        "A probe of a component was denied, timed out or was interrupted. The component may be healthy.",
      message: ({ params: p }) => `health unknown, because a probe has no result (${p.reason})`,
      actions: {
        "resolve-rejected-probe":
          "resolve the cause in the server's response, such as rejected credentials, a missing permission, an admission policy or throttling, then repeat the command",
        "resolve-probe":
          "check the connection to the node and its load, then repeat the command; if only this component does not respond, read its log",
      },
    },
    "process-unseen": {
      meaning: "Perennial could not determine whether a component is running.",
      message: ({ params: p }) =>
        `failed to determine the status and start time of ${p.consumer}${p.through === "" ? "" : ` (${p.reason ?? p.through})`}`,
      many: ([{ params: p }]) => `failed to determine the status and start time (${p.reason ?? p.through})`,
      actions: {
        "name-runtime": (p: Texts<"option">) => `specify the container runtime with ${p.option}; run as root`,
      },
    },
    "process-holds-old": {
      meaning:
        "A process still uses a certificate that was replaced on disk, or a certificate that the process generated at startup is due for renewal.",
      message: ({ params: p }) =>
        `${p.isNewer === true ? "the loaded certificate is newer than the one on disk" : "renewed on disk but not reloaded"}: ${p.consumer}${p.startedAt === null ? "" : ` started on ${formatDate(p.startedAt)}`}; ${staleReasons[p.because](p.what)}`,
      actions: {
        "newer-in-memory":
          "the process holds a newer certificate in memory and would load the older one from disk at its next restart; if the older file was restored by mistake, restore the newer file first",
        "restart-unit": "restart the systemd unit at a time when an interruption is acceptable",
        "stop-unmanaged-container":
          "restart the pod; if its restartPolicy is Always, you can stop the container instead, and the kubelet restarts it",
        "stop-container": "or stop the container manually, so that the kubelet restarts it",
      },
    },
    "etcd-unwell": {
      meaning: "An etcd member has no leader, has raised an alarm, reports errors or fails requests.",
      message: ({ params: p }) =>
        ({
          "no-read": `etcd responds, but a quorum read failed: ${p.detail}`,
          alarm: `etcd has raised an alarm (type and member: ${p.detail}): etcd rejects writes until the alarm is disarmed`,
          "no-leader": "the etcd member has no leader: there is no quorum",
          errors: `the etcd member reports: ${p.detail}`,
          "no-status": `failed to get the status of the etcd member: ${p.detail}`,
        })[p.problem],
    },
    "api-not-writable": {
      meaning: "A test object could not be created and deleted through the API.",
      message: ({ params }) => `failed to create and delete a test object in the API: ${params.reason}`,
      actions: {
        "query-readiness": "query the API server's readiness with the same credentials",
      },
    },
    "node-not-ready": {
      meaning: "A node is not Ready.",
      message: ({ params: p }) =>
        `the node is not ready${p.reason === "" ? "" : ` (${p.reason})`}${p.since === null ? "" : ` since ${formatDate(p.since)}`}`,
      actions: {
        "describe-node": "check the node's conditions",
        "explain-kubelet-log":
          "search the kubelet's log for the cause (if Perennial is not installed on that node, read the log, or copy it to a node that has Perennial)",
      },
    },
    "pod-crashing": {
      meaning: "A container is in `CrashLoopBackOff`.",
      message: ({ params: p }) =>
        `container ${p.container} of pod ${p.pod} is in CrashLoopBackOff, ${p.restarts} restarts`,
    },
    "api-backend-old": {
      meaning:
        "A pod that serves an APIService has run for a year or more, so a certificate that it generated at startup may have expired. Use `renew --restart`.",
      message: ({ params: p }) =>
        `pod ${p.pod} serves ${p.apiServices.join(", ")} and has been running since ${formatDate(p.runsSince)}. If the pod generated its certificate at startup, that certificate expires one year after the start. The pod also trusts only the front-proxy CA certificate that it loaded at startup`,
      actions: {
        "check-api-services": "check whether the APIService is available",
        "replace-pod": "delete the pod, so that its controller creates a new one",
      },
    },
    "log-unauthorized": {
      meaning: "A container's recent log shows that its requests were rejected.",
      message: ({ params: p }) =>
        `container ${p.container} of pod ${p.pod} logs authentication errors (${p.count} recent ${p.count === 1 ? "line" : "lines"}): ${p.line}`,
      actions: {
        "await-token-refresh":
          "the control plane has just started, and pods can take two minutes to replace tokens that expired during an outage; verify again after that",
        "errors-stopped": "the errors have stopped, so no action is needed",
        "static-pod": "the pod is a static pod: deleting it through the API does not restart it",
        "stop-rejected-container":
          "the process may still use a kubeconfig that has since been replaced; stop its container, so that the kubelet restarts it",
        "restart-rejected-pod":
          "if the pod still logs authentication errors after two minutes, the pod is using an old CA or token; restart the pod",
      },
    },
    "sweep-incomplete": {
      meaning:
        "A cluster-wide check (nodes, pods, logs, APIServices or copies of certificates) could not be completed. See `params.pod` or `params.resource`.",
      message: ({ params: p }) =>
        `failed to check ${{ nodes: "the nodes of the cluster", pods: "the pods of the cluster", logs: "the recent pod logs", apiservices: "the pods behind APIServices", "ca-copies": "the copies of certificates in the API" }[p.what]}${p.resource === undefined ? "" : ` (${p.resource})`}: ${p.reason}`,
      actions: {
        "check-global-cluster": "check the kubeconfig in the globalCluster field of the cluster file",
        "repeat-query": "repeat the failed request to see the API server's error",
      },
    },
  },
  actions: {
    "if-several-members": "if etcd has several members, do not restart a single member manually",
    "await-reload": (p: Texts<"consumer">) =>
      `${p.consumer} reloads its files within a minute; wait a minute, then verify again`,
    "explain-pod-log": "search the pod's log for the cause",
  },
} satisfies TopicWords;
