// Parses and replaces the hosts in addresses and URLs.
import type { Endpoint } from "../model/cluster/live.ts";
import type { Replacement } from "../model/plan/reconfiguration.ts";
import { formatIpAddress, tryParseIpAddress } from "../pki/ip-address.ts";
import { tryParsePort, splitHostPort } from "./typed-values.ts";

/** Returns the canonical form of an IP address, or null for any other text. */
export function toCanonicalIp(text: string): string | null {
  const bytes = tryParseIpAddress(text);
  return bytes === undefined ? null : formatIpAddress(bytes);
}

/** Returns the canonical form of an IP address, which may be in brackets, or of a host name. */
export function canonicalizeHost(host: string): string {
  return toCanonicalIp(host.replace(/^\[|\]$/g, "")) ?? host.toLowerCase();
}

/** Checks whether these canonical SANs are valid for a host. `*.example` covers one label (RFC 6125 section 6.4.3). */
export function coversHost(names: readonly string[], host: string): boolean {
  const name = canonicalizeHost(host);
  if (names.includes(name)) return true;
  return toCanonicalIp(name) === null && names.includes(name.replace(/^[^.]+\./, "*."));
}

/** Checks whether a host is an IP address in 127.0.0.0/8, or ::1. */
export function isLoopbackAddress(host: string): boolean {
  return /^(?:127\.|::1$)/.test(toCanonicalIp(host) ?? "");
}

/** Checks whether a host is `localhost` or a loopback address. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || isLoopbackAddress(host);
}

/** Parses `[https://]HOST[:PORT]`. A URL defaults to port 443, and anything else to 6443, as in kubeadm. */
export function tryParseEndpoint(text: string): Endpoint | null {
  const [, scheme, authority = ""] = /^(https:\/\/)?([^/]*)\/?$/.exec(text.toLowerCase()) ?? [];
  const { host: name, port: digits } = splitHostPort(authority);
  if (scheme !== undefined && name === authority && name.includes(":")) return null;
  const isName = /^[a-z\d](?:[a-z\d.-]*[a-z\d])?$/.test(name) && /[a-z]/.test(name) && !name.includes("..");
  const host = isName ? name : toCanonicalIp(name);
  const port = tryParsePort(digits ?? (scheme === undefined ? "6443" : "443"));
  return host === null || port === null ? null : { scheme: "https", host, port, serverName: null };
}

export function toEndpointHost(endpoint: string): string {
  return tryParseEndpoint(endpoint)?.host ?? "";
}

export function replaceHost(host: string, replacements: readonly Replacement[]): string {
  const canonical = canonicalizeHost(host);
  return replacements.find(({ from }) => from === canonical)?.to ?? host;
}

/** Replaces whole hosts in a comma-separated list of `[NAME=][SCHEME://]HOST[:PORT][/]`. */
export function replaceHosts(list: string, replacements: readonly Replacement[]): string {
  const replaceItem = (item: string): string => {
    const match = /^((?:[^=]*=)?(?:https?:\/\/)?)(?:\[([^\]]+)\]|([^:/]+))((?::\d+)?\/?)$/.exec(item);
    if (match === null) return replaceHost(item, replacements);
    const [, before = "", bracketed, name = "", after = ""] = match;
    const host = replaceHost(bracketed ?? name, replacements);
    return before + (bracketed === undefined ? host : `[${host}]`) + after;
  };
  return list.split(",").map(replaceItem).join(",");
}

/** Checks whether a text of unknown format contains one of these canonical hosts as a whole word. */
export function mentionsHost(text: string, hosts: readonly string[]): boolean {
  const words = [...text.toLowerCase().split(/[^\w.-]+/), ...text.split(/[^\w:]+/)];
  return words.some((word) => hosts.includes(toCanonicalIp(word) ?? word));
}
