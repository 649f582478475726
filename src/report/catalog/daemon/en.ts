// English: errors about the daemon and its requests.
import type { RequestConflict } from "../../../core/model/faults.ts";
import type { TopicWords } from "../topic.ts";
import type { RequestFaultWords, Texts } from "../types.ts";

const requestFaults: RequestFaultWords = {
  insecure: (url) => `this request is not encrypted and does not come from a trusted proxy; use ${url}`,
  proxied: () => "the daemon has no users, so it refuses requests that come through a proxy",
  "sso-failed": (cause) => `single sign-on failed: ${cause}`,
  "no-role": (user) => `${user} is not in any group that has a role`,
  "session-needed": () => "an API token cannot be used to manage tokens",
  "not-signed-in": () => "authentication is required",
  "wrong-password": () => "incorrect user name or password",
  role: (role) => `this action requires the role ${role}`,
  token: () => "the request has no valid CSRF token; nothing was changed",
  "too-many": () => "too many requests from this address",
  host: (host) => `${host || "an empty name"} is not a host name of the daemon's machine`,
  form: (detail) => `invalid request: ${detail}`,
  "field-missing": (names) =>
    `invalid request: missing required ${names.includes(",") ? "fields" : "field"}: ${names}`,
  "field-unknown": (name) => `invalid request: unknown field: ${name}`,
  "not-there": (address) => `${address} not found`,
};

const notNow: Readonly<Record<RequestConflict, (detail: string) => string>> = {
  answered: () =>
    "this plan is no longer awaiting approval: it was already approved or rejected, or a newer plan replaced it",
  "plan-ambiguous": (detail) =>
    `this ID is a plan digest (hash), and several clusters have a plan with that digest: ${detail}`,
  "nothing-due": (detail) => `no certificate of cluster ${detail} is due for renewal`,
  "nothing-to-do": (detail) => `the operation would change nothing in cluster ${detail}`,
  "already-approved": (detail) => `${detail} has already approved this change`,
  "risk-not-accepted": () => "the request does not accept the risk of this change",
  "not-allowed": () => "this plan stops etcd and the API server, but the approval does not allow an outage",
  "no-such-start": (detail) => `${detail} is not an available start time for this plan`,
  "run-over": (detail) => `run ${detail} has already finished`,
  "nothing-open": (detail) => `${detail} has no interrupted run`,
  "nothing-pending": (detail) => `no request to resume or roll back a run of ${detail} is awaiting approval`,
  "file-invalid": (detail) => `no run can start, because the file of cluster ${detail} is invalid`,
  "nothing-paused": (detail) => `no failed run of cluster ${detail} is pausing automatic renewals`,
  "scan-only": (detail) =>
    `the daemon cannot renew the control plane of cluster ${detail}, because its cluster file has only a kubeconfig`,
  "plan-pending": (detail) => `the plan for cluster ${detail} has not been created yet`,
  busy: (detail) => `another run on cluster ${detail} is in progress`,
};

