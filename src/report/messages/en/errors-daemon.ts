// English: errors of `perennial serve`.
import { faultLine } from "./errors-clusters.ts";
import type { RequestConflict } from "../../../core/model/faults.ts";
import type { ErrorMessages, RequestFaultWords } from "../types.ts";

const requestFaults: RequestFaultWords = {
  "not-signed-in": () => "this needs a user, and the request comes from none",
  "wrong-password": () => "there is no such user with this password",
  role: (role) => `this needs the role ${role}`,
  token: () => "the request does not carry the token of its session, so nothing was changed",
  "too-many": () => "too many requests came from this address",
  host: (host) => `${host || "an empty name"} is not a name of this machine's own`,
  form: (detail) => `the request is not of the form that this address takes: ${detail}`,
  "not-there": (address) => `there is no ${address}`,
};

const notNow: Readonly<Record<RequestConflict, (detail: string) => string>> = {
  answered: () => "this plan waits for no answer: it has one, or a newer plan has taken its place",
  "plan-ambiguous": (detail) =>
    `this id is a plan digest, and several clusters have a plan with that digest: ${detail}`,
  "nothing-due": (detail) => `nothing of ${detail} is due`,
  "not-allowed": () => "this plan stops etcd and the API, and the answer does not allow it",
  "no-such-start": (detail) => `${detail} is no start of this plan`,
  "run-over": (detail) => `run ${detail} has ended`,
  "nothing-open": (detail) => `no run of ${detail} was cut off`,
  busy: (detail) => `another run of ${detail} is at work`,
};

export const errorsDaemon = {
  "request-refused": ({ fault, detail }) => requestFaults[fault](detail),
  "settings-invalid": ({ path, faults }) => [`${path} cannot be used:`, ...faults.map(faultLine)].join("\n"),
  "web-pair-unusable": ({ certificate, key, cause }) =>
    `the daemon cannot serve with the certificate ${certificate} and the key ${key}: ${cause}`,
  "listen-refused": ({ address, path, lacks }) =>
    `others can reach ${address}, and ${path === "" ? "there is no web config file with TLS and users" : lacks === "tls" ? `${path} has no tls_server_config: passwords could be read on their way` : `${path} has no basic_auth_users: anybody could renew certificates`}`,
  "web-restart-needed": ({ path }) =>
    `${path} switches TLS or client certificates on or off, which needs a new start`,
  "not-now": ({ why, detail }) => notNow[why](detail),
  "tool-failed": ({ command, said }) => `perennial ${command} failed: ${said}`,
  "name-shared": ({ path, other, name }) =>
    `${path} and ${other} have the same name: ${name}; their runs would lie in one folder`,
  "state-not-written": ({ path, cause }) => `${path} could not be written: ${cause}`,
  "daemon-runs": ({ path, pid }) => `another daemon works in ${path}, process ${pid}`,
  "listen-failed": ({ address, cause }) => `the daemon cannot listen on ${address}: ${cause}`,
} satisfies Partial<ErrorMessages>;
