// English: errors of remote hosts, which are reached over SSH.
import { faultReasons } from "../../../core/model/reasons.ts";
import type { ErrorMessages } from "../types.ts";

export type HostErrorCode =
  | "ssh-missing"
  | "host-key-unknown"
  | "host-key-changed"
  | "login-refused"
  | "host-unreachable"
  | "host-unfit"
  | "sudo-refused"
  | "host-lost";

export const hostErrors: ErrorMessages<HostErrorCode> = {
  "ssh-missing": (p) => `${p.host} cannot be reached: there is no program ${p.program} on this machine`,
  "host-key-unknown": (p) =>
    `the host key of ${p.host} (${p.address}) is not known here: ${p.keyType} ${p.fingerprint}; nothing was sent`,
  "host-key-changed": (p) =>
    `the host key of ${p.host} (${p.address}) is not the one known here` +
    `${p.file === null ? "" : ` (${p.file}, line ${p.line})`}: it now is ${p.keyType} ${p.fingerprint}; nothing was sent`,
  "login-refused": (p) => `${p.host} did not let us in: ${p.detail}`,
  "host-unreachable": (p) => `${p.host} cannot be reached: ${faultReasons[p.reason]} (${p.detail})`,
  "host-unfit": (p) =>
    `nothing can be run on ${p.host}: there is no ${p.missing.join(", ")}${p.detail === "" ? "" : ` (${p.detail})`}`,
  "sudo-refused": (p) =>
    `sudo on ${p.host}: ${faultReasons[p.reason]}${p.detail === "" ? "" : ` (${p.detail})`}`,
  "host-lost": (p) => `the connection to ${p.host} was lost: ${p.reason}`,
};
