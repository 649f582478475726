// English: errors about processes, etcd and API servers that cannot be reached or controlled.
import { faultReasons } from "../../../core/model/fault-reasons.ts";
import { reasons } from "../reasons/en.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

export const serversWords = {
  errors: {
    "process-unknowable": {
      meaning: "The state of a process could not be queried.",
      message: (p) => `failed to query the state of ${p.consumer}: ${p.tried.join("; ")}`,
      actions: {
        "check-runtime": "run Perennial as root on the node; to see whether the container runtime is running",
        "list-sockets": "list the container runtime sockets on the node",
      },
    },
    "process-not-found": {
      meaning: "The process to restart was not found.",
      message: (p) =>
        `no process of ${p.consumer} was found (searched with ${p.through}); nothing was stopped`,
      actions: {
        "check-manifest-and-kubelet":
          "check that the component's static pod manifest is in the kubelet's manifest directory, and that the kubelet is running",
      },
    },
    "process-ambiguous": {
      meaning: "The component runs in several pods, so Perennial did not stop any of them.",
      message: (p) =>
        `${p.consumer} runs in several pods (${p.pods.join(", ")}; found with ${p.through}); none was stopped`,
      actions: {
        "find-other-pods":
          "several pods run the same component, but only one can be this node's static pod; find out what created the other pods",
      },
    },
    "process-not-stopped": {
      meaning: "A process could not be stopped.",
      message: (p) => `failed to stop ${p.consumer} (${p.ids.join(", ")} via ${p.through}): ${p.reason}`,
    },
    "process-not-revived": {
      meaning: "A process could not be started.",
      message: (p) => `failed to start ${p.consumer} (${p.through}): ${p.reason}`,
      actions: {
        "find-manifest":
          "find the component's static pod manifest; resume and rollback restore any manifest that the run has moved",
      },
    },
    "preflight-failed": {
      meaning: "An operation was refused, because it could not restart or verify a component.",
      message: ({ nodes, means, subject, reason }) => {
        const action = {
          supervisor: `query the process ${subject}`,
          listener: `probe the listener ${subject}`,
          etcd: `query etcd at ${subject}`,
          api: `use the Kubernetes API with ${subject}`,
        }[means];
        return `preflight check failed on ${nodes.join(", ")}: cannot ${action}: ${reason}`;
      },
      actions: {
        "restore-supervisor-access":
          "make sure that the container runtime, systemd or status command named above responds to root on the node, then run the same command again",
        "restore-listener-access":
          "make sure that the node can connect to this address and may query it (firewall, routes, authentication), then run the same command again",
        "restore-etcd-access":
          "make sure that the node can connect to etcd, and that etcd's CA or client certificate and its key are readable, then run the same command again",
        "restore-api-access":
          "grant these permissions to the kubeconfig's user (kubeadm uses the ClusterRoleBinding kubeadm:cluster-admins), then run the same command again",
      },
    },
    "command-failed": {
      meaning: "An external command failed.",
      message: (p) => `${p.command} failed: ${p.reason}`,
      actions: {
        "run-by-hand": "run the failed command manually and read its output",
      },
    },
    "tunnel-refused": {
      meaning: "An operation was refused, because a node's SSH server does not forward its health checks.",
      message: ({ nodes }) =>
        `cannot check the health of the components on ${nodes.join(", ")}: the SSH server refuses TCP forwarding`,
    },
    "endpoint-unreachable": {
      meaning: "A request to an endpoint failed before it returned a valid response.",
      message: (p) => `failed to query ${p.endpoint}: ${reasons[faultReasons[p.reason]]} (${p.detail})`,
      actions: {
        "inspect-listener": "see which certificate the server presents",
        "inspect-client": "check the client certificate, its expiry date, and whether the key matches",
      },
    },
    "rpc-failed": {
      meaning: "A gRPC call returned an error status.",
      message: (p) => `${p.endpoint} responded to ${p.method} with gRPC status ${p.status}: ${p.message}`,
      actions: {
        "read-etcd-unit-log": "or, if systemd runs etcd, read the log of its unit",
      },
    },
    "api-refused": {
      meaning: "The API server responded with an error status.",
      message: (p) => {
        const status = p.reason === "" ? String(p.status) : `${p.status} ${p.reason}`;
        return `${p.server} responded to ${p.verb} ${p.path} with ${status}${p.message === "" ? "" : `: ${p.message}`}`;
      },
      actions: {
        "replace-token-pod":
          "the API server rejects this pod's service account token; recreate the pod to get a new token",
        "inspect-credentials":
          "the credentials have expired or belong to another cluster; to see their expiry date",
        "request-permission":
          "the kubeconfig's user lacks the required RBAC permission; request it, then check that it was granted",
        "list-kinds": "the API server does not serve this resource type; to list the available types",
        "parent-missing": "an object that the request depends on, such as the namespace, does not exist",
        "repeat-after-conflict": "another client has changed or created the object; run the command again",
        "request-rejected": "the API server rejected the request; see the error message above for the reason",
        "query-health": "the API server is overloaded or unhealthy; to see which health check fails",
      },
    },
    "job-not-started": {
      meaning: "The pod of the renewal Job could not start, or the Job no longer exists.",
      message: (p) => {
        const why = p.detail === "" ? p.reason : `${p.reason}: ${p.detail}`;
        if (p.reason === "NotFound") return `Job ${p.job} no longer exists in namespace ${p.namespace}`;
        if (p.reason === "NoPod") return `Job ${p.job} in namespace ${p.namespace} has no pod after a minute`;
        if (p.image === "") return `the pod of Job ${p.job} cannot be scheduled (${why})`;
        return `Job ${p.job} cannot start on node ${p.node}: image ${p.image} (${why})`;
      },
      actions: {
        "describe-job": "find out why the Job's pod is not running",
        "import-image": (p: Texts<"node">) =>
          `build the image archive with npm run image, copy it to ${p.node}, and import it there; the Job then continues automatically`,
        "import-image-docker": "or, if the node uses Docker, import the image with Docker",
        "name-image": (p: Texts<"option">) => `or specify an image that the cluster can pull: ${p.option}`,
      },
    },
    "api-answer-too-large": {
      meaning: "The API server's response exceeds the size limit.",
      message: (p) => `the response from ${p.server} for ${p.path} is larger than ${p.limitBytes} bytes`,
      actions: {
        "measure-response": "measure the size of the API server's response",
      },
    },
    "protobuf-malformed": {
      meaning: "The data is not valid in the format that the code names.",
      message: (p) => `not a valid protocol buffer at byte ${p.offset}: ${p.reason}`,
      actions: {
        "other-server":
          "the response is not in the expected format, so another program may be listening at this address",
      },
    },
    "etcd-not-supported": {
      meaning: "The etcd version is too old for the operation.",
      message: (p) => `${p.endpoint} is too old for ${p.what}, which requires etcd ${p.since}`,
      actions: {
        "leader-is-reelected":
          "nothing was changed; when the etcd leader is stopped, the other members elect a new leader",
      },
    },
    "snapshot-damaged": {
      meaning: "The etcd snapshot is incomplete or damaged.",
      message: (p) =>
        `the snapshot ${p.source} cannot be used: ${reasons[faultReasons[p.reason]]} (${p.detail})`,
      actions: {
        "check-snapshot-disk":
          "check the disk for space and errors, then take the etcd snapshot again, preferably from another member",
      },
    },
  },
  actions: {
    "read-journal": "find the cause in the system journal",
  },
} satisfies TopicWords;