export const daemonWords = {
  errors: {
    "request-refused": {
      meaning:
        "The daemon rejected an HTTP request, for example because it is unauthenticated, forbidden or malformed.",
      message: ({ fault, detail }) => requestFaults[fault](detail),
      actions: {
        "sign-in": "sign in on the web page; in a script, use HTTP basic authentication (curl --user NAME)",
        "check-users": "the users are listed in the web config file under basic_auth_users",
        "trust-proxy":
          "if the request came through your reverse proxy, add the proxy's address with --trusted-proxy",
        "retry-sso": "log in again; if that fails too, check perennial_oidc in the web config file",
        "bind-group":
          "ask an administrator to add one of your groups under perennial_oidc.groups in the web config file",
        "request-role": (p: Texts<"role">) =>
          `ask a user who has the role ${p.role}, or set NAME: ${p.role} under perennial_roles in the web config file`,
        "send-csrf-token":
          "reload the page and try again; a script must send the csrf value from GET /api/session in the X-CSRF-Token header",
        "retry-later": (p: Texts<"seconds">) => `try again in ${p.seconds} s`,
        "localhost-only": "if no users are configured, the daemon accepts requests only for localhost",
        "read-api-page": "nothing was changed; docs/daemon/authentication.md describes each request",
        "reload-removed": "the item may have been removed since the page was loaded; reload the page",
      },
    },
    "web-pair-unusable": {
      meaning: "The daemon cannot use its TLS certificate and key.",
      message: ({ certificate, key, cause }) =>
        `failed to load the daemon's TLS certificate ${certificate} and key ${key}: ${cause}`,
      actions: {
        "compare-public-keys":
          "check that the key matches the certificate: the two lines of output must be identical",
      },
    },
    "listen-refused": {
      meaning:
        "The daemon does not listen on an address that other machines can reach unless TLS and users are configured.",
      message: ({ address, path, lacks }) =>
        `${address} is reachable from other hosts, but ${path === "" ? "there is no web config file with TLS and users" : lacks === "tls" ? `${path} has no tls_server_config: passwords would be sent unencrypted` : `${path} has no basic_auth_users: anyone could renew certificates`}`,
      actions: {
        "listen-locally": "for local access only, add --listen 127.0.0.1:9793",
      },
    },
    "web-restart-needed": {
      meaning:
        "The daemon must be restarted to enable or disable authentication, TLS or client certificates.",
      message: ({ path }) =>
        `the change to ${path} enables or disables authentication, TLS or client certificates, which requires a restart of the daemon`,
      actions: {
        "restart-daemon": "restart the daemon; runs in progress are not interrupted",
      },
    },
    "not-now": {
      meaning: "The current state of the cluster, plan or run does not allow the request.",
      message: ({ why, detail }) => notNow[why](detail),
      actions: {
        "reopen-plans": "open the list of plans again; nothing was changed",
        "use-plan-id":
          "open the plan from the page of its cluster, or take its id from GET /api/plans; nothing was changed",
        "renew-early":
          "to renew the certificates anyway, select Renew early on the cluster's page; in a script, add ?early=true",
        "allow-outage":
          "on the plan's page, select the checkbox that allows etcd and the API server to be unavailable, or choose a time at which the Kubernetes API is not needed",
        "choose-start": "reload the page and choose one of the start times that it shows",
        "open-run-page": "the run's page shows the result and how to roll the run back",
        "reload-last-run": "reload the page to see the result of the last run",
        "ask-other-approver": "ask another user to approve it; for a plan, the start time must be the same",
        "accept-risk": "read the warning in the dashboard and confirm it; in a script, set allowed to true",
        "fix-cluster-file": "correct the error that the cluster's page shows, and try again",
        "await-run": "wait until the run in progress finishes, or stop that run on its page in the dashboard",
        "check-replicas":
          "check that a daemon whose --selector matches this cluster is running; the plan appears when that daemon has created it",
      },
    },
    "tool-failed": {
      meaning: "A `perennial` command that the daemon started has failed.",
      message: ({ command, said }) => `perennial ${command} failed: ${said}`,
      actions: {
        "run-in-terminal": "for details, run the failed command in a terminal",
      },
    },
    "name-shared": {
      meaning: "Two cluster files in the daemon's directory use the same cluster name.",
      message: ({ path, other, name }) =>
        `${path} and ${other} have the same cluster name: ${name}; their runs would be stored in the same directory`,
      actions: {
        "rename-cluster": (p: Texts<"path">) =>
          `change the name field in ${p.path}; the daemon reloads the file within seconds`,
      },
    },
    "state-not-written": {
      meaning: "A file in the daemon's state directory could not be written.",
      message: ({ path, cause }) => `failed to write ${path}: ${cause}`,
      actions: {
        "check-state-directory": "check the daemon's state directory and its disk",
      },
    },
    "database-unavailable": {
      meaning: "The daemon cannot reach or write its database.",
      message: ({ cause }) => `the daemon's database is unavailable: ${cause}`,
      actions: {
        "restore-daemon-database":
          "check that PostgreSQL is running or, without --database, that the state directory has free space; then repeat the request",
      },
    },
    "database-too-new": {
      meaning: "A later release has migrated the daemon's database.",
      message: ({ found, supported }) =>
        `the daemon's database has schema version ${found}, but this release supports only version ${supported}`,
      actions: {
        "upgrade-daemon":
          "upgrade this daemon, or restore the backup of the database from before the upgrade",
      },
    },
    "daemon-runs": {
      meaning: "Another daemon is using the same state directory.",
      message: ({ path, pid }) => `another daemon (pid ${pid}) is already using ${path}`,
      actions: {
        "stop-other-daemon":
          "stop the other daemon first, or specify another state directory with --state-dir",
      },
    },
    "listen-failed": {
      meaning: "The daemon failed to listen on its address.",
      message: ({ address, cause }) => `failed to listen on ${address}: ${cause}`,
      actions: {
        "find-port-user": "find the program that already listens on the port",
        "listen-elsewhere": "specify another address with --listen",
      },
    },
  },
  actions: {
    "open-tunnel":
      "to use the dashboard from another machine, open an SSH tunnel, then browse to http://localhost:9793",
    "add-web-config":
      "to allow access from other hosts, add --web-config FILE with tls_server_config and basic_auth_users (docs/daemon/authentication.md)",
  },
} satisfies TopicWords;
