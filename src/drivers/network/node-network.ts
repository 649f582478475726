// Redirects the outgoing connections of a node with iptables.
import { AppError } from "../../core/model/errors.ts";
import type { Redirect } from "../../core/model/plan/reconfiguration.ts";
import { foreignText } from "../../core/model/reason.ts";
import { singleQuote } from "../../core/model/single-quote.ts";
import type { NodeNetwork } from "../../engine/ports/live.ts";
import type { Host, ShellResult } from "../system/host.ts";

export function openNodeNetwork(host: Host): NodeNetwork {
  const execute = (lines: readonly string[]): Promise<ShellResult> =>
    host.sh(["set -e", "PATH=$PATH:/usr/sbin:/sbin", ...lines].join("\n"));
  const forEachRule = async (
    redirects: readonly Redirect[],
    line: (nat: string, rule: string) => string,
  ): Promise<void> => {
    const { code, stderr } = await execute(
      redirects.flatMap((redirect) => listRules(redirect).map((rule) => line(natCommand(redirect), rule))),
    );
    if (code !== 0)
      throw new AppError("step-failed", {
        step: `${host.name}/network`,
        reason: foreignText(stderr.split("\n")[0] ?? ""),
      });
  };
  return {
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
