// Examines addresses from a node, and redirects its outgoing connections with iptables.
import type { Duplex } from "node:stream";
import type { Endpoint } from "../../core/model/cluster/live.ts";
import type { AddressProbe } from "../../core/model/cluster/moved-node.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { EndpointFault } from "../../core/model/faults.ts";
import type { Redirect } from "../../core/model/plan/reconfiguration.ts";
import { type Reason, foreignText } from "../../core/model/reason.ts";
import { singleQuote } from "../../core/model/single-quote.ts";
import type { NodeNetwork } from "../../engine/ports/live.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { Host, ShellResult } from "../system/host.ts";
import { TimeoutError } from "../system/timeout-error.ts";
import { tlsOver } from "./dial.ts";
import { anyCertificate, readPresentedChain } from "./presented-chain.ts";
import { describeRequestError } from "./request-error.ts";

const absentFaults: ReadonlySet<EndpointFault> = new Set(["refused", "no-route", "timeout"]);

export function openNodeNetwork(host: Host): NodeNetwork {
  const execute = (lines: readonly string[]): Promise<ShellResult> =>
    host.sh(["set -e", "PATH=$PATH:/usr/sbin:/sbin", ...lines].join("\n"), { label: "node-network" });
  const requireSuccess = async (lines: readonly string[]): Promise<string> => {
    const result = await execute(lines);
    if (result.code === 0) return Buffer.from(result.stdout).toString();
    throw new AppError("step-failed", { step: `${host.name}/network`, reason: describeFailure(result) });
  };
  const forEachRule = async (
    redirects: readonly Redirect[],
    line: (nat: string, rule: string) => string,
  ): Promise<void> => {
    await requireSuccess(
      redirects.flatMap((redirect) => listRules(redirect).map((rule) => line(natCommand(redirect), rule))),
    );
  };
  return {
    async probe(endpoint) {
      const found = await connectTo(host, endpoint);
      // This also shows that a timeout was not caused by the connection to the node itself.
      const rules = await execute(
        found.state === "absent" ? [] : [`${natCommand({ from: endpoint.host })} -S OUTPUT`],
      );
      return isRedirected(Buffer.from(rules.stdout).toString(), endpoint) ? { state: "absent" } : found;
    },
    async checkRedirects(redirects) {
      const result = await execute(redirects.flatMap(listRedirectChecks));
      return result.code === 0 ? null : describeFailure(result);
    },
    // Linux deletes the secondary addresses of a subnet with the primary one (Documentation/networking/ip-sysctl.rst).
    async losesBothAddresses({ from, to }) {
      const settings = await requireSuccess([
        `found=$(ip -o -4 addr show secondary to ${singleQuote(to)})`,
        '[ -n "$found" ] || exit 0',
        "set -f; set -- $found",
        'found=$(ip -o -4 addr show dev "$2" primary to "$4")',
        `case $found in *" inet "${singleQuote(from)}"/\${4#*/} "*) ;; *) exit 0 ;; esac`,
        "cd /proc/sys/net/ipv4/conf",
        'cat all/promote_secondaries "$2/promote_secondaries"',
      ]);
      return settings === "0\n0\n";
    },
    addRedirects: (redirects) =>
      forEachRule(redirects, (nat, rule) => `${nat} -C ${rule} 2>/dev/null || ${nat} -I ${rule}`),
    removeRedirects: (redirects) =>
      forEachRule(
        redirects,
        (nat, rule) => `while ${nat} -C ${rule} 2>/dev/null; do ${nat} -D ${rule}; done`,
      ),
  };
}

/** iptables starts a line with `#` for a remark that is unrelated to the failure. */
function describeFailure({ stderr }: ShellResult): Reason {
  return foreignText(stderr.split("\n").find((line) => !line.startsWith("#")) ?? "");
}

/**
 * A kernel that lists rules may lack the modules for these ones, so they are tried in a temporary network namespace. Where that
 * is impossible, the run finds out.
 */
function listRedirectChecks(redirect: Redirect): readonly string[] {
  const nat = natCommand(redirect);
  return [
    `${nat} -S OUTPUT`,
    // The kernel looks for a route to the old address before it applies the rule.
    `ip route get ${singleQuote(redirect.from)}`,
    `if unshare -n ${nat} -S OUTPUT 2>/dev/null; then`,
    ...listRules(redirect).map((rule) => `unshare -n ${nat} -I ${rule}`),
    "fi",
  ];
}

async function connectTo(node: Host, { host, port }: Endpoint): Promise<AddressProbe> {
  try {
    return await readLeaf(await node.connect({ kind: "tcp", host, port }));
  } catch (error) {
    if (!isAppError(error, "endpoint-unreachable")) throw error;
    return absentFaults.has(error.params.reason)
      ? { state: "absent" }
      : { state: "unknown", reason: describeRequestError(error) };
  }
}

async function readLeaf(stream: Duplex): Promise<AddressProbe> {
  const socket = tlsOver(stream, anyCertificate);
  const timer = setTimeout(() => socket.destroy(new TimeoutError()), getDeadlineMs("handshake"));
  try {
    const [der = new Uint8Array()] = await readPresentedChain(socket);
    return { state: "served", der };
  } catch (error) {
    return { state: "unknown", reason: describeRequestError(error) };
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** The rules of a killed run lead from an old address to the moved node itself. */
function isRedirected(rules: string, { host, port }: Endpoint): boolean {
  const parts = [` -d ${host}/`, ` --dport ${port} `, " --comment perennial "];
  return rules.split("\n").some((rule) => parts.every((part) => rule.includes(part)));
}

function natCommand({ from }: Pick<Redirect, "from">): string {
  return `${from.includes(":") ? "ip6tables" : "iptables"} -w -t nat`;
}

/** The source address is translated too, because the route to the old address may use another interface. */
function listRules({ from, to, port }: Redirect): readonly string[] {
  const match = `-p tcp --dport ${singleQuote(String(port))} -m comment --comment perennial`;
  return [
    `OUTPUT -d ${singleQuote(from)} ${match} -j DNAT --to-destination ${singleQuote(to)}`,
    `POSTROUTING -d ${singleQuote(to)} ${match} -m conntrack --ctstate DNAT -j MASQUERADE`,
  ];
}
