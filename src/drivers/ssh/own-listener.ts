// Finds a host's TCP listener in the kernel's tables, without connecting to it.
import { toCanonicalIp } from "../../core/formats/hosts.ts";
import { networkScript, parseNetwork } from "../network/network-facts.ts";
import type { Host } from "../system/host.ts";

/** Checks whether `host` is one of the machine's own addresses, and a process listens on `port`. */
export async function hasOwnListener(
  sh: Host["sh"],
  { host, port }: { readonly host: string; readonly port: number },
): Promise<boolean> {
  // After the local port come the remote address and the state, where 0A is TCP_LISTEN.
  const row = `:${port.toString(16).padStart(4, "0")} 0*:0000 0A `;
  const script = `grep -qsi '${row}' /proc/net/tcp /proc/net/tcp6 && ${networkScript}`;
  const { stdout } = await sh(script, { label: "find-listener" });
  const network = parseNetwork(Buffer.from(stdout).toString());
  return network !== null && ["localhost", ...network.held].includes(toCanonicalIp(host) ?? host);
}
