// English: errors of remote hosts, which are reached over SSH.
import { faultText } from "./details.ts";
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
  "ssh-missing": (p) => `failed to connect to ${p.host}: ${p.program} is not installed on this machine`,
  "host-key-unknown": (p) =>
    `the host key of ${p.host} (${p.address}) is unknown: ${p.keyType} ${p.fingerprint}; no credentials or commands were sent`,
  "host-key-changed": (p) =>
    `the host key of ${p.host} (${p.address}) does not match the known key` +
    `${p.file === null ? "" : ` (${p.file}, line ${p.line})`}: it is now ${p.keyType} ${p.fingerprint}; no credentials or commands were sent`,
  "login-refused": (p) => `SSH authentication to ${p.host} failed: ${p.detail}`,
  "host-unreachable": (p) => `failed to connect to ${p.host}: ${faultText(p.reason)} (${p.detail})`,
  "host-unfit": (p) =>
    `required programs are missing on ${p.host}: ${p.missing.join(", ")}${p.detail === "" ? "" : ` (${p.detail})`}`,
  "sudo-refused": (p) =>
    `sudo failed on ${p.host}: ${faultText(p.reason)}${p.detail === "" ? "" : ` (${p.detail})`}`,
  "host-lost": (p) => `the connection to ${p.host} was lost: ${p.reason}`,
};
