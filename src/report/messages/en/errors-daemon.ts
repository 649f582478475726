// English: errors of `perennial serve`.
import { faultLine } from "./errors-clusters.ts";
import type { RequestConflict } from "../../../core/model/faults.ts";
import type { ErrorMessages, RequestFaultWords } from "../types.ts";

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
  "not-allowed": () => "this plan stops etcd and the API server, but the approval does not allow an outage",
  "no-such-start": (detail) => `${detail} is not an available start time for this plan`,
  "run-over": (detail) => `run ${detail} has already finished`,
  "nothing-open": (detail) => `${detail} has no interrupted run`,
  "nothing-paused": (detail) => `no failed run of cluster ${detail} is pausing automatic renewals`,
  "scan-only": (detail) =>
    `the daemon only scans cluster ${detail}, because its cluster file has only a kubeconfig`,
  "plan-pending": (detail) => `the plan for cluster ${detail} has not been created yet`,
  busy: (detail) => `another run on cluster ${detail} is in progress`,
};

export const errorsDaemon = {
  "request-refused": ({ fault, detail }) => requestFaults[fault](detail),
  "settings-invalid": ({ path, faults }) => [`${path} cannot be used:`, ...faults.map(faultLine)].join("\n"),
  "web-pair-unusable": ({ certificate, key, cause }) =>
    `failed to load the daemon's TLS certificate ${certificate} and key ${key}: ${cause}`,
  "listen-refused": ({ address, path, lacks }) =>
    `${address} is reachable from other hosts, but ${path === "" ? "there is no web config file with TLS and users" : lacks === "tls" ? `${path} has no tls_server_config: passwords would be sent unencrypted` : `${path} has no basic_auth_users: anyone could renew certificates`}`,
  "web-restart-needed": ({ path }) =>
    `the change to ${path} enables or disables TLS or client certificates, which requires a restart of the daemon`,
  "not-now": ({ why, detail }) => notNow[why](detail),
  "tool-failed": ({ command, said }) => `perennial ${command} failed: ${said}`,
  "name-shared": ({ path, other, name }) =>
    `${path} and ${other} have the same cluster name: ${name}; their runs would be stored in the same directory`,
  "state-not-written": ({ path, cause }) => `failed to write ${path}: ${cause}`,
  "database-unavailable": ({ cause }) => `the daemon's database is unavailable: ${cause}`,
  "database-too-new": ({ found, supported }) =>
    `the daemon's database has schema version ${found}, but this release supports only version ${supported}`,
  "daemon-runs": ({ path, pid }) => `another daemon (pid ${pid}) is already using ${path}`,
  "listen-failed": ({ address, cause }) => `failed to listen on ${address}: ${cause}`,
} satisfies Partial<ErrorMessages>;
