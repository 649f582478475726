// Lists the addresses of a node, and redirects its outgoing connections with iptables.
import { AppError } from "../../core/model/errors.ts";
import type { Host, ShellResult } from "../system/host.ts";
import type { NodeNetwork } from "../../engine/ports/live.ts";
import type { Redirect } from "../../core/model/plan/reconfiguration.ts";
import { distinct } from "../../core/model/distinct.ts";
import { foreignText } from "../../core/model/reason.ts";
import { singleQuote } from "../../core/model/single-quote.ts";
import { toCanonicalIp } from "../../core/formats/hosts.ts";

/** Reads /proc, because `ip` may not be installed. IPv6 addresses are printed as 32 hexadecimal digits. */
const addressScript = `awk '/32 host LOCAL/ { print last } { last = $2 }' /proc/net/fib_trie
[ ! -f /proc/net/if_inet6 ] || cut -c1-32 /proc/net/if_inet6`;

export function openNodeNetwork(host: Host): NodeNetwork {
  const execute = (lines: readonly string[]): Promise<ShellResult> =>
    host.sh(["set -e", "PATH=$PATH:/usr/sbin:/sbin", ...lines].join("\n"));
  const readOutput = async (lines: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await execute(lines);
    if (code !== 0)
      throw new AppError("step-failed", {
        step: `${host.name}/network`,
        reason: foreignText(stderr.split("\n")[0] ?? ""),
      });
    return Buffer.from(stdout).toString();
  };
  const forEachRule = async (
    redirects: readonly Redirect[],
    line: (nat: string, rule: string) => string,
  ): Promise<void> => {
    await readOutput(
      redirects.flatMap((redirect) => listRules(redirect).map((rule) => line(natCommand(redirect), rule))),
    );
  };
  return {
    async listAddresses() {
      const lines = (await readOutput([addressScript])).split("\n");
      return distinct(
        lines.flatMap((line) => toCanonicalIp(line.replaceAll(/[\da-f]{4}(?!$)/g, "$&:")) ?? []),
      );
    },
    // The kernel looks for a route to the old address before it applies the rule.
    canRedirect: async (redirects) =>
      (
        await execute(
          redirects.flatMap((one) => [
            `${natCommand(one)} -S OUTPUT`,
            `ip route get ${singleQuote(one.from)}`,
          ]),
        )
      ).code === 0,
    addRedirects: (redirects) =>
      forEachRule(redirects, (nat, rule) => `${nat} -C ${rule} 2>/dev/null || ${nat} -I ${rule}`),
    removeRedirects: (redirects) =>
      forEachRule(
        redirects,
        (nat, rule) => `while ${nat} -C ${rule} 2>/dev/null; do ${nat} -D ${rule}; done`,
      ),
  };
}

function natCommand({ from }: Redirect): string {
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
