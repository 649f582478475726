// Protects a daemon without users, in which every request acts as the local user.
import { isLoopback } from "../../core/formats/hosts.ts";
import { refusal } from "./refusal.ts";

const proxyHeaders = [
  "forwarded",
  "via",
  "x-forwarded-for",
  "x-forwarded-host",
  "x-forwarded-proto",
  "x-real-ip",
];

/** Refuses a request that names another host (DNS rebinding), or that shows signs of a reverse proxy. */
export function assertLocalRequest(headers: Headers): void {
  const host = headers.get("host") ?? "";
  if (!isLoopbackName(host.replace(/:\d+$/, ""))) throw refusal("host", host);
  if (proxyHeaders.some((name) => headers.has(name))) throw refusal("proxied");
  const origin = headers.get("origin") ?? "";
  if (URL.canParse(origin) && !isLoopbackName(new URL(origin).hostname)) throw refusal("token");
}

/** Checks the host of a URL, without a port. Browsers also resolve the subdomains of `localhost` locally (RFC 6761). */
export function isLoopbackName(name: string): boolean {
  const host = name.toLowerCase().replace(/\.$/, "");
  return isLoopback(host) || host === "[::1]" || /^(?:[a-z0-9-]+\.)+localhost$/.test(host);
}
